import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { fillOf, parseEncoding } from '../../../src/ml/data/encoding.ts';
import { packFolder } from '../../../src/ml/data/packed-folder.ts';
import { assignFileRoles } from '../../../src/ml/data/sites/file-roles.ts';
import { openSiteTable } from '../../../src/ml/data/sites/site-opening.ts';
import { readSiteTable, type SiteTable, type WantedColumn } from '../../../src/ml/data/sites/site-table.ts';
import type { TableOptions } from '../../../src/ml/data/table/reading.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { declaredEncoding, type SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';

const number = (name: string): WantedColumn => ({ name, as: 'number' });
const category = (name: string): WantedColumn => ({ name, as: 'category' });

function read(lines: readonly string[], wanted: readonly WantedColumn[], options: TableOptions = {}): SiteTable {
  const file = { name: 'a.csv', bytes: Buffer.from(lines.join('\n')), isTest: false };
  return readSiteTable([file], wanted, options, gunzipSync);
}

describe("a site's table", () => {
  it('refuses no cell', () => {
    const { columns } = read(['x,y', '1.5,a', 'many,b', ',a', '-,NA', '2,a'], [number('x'), category('y')]);
    expect([...columns[0]!.values]).toEqual([1.5, Infinity, NaN, NaN, 2]);
    expect([...columns[1]!.values]).toEqual([0, 1, 0, NaN, 0]);
  });

  it('reads a number of unknown decimal mark as no number', () => {
    const lines = ['x;y', '1.234;1', '5;2'];
    expect([...read(lines, [number('x')]).columns[0]!.values]).toEqual([Infinity, 5]);
    expect([...read(lines, [number('x')], { decimal: 'comma' }).columns[0]!.values]).toEqual([1234, 5]);
  });

  it('keeps ids exact, however many there are', () => {
    const ids = ['007', '7', '12.0', '12', '9007199254740993', '9007199254740992', '1e3', '1000'];
    const more = Array.from({ length: 3_000 }, (_, at) => `p${at}`);
    const [column] = read(['id,x', ...[...ids, ...more].map((id) => `${id},1`)], [category('id')]).columns;
    expect(column!.categories).toEqual([...ids.filter((id) => id !== '12.0'), ...more]);
    expect([...column!.values.subarray(0, 5)]).toEqual([0, 1, 2, 2, 3]);
  });

  it('has the same rows whatever is asked for', () => {
    const lines = [
      'Export;;',
      'n;x;y',
      '1;1,5;a',
      '# a comment;;',
      '2;2,5;b',
      '#N/A;1;a',
      'Total;5,0;',
      'Printed today',
    ];
    const requests = [[number('x')], [category('x'), category('n')], [number('y')], []];
    for (const wanted of requests) {
      for (const decimal of [undefined, 'point', 'comma'] as const) {
        const { rows, placeOf } = read(lines, wanted, { decimal });
        expect(Array.from({ length: rows }, (_, row) => placeOf(row))).toEqual(['a.csv:3', 'a.csv:5', 'a.csv:6']);
      }
    }
    expect(() => read(lines, [category('a')])).toThrow('lacks the column "a"');
  });

  it.each([
    [['400,410,y', '1,2,a', '3,4,b', '5,6,a', '7,8,b']],
    [['Made by,us', 'w,x,y', 'c,e,a', 'd,f,b', 'c,f,a', 'd,e,b']],
  ])('finds the header of %j', (lines) => {
    expect([...read(lines, [category('y')]).columns[0]!.values]).toEqual([0, 1, 0, 1]);
  });
});

describe('the roles of files', () => {
  const rolesOf = (...names: string[]): ReturnType<typeof assignFileRoles> =>
    assignFileRoles(names.map((name) => ({ name, bytes: new Uint8Array() })));

  it.each([
    'test.csv',
    'test_data.csv',
    'Test-2024.csv.gz',
    '2024_test.npz',
    'val.csv',
    'validationSet.parquet',
    'hold-out.csv',
    'test_visits.csv',
    'test/part-0.parquet',
  ])('holds out %s', (name) => {
    const { files, notes } = rolesOf(name, 'visits.parquet');
    expect(files.map(({ isTest }) => isTest)).toEqual([false, true]);
    expect(notes).toEqual(['For training: "visits.parquet".', `For testing: "${name}".`]);
  });

  it.each(['latest.csv', 'contest.csv', 'interval.csv'])('trains on %s', (name) => {
    expect(rolesOf(name, 'a.csv').notes).toEqual([`For training: "${name}", "a.csv".`]);
  });

  it('takes a role only from a key that names a split', () => {
    expect(rolesOf('kind=test/part-0.parquet', 'y=1/split=test/part-0.parquet').notes).toEqual([
      'For training: 1 file in "kind=test/".',
      'For testing: 1 file in "y=1/split=test/".',
    ]);
  });

  it('points out a doubtful name, and counts part files', () => {
    expect(rolesOf('blood_test_results.csv', 'v/y=1/0.parquet', 'v/y=2/0.parquet').notes).toEqual([
      'For training: 3 files in "blood_test_results.csv", "v/".',
      expect.stringContaining('may mean test data: "blood_test_results.csv"'),
    ]);
  });
});

describe('declared gaps', () => {
  const declare = (columns: NonNullable<SiteDataShape['columns']>, missing: 'fill' | 'skip' = 'fill'): string =>
    JSON.stringify(
      declaredEncoding({ dataset: 'sites', model: 'mlp', label: 'y', missing, sites: { classes: 2, columns } }),
    );

  it('become the mean, the first category, or what is written', () => {
    const scale = { mean: 5, deviation: 2 };
    const columns = { a: scale, b: { ...scale, fill: 0 }, c: ['f', 'm'], d: { categories: [1, 2, 3], fill: 3 } };
    const encoding = parseEncoding(declare(columns))!;
    expect(Object.keys(columns).map((column) => fillOf(encoding, column))).toEqual([5, 0, 0, 2]);
    expect(declare({ a: scale, c: ['f', 'm'] }, 'skip')).not.toContain('fill');
  });

  it('are refused where the rule is incomplete or idle', () => {
    expect(() => declare({ a: 'number' })).toThrow('needs a value for its gaps');
    expect(() => declare({ a: { categories: [1, 2], fill: 3 } })).toThrow('not one of the categories');
    expect(() => declare({ a: { categories: [1, 2], fill: 2 } }, 'skip')).toThrow('only with missing: fill');
  });
});

/** The place of each cell among the declared categories. */
function placesOf(cells: string[], code: string[], groupMin = 1, treatsRowsSingly = false): number[] {
  const encoding = declaredEncoding({
    dataset: 'sites',
    model: 'mlp',
    label: 'y',
    sites: { classes: 2, columns: { code } },
  })!;
  const text = ['code,y', ...cells.map((cell, row) => `${cell},${row % 2}`)].join('\n');
  const site = { name: 'north', bytes: packFolder([{ name: 'a.csv', bytes: Buffer.from(text) }]) };
  const rules = { policy: { personsMin: 1, groupMin }, treatsRowsSingly, sha256: sha256Node };
  const reading = { format: 'csv', encoding, vocabulary: undefined, options: {}, gunzip: gunzipSync } as const;
  return [...openSiteTable(site, { ...reading, ...rules }).columns[1]!.values];
}

describe('declared categories', () => {
  it('may look like gaps, or be equal as numbers', () => {
    const codes = ['NA', 'null', '?', '250.1', '250.10', '250', '250.0', '007', '7', '3'];
    expect(placesOf([...codes, '3.0', 'N/A', '', '250.100'], codes)).toEqual([...codes.keys(), 9, NaN, NaN, Infinity]);
  });

  it('set no person apart by a spelling, and depend on no other row under noise', () => {
    const cells = ['1', '1', '1', '1.0', 'NA'];
    expect(placesOf(cells, ['1', '1.0', 'NA'], 3)).toEqual(placesOf(cells, ['1', '2'], 3));
    expect(placesOf(cells, ['1', '1.0', 'NA'], 3, true)).toEqual([0, 0, 0, 1, 2]);
  });
});
