/** A text in a CSV file stays that text. */
import { fc } from '@fast-check/vitest';
import Papa from 'papaparse';
import { expect, test } from 'vitest';
import { formatCsvRow } from '../../../src/kernel/text/csv.ts';

test.each(['=2+3', '+A1', '-2+3', '@SUM(A1)', ' =2+3', '\t=2+3', '\r=2+3', '\n=2+3', '-1\n=2', '-e1'])(
  '%j is marked as a text',
  (text) => expect(formatCsvRow([text])).toBe(`"'${text}"`),
);

test.each(['-1', '+0.5', '-1.5e-7', '-5%', '-', '+', 'a=1', '007', 'größe'])('%j is written as it is', (text) =>
  expect(formatCsvRow([text])).toBe(text),
);

test.each(['a;=2+3', 'a\t=2+3', 'a\r=2+3', '-3,5', ' a'])('%j is quoted', (text) =>
  expect(formatCsvRow([text])).toBe(`"${text}"`),
);

test('other values are never marked', () => {
  expect(formatCsvRow([-1e-7, -Infinity, null, undefined, false])).toBe('-1e-7,-Infinity,,,false');
});

test('a reader gets every character back', async () => {
  const unit = fc.constantFrom(...'a1=-",; \t\r\n\u001B\u200F\uFEFF病𠮷');
  const text = fc.string({ unit }).map((rest) => `a${rest}`);
  await fc.assert(
    fc.property(fc.array(text, { minLength: 1 }), (row) => {
      expect(Papa.parse(formatCsvRow(row), { delimiter: ',', newline: '\n' }).data).toEqual([row]);
    }),
  );
});
