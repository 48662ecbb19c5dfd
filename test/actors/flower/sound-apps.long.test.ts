/**
 * The default hunt finds nothing in apps that cope with missing replies. projects/secure-aggregation is not among them,
 * because Flower's own SecAgg+ mod raises an exception after some dropouts.
 */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { needs } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntProject } from './default-hunt.ts';
import { useFlower } from './planted-runs.ts';
import { projectPath } from './project-results.ts';

useFlower();

const seeds = 12;

test.for([
  ['numpy', 'numpy'],
  ['server-fn', 'numpy'],
  ['vertical', 'numpy'],
  ['pandas', 'pandas'],
  ['scikit-learn', 'sklearn'],
  ['xgboost', 'xgboost'],
] as const)('a hunt of %s raises no false alarm', async ([name, module], context) => {
  needs(context, module);
  expect([...(await huntProject(projectPath(name), {}, { seeds })).failures]).toEqual([]);
});

test('a hunt of pytorch raises no false alarm, also when the command repeats a run in a new process', async (context) => {
  needs(context, 'torch');
  const folder = temporaryFolder();
  cpSync(projectPath('pytorch'), folder, { recursive: true });

  const words = ['hunt', '.', '--seeds', `1..${seeds}`, '--jobs', '1'];
  const { exitCode, stdout, stderr } = await orreryHere(words, { folder });
  expect(exitCode, stdout + stderr).toBe(0);
});
