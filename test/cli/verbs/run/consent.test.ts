/** A run on a table with a column of consent leaves the refusers out. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { weightsIn } from '../../../actors/learning/own-roles/runs.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';

/** The first 9 of 90 rows are those of refusers, and `shift` changes their values. */
async function runOn(shift: number) {
  const project = new TrainerProject({ trainer: undefined, model: 'softmax', rounds: 1 });
  const rows = Array.from({ length: 90 }, (_, row) =>
    [(row % 3) + (row < 9 ? shift : 0), row % 5, row < 9 ? 'no' : 'yes', 'abc'[row % 3]].join(),
  );
  project.write('table.csv', ['u,v,consent,label', ...rows].join('\n'));
  const { verdict, stderr } = await project.run();
  expect(verdict).toBe('pass');
  const weights = weightsIn(new Uint8Array(readFileSync(join(project.folder, 'run/model.safetensors'))));
  return { project, stderr, weights, summary: stderr.slice(stderr.indexOf('PASS')) };
}

test('the rows of refusers do not move the model', async () => {
  const [run, shifted] = [await runOn(0), await runOn(50)];
  expect(shifted.weights).toEqual(run.weights);
  expect(run.stderr).toContain('no clear yes in 9 rows');
  expect(run.summary).not.toContain('consent');

  const { stdout, stderr } = await run.project.orrery('data', 'show', 'table.csv');
  expect(stdout + stderr).toContain('"consent" is left out: it asks for consent');
});
