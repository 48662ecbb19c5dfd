/** Small trainings under attack, by the built-in roles and by those of star.ts. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const roles = join(import.meta.dirname, 'star.ts');
const dataFolder = join(import.meta.dirname, '../../../actors/learning/own-roles');
const training = { dataset: 'csv:rows.csv', model: 'softmax', rounds: 3, rate: 0.5 };

/** Seven devices, of which the first two send the opposite of the honest mean, twenty times as long. */
export const starScenario = (words = {}) => ({
  name: 'star',
  roles: { server: roles, device: roles },
  nodes: { server: 1, device: 7 },
  wrap: { device: { who: '0..1', as: 'ipm', factor: 20 } },
  expect: [{ atEnd: { accuracy: '>= 0.6' } }],
  limits: { virtualTime: '60s' },
  ...words,
  training: { ...training, ...words.training },
});

/** The same by seven workers and a committee of three. */
export const builtInScenario = (words = {}) => ({
  name: 'built-in',
  nodes: { bootstrap: 1, aggregator: 3, worker: 7, client: 1 },
  wrap: { worker: { who: '0..1', as: 'ipm', factor: 20 } },
  expect: [{ atEnd: { accuracy: '>= 0.6' } }],
  ...words,
  training: { ...training, quorum: '100%', ...words.training },
});

/** Runs one of these scenarios in this process. */
export const runAttacked = (scenario: object) => runScenario(scenario, { folder: dataFolder });

/** A new folder with the scenario as attacked.yaml. */
export function writeProject(scenario: object): string {
  const folder = temporaryFolder();
  copyFileSync(join(dataFolder, 'rows.csv'), join(folder, 'rows.csv'));
  writeFileSync(join(folder, 'attacked.yaml'), JSON.stringify(scenario));
  return folder;
}
