/** A site without a policy finds its column of persons, and treats it as if its policy named it. */
import { describe, expect, test } from 'vitest';
import type { Dataset } from '../../../src/ml/data/dataset.ts';
import { defaultPolicy } from '../../../src/ml/data/sites/site-policy.ts';
import type { SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';
import { file, readEntries, underDpSgd } from './site-files.ts';

const shape: SiteDataShape = { columns: { mark: 'number' }, classes: 2 };

/** Three visits of each of these patients. A row's `mark` is its patient's number, whose id has two spellings. */
function visitsOf(patients: readonly number[], refusers: readonly number[] = []): string {
  const lines = [0, 1, 2].flatMap((visit) =>
    patients.map((patient) => {
      const answer = visit === 2 && refusers.includes(patient) ? 'no' : 'yes';
      return `${visit === 1 ? 'p-0' : 'P'}${patient},${patient},${patient % 2},${answer}`;
    }),
  );
  return ['patient_id,mark,y,consent', ...lines].join('\n');
}

const everyone = Array.from({ length: 50 }, (_, patient) => patient);
const patientsIn = (part: Dataset): Set<number> => new Set('values' in part ? part.values : []);

describe.each([
  ['without privacy', {}],
  ['under DP-SGD', underDpSgd],
])('%s', (_, way) => {
  const read = (files: Parameters<typeof readEntries>[1], given: Parameters<typeof readEntries>[2] = {}) =>
    readEntries(shape, files, { ...way, ...given });

  test('the found column gives the rows that a policy with that column gives, and no patient is on both sides', () => {
    const files = [file(visitsOf(everyone))];
    const found = read(files);
    const named = read(files, { policy: { ...defaultPolicy, person: 'patient_id' } });
    expect({ ...found, notes: [] }).toEqual({ ...named, notes: [] });
    expect(found).toMatchObject({ namesPersons: true, warnings: [] });
    expect(patientsIn(found.test).size).toBeGreaterThan(4);
    expect(patientsIn(found.train).size + patientsIn(found.test).size).toBe(50);
  });

  test('a refusal at one visit and an erasure in any spelling leave out all visits', () => {
    const { train, test: tested } = read([file(visitsOf(everyone, [3, 4]))], { erased: ['p 005'] });
    const used = patientsIn(train).union(patientsIn(tested));
    expect(everyone.filter((patient) => !used.has(patient))).toEqual([3, 4, 5]);
  });

  test('the test file loses the patients who are trained on', () => {
    const { train, test: tested } = read([
      file(visitsOf(everyone.slice(0, 40))),
      file(visitsOf(everyone.slice(30)), 'test.csv'),
    ]);
    expect([[...patientsIn(train)], [...patientsIn(tested)]]).toEqual([everyone.slice(0, 40), everyone.slice(40)]);
  });

  test('personsMin counts the found persons', () => {
    expect(() => read([file(visitsOf([0, 1, 2, 3]))])).toThrow(
      expect.objectContaining({ detail: expect.stringContaining('It has 4 persons') }),
    );
  });

  test.each<[SiteDataShape, string]>([
    [{ ...shape, columns: { patient_id: 'number' } }, 'y'],
    [{ ...shape, classes: ['P1', 'P2'] }, 'patient_id'],
  ])('a scenario that reads the ids is declined: %j', (asking, label) => {
    expect(() => readEntries(asking, [file(visitsOf(everyone))], { ...way, label })).toThrow(
      'the scenario reads a column that identifies persons',
    );
  });

  test('declared categories make a column data only if its cells agree', () => {
    const readSubjects = (subjects: string[], cellOf: (row: number) => string) => {
      const lines = everyone.map((row) => `${cellOf(row)},${row % 2}`);
      return readEntries(
        { columns: { subject: subjects }, classes: 2 },
        [file(['subject,y', ...lines].join('\n'))],
        way,
      );
    };
    const ids = everyone.slice(0, 25).map((person) => `s${person}`);
    expect(() => readSubjects(['math', ...ids], (row) => ids[row % 25]!)).toThrow('a column that identifies persons');
    const lessons = ['math', 'art', 'music', 'french', 'sport'];
    expect(readSubjects(lessons, (row) => lessons[row % 5]!).namesPersons).toBe(false);
  });

  test('with person: off each row is a person, and the site cannot keep an erased one out', () => {
    const files = [file(visitsOf(everyone, [3]))];
    const policy = { ...defaultPolicy, person: 'off' };
    const { train, test: tested, namesPersons } = read(files, { policy });
    expect([train.labels.length + tested.labels.length, namesPersons]).toEqual([149, false]);
    expect(() => read(files, { policy, erased: ['P5'] })).toThrow('its owner must change its files first');
  });

  test('a site stops if only some of its files have the ids', () => {
    expect(() => read([file('mark,y,consent\n1,1,yes', 'a.csv'), file(visitsOf(everyone), 'b.csv')])).toThrow(
      expect.objectContaining({ detail: expect.stringContaining('a.csv lacks the column "patient_id"') }),
    );
  });
});

test('a site whose found column gives too few persons names that column and the key', () => {
  const lines = everyone.map((row) => `${row % 3 === 0 ? 'yes' : 'no'},${row},${row % 2}`);
  expect(() => readEntries(shape, [file(['phone,mark,y', ...lines].join('\n'))], underDpSgd)).toThrow(
    expect.objectContaining({ detail: expect.stringMatching(/2 persons.*"phone".*set person in the site's policy/u) }),
  );
});

test('without privacy, ids that do not repeat leave the split as it is without them', () => {
  const heldOutWith = (column: string): Dataset => {
    const lines = everyone.map((patient) => `p${patient},${patient},${patient % 2}`);
    return readEntries(shape, [file([`${column},mark,y`, ...lines].join('\n'))]).test;
  };
  expect(heldOutWith('patient_id')).toEqual(heldOutWith('remark'));
});
