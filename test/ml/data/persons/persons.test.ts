/** Spellings of ids, answers, and the columns by which a table says no. */
import { expect, test } from 'vitest';
import { isWithdrawal, readAnswer } from '../../../../src/ml/data/persons/answers.ts';
import { meaningOfColumn } from '../../../../src/ml/data/persons/column-names.ts';
import { checkSpellings } from '../../../../src/ml/data/persons/spelling.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';
import { file, readEntries } from '../site-files.ts';

test.each([
  ['007', '7'],
  ['7.0', '7'],
  ['7,00', '007'],
  ['Ada', 'ada'],
  ['P 007', 'p-7'],
  ['P007', 'p_7'],
  ["'007", '7'],
  ['７', '7'],
  ['Jose\u0301', 'JOS\u00c9'],
  ['STRASSE', 'straße'],
  ['12\u20133', '12/3'],
  ['a\u200bda', 'ada'],
  ['000', '0'],
])('%j and %j differ only in spelling', (one, other) => {
  expect(checkSpellings([one, other, 'bo'])).toEqual([expect.stringContaining('differ only in spelling')]);
});

test('different ids are not taken for spellings', () => {
  expect(checkSpellings(['7', '7', '70', '7.1', '7.10', '71', '1-23', '12-3', '123', 'p7', 'q7', '-', '--'])).toEqual(
    [],
  );
});

test.each([
  ['yes', ['Y', 't', 'TRUE', '1', '1.0', 'Ja', 'sí', 'SIM', 'tak', 'да', 'はい', ' yes ']],
  ['no', ['N', 'f', 'False', '0', '0,0', 'nee', 'NÃO', 'nej', 'нет', '否', 'declined', 'Withdrawn']],
  ['blank', ['', ' ', 'NA', 'NULL', '?']],
  ['unknown', ['maybe', 'pending', 'x', '2', '-1', 'yes?', 'yes, but', 'not yet', '10', '-']],
])('these cells say %s', (answer, cells) => {
  expect(cells.filter((cell) => readAnswer(cell) !== answer)).toEqual([]);
});

test('a yes, a day and a reason are withdrawals', () => {
  const withdrawals = ['yes', '1', '2026-03-01', 'by phone', 'withdrawn', 'x'];
  expect([...withdrawals, '', 'no', '0', 'NA', '-'].filter(isWithdrawal)).toEqual(withdrawals);
});

test.each([
  ['answers certain', ['consent', 'Consent (Y/N)', 'hasConsented', 'Einverständnis', 'opt-in', 'informed_consent']],
  ['answers likely', ['agreed', 'OK']],
  ['answers partial', ['consent_to_research', 'marketing_consent']],
  ['withdrawals certain', ['opt_out', 'Opted Out', 'no_consent', 'consent_withdrawn_at', 'do_not_use']],
  ['withdrawals likely', ['withdrawn', 'Withdrawal date', 'Widerruf', 'revoked_at']],
  ['ends certain', ['consent_until', 'consent end date']],
  ['ends likely', ['until', 'expires', 'valid_to']],
  ['starts certain', ['consent_date']],
  ['', ['age', 'alcohol_withdrawal', 'approved', 'date', 'end', 'patient_no', 'status', 'declined', 'valid']],
])('these names mean %j', (meaning, names) => {
  expect(names.filter((name) => Object.values(meaningOfColumn(name) ?? {}).join(' ') !== meaning)).toEqual([]);
});

// Sites.

const shape = { columns: { age: { mean: 50, deviation: 10 } }, classes: ['well', 'ill'] };
const byPatient = { ...defaultPolicy, person: 'patient' };
const rows = Array.from({ length: 60 }, (_, row) => `p${row >> 1},${30 + row},${row % 4 < 2 ? 'well' : 'ill'}`);

function readSite(lines: readonly string[], column = '', policy: typeof defaultPolicy = byPatient) {
  return readEntries(shape, [file([`patient,age,y${column && `,${column}`}`, ...lines].join('\n'))], { policy });
}
const withCells = (usual: string, cells: Record<number, string>) =>
  rows.map((line, row) => `${line},${cells[row] ?? usual}`);
const dataOf = ({ train, test: tested }: ReturnType<typeof readSite>) => ({ train, tested });

test.each([
  ['consent', 'yes', { 2: 'no', 3: 'no' }],
  ['consent', 'yes', { 3: 'no' }],
  ['consent', 't', { 0: '', 2: '', 3: '' }],
  ['Einwilligung', 'ja', { 2: 'vielleicht' }],
  ['opt_out', '0', { 2: '1' }],
  ['consent_withdrawn', '', { 3: '2026-03-01' }],
])('a site leaves out the person whose %s is not %j but %j', (column, usual, cells) => {
  const parts = readSite(withCells(usual, cells), column);
  expect(dataOf(parts)).toEqual(dataOf(readSite(rows.toSpliced(2, 2))));
  expect(parts.warnings).toEqual([expect.stringContaining('of 1 person, whose rows are left out')]);
});

test('a site that names no person leaves out the single row', () => {
  const parts = readSite(withCells('yes', { 3: 'no' }), 'consent', defaultPolicy);
  expect(dataOf(parts)).toEqual(dataOf(readSite(rows.toSpliced(3, 1), '', defaultPolicy)));
});

test('a no counts in any file of a site, and a file without the column asks nobody', () => {
  const files = [
    file(['patient,age,y', ...rows].join('\n')),
    { ...file('patient,age,y,consent\nP01,40,well,no'), name: 'second.csv' },
  ];
  expect(dataOf(readEntries(shape, files, { policy: byPatient }))).toEqual(dataOf(readSite(rows.toSpliced(2, 2))));
});

test('a column that may be data leaves nobody out, and one that the policy lists is data', () => {
  const doubtful = readSite(withCells('no', { 3: 'yes' }), 'withdrawn');
  const listed = readSite(withCells('yes', { 3: 'no' }), 'consent', { ...byPatient, columns: ['age', 'y', 'consent'] });
  expect([doubtful, listed].map(dataOf)).toEqual([dataOf(readSite(rows)), dataOf(readSite(rows))]);
  expect([doubtful.warnings, listed.warnings]).toEqual([
    [expect.stringContaining('rename it to consent_withdrawn')],
    [],
  ]);
});

test('a site tells its owner of ids that differ only in spelling', () => {
  expect(readSite([...rows, 'P01,40,well']).warnings).toEqual([expect.stringContaining('"p1" and "P01"')]);
});
