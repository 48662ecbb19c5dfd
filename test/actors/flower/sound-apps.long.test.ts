/**
 * The default hunt finds nothing in apps that cope with missing replies. projects/secure-aggregation is not among them,
 * because Flower's own SecAgg+ mod raises an exception after some dropouts.
 */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { orrery } from '../../end-to-end/orrery-process.ts';
import { needs } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { projectPath } from './project-results.ts';

test.for([
  ['numpy', 'numpy'],
  ['server-fn', 'numpy'],
  ['vertical', 'numpy'],
  ['pandas', 'pandas'],
  ['scikit-learn', 'sklearn'],
  ['xgboost', 'xgboost'],
  ['pytorch', 'torch'],
] as const)('a hunt of %s raises no false alarm', async ([name, module], context) => {
  needs(context, 'flwr');
  needs(context, module);
  const folder = temporaryFolder();
  cpSync(projectPath(name), folder, { recursive: true });

  const { exitCode, stdout, stderr } = await orrery(['hunt', '.', '--seeds', '1..40', '--jobs', '1'], { folder });
  expect(exitCode, stdout + stderr).toBe(0);
});
