/** A trainer process, as a user meets it. That of these tests needs no Python, and never gives the same answer twice. */
import { appendFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { serveWork } from '../../src/analysis/queue/served-work.ts';
import { planted, TrainerProject } from '../support/trainer-project.ts';

test('a replay repeats a run without its trainer, and a new run asks the trainer again', async () => {
  const project = new TrainerProject();
  const [first, second] = [await project.run(), await project.run()];
  expect(second).toMatchObject({ verdict: 'pass', rounds: 2, id: first.id });
  expect(second.modelHash).not.toBe(first.modelHash);
  expect(project.read('run/answers/output.log')).toContain('a banner before the greeting');
  appendFileSync(join(project.folder, 'trainer.mjs'), '// changed');
  expect(JSON.parse((await project.orrery('replay', 'run', '--json')).stdout)).toMatchObject({ verdict: 'pass', trace: second.trace });
  expect(project.starts()).toHaveLength(2);
  expect((await project.run()).id).not.toBe(first.id);
  expect(project.leftBehind()).toEqual([]);
});

test('death and nonsense are faults of one worker in one round, and are replayed', async () => {
  const misdeeds = {
    die: 'ended with code 3: out of memory', chatter: 'wrote "epoch 1 of 2" where a line of JSON', refuse: 'failed: no GPU',
    short: 'answered with 12 bytes, and its 4 weights are 16', nan: 'answered with NaN in w', lossless: 'gave a wrong answer: Missing key',
    huge: 'answered with "bytes" that is no whole number', unshared: 'announced 16 bytes in the shared file',
  };
  const project = new TrainerProject({ trainer: planted(`4 ${Object.keys(misdeeds).join(' ')}`), rounds: 9 });
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 9 });
  expect(run.stderr).toMatch(/A task failed: the trainer of worker-01 in round 1 ended.*3 more tasks failed/su);
  for (const [index, words] of Object.values(misdeeds).entries()) {
    expect(project.read('run/observations')).toContain(`the trainer of worker-01 in round ${index + 1} ${words}`);
  }
  expect(await project.orrery('replay', 'run')).toMatchObject({ exitCode: 0 });
  expect(project.starts()).toHaveLength(5);
  expect(project.leftBehind()).toEqual([]);
});

test('a run folder with missing or damaged answers says so, and does not start its command', async () => {
  const project = new TrainerProject({ rounds: 1 });
  await project.run();
  const answer = join('run/answers', readdirSync('run/answers').find((name) => name.length === 64)!);
  const replayed = async (): Promise<string> => (await project.orrery('replay', 'run')).stderr.replaceAll(/\s+/gu, ' ');
  appendFileSync(answer, 'x');
  expect(await replayed()).toContain('is damaged');
  project.write(answer, '{"format":2}\n');
  expect(await replayed()).toContain('a later Orrery, in format 2');
  rmSync(answer);
  expect(await replayed()).toContain('is not started unasked: ORRERY_TRUST_RUN=1 allows');
  rmSync('run/answers', { recursive: true });
  expect(await replayed()).toContain('answers/opening is missing');
  expect(project.starts()).toHaveLength(1);
});

test('large tensors go both ways through shared files', async () => {
  const project = new TrainerProject({ trainer: planted('300000'), rounds: 1 });
  expect(await project.run()).toMatchObject({ verdict: 'pass', accuracy: 1 });
  expect(project.leftBehind()).toEqual([]);
});

test.each([
  [{ trainer: 'no-such-python train.py' }, /training\.trainer.*ended with code 127.*not found/u],
  [{ trainer: 'true' }, /ended with code 0\. A trainer stays and answers requests/u],
  [{ trainer: 'echo \'{"orrery":2}\'' }, /speaks version 2 of the protocol/u],
  [{ model: 'cnn' }, /training\.model.*leave out either model or trainer/u],
  [{ strategy: 'fedprox' }, /did not apply the strategy's term "proximal"/u],
])('%j fails with a clear message', async (training, message) => {
  const run = await new TrainerProject(training).run();
  expect(run.exitCode).not.toBe(0);
  expect(run.stderr).toMatch(message);
});

test('a worker of a queue starts no command that its own scenario file does not name', async () => {
  const project = new TrainerProject();
  const text = project.read('small.yaml').replace('trainer.mjs', 'trainer.mjs 5');
  const work = { code: '', scenario: '', name: 'small', file: 'small.yaml', text, overrides: [], data: {}, roleFiles: [] };
  const served = await serveWork(work, 1, { folder: project.folder, systems, dataFolder: undefined });
  expect(served).toEqual({ kind: 'refused', why: expect.stringContaining('is started only where') });
  expect(project.starts()).toEqual([]);
});
