/** Data that do not fit the scenario stop their site, and data that merely differ do not. */
import { describe, expect, test } from 'vitest';
import type { SiteParts } from '../../../src/ml/data/sites/site-data.ts';
import type { SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';
import { file, readEntries, underDpSgd } from './site-files.ts';

type Row = Record<'age' | 'ward' | 'y', string | number>;
type Change = (row: Row & { readonly age: number }, place: number) => Partial<Row> | false;

const shape: SiteDataShape = {
  columns: { age: { mean: 55, deviation: 12 }, ward: ['east', 'west'] },
  classes: ['well', 'ill'],
};

/** 300 rows, of which each third is ill. The ages go from 35 to 75. */
const usualRows = Array.from({ length: 300 }, (_, row) => ({
  age: 35 + ((row * 17) % 41),
  ward: row % 2 === 0 ? 'east' : 'west',
  y: row % 3 === 0 ? 'ill' : 'well',
}));

const stopsFor = (advice: string) =>
  expect.objectContaining({
    message: 'too few of its rows fit the scenario for its policy',
    detail: expect.stringContaining(advice),
  });

const countIll = ({ train, test: tested }: SiteParts): number =>
  [...train.labels, ...tested.labels].filter((label) => label === 1).length;

describe.each([
  ['without privacy', {}],
  ['under DP-SGD', underDpSgd],
])('%s', (_, way) => {
  /** Each `draw` gives the site other secret limits. */
  function read(change: Change, draw: number = 0): SiteParts {
    const lines = usualRows.map((row, place) => [...Object.values({ ...row, ...change(row, place) }), draw]);
    const text = ['age,ward,y,note', ...lines].join('\n');
    return readEntries(shape, [file(text)], { ...way, secret: Uint8Array.of(draw) });
  }
  const draws = [0, 1, 2, 3, 4, 5];

  test.each<[string, Change, string]>([
    ['another name of a class', ({ y }) => y === 'ill' && { y: 'sick' }, 'sites.classes'],
    ['another name of a rare class', (_row, at) => ({ y: at % 25 === 0 ? 'sick' : 'well' }), 'sites.classes'],
    ['a further class in a sixth of the rows', (_row, at) => at % 6 === 1 && { y: 'unsure' }, 'sites.classes'],
    ['an undeclared category in a third', (_row, at) => at % 3 === 0 && { ward: 'north' }, 'sites.columns.ward'],
    ['words for a third of the numbers', (_row, at) => at % 3 === 0 && { age: 'old' }, 'sites.columns.age'],
    ['ages in months', ({ age }) => ({ age: 12 * age }), 'sites.columns.age'],
    ['a unit that is 18 times as large', ({ age }) => ({ age: age / 18 }), 'sites.columns.age'],
    ['months in a fifth of the rows', ({ age }, at) => at % 5 === 0 && { age: 12 * age }, 'sites.columns.age'],
    ['999 for the gaps of a tenth', (_row, at) => at % 10 === 0 && { age: 999 }, 'sites.columns.age'],
  ])('a site stops for %s, and its owner is told the key', (_name, change, key) => {
    for (const draw of draws) expect(() => read(change, draw)).toThrow(stopsFor(key));
  });

  test.each<[string, Change]>([
    ["a children's ward", (_row, at) => ({ age: 1 + (at % 17) })],
    ['a ward of the old', ({ age }) => ({ age: 70 + age / 3 })],
    ['a few outliers', (_row, at) => at < 5 && { age: 1e6 }],
    ['a few unknown categories', (_row, at) => at % 15 === 0 && { ward: 'north' }],
    ['a few words for numbers', (_row, at) => at % 15 === 0 && { age: 'old' }],
    ['another letter case and spaces', ({ y, ward }) => ({ y: ` ${y}`.toUpperCase(), ward: `${ward} `.toUpperCase() })],
  ])('a site with %s keeps all its rows in their classes', (_name, change) => {
    for (const draw of draws) expect(countIll(read(change, draw))).toBe(100);
  });

  test('the few rows of an undeclared class are left out, and no row stands in for them', () => {
    // The age tells each row, and with it the row's true class.
    const change: Change = (_row, at) => ({ age: 40 + at / 10, ...(at % 30 === 0 && { y: 'unsure' }) });
    const { train, test: tested } = read(change);
    const used = [train, tested].flatMap((part) =>
      Array.from(part.labels, (label, row) => {
        const scaledAge = 'values' in part ? part.values[row * part.width]! : Number.NaN;
        return { label, place: Math.round(10 * (12 * scaledAge + 55 - 40)) };
      }),
    );
    expect(used.length).toBeGreaterThanOrEqual(280);
    expect(new Set(used.map(({ place }) => place)).size).toBe(used.length);
    expect(used.filter(({ label, place }) => place % 30 === 0 || label !== Number(place % 3 === 0))).toEqual([]);
  });

  test('folders of images match their classes in any letter case, and stop the site under another name', () => {
    const readImages = (folder: string): SiteParts => {
      const images = Array.from({ length: 60 }, (_image, at) => ({
        name: `${at % 3 === 0 ? folder : 'well'}/${at}.png`,
        bytes: Uint8Array.of(at),
        size: { height: 1, width: 1 },
      }));
      return readEntries({ format: 'images', shape: [1, 1, 1], classes: ['well', 'ill'] }, images, way);
    };
    expect(countIll(readImages('Ill'))).toBe(20);
    expect(() => readImages('sick')).toThrow(stopsFor('"sick"'));
  });
});
