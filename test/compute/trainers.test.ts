/** Trainers that are refused before a run begins. Whole runs are in trainers.long.test.ts. */
import { join } from 'node:path';
import { assert, expect, onTestFinished, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { planScenario } from '../../src/analysis/hunt/plan.ts';
import { queuedWork, serveWork } from '../../src/analysis/queue/served-work.ts';
import { stopIdlePrograms } from '../../src/platform/subprocesses/program-pool.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';

test.each([
  [{ trainer: 'no-such-python train.py' }, /training\.trainer.*ended with code 127.*not found/u],
  [{ trainer: 'true' }, /ended with code 0\. A trainer must keep running and answer requests/u],
  [{ trainer: 'echo \'{"orrery":2}\'' }, /speaks version 2 of the protocol/u],
  [{ model: 'cnn' }, /training\.model.*leave out either model or trainer/u],
])('%j fails with a clear message', async (training, message) => {
  const run = await new TrainerProject(training).run();
  expect(run.verdict).toBe('invalid');
  expect(run.stderr).toMatch(message);
});

test('a worker of a queue starts only the command that its own scenario file names', async () => {
  onTestFinished(stopIdlePrograms);
  const [sender, worker] = [new TrainerProject(), new TrainerProject()];
  const planned = await planScenario(join(sender.folder, 'small.yaml'), {
    overrides: [],
    seeds: [1],
    systems,
    dataFolder: undefined,
  });
  assert(planned.kind === 'planned');
  const [work, options] = [
    queuedWork('', planned.scenario, sender.folder),
    { folder: worker.folder, systems, dataFolder: undefined },
  ];
  const other = { ...work, text: work.text.replace('trainer.mjs', 'trainer.mjs 5') };
  expect(await serveWork(other, 1, options)).toEqual({
    kind: 'refused',
    why: expect.stringContaining('is started only where'),
  });
  expect(worker.starts()).toEqual([]);
  expect(await serveWork(work, 1, options)).toMatchObject({ kind: 'served' });
});
