/** Spellings of ids, answers, and the columns by which a table says no. */
import { expect, test } from 'vitest';
import { chooseColumns } from '../../../../src/apps/learning/cli/privacy/consent-column-choice.ts';
import { readAnswer, readWithdrawal } from '../../../../src/ml/data/persons/answers.ts';
import { meaningOfColumn } from '../../../../src/ml/data/persons/column-names.ts';
import { screenRows } from '../../../../src/ml/data/persons/row-screening.ts';
import { groupSpellings } from '../../../../src/ml/data/persons/spelling.ts';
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
  expect(groupSpellings([one, other, 'bo'])).toEqual([[one, other]]);
});

test('different ids are not taken for spellings', () => {
  expect(groupSpellings(['7', '7', '70', '7.1', '7.10', '71', '1-23', '12-3', '123', 'p7', 'q7', '-', '--'])).toEqual(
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

test.each([
  ['yes', ['granted', 'Given', 'consented', 'agreed', 'accepted', 'Opted in', 'consent_given', 'not withdrawn']],
  [
    'no',
    ['refused', 'denied', 'revoked', 'never', 'None', 'not given', 'no consent', 'opted-out', 'Consent withdrawn'],
  ],
  ['unknown', ['consent', 'not', 'granted then withdrawn', 'not asked']],
])('these decisions say %s', (answer, cells) => {
  expect(cells.filter((cell) => readAnswer(cell) !== answer)).toEqual([]);
});

test.each([
  'yes',
  'ja',
  '1',
  'granted',
  'agreed',
  'signed',
  'opted in',
  'consent given',
  'erteilt',
  'accepté',
  'not withdrawn',
  'never refused',
  'I agree',
  'Yes, I consent',
  'ich stimme zu',
  "j'accepte",
])('%j is no yes beside any word that could qualify it', (yes) => {
  const qualifiers = ['revoked', 'expired', 'partially', 'pending', 'unless', 'not', 'x', '2019', '?', 'by a relative'];
  const cells = qualifiers.flatMap((word) =>
    [' ', ' - ', '-', '_', ', ', '/', '; '].flatMap((gap) => [yes + gap + word, word + gap + yes]),
  );
  expect(readAnswer(yes)).toBe('yes');
  expect(cells.filter((cell) => readAnswer(cell) === 'yes')).toEqual([]);
  expect(cells.filter((cell) => readWithdrawal(cell) === 'yes')).toEqual([]);
});

test.each([
  ['no', ['yes', '1', '2026-03-01', 'withdrawn', 'no consent']],
  ['yes', ['no', '0', 'never', 'none', 'consented', 'not withdrawn']],
  ['blank', ['', 'NA', '-', '0000-00-00', '9999-12-31']],
  ['unknown', ['by phone', 'x', 'granted', 'not given']],
])('among withdrawals, whether these cells leave a consent is %s', (answer, cells) => {
  expect(cells.filter((cell) => readWithdrawal(cell) !== answer)).toEqual([]);
});

test.each([
  ['answers unambiguous', ['consent', 'Consent (Y/N)', 'hasConsented', 'Einverständnis', 'opt-in', 'informed_consent']],
  ['answers unambiguous', ['not_opted_out', 'no_opt_out', 'consent_not_withdrawn', 'consentNeverRevoked']],
  ['answers unambiguous', ['consent_to_research', 'gdpr_consent', 'consent_on_file', 'consent_from_patient']],
  ['answers ambiguous', ['agreed', 'OK', 'not_withdrawn', 'no_objection']],
  ['answers qualified', ['biobank_consent', 'consent_to_share', 'Einwilligung zur Datennutzung']],
  ['answers mention', ['consent_form', 'consent_clerk', 'consented_at', 'consent_user', 'lugar_consentimiento']],
  ['answers otherUse', ['marketing_consent']],
  ['withdrawals unambiguous', ['opt_out', 'Opted Out', 'consent_withdrawn_at', 'do_not_use', 'consent_expired']],
  ['withdrawals unambiguous', ['no_consent', 'non_consent', 'nonconsent', 'consent_not_given', "didn't consent"]],
  ['withdrawals ambiguous', ['declined', 'refused', 'Reason for not giving consent']],
  ['withdrawals qualified', ['withdrawn', 'Withdrawal date', 'Widerruf', 'revoked_at', 'Withdrawn?', 'objection']],
  ['withdrawals mention', ['withdrew_early']],
  ['withdrawals otherUse', ['marketing_opt_out']],
  ['decisions ambiguous', ['opt_out_revoked', 'no_consent_or_withdrawn']],
  ['decisions mention', ['status']],
  ['ends unambiguous', ['consent_until', 'consent end date', 'consent_expires', 'consent_valid_to']],
  ['ends ambiguous', ['until', 'expires', 'valid_to']],
  ['ends qualified', ['valid_until', 'gültig bis']],
  ['starts unambiguous', ['consent_date']],
  ['', ['age', 'alcohol_withdrawal', 'approved', 'date', 'end', 'patient_no', 'valid', 'loan_status']],
  ['', ['consent_reason', 'consent_version', 'consent_no', 'consent_required']],
])('these names mean %j', (meaning, names) => {
  expect(names.filter((name) => Object.values(meaningOfColumn(name) ?? {}).join(' ') !== meaning)).toEqual([]);
});

// One judgement of a column.

const at = '2030-01-31T00:00:00Z';

/** The cells are those of the persons a, b and c, in this order. */
function judge(name: string, written: string, { until }: { until?: string } = {}) {
  const column = { name, cells: written.split(',') };
  const persons = ['a', 'b', 'c'].slice(0, column.cells.length);
  const screen = (declared?) => {
    const { unconsenting, warnings } = screenRows([{ ...column, declared }], persons, { at, advice: 'Declare it' });
    return { leftOut: [...unconsenting].join(''), told: warnings.join() };
  };
  const choose = (flags = {}) => {
    const chosen = chooseColumns('t.csv', [column], persons, { until, at, ...flags });
    const leftOut = chosen.applied.flatMap((finding) => [...finding.persons]);
    return {
      ...chosen,
      leftOut: leftOut.join(''),
      told: chosen.notes.filter((note) => note.includes('warning')).join(),
    };
  };
  return { screen, choose };
}

test.each([
  ['not_opted_out', 'yes,no', 'b'],
  ['consent_not_withdrawn', '1,0', 'b'],
  ['no_consent', 'no,yes', 'b'],
  ['non_consent', ',1', 'b'],
  ['do_not_use', 'false,true', 'b'],
  ['consent_status', 'granted,declined,pending', 'bc'],
  ['consent_on_file', 'yes,no', 'b'],
  ['consent_from_patient', 'yes,no', 'b'],
  ['research_consent', 'yes,no', 'b'],
  ['gdpr_consent', 'no,no', 'ab'],
  ['consent_withdrawn', 'never,2026-03-01', 'b'],
  ['consent_withdrawn', ',by phone,', 'b'],
  ['consent', 'full,no,broad', 'abc'],
  ['consent', ',', 'ab'],
  ['consent_withdrawn', 'unknown,no,?', 'ac'],
  ['biobank_consent', 'yes,no', 'b'],
  ['consent', 'v1,v2', ''],
  ['consent_witness', 'Ann,Bob', ''],
  ['nurse_taking_consent', 'Ann,Bob', ''],
  ['consent_status', 'granted,given,consented', ''],
  ['consent_withdrawn', 'never,none', ''],
  ['consent_reason', 'research,none', ''],
  ['consent_version', '1,0,2', ''],
  ['consent_expires', 'never,never', ''],
  ['declined', 'no,no', ''],
  ['status', 'alive,dead', ''],
  ['status', 'active,withdrawn', 'b'],
  ['withdrawn', ',2026-03-01', 'b'],
  ['withdrawal', '200,350,0', ''],
  ['withdrawal_reason', ',moved', 'b'],
  ['consent_signature', 'yes,no', 'b'],
])('%s = %s leaves out %j, among rows and in a table of consents', (name, cells, leftOut) => {
  const judged = judge(name, cells);
  expect([judged.screen().leftOut, judged.choose().leftOut]).toEqual([leftOut, leftOut]);
  expect(judged.screen().told === '').toBe(leftOut === '');
});

test.each([
  ['marketing_opt_out', 'no,yes'],
  ['marketing_consent', 'yes,no'],
  ['consent_from', '2026-01-01,2026-02-01'],
])('%s = %s leaves out nobody, and only a table of consents tells of it', (name, cells) => {
  const judged = judge(name, cells);
  expect(judged.screen()).toEqual({ leftOut: '', told: '' });
  expect(judged.choose()).toMatchObject({ leftOut: '', told: expect.stringContaining(`"${name}"`) });
});

test.each([
  ['consent_clerk', 'Ann,Bob'],
  ['consent_form', '1,1,2'],
  ['agreed', 'sure,nope'],
  ['opt_out_revoked', 'yes,no'],
  ['withdrawn', 'mild,severe'],
  ['consent_renewal', '2001-01-01,2099-01-01'],
])('%s = %s stops every reader', (name, cells) => {
  const judged = judge(name, cells);
  expect(() => judged.screen()).toThrow(new RegExp(`"${name}".*Declare it`, 'u'));
  expect(() => judged.choose()).toThrow(new RegExp(`"${name}".*--ignore-column`, 'u'));
});

test.each([
  ['declined', 'no,yes'],
  ['refused', '0,1'],
  ['withdrew_early', ',2026-03-01'],
  ['not_withdrawn', 'yes,no'],
  ['agreed', 'yes,no'],
  ['status', 'consented,declined'],
])('%s = %s needs its owner, and each remedy leaves out the person who said no', (name, cells) => {
  const judged = judge(name, cells);
  expect(() => judged.screen()).toThrow(`"${name}"`);
  expect(judged.screen({}).leftOut).toBe('b');

  let flag = '';
  try {
    judged.choose();
  } catch (error) {
    flag = /name it with --(\w+)-column/u.exec((error as Error).message)![1]!;
  }
  expect(judged.choose({ [`${flag}Column`]: name }).leftOut).toBe('b');
  expect(judged.choose({ ignoreColumn: [name] })).toMatchObject({ leftOut: '', told: '' });
});

test.each([
  ['label', '0,1', /^$/u],
  ['label', 'accepted,declined', /^$/u],
  ['loan', 'accepted,declined', /^$/u],
  ['q7', 'yes,no', /--consent-column if a yes means consent, with --withdrawal-column if/u],
])('a table of consents keeps everybody beside %s = %s', (name, cells, words) => {
  expect(judge(name, cells).choose()).toMatchObject({ leftOut: '', told: expect.stringMatching(words) });
});

test.each([
  ['declined', { consentColumn: 'declined' }, 'name it with --withdrawal-column'],
  ['not_opted_out', { withdrawalColumn: 'not_opted_out' }, 'name it with --consent-column'],
  ['marketing_opt_out', { purpose: 'marketing' }, 'name it with --withdrawal-column'],
])('%s is refused with %j', (name, flags, words) => {
  expect(() => judge(name, 'yes,no').choose(flags)).toThrow(words);
});

function chooseBesideNamed(name: string, cells: string) {
  const columns = [
    { name: 'consent', cells: ['yes', 'no'] },
    { name, cells: cells.split(',') },
  ];
  return chooseColumns('t.csv', columns, ['a', 'b'], { consentColumn: 'consent' });
}

test.each([
  ['declined', 'no,yes', ['consent']],
  ['research_consent', 'no,no', ['consent']],
  ['not_opted_out', 'no,yes', ['consent', 'not_opted_out']],
])('beside a named column in which b says no, %s = %s leaves the answers %j', (name, cells, used) => {
  expect(chooseBesideNamed(name, cells).applied.map(({ column }) => column.name)).toEqual(used);
});

test('a named column does not outweigh a likely withdrawal', () => {
  expect(() => chooseBesideNamed('declined', 'yes,no')).toThrow('name it with --withdrawal-column');
});

test.each([
  ['consent_until', '2030-02-01,2030-01-31,', 'b', 'has lapsed by 2030-01-31'],
  ['consent_expires', 'never,31.12.2029,20010101', 'bc', 'of 2 persons'],
  ['consent_until', '2/2/2030,1/2/2030', 'b', 'of 1 person'],
  ['consent_until', '31/3/2030,1/2/2030', '', /^$/u],
  ['consent_until', '2031-01-01,soon', 'b', /"soon" .1 person/u],
  ['consent_exp', '2031-01-01,2001-01-01', 'b', 'has lapsed'],
  ['valid_until', '2031-01-01,2001-01-01', 'b', 'has lapsed'],
  ['expires', '2031-01-01,30', '', /^$/u],
  ['consent_date', '2030-01-31 10:00,2030-02-01', 'b', 'begins after 2030-01-31'],
  ['consent_start', '2001-01-01,2031-01-01', 'b', 'begins after'],
])('%s = %s leaves out %j, and is refused without a date', (name, cells, leftOut, words) => {
  expect(judge(name, cells).screen()).toEqual({ leftOut, told: expect.stringMatching(words) });
  expect(() => screenRows([{ name, cells: cells.split(',') }], [...'abc'], { advice: '' })).toThrow('consent.date');
});

test('an ambiguous end needs its owner only if it would shorten a consent', () => {
  expect(() => judge('expires', '2001-01-01').screen()).toThrow('has lapsed');
  expect(() => judge('expires', '2031-01-01', { until: '2032-01-01' }).choose()).toThrow('--until-column');
  expect(judge('expires', '2031-01-01', { until: '2030-01-01' }).choose().ends).toBeUndefined();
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

test('a site that names no person leaves out the rows with the likely id of a refuser', () => {
  const parts = readSite(withCells('yes', { 3: 'no' }), 'consent', defaultPolicy);
  expect(dataOf(parts)).toEqual(dataOf(readSite(rows.toSpliced(2, 2), '', defaultPolicy)));
});

test('a no counts in any file of a site, and a file without the column asks nobody', () => {
  const files = [
    file(['patient,age,y', ...rows].join('\n')),
    { ...file('patient,age,y,consent\nP01,40,well,no'), name: 'second.csv' },
  ];
  expect(dataOf(readEntries(shape, files, { policy: byPatient }))).toEqual(dataOf(readSite(rows.toSpliced(2, 2))));
});

test('a withdrawal counts at a site whose policy allows its column', () => {
  const policy = { ...byPatient, columns: ['age', 'y', 'withdrawn'] };
  const parts = readSite(withCells('no', { 3: 'yes' }), 'withdrawn', policy);
  expect(dataOf(parts)).toEqual(dataOf(readSite(rows.toSpliced(2, 2))));
});

test.each(['opted_out', 'consent'])('a site predicts the label %s only if its owner declares it as data', (label) => {
  const lines = rows.map((line) => line.replace('well', 'no').replace('ill', 'yes'));
  const read = (name: string, consentColumns?) =>
    readEntries({ ...shape, classes: ['no', 'yes'] }, [file([`patient,age,${name}`, ...lines].join('\n'))], {
      policy: { ...byPatient, consentColumns },
      label: name,
    });
  expect(() => read(label)).toThrow(expect.objectContaining({ detail: expect.stringContaining('is to be predicted') }));
  expect(dataOf(read(label, { [label]: 'ignore' }))).toEqual(dataOf(read('y')));
});

test('a coordinator that asks for the column consent as a feature still gets no row of a person who said no', () => {
  const asking = { ...shape, columns: { ...shape.columns, consent: ['no', 'yes'] } };
  const read = (lines: string[]) =>
    readEntries(asking, [file(['patient,age,y,consent', ...lines].join('\n'))], { policy: byPatient });
  const lines = withCells('yes', { 3: 'no' });
  expect(dataOf(read(lines))).toEqual(dataOf(read(lines.toSpliced(2, 2))));
});

test('a site leaves out the person whose consent has lapsed', () => {
  const table = file(['patient,age,y,consent_until', ...withCells('2999-01-01', { 3: '2001-01-01' })].join('\n'));
  expect(dataOf(readEntries(shape, [table], { policy: byPatient, at }))).toEqual(
    dataOf(readSite(rows.toSpliced(2, 2))),
  );
});
