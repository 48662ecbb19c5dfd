/** A training whose parts are all live, on the data of sites, is private with the ε of all its rounds. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readMetadata } from '../../../../src/protocols/learning/training/provenance.ts';
import { epsilonOf } from '../../../../src/protocols/personal-data/budget.ts';
import { atSites, ResumedProject } from '../../../support/learning/resumed-project.ts';

test('a live run continues a live run, and is not private after a simulation', async () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 50, noiseMultiplier: 1.5, samplingRate: '20%' };
  const project = new ResumedProject({
    ...atSites,
    privacy,
    roundTimeout: 'off',
    joinTimeout: 'off',
    suspectAt: 'off',
  });
  const epsilon = epsilonOf([{ samplingRate: 0.2, noiseMultiplier: 1.5, steps: 10 }], 1e-5);
  await project.run('live', { rounds: 1 }, '--world memory');
  await project.run('more', { rounds: 2 }, '--world memory --resume live');
  expect(project.readJson('more/artifact.json')).toMatchObject({ private: true, rounds: 2, epsilon });
  expect(readMetadata(readFileSync(project.path('more/model.safetensors')))).not.toHaveProperty(['orrery.notPrivate']);
  expect(await project.output('privacy verify more/artifact.json --model more/model.safetensors')).toContain(
    '10 steps',
  );

  await project.run('simulated', { rounds: 1 });
  await project.run('mixed', { rounds: 2 }, '--world memory --resume simulated');
  expect(project.readJson('mixed/artifact.json')).toMatchObject({ private: false, rounds: 2, epsilon });
});
