/** A lost aggregator is replaced in a running network, by the commands of docs/operate/recovery.md. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { patiently } from '../../../support/patience.ts';
import { project } from './network.ts';

/** It trains until it is stopped. */
const scenario = JSON.stringify({
  name: 'first',
  nodes: { bootstrap: 1, aggregator: 3, worker: 2, client: 1 },
  training: { ...tableSites, dataset: 'sites', rounds: 100_000, quorum: '100%' },
  expect: [{ eventually: 'training finished' }],
});

const lastRoundIn = (log: string): number => Number([...log.matchAll(/round-closed round=(\d+)/gu)].at(-1)?.[1] ?? 0);

/** The command is repeated, because on a busy machine an aggregator may answer the registrar too late. */
async function remove(run: (line: string) => Promise<string>, node: string, words: string): Promise<void> {
  await expect.poll(() => run(`node remove ${node} --config live`), patiently).toContain(words);
}

test('a training outlives two of its three first aggregators, and the next one begins without them', async () => {
  const { done, refused, deploy, start, port, at } = await project(scenario);
  await done(`${deploy} --invite worker`);
  const deployed = (id: string) => start(`live/127.0.0.1/${id}`);
  deployed('bootstrap-00');
  const [first, lost, last] = [deployed('aggregator-00'), deployed('aggregator-01'), deployed('aggregator-02')];
  await deployed('client-00').says('listening');
  writeFileSync(at('rows.csv'), patients(40));
  for (const site of ['worker-00', 'worker-01']) {
    await done(`node join live/invitations/${site}.invitation --site ${at('rows.csv')} --config ${site}/node.yaml`);
    start(site);
  }
  await last.says('checkpoint-');

  await lost.stop();
  rmSync(at('live/127.0.0.1/aggregator-01'), { recursive: true });
  await remove(done, 'aggregator-01', 'is removed');
  await done('node invite aggregator --config live');
  await done(`node join aggregator-03.invitation --listen /ip4/127.0.0.1/tcp/${port + 11} --config new/node.yaml`);
  await remove(refused, 'aggregator-00', 'only aggregator-02 would answer');
  const successor = start('new');
  await expect.poll(() => first.log() + last.log(), patiently).toContain('"added":"aggregator-03"');

  await first.stop();
  const round = lastRoundIn(successor.log());
  await expect.poll(() => lastRoundIn(successor.log()), patiently).toBeGreaterThan(round + 3);
  await remove(done, 'aggregator-00', 'is removed');
  await done('node training stop first --config live');
  await done('node training submit net.yaml --set name=second --set training.rounds=2 --wait --config live');
  for (const name of ['first', 'second']) {
    await expect
      .poll(() => existsSync(at(`worker-00/worker-00/models/${name}/model.safetensors`)), patiently)
      .toBe(true);
  }
});
