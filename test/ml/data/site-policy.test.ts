/** No scenario makes a site's rows, counts or refusal tell the value of one person. */
import { hash } from 'node:crypto';
import { posix } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { SiteParts } from '../../../src/ml/data/sites/site-data.ts';
import { allowsFile, defaultPolicy, type SitePolicy } from '../../../src/ml/data/sites/site-policy.ts';
import { SiteRefused } from '../../../src/ml/data/sites/site-refused.ts';
import { batchAtSite } from '../../../src/protocols/learning/training/site-options.ts';
import type { SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';
import { file, readEntries, underDpSgd } from './site-files.ts';

type Row = Record<'row' | 'patient' | 'age' | 'ward' | 'dose' | 'flag' | 'y', string | number>;
type Given = Parameters<typeof readEntries>[2];

/** Thirty patients with two visits each. */
const visits: Row[] = Array.from({ length: 60 }, (_, row) => ({
  row,
  patient: `p${row >> 1}`,
  age: 40 + 10 * (row % 3),
  ward: 'ab'[Number(row % 5 < 2)]!,
  dose: (row * 7) % 11,
  flag: 0,
  y: row % 4 < 2 ? 'well' : 'ill',
}));
const csv = (rows: readonly Row[]) => [Object.keys(visits[0]!), ...rows.map((row) => Object.values(row))].join('\n');
const changed = (at: number, change: Partial<Row>) => visits.with(at, { ...visits[at]!, ...change });
const classes = ['well', 'ill'];
const byRow = { ...defaultPolicy, person: 'off' };
const byPatient = { ...defaultPolicy, person: 'patient' };

/** The first feature is the row's number. Each row is a person, unless another policy is given. */
function read(
  columns: SiteDataShape['columns'],
  rows = visits,
  given: Given = {},
  learned: SiteDataShape = { classes },
): SiteParts {
  return readEntries({ columns: { row: { mean: 0, deviation: 1 }, ...columns }, ...learned }, [file(csv(rows))], {
    policy: byRow,
    ...given,
  });
}

const featuresOf = (part: SiteParts['train']) => ('values' in part ? [...part.values] : []);
const rowsOf = (part: SiteParts['train']) => featuresOf(part).filter((_, at) => at % part.width === 0);

function heardOf(readSite: () => SiteParts) {
  try {
    const { train, test: tested, isTestReleasable } = readSite();
    return [train.labels.length, tested.labels.length, isTestReleasable];
  } catch (error) {
    if (error instanceof SiteRefused) return error.message;
    throw error;
  }
}

test('the held-out persons are those whose ids have the lowest SHA-256, with all their visits', () => {
  const ids = [...new Set(visits.map(({ patient }) => String(patient)))];
  const lowest = new Set(ids.toSorted((a, b) => hash('sha256', a).localeCompare(hash('sha256', b))).slice(0, 6));
  const expected = visits.filter(({ patient }) => lowest.has(String(patient))).map(({ row }) => row);
  expect(rowsOf(read({}, visits, { policy: byPatient }).test)).toEqual(expected);
  expect(rowsOf(read({}, visits.toReversed(), { policy: byPatient }).test)).toEqual(expected.toReversed());
});

test.each([{}, { policy: byPatient }, { splitsSingly: true }])(
  'no label, class or column moves a row to the other part: %j',
  (way) => {
    const withGap = changed(7, { dose: '' });
    const splits = [
      read({}, withGap, way),
      read({ dose: 'number' }, withGap, way),
      read({ dose: 'number' }, withGap, { ...way, options: { missing: 'skip' } }),
      read({ age: [40, 50, 60] }, withGap, way, { classes: classes.toReversed() }),
      read({}, withGap, { ...way, label: 'ward' }, { classes: ['a', 'b'] }),
      read({}, withGap, way, { targets: { age: 'number' } }),
    ].map(({ train, test: tested }) => [rowsOf(train), rowsOf(tested)]);
    expect(new Set(splits.map(String)).size).toBe(1);
    expect(splits[0]![1]!.length).toBeGreaterThan(4);
  },
);

const oddities = fc.constantFrom<Partial<Row>>({ age: 89 }, { age: 1e300 }, { age: 'old' }, { ward: 'z' }, { flag: 1 });
const probes = fc.record({
  columns: fc.constantFrom<SiteDataShape['columns']>(
    { age: [40, 50, 60] },
    { age: [40, 50, 60, 89] },
    { age: { mean: 50, deviation: 8 } },
    { ward: ['a', 'b'], flag: [0, 1] },
  ),
  learned: fc.constantFrom<SiteDataShape>(
    { classes },
    { classes: [...classes, 'dead'] },
    { targets: { dose: 'number' } },
  ),
  missing: fc.constantFrom(undefined, 'skip', 'refuse', 'fill' as const),
});

test('what the coordinator hears is the same with and without one odd value', async () => {
  await fc.assert(
    fc.property(fc.nat(59), oddities, probes, fc.boolean(), (at, oddity, probe, protectsRows) => {
      const given = {
        ...(protectsRows && underDpSgd),
        options: probe.missing ? { missing: probe.missing } : {},
      };
      const heard = (rows: Row[]) => heardOf(() => read(probe.columns, rows, given, probe.learned));
      // Under DP-SGD a changed row may change its own side.
      const countsOf = (rows: Row[]) => {
        const [trained, tested, isReleasable] = heard(rows);
        return protectsRows ? [Number(trained) + Number(tested), isReleasable] : [trained, tested, isReleasable];
      };
      const expected = protectsRows ? [60, true] : [48, 12, true];
      expect([countsOf(changed(at, oddity)), countsOf(visits)]).toEqual([expected, expected]);
    }),
  );
});

test.each([undefined, 'skip', 'refuse'] as const)(
  'one gap in a feature changes no count under missing: %s',
  (missing) => {
    const parts = read({ dose: 'number' }, changed(7, { dose: '' }), { options: missing ? { missing } : {} });
    expect(heardOf(() => parts)).toEqual([48, 12, true]);
    expect(parts.warnings.join()).toContain('gaps in "dose"');
  },
);

test.each(['', 'dead'])('no count tells how many persons have the label %j', (y) => {
  const trained = rowsOf(read({}).train);
  const countsWith = (persons: number): number[] =>
    trained.slice(0, 30).map((_, first) => {
      const odd = new Set(trained.slice(first, first + persons));
      return read(
        {},
        visits.map((visit, row) => (odd.has(row) ? { ...visit, y } : visit)),
      ).train.labels.length;
    });
  expect(new Set(countsWith(1))).toEqual(new Set([42, 43, 44]));
  expect(new Set(countsWith(2))).toEqual(new Set([41, 42, 43]));
});

test('the gaps of many persons drop their rows, or are filled, or refuse the site', () => {
  const rows = visits.map((visit, row) => (row % 5 < 3 ? { ...visit, dose: '' } : visit));
  const columns = { dose: { mean: 5, deviation: 3 } };
  const count = (missing: 'skip' | 'fill') => {
    const { train, test: tested } = read(columns, rows, { options: { missing } });
    return train.labels.length + tested.labels.length;
  };
  // Each part also gives up three to five other persons, as far as five remain.
  expect(count('skip')).toBeGreaterThanOrEqual(24 - 10);
  expect(count('skip')).toBeLessThanOrEqual(24 - 3);
  expect(count('fill')).toBe(60);
  expect(() => read(columns, rows, { options: { missing: 'refuse' } })).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('36 of 60 rows are left out for gaps in "dose"') }),
  );
});

test('no weight of an update belongs to one person, unless the owner lowers groupMin', () => {
  const [at] = rowsOf(read({}).train);
  const rows = changed(at!, { ward: 'z', flag: 1 });
  const columns: SiteDataShape['columns'] = { ward: ['a', 'b', 'z'], flag: 'number' };
  const firstRow = (policy: SitePolicy) => featuresOf(read(columns, rows, { policy }).train).slice(1, 5);
  expect(firstRow(byRow)).toEqual([1, 0, 0, 0]);
  expect(firstRow({ ...byRow, groupMin: 1 })).toEqual([0, 0, 1, 1]);

  const withRareClass = read({}, changed(at!, { y: 'dead' }), {}, { classes: [...classes, 'dead'] });
  expect([withRareClass.train.labels.includes(2), rowsOf(withRareClass.train).includes(at!)]).toEqual([false, false]);
  expect(withRareClass.warnings.join()).toContain('classes with fewer persons than its groupMin of 3: "dead"');
});

test('an extreme value for gaps marks no single person', () => {
  const [first, second, third] = rowsOf(read({}).train);
  const largest = (gaps: readonly unknown[]) => {
    const rows = visits.map((visit) => (gaps.includes(visit.row) ? { ...visit, dose: '' } : visit));
    const { train } = read({ dose: { mean: 0, deviation: 1, fill: 1e6 } }, rows, { options: { missing: 'fill' } });
    return Math.max(...featuresOf(train));
  };
  expect([largest([first]), largest([first, second, third])]).toEqual([59, 1e6]);
});

/** How many rows differ between two readings, in any feature or label. */
function countDiffering(a: SiteParts, b: SiteParts): number {
  const linesOf = ({ train, test: tested }: SiteParts) =>
    [train, tested].flatMap((part) => {
      const features = featuresOf(part);
      return Array.from(part.labels, (label, row) =>
        [label, ...features.slice(row * part.width, (row + 1) * part.width)].join(),
      );
    });
  const [first, second] = [linesOf(a), linesOf(b)];
  return first.filter((line) => !second.includes(line)).length + second.filter((line) => !first.includes(line)).length;
}

test.each(['train', 'test'] as const)('declaring the value of one person in the %s part changes no row', (part) => {
  const [at, ...others] = rowsOf(read({})[part]);
  const rows = changed(at!, { ward: 'icu' }).map((visit) =>
    others.slice(0, 3).includes(Number(visit.row)) ? { ...visit, ward: '' } : visit,
  );
  const withWards = (third: string, fill: string) =>
    read({ ward: { categories: ['a', 'b', third, 'q'], fill } }, rows, { options: { missing: 'fill' } });
  expect(countDiffering(withWards('icu', 'q'), withWards('none', 'q'))).toBe(0);
  expect(countDiffering(withWards('icu', 'icu'), withWards('none', 'none'))).toBe(0);

  const withClass = (third: string) => read({}, changed(at!, { y: 'hiv' }), {}, { classes: [...classes, third] });
  expect(countDiffering(withClass('hiv'), withClass('none'))).toBe(0);

  const withMark = (decimal: 'point' | 'comma') =>
    read({ dose: 'number' }, changed(at!, { dose: 37.5 }), { options: { decimal } });
  expect(countDiffering(withMark('point'), withMark('comma'))).toBe(0);
});

test.each([
  [byRow, false],
  [{ ...byRow, groupMin: 1 }, true],
])('under %j, columns whose gaps differ by one person give rows that do too: %s', (policy, leaks) => {
  const gaps = rowsOf(read({}).train).slice(0, 6);
  const rows = visits.map((visit, row) => ({
    ...visit,
    ...(gaps.includes(row) && { age: '' }),
    ...(gaps.slice(1).includes(row) && { dose: '' }),
  }));
  const withColumn = (name: string) => read({ [name]: { mean: 0, deviation: 1e300 } }, rows, { policy });
  expect(countDiffering(withColumn('age'), withColumn('dose')) === 1).toBe(leaks);
});

test('the minimum counts persons, and not their visits', () => {
  const four = visits.map((visit, row) => ({ ...visit, patient: `p${row % 4}`, y: 'ill' }));
  expect(heardOf(() => read({}, four))).toEqual([48, 12, true]);
  expect(heardOf(() => read({}, four, { policy: byPatient }))).toBe(
    'too few of its rows fit the scenario for its policy',
  );

  const tested = visits.slice(0, 8).map((visit) => ({ ...visit, patient: 'p99' }));
  const files = [file(csv(visits)), file(csv(tested), 'test.csv')];
  const parts = readEntries({ columns: { row: 'number' }, classes }, files, { policy: byPatient });
  expect(parts.isTestReleasable).toBe(false);
  expect(parts.warnings.join()).toMatch(/It holds out 1 person/u);
});

test('a scenario can ask for all rows, unless the owner has set a share', () => {
  expect(heardOf(() => read({}, visits, { wantsAllRows: true }))).toEqual([60, 0, false]);
  const policy = { ...byRow, heldOut: 0.01 };
  expect(heardOf(() => read({}, visits, { wantsAllRows: true, policy }))).toEqual([55, 5, true]);
});

test('a site reads only the columns and files of its policy, and never the ids', () => {
  const policy = { ...byPatient, columns: ['ROW', 'y', 'patient'] };
  expect(heardOf(() => read({}, visits, { policy }))).toEqual([48, 12, true]);
  expect(heardOf(() => read({ age: 'number', absent: 'number', Patient: 'number' }, visits, { policy }))).toBe(
    'its policy does not allow the columns "age", "absent", "Patient"',
  );

  const entries = [file(csv(visits), 'export/a.csv'), file('name,salary\nAnn,1', 'staff.csv')];
  const readFiles = (files: string[]) =>
    heardOf(() => readEntries({ columns: { row: 'number' }, classes }, entries, { policy: { ...byRow, files } }));
  expect(readFiles(['export'])).toEqual([48, 12, true]);
  expect(readFiles(['*.parquet'])).toBe('its policy allows no file of this format');
});

test.each([
  ['*.csv', 'a.csv', true],
  ['*.csv', 'old/a.csv', false],
  ['./visits/', 'visits/year=2023/part-0.parquet', true],
  ['visits', 'visits-secret.csv', false],
  ['a.csv', 'abcsv', false],
  ['**/*.csv', 'a.csv', true],
  ['**/*.csv', 'visits/year=1/a.csv', true],
  ['./', 'a.csv', true],
])('the pattern %s allows %s: %s', (pattern, path, isAllowed) => {
  expect(allowsFile({ ...defaultPolicy, files: [pattern] }, path)).toBe(isAllowed);
});

test.each(['*', '*.csv', 'a*', 'a*.csv', '*a*b*', '*/b.csv', 'a/*.csv', '*/*/*', '**/b.csv', 'a/**/*.csv', '**/a/b*'])(
  "the pattern %s allows what Node's glob matches, and all that is in a matched folder",
  (pattern) => {
    const folders = ['', 'a/', 'b/', 'ab/', 'a/a/', 'a/b/', 'b/a/'];
    const paths = folders.flatMap((folder) => ['a.csv', 'b.csv', 'ab.csv', 'b.txt'].map((name) => folder + name));
    const isMatched = (path: string): boolean =>
      path !== '.' && (posix.matchesGlob(path, pattern) || isMatched(posix.dirname(path)));
    const allowed = paths.filter((path) => allowsFile({ ...defaultPolicy, files: [pattern] }, path));
    expect(allowed).toEqual(paths.filter(isMatched));
  },
);

test.each([
  [{ mean: 50, deviation: 8 }, 0],
  [{ mean: 62, deviation: 15 }, 0],
  // Pooled with three sites whose unit is 88 times as large.
  [{ mean: 13, deviation: 22 }, 1],
  // Pounds among three sites with kilograms, and the reverse.
  [{ mean: 29.5, deviation: 13 }, 1],
  [{ mean: 95, deviation: 31 }, 1],
  [{ mean: 500, deviation: 1_000 }, 1],
])('beside the declared scale %j, ages around 50 get %i warnings and no refusal', (age, count) => {
  const { warnings } = read({ age }, visits, { policy: byPatient });
  expect(warnings).toEqual(
    Array(count).fill(expect.stringContaining('column "age" has the mean 50 and the deviation 8.16')),
  );
});

test.each([
  { mean: 50 / 2.2, deviation: 8 / 2.2 },
  { mean: 50 * 18, deviation: 8 * 18 },
  { mean: 0, deviation: 1 },
])('beside the declared scale %j, ages around 50 stop the site', (age) => {
  expect(() => read({ age })).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('sites.columns.age') }),
  );
});

test('no step of a training has fewer rows than groupMin', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 70 }), fc.integer({ min: 5, max: 500 }), (batch, rows) => {
      const size = batchAtSite(batch, rows, defaultPolicy);
      expect(rows % size || size).toBeGreaterThanOrEqual(3);
      expect(size === batch).toBe(batch >= 3 && (rows % batch || batch) >= 3);
    }),
  );
});
