/** A label that looks like a measured amount is not taken for classes, unless the user says so. */
import { expect, test } from 'vitest';
import { areAmounts } from '../../../../src/ml/data/labels.ts';
import { ResumedProject } from '../../../support/learning/resumed-project.ts';

const count = (length: number, first: number, step: number = 1): string[] =>
  Array.from({ length }, (_, place) => String(first + step * place));

test.each<[string, string[], number, boolean]>([
  ['fractions', ['1', '1.5', '2'], 1_000, true],
  ['fractions with a decimal comma', ['1', '1,5', '2'], 1_000, true],
  ['ages', count(60, 18), 1_000, true],
  ['numbers with one row each', count(40, 0), 40, true],
  ['two values', ['0.5', '1.5'], 1_000, false],
  ['whole numbers with a point', ['0.0', '1.0', '2.0'], 1_000, false],
  ['a few codes', count(20, 100, 10), 1_000, false],
  ['classes from 0', count(100, 0), 1_000, false],
  ['classes from 1', count(100, 1), 1_000, false],
  ['names', ['1.5', '2.5', 'none'], 1_000, false],
])('%s', (_, labels, samples, isAmount) => {
  expect(areAmounts(labels, samples)).toBe(isAmount);
});

function makeProject(labelCount: number): ResumedProject {
  const project = new ResumedProject({ rounds: 1 });
  const rows = Array.from({ length: 60 }, (_, row) => `${row % 7},${(row % labelCount) / 4}`);
  project.write('table.csv', ['x,label', ...rows].join('\n'));
  return project;
}

test.each([12, 60])('a run and data show name the key for %i different amounts', async (labelCount) => {
  const project = makeProject(labelCount);
  const refusal = { exitCode: 2, stderr: expect.stringMatching(/training\.predict:\s+numbers.*--predict\s+numbers/su) };
  expect(await project.attempt('never', {})).toMatchObject(refusal);
  expect(await project.orrery('data show table.csv')).toMatchObject(refusal);
  expect(await project.output('data show table.csv --predict numbers')).toContain('mean of label');
});

test('a training that began without predict keeps its classes', async () => {
  const project = makeProject(12);
  await project.run('first', { predict: 'classes' });
  const file = 'first/scenario.resolved.yaml';
  project.write(file, project.read(file).replace('  predict: classes\n', ''));

  expect(await project.orrery(`run ${file} --no-report --out again`)).toMatchObject({ exitCode: 0 });
  await project.run('second', { rounds: 2 }, '--resume first');
  expect(project.read('second/scenario.resolved.yaml')).not.toContain('predict:');
});
