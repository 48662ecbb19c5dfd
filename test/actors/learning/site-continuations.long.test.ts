/** Trainings of sites that start or resume from an earlier one. */
import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodingIn, readMetadata } from '../../../src/protocols/learning/training/provenance.ts';
import { patients, SiteProject, tableSites } from '../../support/learning/site-project.ts';

async function runEarlier(project: SiteProject, ...flags: string[]): Promise<void> {
  expect(await project.run(...flags)).toMatchObject({ verdict: 'pass' });
  renameSync(join(project.folder, 'run'), join(project.folder, 'earlier'));
}

test('sites receive a best model from before the resumption', async () => {
  const earlyStopping = { patience: 9, minDelta: 100 };
  const project = new SiteProject({ ...tableSites, earlyStopping }, [patients(40), patients(50)]);
  await runEarlier(project);
  const run = await project.run('--set', 'training.resume=earlier', '--set', 'training.rounds=3');
  expect(run).toMatchObject({ verdict: 'pass', rounds: 3 });
  expect(await project.events('"model-received"')).toEqual(Array(3).fill(expect.stringContaining('"bestRound":1')));
});

test('truth values keep the places that they have in the earlier model, however it spells them', async () => {
  const sites = { columns: { smoker: [true, false] }, classes: [true, false] };
  const rows = `smoker,outcome\n${'TRUE,TRUE\nFALSE,FALSE\n'.repeat(10)}`;
  const project = new SiteProject({ ...tableSites, sites }, [rows, rows]);
  const texts = ['False', 'True'];
  await runEarlier(
    project,
    '--set',
    `training.sites=${JSON.stringify({ columns: { smoker: texts }, classes: texts })}`,
  );
  await project.run('--set', 'training.start=earlier/model.safetensors');
  const marks = readMetadata(readFileSync(join(project.folder, 'run/model.safetensors')))!;
  expect(encodingIn(marks)).toMatchObject({ columns: [{ texts }], outputs: texts });
});
