/** A user's own learning roles give the same files in a live run as in the simulator. */
import { expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { makeProject, models, readResults } from './project.ts';

async function run(project, world: string) {
  const flags = world === 'tcp' ? '--pack 2' : '';
  await project.run(`run small.yaml --world ${world} --out ${world} --no-report ${flags}`);
  return readResults(project, world);
}

const cases = Object.keys(models).flatMap((kind) => ['memory', 'tcp'].map((world) => [kind, world]));

test.for(cases)('%s in the world %s gives the files of the simulation, and replays', async ([kind, world], context) => {
  if ('trainer' in models[kind]) needs(context, 'numpy');
  const project = makeProject({ training: models[kind] });
  const simulated = await run(project, 'sim');
  expect(Object.keys(simulated)).toEqual([
    'metrics.json',
    'model.safetensors',
    ...['device-00', 'device-01', 'device-02', 'twin'].map((name) => `trained-models/${name}.safetensors`),
  ]);
  expect(await run(project, world)).toEqual(simulated);
  expect(await project.orrery(`replay ${world}`)).toMatchObject({ exitCode: 0 });
});

test.each(['sign-flip', 'label-flip'])('the attack %s has the same effect over TCP', async (as) => {
  const project = makeProject({ wrap: { device: { who: '0..0', as } } });
  const simulated = await run(project, 'sim');
  const honest = await run(makeProject(), 'sim');
  expect(simulated['model.safetensors']).not.toBe(honest['model.safetensors']);
  expect(await run(project, 'tcp')).toEqual(simulated);
  expect(await project.orrery('replay tcp')).toMatchObject({ exitCode: 0 });
});
