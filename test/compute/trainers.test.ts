/** Trainers that are refused before a run begins. Whole runs are in trainers.long.test.ts. */
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { serveWork } from '../../src/analysis/queue/served-work.ts';
import { TrainerProject } from '../support/trainer-project.ts';

test.each([
  [{ trainer: 'no-such-python train.py' }, /training\.trainer.*ended with code 127.*not found/u],
  [{ trainer: 'true' }, /ended with code 0\. A trainer stays and answers requests/u],
  [{ trainer: 'echo \'{"orrery":2}\'' }, /speaks version 2 of the protocol/u],
  [{ model: 'cnn' }, /training\.model.*leave out either model or trainer/u],
])('%j fails with a clear message', async (training, message) => {
  const run = await new TrainerProject(training).run();
  expect(run.verdict).toBe('invalid');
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
