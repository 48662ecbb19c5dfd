/** Sites that nobody can dial join and leave a live training with masks. */
import { expect, test } from 'vitest';
import { patiently } from '../../../support/patience.ts';
import { project } from './network.ts';

const scenario = `
name: masked
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training: { model: bowl, rounds: 10000, secureAggregation: {} }
expect: [{ sometimes: round-closed }]
`;

test('a fourth site enters the rounds of three, and a removed one leaves them', async () => {
  const { done, deploy, start } = await project(scenario);
  await done(`${deploy} --invite worker`);
  const ids = ['client-00', 'aggregator-00', 'aggregator-01', 'aggregator-02', 'bootstrap-00'];
  const [registrar, aggregator] = ids.map((id) => start(`live/127.0.0.1/${id}`));
  await registrar!.says('listening');
  const site = async (invitation: string) => {
    const place = invitation.slice(-2);
    await done(`node join ${invitation}.invitation --config ${place}/node.yaml`);
    return start(place);
  };
  const closesRoundOf = async (workers: number): Promise<void> => {
    const before = aggregator!.log().length;
    const rounds = () =>
      aggregator!
        .log()
        .slice(before)
        .split('\n')
        .filter((line) => line.includes('round-closed'))
        .map((line) => JSON.parse(line).data);
    await expect
      .poll(rounds, patiently)
      .toContainEqual(expect.objectContaining({ attendance: workers, admitted: workers }));
  };
  const leaving = await site('live/invitations/worker-00');
  await site('live/invitations/worker-01');
  await site('live/invitations/worker-02');
  await closesRoundOf(3);
  await done('node invite worker --config live');
  await site('worker-03');
  await closesRoundOf(4);
  await done('node remove worker-00 --config live');
  expect(await leaving.ended).toContain('worker-00 was removed');
  await closesRoundOf(3);
});
