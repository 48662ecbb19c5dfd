/** A lost aggregator is replaced in a running network, by the commands of docs/operate/recovery.md. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { project } from './network.ts';

const scenario = `
name: first
draws: 3
nodes: { bootstrap: 1, aggregator: 3, worker: 2, client: 1 }
training: { dataset: digits, model: softmax, rounds: 40, quorum: 100%, roundTimeout: 5s }
expect: [{ eventually: training finished }]
`;

test('a training outlives two of its three first aggregators, and the next one begins without them', async () => {
  const { done, deploy, start, port, at } = await project(scenario);
  await done(`${deploy} --invite worker`);
  const deployed = (id: string) => start(`live/127.0.0.1/${id}`);
  const [first, lost, last] = [deployed('aggregator-00'), deployed('aggregator-01'), deployed('aggregator-02')];
  deployed('bootstrap-00');
  await deployed('client-00').says('listening');
  await done('node join live/invitations/worker-00.invitation --config a/node.yaml');
  await done('node join live/invitations/worker-01.invitation --config b/node.yaml');
  start('a');
  const awaited = start('b');
  await last.says('checkpoint-');
  // Rounds wait for this worker, so the training cannot end before the second loss.
  await awaited.stop();

  await lost.stop();
  rmSync(at('live/127.0.0.1/aggregator-01'), { recursive: true });
  await done('node remove aggregator-01 --config live');
  await done('node invite aggregator --config live');
  await done(`node join aggregator-03.invitation --listen /ip4/127.0.0.1/tcp/${port + 11} --config new/node.yaml`);
  const successor = start('new');
  await last.says('"added":"aggregator-03"');

  await first.stop();
  expect(await done('node training list --config live')).toContain('running');
  start('b');
  expect(await done('node training wait first --config live')).toContain('finished');
  expect(successor.log()).toMatch(/round-closed round=40 /u);
  const second = await done('node training submit net.yaml --set training.rounds=2 --wait --config live');
  expect(second).toContain('finished');
});
