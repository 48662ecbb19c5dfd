/** The files, columns, figures and leases that the policy of a site allows. */
import { expect, test } from 'vitest';
import {
  allows,
  allowsColumn,
  allowsFile,
  bindFigures,
  forbidsLeases,
} from '../../../../src/ml/data/sites/site-policy.ts';

test.each([
  ['a.csv', ['a.csv'], ['axcsv', 'a.csv.bak', 'old/a.csv', 'ba.csv']],
  ['*.csv', ['a.csv'], ['old/a.csv', 'a.tsv']],
  ['./shared/', ['shared/a.csv', 'shared/b/c.csv'], ['shared-not/a.csv', 'a/shared/b.csv']],
  ['**/x*.csv', ['x.csv', 'a/b/x1.csv'], ['ax.csv', 'x/a.csv']],
  ['(a|b).csv', ['(a|b).csv'], ['a.csv']],
])('the pattern %s allows %j, and not %j', (pattern, allowed, others) => {
  expect([...allowed, ...others].filter((path) => allowsFile({ files: ['other', pattern] }, path))).toEqual(allowed);
});

test('an absent list allows everything, and an empty list nothing', () => {
  const ask = (list) => [allows(list, 'a'), allowsFile({ files: list }, 'a'), allowsColumn({ columns: list }, 'a')];
  expect([ask(undefined), ask([])]).toEqual([
    [true, true, true],
    [false, false, false],
  ]);
});

test('the column of persons is not allowed in any letter case, even if it is listed', () => {
  const policy = { person: 'Patient', columns: ['patient', 'Age'] };
  expect([' PATIENT ', 'age ', 'name'].map((name) => allowsColumn(policy, name))).toEqual([false, true, false]);
  expect(allowsColumn({ person: 'off' }, 'off')).toBe(true);
});

test('foreign code under required masks releases only the figures that are listed', () => {
  expect(bindFigures({ masks: 'required' }, true).metrics).toEqual([]);
  expect(bindFigures({ masks: 'required', metrics: ['loss'] }, true).metrics).toEqual(['loss']);
  expect(bindFigures({ masks: 'required' }, false).metrics).toBeUndefined();
  expect(bindFigures({ masks: 'optional' }, true).metrics).toBeUndefined();
});

test('required masks forbid leases, unless the policy makes an exception for them', () => {
  const policies = [
    undefined,
    { masks: 'required' },
    { masks: 'required', leaseMasks: 'optional' },
    { leaseMasks: 'required' },
  ];
  expect(policies.map((policy) => forbidsLeases(policy))).toEqual([false, true, false, true]);
});
