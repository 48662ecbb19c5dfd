/** Neither the number of threads nor a ban on generated code changes a trace. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { randomInt } from '../support/random.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { orrery, verdictLineOf } from './orrery-process.ts';

/** Real training is shortened: two rounds go through every kernel, and a fault moves into them. */
const shortened = ['training.rounds=2', 'faults.massacre.at=round 2', 'training.localEpochs=1', 'nodes.worker=12'];

test('training computes the same models, whatever the number of threads', async () => {
  const folder = temporaryFolder();
  const sets = shortened.flatMap((set) => ['--set', set]);
  const run = async (threads: string, out: string) => {
    const path = join(repositoryRoot, 'scenarios', 'kill-five-workers.yaml');
    const parameters = ['run', path, ...sets, '--quiet', '--json', '--threads', threads, '--out', out];
    const { stdout, stderr } = await orrery(parameters, { folder });
    expect(stdout, stderr).toMatch(/^\{.*\}\n$/u);
    const { trace, modelHash, events } = JSON.parse(stdout) as {
      trace: string;
      modelHash: string | null;
      events: number;
    };
    return { trace, modelHash, events };
  };
  const [ours, theirs] = await Promise.all([run('2', 'ours'), run('1', 'theirs')]);
  expect(ours.trace).toMatch(/^[0-9a-f]{64}$/u);
  expect(theirs).toEqual(ours);
});

test('a Node that forbids generated code gives the same trace', async () => {
  const seed = String(randomInt(1, 1_000_000));
  const traceUnder = async (options: string) => {
    const surroundings = { folder: temporaryFolder(), environment: { NODE_OPTIONS: options } };
    return verdictLineOf((await orrery(['run', 'fifty-nodes-chaos', '--seed', seed, '--quiet'], surroundings)).stdout)[
      'trace'
    ];
  };
  const [usual, forbidden] = await Promise.all([traceUnder(''), traceUnder('--disallow-code-generation-from-strings')]);
  expect(usual).toMatch(/^[0-9a-f]{64}$/u);
  expect(forbidden, `seed ${seed}`).toBe(usual);
});
