/** A resumed run states no score on rows that its model may have trained on. */
import { expect, test } from 'vitest';
import { atSites, makeTable, ResumedProject } from '../../../support/learning/resumed-project.ts';

type Change = (project: ResumedProject) => object | void;

const unchanged: Change = () => {};
const aged: Change = (project) => project.ageCheckpoint('first');
const writing =
  (name: string, text: string): Change =>
  (project) =>
    project.write(name, text);

/** Trains three times, with the change before the second run. Returns whether each later run states a score. */
async function findScored(training: object, change: Change): Promise<boolean[]> {
  const project = new ResumedProject(training);
  await project.run('first', { rounds: 1 });
  const keys = change(project) ?? {};
  const printed = await project.run('second', { rounds: 2, ...keys }, '--resume first');
  const bounded = { expect: [{ atEnd: { accuracy: '>= 0' } }] };
  const third = await project.attempt('third', { rounds: 3, ...keys }, '--resume second', bounded);

  const { evaluation, warnings = [] } = project.readJson('second/metrics.json');
  const isWarned = warnings.some((warning: string) => warning.includes('has no held-out score'));
  const hasMeasure = /2 rounds.* · accuracy/u.test(printed);
  return [evaluation !== undefined, !isWarned, hasMeasure, third.exitCode === 0];
}

test.each<[string, object, Change]>([
  ['another seed', {}, () => ({ seed: 5 })],
  ['further rows', {}, writing('table.csv', makeTable(130))],
  ['a checkpoint of 0.5.0 and another split', {}, (project) => (aged(project), { seed: 5 })],
  ['another share of held-out rows at a site', atSites, writing('sites/site-0/policy.yaml', 'heldOut: 40%')],
  ['a checkpoint of 0.5.0 at sites', atSites, aged],
])('there is no score after %s', async (_, training, change) => {
  expect(await findScored(training, change)).toEqual([false, false, false, false]);
});

test.each<[string, object, Change]>([
  ['the same table', {}, unchanged],
  ['the same table and a checkpoint of 0.5.0', {}, aged],
  ['a table of other rows', {}, writing('table.csv', makeTable(100, 500))],
  ['the same sites', atSites, unchanged],
])('there is a score with %s', async (_, training, change) => {
  expect(await findScored(training, change)).toEqual([true, true, true, true]);
});
