/** Whether a cell such as 1.234 is a fraction or has thousands. */
import { describe, expect, it } from 'vitest';
import { commonDecimal, decimalInRow, type RowEvidence } from '../../../src/ml/data/table/decimal-marks.ts';
import type { Row } from '../../../src/ml/data/table/rows.ts';
import { writtenNumber } from '../../../src/ml/data/table/values.ts';

/** The number in a cell that is the first of its row; undefined if nothing tells its mark. */
function read(cell: string, evidence: Partial<RowEvidence>): number | undefined {
  const alone = { fields: [cell], numeric: [0], separator: 'semicolon', scale: undefined, asked: undefined } as const;
  const mark = decimalInRow(cell, { ...alone, ...evidence });
  return mark && writtenNumber(cell, mark);
}

describe('a cell that only its own row may decide', () => {
  it.each([
    ['.', 'semicolon'],
    [',', 'comma'],
  ] as const)(
    'with "%s" between fields that a %s separates is read as the number nearer to the scale',
    (mark, separator) => {
      const sizes = [0, 0.5, 3, 20, 70, 90, 400, 2_000, 50_000, 1e6];
      const scales = sizes.flatMap((size) =>
        sizes.slice(1).flatMap((deviation) => [size, -size].map((mean) => ({ mean, deviation }))),
      );
      for (const scale of scales) {
        // The size of a column is the root mean square of its numbers, and nearness is a ratio.
        const distanceOf = (value: number) =>
          Math.abs(Math.log(Math.abs(value) / Math.hypot(scale.mean, scale.deviation)));
        for (const thousands of [1_001, 2_500, -2_500, 37_250, 999_999]) {
          const fraction = thousands / 1_000;
          const cell = fraction.toFixed(3).replace('.', mark);
          const nearer = distanceOf(thousands) < distanceOf(fraction) ? thousands : fraction;
          expect(read(cell, { separator, scale }), `${cell} at ${JSON.stringify(scale)}`).toBe(nearer);
        }
      }
    },
  );

  const large = { mean: 0, deviation: 2_000 };
  const small = { mean: 0, deviation: 2 };

  it.each<[string, string, Partial<RowEvidence>, number | undefined]>([
    ['its own form before the scale', '2.50', { scale: large }, 2.5],
    ['its own form before a neighbour', '2.500,5', { fields: ['2.500,5', '0.5'], numeric: [0, 1] }, 2_500.5],
    ['a point beside it before the scale', '2.500', { fields: ['2.500', '0.5'], numeric: [0, 1], scale: large }, 2.5],
    ['a comma beside it before the scale', '2.500', { fields: ['2.500', '0,5'], numeric: [0, 1], scale: small }, 2_500],
    ['no neighbour in a column of texts', '2.500', { fields: ['2.500', '0,5'], scale: small }, 2.5],
    ['the usual point of commas before the scale', '2.500', { separator: 'comma', scale: large }, 2.5],
    ['the usual comma of semicolons before the scale', '2,500', { scale: large }, 2.5],
    ['the scale before the mark that was asked for', '2.500', { scale: large, asked: 'point' }, 2_500],
    ['the mark that was asked for', '2.500', { asked: 'comma' }, 2_500],
    ['a point between tabs', '2.500', { separator: 'tab' }, 2.5],
    ['no guess for a comma between tabs', '2,500', { separator: 'tab' }, undefined],
    ['no guess for a point between semicolons', '2.500', {}, undefined],
  ])('follows %s', (_, cell, evidence, number) => {
    expect(read(cell, evidence)).toBe(number);
  });
});

const times = (count: number, cell: string): string[] => Array.from({ length: count }, () => cell);

it.each<[string, string[], string | undefined]>([
  ['no number shows one', ['1.234', '7'], undefined],
  ['most numbers have a comma', ['0,5', '0.5', '1,5'], 'comma'],
  ['most numbers have a point', ['0.5', '0,5', '1.5'], 'point'],
  ['only the first 25 numbers count', [...times(25, '0,5'), ...times(30, '0.5')], 'comma'],
  ['one comma makes thousands of one number', ['0,5', '1.234'], 'comma'],
  ['one comma may be a slip among two numbers', ['0,5', ...times(2, '1.234')], undefined],
  ['two commas make thousands of 20 numbers', [...times(2, '0,5'), ...times(20, '1.234')], 'comma'],
  ['two commas are too few for 21 numbers', [...times(2, '0,5'), ...times(21, '1.234')], undefined],
])('the mark of a file: %s', (_, cells, mark) => {
  const rows = cells.map((cell, line): Row => ({ line, fields: [cell] }));
  expect(commonDecimal(rows, [0])).toBe(mark);
});
