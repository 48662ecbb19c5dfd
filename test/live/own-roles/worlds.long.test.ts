/** A user's own learning roles give the same files in a live run as in the simulator. */
import { expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { makeProject, models, readResults } from './project.ts';

/** Gives the files of a run, which must also replay if it is live. */
async function run(project, world: string, flags: string = '') {
  await project.run(`run small.yaml --world ${world} --out ${world} --no-report --threads 1 ${flags}`);
  if (world !== 'sim') await project.run(`replay ${world}`);
  return readResults(project, world);
}

/** The kind of model, the attack of one device, and the flags for each live world. The scenario has four nodes. */
const cases = [
  ['a built-in model', 'label-flip', { tcp: '--pack 2' }],
  ['a model file', 'sign-flip', { memory: '', tcp: '--pack 4' }],
  ['a Python trainer', 'none', { memory: '', tcp: '--pack 4' }],
];

test.for(cases)(
  '%s, with the attack %s, gives the files of the simulation in live worlds, and replays',
  async ([kind, as, worlds], context) => {
    if ('trainer' in models[kind]) needs(context, 'numpy');
    const honest = { training: models[kind] };
    const project = makeProject(as === 'none' ? honest : { ...honest, wrap: { device: { who: '0..0', as } } });
    const simulated = await run(project, 'sim');
    const honestDevices = ['device-00', 'device-01', 'device-02'].slice(as === 'none' ? 0 : 1);
    expect(Object.keys(simulated)).toEqual([
      'metrics.json',
      'model.safetensors',
      ...[...honestDevices, 'twin'].map((name) => `trained-models/${name}.safetensors`),
    ]);
    const unharmed = as === 'none' ? undefined : await run(makeProject(honest), 'sim');
    expect(simulated['model.safetensors']).not.toBe(unharmed?.['model.safetensors']);

    for (const [world, flags] of Object.entries(worlds)) {
      expect(await run(project, world, flags), world).toEqual(simulated);
    }
  },
);
