/** A refusal counts in any column and wording, and under privacy no person's cells decide about another person. */
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DatasetRefused } from '../../../../src/ml/data/dataset.ts';
import { findConsentColumns, toSearchedFile } from '../../../../src/ml/data/persons/column-search.ts';
import { screenRows } from '../../../../src/ml/data/persons/row-screening.ts';
import { openTableFile } from '../../../../src/ml/data/table/table-file.ts';
import { checkProperty } from '../../../../src/testing/check-property.ts';
import { file } from '../site-files.ts';

type Table = { readonly names: readonly string[]; readonly rows: readonly (readonly string[])[] };

/** Searches and screens a table as its readers do. The first cell of a row is its person. */
function findLeftOut(
  { names, rows }: Table,
  { isPrivate = false, labelChosenBy = undefined, declarations = {} } = {},
): string[] {
  const text = [['id', ...names], ...rows].map((cells) => cells.map((cell) => `"${cell}"`).join()).join('\n');
  const opened = openTableFile({ ...file(text), isTest: false }, 'id', gunzipSync);
  const columns = findConsentColumns([toSearchedFile(opened)], declarations).map((head) => ({
    ...head,
    labelChosenBy,
    cells: rows.map((cells) => cells[1 + names.indexOf(head.name)]),
  }));
  const persons = rows.map(([person]) => person!);
  return [...screenRows(columns, persons, { at: '2030-01-31', isPrivate, advice: 'Declare it' }).unconsenting].sort();
}

/** Only the last of 150 persons has the `odd` cell. */
const withLastCell = (name: string, usual: string, odd: string): Table => ({
  names: [name],
  rows: Array.from({ length: 150 }, (_, row) => [`p${row}`, row < 149 ? usual : odd]),
});

const refusals = `withdrew consent | Consent withdrawn | CONSENT_WITHDRAWN | consent: no | Pt withdrew her consent by phone
  | called on 3 May to withdraw consent | stopped treatment and revoked informed consent | consent was later withdrawn
  | did not attend, withdrew consent | consent for research withdrawn | no consent | did not consent | consent not given
  | refused to give consent | consent expired | opted out | Opt-out | opted out of the study | patient opted out (letter)
  | withdrew | withdrawn from the study | Withdrawal by Subject | declined to participate | no longer wishes to take part
  | asked us to delete her data | does not want his data used | objects to the use of her data | do not use
  | Einwilligung widerrufen | hat die Einwilligung zurückgezogen | retrait du consentement | consentimiento retirado
  | toestemming ingetrokken | consenso revocato | 同意撤回`;

const remarks = `consent given | has not withdrawn consent | may withdraw consent at any time | did not opt out
  | informed of the right to withdraw consent | no consent required | consent obtained, refused analgesia
  | refused consent to surgery | marketing consent withdrawn | opted out of the pension plan | opted out of emails
  | alcohol withdrawal | cash withdrawn | withdrew from the race | study drug withdrawn | Disagree
  | no consensus | taking a car without consent | I do not agree with the ending | does not want surgery | expired`;

const split = (texts: string): string[] => texts.split('|').map((text) => text.trim());

test.for(split(refusals))('%j leaves its person out, in any row and column', (cell) => {
  for (const name of ['notes', 'status', 'visit_outcome']) {
    for (const isPrivate of [false, true]) {
      expect(findLeftOut(withLastCell(name, 'seen', cell), { isPrivate })).toEqual(['p149']);
    }
  }
});

test.for(split(remarks))('%j is a remark, and leaves out nobody', (cell) => {
  for (const isPrivate of [false, true]) {
    expect(findLeftOut(withLastCell('notes', 'seen', cell), { isPrivate })).toEqual([]);
  }
});

test.for([
  ['withdrawn', 'no', 'yes'],
  ['withdrew_consent', '0', '1'],
  ['opted out', '', 'x'],
  ['revoked_on', '', '2026-03-01'],
  ['date_of_withdrawal', '', '45658'],
  ['do_not_use', 'false', 'true'],
  ['objection', 'N', 'Y'],
  ['Widerruf', 'nein', 'ja'],
  ['Widerrufsdatum', '', '1.3.2026'],
  ['erasure_requested', '', 'yes'],
  ['nurse notes', '', 'withdrawn'],
  ['treatment', 'placebo', 'withdrew consent'],
  ['treatment', 'opted out', 'withdrew from the study'],
  ['marketing_consent', 'no', 'opted out of research'],
  ['consent_form', 'yes', ''],
  ['ICF_signed', 'Y', 'N'],
  ['ICFSigned', 'Y', 'rescinded'],
  ['IC obtained', '1', '0'],
  ['signed_icf', 'yes', ''],
  ['gdpr_ok', 'true', 'false'],
  ['DSGVO unterschrieben', 'ja', 'nein'],
  ['EWE_widerrufen', 'nein', 'ja'],
  ['ICF_expiry', '2031-01-01', '2029-12-31'],
  ['consent_expiry', '2031-01-01', '2029-12-31'],
])('%s = %j leaves out the person with %j', ([name, usual, odd]) => {
  for (const isPrivate of [false, true]) {
    expect(findLeftOut(withLastCell(name, usual, odd), { isPrivate })).toEqual(['p149']);
  }
});

test.for([
  ['Q1', 'I agree', 'I do not agree'],
  ['status', 'enrolled', 'declined'],
  ['final_result', 'Pass', 'Withdrawn'],
  ['flag', 'Y', 'revoked'],
  ['flag', 'no', 'Refused'],
  ['form_b', '1', 'rescinded 2029-03-01'],
  ['Permission runs out', '2031-01-01', '2029-12-31'],
  ['consent_renew_by', '2031-01-01', '2029-12-31'],
  ['withdrew_early', 'no', 'yes'],
  ['consent_date', '2026-01-01', ''],
])('%s = %j with one %j stops a training, and under privacy leaves that person out', ([name, usual, odd]) => {
  const table = withLastCell(name, usual, odd);
  expect(() => findLeftOut(table)).toThrow(new RegExp(`"${name}".*Declare it`, 'u'));
  expect(findLeftOut(table, { isPrivate: true })).toEqual(['p149']);
});

test('under privacy an ambiguous name stops a training whatever the cells are', () => {
  const table = withLastCell('agreed', 'yes', 'yes');
  expect(findLeftOut(table)).toEqual([]);
  expect(() => findLeftOut(table, { isPrivate: true })).toThrow(/"agreed".*Declare it/u);
});

test.for([
  ['Q1', 'Strongly agree|I agree|Neutral|I do not agree'],
  ['review', 'good|bad|dull|fine|long|loud|slow|fun|I disagree|I refuse to go again'],
  ['agree', '1|2|3|4|5'],
  ['withdrawn', '0|1|20|350|45658|12.5'],
  ['informed consent version', '1|2|'],
  ['loan_status', 'approved|declined'],
  ['income', 'low|high|Refused'],
  ['IC', 'yes|no'],
  ['ewe_status', 'yes|no'],
  ['ICF_score', '0|1'],
  ['renewal_due', '2001-01-01|2031-01-01'],
  ['status', 'approved|rejected|expired'],
])('%s = %s is plainly data', ([name, cells]) => {
  expect(findLeftOut({ names: [name], rows: cells.split('|').map((cell, row) => [`p${row}`, cell]) })).toEqual([]);
});

test("a label is data, but another node cannot predict a consent without the owner's word", () => {
  const predict = (table: Table, labelChosenBy) => findLeftOut(table, { labelChosenBy });
  expect(predict(withLastCell('opted_out', 'no', 'yes'), 'owner')).toEqual([]);
  expect(() => predict(withLastCell('opted_out', 'no', 'yes'), 'requester')).toThrow('is to be predicted');
  expect(() => predict(withLastCell('consent', 'yes', 'no'), 'guess')).toThrow('is to be predicted');
  expect(predict(withLastCell('outcome', 'Pass', 'Withdrawn'), 'owner')).toEqual([]);
  expect(predict(withLastCell('outcome', 'cured', 'withdrew consent'), 'owner')).toEqual(['p149']);
});

test.for(['requester', 'guess'])('a label that is chosen by %s is judged as any other column', (labelChosenBy) => {
  const predict = (table: Table, isPrivate) => findLeftOut(table, { labelChosenBy, isPrivate } as never);
  for (const isPrivate of [false, true]) {
    expect(predict(withLastCell('status', 'active', 'opted out'), isPrivate)).toEqual(['p149']);
    expect(() => predict(withLastCell('agreed', 'yes', 'no'), isPrivate)).toThrow(/"agreed".*Declare it/u);
    expect(() => predict(withLastCell('outcome', 'Withdrawn', 'Pass'), isPrivate)).toThrow(/"outcome".*Declare it/u);
  }
  expect(predict(withLastCell('Q7', 'I consent', 'No'), false)).toEqual(['p149']);
  expect(predict(withLastCell('outcome', 'Pass', 'Withdrawn'), true)).toEqual(['p149']);
});

const askedByCells = 'show that it asks for consent';

test.for(['No', '', 'I consent'])('under privacy, a question that only its cells show stops, also with %j', (last) => {
  expect(() => findLeftOut(withLastCell('Q7', 'I consent', last), { isPrivate: true })).toThrow(askedByCells);
});

test('under privacy, one person who says "I consent" stops no table, however small it is', () => {
  const rows = ['a,I consent', 'a,I consent', 'b,fine', 'c,fine'].map((line) => line.split(','));
  expect(findLeftOut({ names: ['Q7'], rows }, { isPrivate: true })).toEqual([]);
});

test.for(['amount_withdrawn', 'Cash withdrawn', 'withdrawn_usd'])('%s holds no dates and no answers', (name) => {
  const rows = ['40000', '45658', '46000', '1'].map((cell, row) => [`p${row}`, cell]);
  for (const isPrivate of [false, true]) expect(findLeftOut({ names: [name], rows }, { isPrivate })).toEqual([]);
});

/** Everybody consents, and every third person has the earlier of two days. */
const withDates = (name: string, earlier = '2029-12-31', later = '2031-01-01'): Table => ({
  names: ['consent', name],
  rows: Array.from({ length: 30 }, (_, row) => [`p${row}`, 'yes', row % 3 === 0 ? earlier : later]),
});

const unclearEnds = `Permission runs out | Renewal due | consent_good_through | licence valid to | cover_until
  | consent_review_date | consent_cutoff | consent_valid`;

test.for(split(unclearEnds))('the dates under %j stop a table until they are declared as ends', (name) => {
  for (const isPrivate of [false, true]) {
    const screen = (declarations = {}) => findLeftOut(withDates(name), { isPrivate, declarations });
    expect(() => screen()).toThrow('{ COLUMN: until }, or rename it to consent_until');
    expect(screen({ [name]: 'until' })).toEqual(['p0', 'p12', 'p15', 'p18', 'p21', 'p24', 'p27', 'p3', 'p6', 'p9']);
    expect(screen({ [name]: 'ignore' })).toEqual([]);
  }
});

test.for(['Permission runs out', 'Q9'])('declared answers make no beginnings of the dates under %j', (name) => {
  const declarations = { [name]: { yes: ['given'] } };
  for (const isPrivate of [false, true]) {
    expect(() => findLeftOut(withDates(name), { isPrivate, declarations })).toThrow('of 10 persons has lapsed');
  }
});

test.for(
  split('visit_date | end_date | vaccination_due | amount_due | consent_form_date | ICF_date | consent_version'),
)('past days under %j end no consent', (name) => {
  const table = withDates(name, '2001-01-01', '45658');
  for (const isPrivate of [false, true]) expect(findLeftOut(table, { isPrivate })).toEqual([]);
});

const drawnNames =
  split(`consent | consent_form | consent_clerk | biobank_consent | consent_date | consent_until | agreed
  | renewal_due | valid_until | withdrawn | withdrew_early | opt_out | status | notes | Q1 | newsletter | Do you not consent?`);
const drawnCells =
  split(`yes | no | | | 1 | 0 | 2 | 350 | 12.5 | 7 | Ann | v2 | 45658 | 2001-01-01 | 2099-01-01 | 1/2/2030
  | 31/3/2030 | 3/31/2030 | I consent | I do not consent | I do not agree | Neutral | declined | withdrawn | opted out`);

const anyCell = fc.constantFrom(...drawnCells);

/** A table of five rows, in which each column has two different cells, and up to three rows of one more person. */
const tableAndPerson = fc
  .record({
    names: fc.uniqueArray(fc.constantFrom(...drawnNames), { minLength: 2, maxLength: 2 }),
    options: fc.tuple(fc.tuple(anyCell, anyCell), fc.tuple(anyCell, anyCell)),
    choices: fc.array(fc.tuple(fc.nat(1), fc.nat(1)), { minLength: 5, maxLength: 5 }),
    oddCells: fc.array(fc.tuple(anyCell, anyCell), { minLength: 1, maxLength: 3 }),
  })
  .map(({ names, options, choices, oddCells }) => ({
    names,
    rows: choices.map((chosen, row) => ['abcda'[row]!, ...chosen.map((choice, place) => options[place]![choice]!)]),
    oddRows: oddCells.map((cells) => ['odd', ...cells]),
  }));

function findFateOfOthers(table: Table, isPrivate: boolean): string[] | 'refused' {
  try {
    return findLeftOut(table, { isPrivate }).filter((person) => person !== 'odd');
  } catch (error) {
    if (!(error instanceof DatasetRefused)) throw error;
    // These stops need several persons, and any person can be the last of them.
    fc.pre(!error.message.includes(askedByCells) && !error.message.includes('the consent of 5 persons'));
    return 'refused';
  }
}

const othersKeepTheirFate = (isPrivate: boolean) =>
  fc.property(tableAndPerson, ({ names, rows, oddRows }) => {
    const fate = findFateOfOthers({ names, rows }, isPrivate);
    expect(findFateOfOthers({ names, rows: [...oddRows, ...rows] }, isPrivate)).toEqual(fate);
  });

test("under privacy, one person's cells change neither another person's fate nor whether the table is refused", async () => {
  await fc.assert(othersKeepTheirFate(true), { numRuns: 600 });
  // The same tables do show such a dependence where it is allowed.
  expect((await checkProperty(othersKeepTheirFate(false), { numRuns: 600, endOnFailure: true })).failed).toBe(true);
});
