/** Under `privacy`, how a site reads, splits and keeps the rows of one person depends on no other person. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Dataset } from '../../../src/ml/data/dataset.ts';
import { countUnits, type SiteParts } from '../../../src/ml/data/sites/site-data.ts';
import type { SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';
import { file, readEntries, underDpSgd } from './site-files.ts';

type Cell = string | number | boolean | null;
type Row = Record<string, Cell>;

interface Form {
  readonly format: 'comma' | 'semicolon' | 'jsonl';
  readonly hasIds: boolean;
  readonly consent: 'none' | 'consent' | 'consent_form' | 'opt_out';
  readonly hasEnd: boolean;
  readonly missing: 'skip' | 'fill';
}

const forms: fc.Arbitrary<Form> = fc.record({
  format: fc.constantFrom('comma', 'semicolon', 'jsonl'),
  hasIds: fc.boolean(),
  consent: fc.constantFrom('none', 'consent', 'consent_form', 'opt_out'),
  hasEnd: fc.boolean(),
  missing: fc.constantFrom('skip', 'fill'),
});

const shape: SiteDataShape = {
  columns: { mark: { mean: 0, deviation: 1 }, weight: { mean: 3.5, deviation: 0.6 }, ward: ['east', 'west', 'Total'] },
  classes: ['well', 'ill'],
};

const usualVisits = fc.record({
  weight: fc.integer({ min: 2_500, max: 4_500 }).map((grams) => grams / 1_000),
  ward: fc.constantFrom('east', 'west', 'west', 'East', ''),
  y: fc.constantFrom('well', 'ill', 'Ill'),
  note: fc.constantFrom<Cell>('', 'seen', 7, true),
  agrees: fc.constantFrom(true, true, true, true, true, true, true, false),
  end: fc.constantFrom('2040-01-31', '2040-01-31', '2040-01-31', '2040-01-31', '', '2020-02-03'),
});

const oddNumbers = ['3,5', '1.234', '1,234', '1.234,5', -7, 0.5];
const oddTexts = ['say "no"', 'a  b', 'a;b', 'a\tb', 'a\nb', 'Total', '# 1', 'ILL', 'north', 'Zoë', 'weight'];
const oddAnswers = ['I consent', 'withdrawn', 'no', '2', true, '13/02/2040', '02/13/2040'];
const oddCells = fc.constantFrom<Cell>(...oddNumbers, ...oddTexts, ...oddAnswers, '', ' ', 'NA', null);
const oddFields = fc.dictionary(fc.constantFrom('weight', 'ward', 'y', 'note', 'answer', 'end'), oddCells);

type Visit = typeof usualVisits extends fc.Arbitrary<infer Value> ? Value : never;

interface Person {
  readonly visits: readonly Visit[];
  readonly odd?: Row;
}

const usualPersons = fc.record({ visits: fc.array(usualVisits, { minLength: 1, maxLength: 3 }) });
const oddPersons = fc.record({ visits: fc.array(usualVisits, { minLength: 1, maxLength: 3 }), odd: oddFields });

/** No mark is the sum of others. A line with the word Total and such sums is no person's row, and stops the site. */
const markBase = 1_000;

/** A row's `mark` tells its person, and which of that person's rows it is. */
function rowsOf({ visits, odd = {} }: Person, number: number, form: Form): Row[] {
  return visits.slice(0, form.hasIds ? undefined : 1).map((visit, place) => {
    const answer = visit.agrees === (form.consent === 'opt_out') ? 'no' : 'yes';
    const { weight, ward, y, note, end, answer: given } = { ...visit, answer, ...odd };
    return {
      ward,
      ...(form.hasIds && { patient_id: place === 1 ? `P${number}` : `p${number}` }),
      mark: markBase + 10 * number + place,
      weight,
      ...(form.consent !== 'none' && { [form.consent]: given }),
      ...(form.hasEnd && { consent_until: end }),
      y,
      note,
    };
  });
}

function toFile(rows: readonly Row[], { format }: Form) {
  if (format === 'jsonl') return file(rows.map((row) => JSON.stringify(row)).join('\n'), 'rows.jsonl');
  const write = (cell: Cell): string => {
    const text = String(cell ?? '');
    return /[",;\n]/u.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  };
  const lines = [Object.keys(rows[0]!), ...rows.map((row) => Object.values(row))];
  return file(lines.map((cells) => cells.map(write).join(format === 'comma' ? ',' : ';')).join('\n'));
}

/** `persons` has each person at the place of their number, and nothing for one who is not there. */
function read(persons: readonly (Person | undefined)[], form: Form): SiteParts {
  const rows = persons.flatMap((person, number) => (person === undefined ? [] : rowsOf(person, number, form)));
  const rules = { ...underDpSgd, wantsScoredRows: true, scaledColumns: ['weight'], at: '2030-01-01T00:00:00Z' };
  const policy = { personsMin: 1, groupMin: 3 };
  return readEntries(shape, [toFile(rows, form)], { ...rules, policy, options: { missing: form.missing } });
}

/** The label and the features of each row that is not of this person. */
function otherRowsIn(part: Dataset | undefined, person: number): number[][] {
  if (part === undefined || !('values' in part)) return [];
  return Array.from(part.labels, (label, row) => [
    ...part.values.subarray(row * part.width, (row + 1) * part.width),
    label,
  ]).filter(([mark]) => Math.floor((mark! - markBase) / 10) !== person);
}

test('changing, adding or removing one person leaves the values and the side of every other row as they were', async () => {
  const tables = fc.array(usualPersons, { minLength: 30, maxLength: 40 });
  const orNobody = fc.option(oddPersons, { nil: undefined });
  await fc.assert(
    fc.property(forms, tables, oddPersons, fc.nat(30), orNobody, orNobody, (form, others, odd, person, one, other) => {
      const [before, after] = [one, other].map((own) => read([...others, odd].toSpliced(person, 0, own!), form));
      const othersOf = ({ train, test: tested, scored }: SiteParts) =>
        [train, tested, scored].map((part) => otherRowsIn(part, person));
      expect(othersOf(after!)).toEqual(othersOf(before!));
      expect(Math.abs(countUnits(after!.train) - countUnits(before!.train))).toBeLessThanOrEqual(1);
    }),
    { numRuns: 150 },
  );
});

const ages: SiteDataShape = { columns: { age: 'number' }, classes: ['well', 'ill'] };
const readAges = (lines: readonly string[], given: Parameters<typeof readEntries>[2] = {}): SiteParts =>
  readEntries(ages, [file(lines.join('\n'))], { ...underDpSgd, wantsScoredRows: true, ...given });

test('one more of many equal rows adds one row to one part', () => {
  const sizesOf = (copies: number): number[] => {
    const { train, test: tested } = readAges(['age,y', ...Array<string>(copies).fill('50,well')]);
    return [train.labels.length, tested.labels.length];
  };
  for (let copies = 10; copies < 60; copies += 1) {
    const [before, after] = [sizesOf(copies), sizesOf(copies + 1)];
    expect(after.map((size, part) => size - before[part]!).toSorted()).toEqual([0, 1]);
  }
  expect(sizesOf(60)[1]).toBeGreaterThan(5);
});

test("without ids, a live site's secret decides the sides, so that their sizes confirm no guess at a row", () => {
  const lines = ['age,y', ...Array.from({ length: 100 }, (_, age) => `${age},well`)];
  const heldOutBy = (byte: number) => readAges(lines, { secret: Uint8Array.of(byte) }).test;
  expect(heldOutBy(1)).toEqual(heldOutBy(1));
  expect(heldOutBy(1)).not.toEqual(heldOutBy(2));
});

test.each(['50,hiv', '50,', ',well'])('no count of persons tells that one of them has the row %s', (oddRow) => {
  const lines = Array.from({ length: 60 }, (_, person) => `p${person},${person},well`);
  const countsOf = (rows: readonly string[]): number[] => {
    const { train, scored } = readAges(['patient_id,age,y', ...rows], { options: { missing: 'skip' } });
    return [countUnits(train), countUnits(scored!), train.labels.length + scored!.labels.length];
  };
  const [trained, scored] = countsOf(lines);
  for (const person of lines.keys()) {
    expect(countsOf(lines.with(person, `p${person},${oddRow}`))).toEqual([trained, scored, 59]);
  }
});
