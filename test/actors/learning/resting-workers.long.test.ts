/** Live workers rest in silence too, and one that dies at rest is replaced. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sampleWorkers, selectionKey } from '../../../src/ml/selection/sampling.ts';
import { ids } from '../../support/learning/training-stories.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const workers = ids('worker', 5);
const rester = workers.at(-1)!;
const rounds = 3;

/** With this seed, the last worker rests until the last round selects it. */
const seed = Array.from({ length: 100 }, (_, index) => index + 1).find((candidate) => {
  const selects = (round: number) => sampleWorkers(workers, 2, selectionKey(candidate, round)).includes(rester);
  return [1, 2, 3].find(selects) === rounds;
})!;

/** The aggregator's disk holds up the first round, so that the resting workers have time to send a heartbeat. */
const scenario = `name: silent-live
seed: ${seed}
nodes: { bootstrap: 1, aggregator: 1, worker: ${workers.length}, client: 1 }
training:
  { model: bowl, dimensions: 4, rounds: ${rounds}, selection: { workers: 2 }, quorum: 100%,
    heartbeatEvery: 200ms, roundTimeout: off, joinTimeout: off }
faults:
  - { id: waits, at: { observe: workers-selected }, disk: { nodes: { aggregator: all }, stall: true }, for: 4s }
  - { id: dies, at: round 2, kill: { id: ${rester} } }
expect:
  - sometimes: a worker was suspected
  - sometimes: missing workers were replaced
  - eventually: training finished
`;

it.each(['memory', 'tcp'])('in the world %s, a worker falls silent, dies, and is replaced', async (world) => {
  const folder = temporaryFolder();
  const file = join(folder, 'silent.yaml');
  const run = join(folder, 'run');
  writeFileSync(file, scenario);
  // The first seven nodes share a process, so the last worker has one of its own to die in.
  const flags = ['--world', world, '--out', run, '--no-report', ...(world === 'tcp' ? ['--pack', '7'] : [])];
  const { verdict, words } = await command('run', file, ...flags);
  expect(verdict, words).toMatchObject({ verdict: 'pass', rounds });

  const lines = readFileSync(join(run, 'journal.jsonl'), 'utf8').trim().split('\n');
  const inputs = lines.map((line) => JSON.parse(line) as { node: string; event: { type: string } });
  const ofRester = inputs.filter(({ node }) => node === rester).map(({ event }) => event.type);
  expect(ofRester).toContain('RestGranted');
  expect(ofRester.slice(ofRester.indexOf('RestGranted')).filter((type) => type.includes('heartbeatEvery'))).toEqual([]);
  expect((await command('replay', run)).verdict.verdict).toBe('pass');
});
