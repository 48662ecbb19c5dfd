/** The exports of forms: an answer that Orrery cannot read is never a yes, in any reader of tables. */
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { readDeclarations } from '../../../../src/apps/learning/cli/consent-flags.ts';
import { chooseColumns } from '../../../../src/apps/learning/cli/privacy/consent-column-choice.ts';
import { parseCsv } from '../../../../src/ml/data/csv-file.ts';
import { readPossibleTimes } from '../../../../src/ml/data/persons/dates.ts';
import { screenRows } from '../../../../src/ml/data/persons/row-screening.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';
import { readPersonalRows, rowFormOf } from '../../../../src/protocols/learning/private-training/personal-rows.ts';
import { file, readEntries } from '../site-files.ts';

/** The cells are those of the persons a, b, c and so on, with "|" between them. */
function screen(name: string, written: string, declared?) {
  const column = { name, cells: written.split('|'), declared };
  const persons = column.cells.map((_, row) => 'abcdefghijkl'[row]!);
  const { unconsenting, warnings } = screenRows([column], persons, { at: '2030-01-01', advice: 'Declare it' });
  return { column, persons, leftOut: [...unconsenting].sort().join(''), told: warnings.join(' ') };
}

const questions = [
  'Do you consent?',
  'Do you consent to take part in this study?',
  '1. Do you give your consent for us to use your answers?',
  'I consent to the use of my data for research.',
  'I am over 18 years of age and consent to take part',
  'By ticking this box I consent to the processing of my data',
  'I consent to take part, and understand that I may withdraw at any time without giving a reason',
  'I understand that I am free to withdraw my consent, and I agree to take part',
  'I consent to my treatment records being used for research',
  'Do you consent? If no, the survey will end.',
  'You do not have to take part. Do you consent?',
  'Knowing that I can withdraw at any time I consent',
  'Consent (required)',
  'Consent statement',
  'Please indicate your consent below',
  'By checking this box, the participant consents to the use of the data',
  'What is your consent decision?',
  'Is it OK to use your data?',
  'Are you willing to take part?',
  'Permission to use data',
  'Age 18+ and consent to take part in this study',
  'I consent to the processing of my data, including my email address',
  'I consent to the processing of personal data (name, email, phone)',
  'I agree to the use of my data, such as photos and audio',
  'I consent to the use of my email address and my data',
  'I consent to the processing of my data and to being contacted by phone',
  'I consent to the use of my data, including for marketing',
  'I have read the information sheet and am willing to proceed',
  'I have read and understood the above, and wish to continue',
  'I have read the privacy notice and accept it',
  'Are you happy to continue with the survey?',
  'Do you agree?',
  'Do you agree to participate?',
  'Do you agree that your data may be used for research?',
  'Do you wish to take part in this study?',
  'May we use your data?',
  'I accept the terms and conditions',
  'Has the participant given informed consent to the study?',
  'Consent given by patient',
  'Do you consent? (choice=Yes)',
  'agree_to_participate',
  'parental_consent',
  'consent_to_share',
  'consent___1',
  'Einwilligungserklärung',
  'Sind Sie mit der Nutzung Ihrer Daten einverstanden?',
  'Stimmen Sie der Verarbeitung zu?',
  'Consentez-vous à participer ?',
  'Acceptez-vous de participer à cette étude ?',
  '¿Acepta participar en el estudio?',
  'Consentimiento informado',
  '¿Da su consentimiento?',
  'Geeft u toestemming?',
  'Czy wyrażasz zgodę?',
  'Вы согласны на обработку данных?',
  '是否同意',
  '研究への参加に同意しますか？',
];

test.each(questions)('under %j, only a readable yes is a consent', (name) => {
  const { column, persons, leftOut, told } = screen(name, 'Yes|No|Rather not|Rather not||I agree');
  expect(leftOut).toBe('bcde');
  expect(told).toContain('"Rather not" (2 persons)');
  expect(screen(name, 'Fine by me|Rather not').leftOut).toBe('ab');

  const { applied, notes } = chooseColumns('t.csv', [column], persons, {});
  expect([...applied[0]!.persons].sort().join('')).toBe('bcde');
  expect(notes.join()).toContain('"Rather not" (2 persons)');
});

test.each([
  'I do not consent to the use of my data',
  "I don't agree to take part",
  'I do not wish to take part in this study',
  'I am not willing to take part',
  'Do you want to withdraw your consent?',
  'Has consent been withdrawn?',
  'Do you wish to opt out?',
  'Do you object to the use of your data?',
  'Do you consent? (choice=No)',
  'Do you consent? (choice=I do not agree)',
  'Ich bin nicht einverstanden',
  'Je ne consens pas',
  'Nie wyrażam zgody',
  'Tick this box if you do not consent',
  'Consent expired?',
  'No consent?',
])('under %j, a tick or an unknown answer is a refusal', (name) => {
  expect(screen(name, 'Checked|Unchecked|x||Yes|No|I accept').leftOut).toBe('aceg');
});

test.each([
  'Do you not consent?',
  "Don't you consent?",
  'Do you consent or decline?',
  'I know how to withdraw my consent',
  'I do not take part in another trial, and I consent',
  'If you do not consent, close this window',
  'Do you consent to us not using your data?',
  'Consent: tick this box if you do not agree',
  'I consent to take part, but do not consent to a recording',
])('under %j, a plain yes could mean either, so only an explicit consent counts', (name) => {
  expect(screen(name, 'Yes|No||I agree|I consent').leftOut).toBe('abcd');
});

test.each([
  ['I agree', 'I do not agree'],
  ['Yes, I consent.', 'No, I don’t consent.'],
  ['I consent, begin the study', 'I do not consent, I do not wish to participate'],
  ['I agree to take part in this study;', 'I disagree;'],
  ['Ich stimme zu', 'Ich stimme nicht zu'],
  ['J’accepte', 'Je refuse'],
  ['Checked', 'Unchecked'],
])('%j is a yes, and %j a no', (yes, no) => {
  const { leftOut, told } = screen('consent', `${yes}|${no}`);
  expect([leftOut, told.includes('cannot read')]).toEqual(['b', false]);
});

test.each(['No - declined', 'no_refused', 'I agree to nothing', 'Yes, but only for my doctor', 'I agree?', 'consent'])(
  '%j is no consent',
  (cell) => expect(screen('consent', `yes|${cell}`).leftOut).toBe('b'),
);

test.each([
  ['Consent (0=yes, 1=no)', '0|1|2', 'bc'],
  ['Consent (1 = No, 2 = Yes)', '1|2|2.0', 'a'],
  ['consent (0: yes, 1: no)', '0|1|2', 'bc'],
  ['consent (no 0 yes 1 declined 2)', '0|1|2', 'ac'],
  ['consent (0=no 1=yes 2=declined)', '0|1|2', 'ac'],
  ['Age 18+ and consent to take part in this study', 'Yes|No', 'b'],
  ['Age 18+ and consent to take part', 'Yes|No', 'b'],
  ['18+ and agree to participate', 'Yes|No', 'b'],
  ['Q1', 'Yes|Yes|Yes|Yes|Yes|I do not consent', 'f'],
  ['Q1', 'I agree to take part|I do not wish to take part', 'b'],
  ['Q1', 'Ich willige ein|Ich willige nicht ein', 'b'],
  ['consent_form', 'signed|refused|lost', 'bc'],
  ['consent_genetics', '1|0|9', 'bc'],
  ['agreed', 'I agree to take part|I do not agree|I am unsure', 'bc'],
  ['Q1', 'I consent|I do not consent|Later', 'bc'],
  ['consent', '2026-01-01|2026-01-02|2026-01-03|pending|no', 'de'],
  ['consent_clerk', 'Ann|Bob|Cy|Di|Ed|Flo|Gus|Hal|refused', 'i'],
  ['consented_at', '2026-01-01 10:00||2026-01-02 11:00', 'b'],
  ['consent_signed', '45658||45659', 'b'],
  ['consent_form', '11|12|13|14|withdrawn', 'e'],
])('%s = %s leaves out %j', (name, cells, leftOut) => {
  expect(screen(name, cells).leftOut).toBe(leftOut);
});

test.each([
  ['consent_date', '2026-01-01|unknown'],
  ['consented_at', '||'],
  ['consent_version', 'v1|2|'],
  ['consent_form_id', 'F-1|F-2|'],
  ['consent_form', 'A|A'],
  ['consent_form_complete', '2|0|1'],
  ['consent_taken_by', 'Ann|Bob|'],
  ['nurse_taking_consent', 'Ann|Bob|'],
  ['smoker_at_consent', 'yes|no|'],
  ['Einwilligungsdatum', '1.2.2026|2.2.2026'],
  ['Who took your consent?', 'Ann|Bob|'],
  ['Which version of the consent form did you sign?', 'old|new|'],
  ['Please enter the date on which you gave your consent', 'May||'],
  ['Name of the person who obtained the informed consent', 'Ann|Bob|'],
  ['Points - Do you consent?', '||'],
  ['Do you consent to receive our newsletter?', 'Yes|No|'],
  ['Do you agree that prices are too high?', 'I agree|I disagree|'],
  ['Do you want to participate in sports?', 'Yes|No|'],
  ['Do you want to opt out of the pension plan?', 'Yes|No|'],
  ['Do you like your data plan?', 'Yes|No|'],
  ['Do you smoke?', 'Yes|No|'],
  ['Reason: why do you agree to take part?', 'To help|Money|'],
  ['I consent to the use of my data for marketing', 'Yes|No|'],
  ['I consent to my data being stored and used for marketing', 'Yes|No|'],
  ['I consent to the use of my data, including my name, for the newsletter', 'Yes|No|'],
  ['I consent to the use of my contact data', 'Yes|No|'],
  ['I consent to receive the newsletter and to the storage of my data', 'Yes|No|'],
  ['Are you willing to proceed with the surgery?', 'Yes|No|'],
  ['Do you want to continue your subscription?', 'Yes|No|'],
  ['Q1', 'I like it|I do not want to take part in sports'],
])('%s = %s asks for no consent to a training, and leaves out nobody', (name, cells) => {
  expect(screen(name, cells).leftOut).toBe('');
});

test('beside a plain question, a no to another consent needs the owner, unless that person is left out anyway', () => {
  const beside = (cells: string) => {
    const columns = [screen('consent', 'yes|yes|no').column, screen('biobank_consent', cells).column];
    return [...screenRows(columns, ['a', 'b', 'c'], { advice: 'Declare it' }).unconsenting];
  };
  expect(beside('yes||no')).toEqual(['c']);
  expect(() => beside('yes|no|no')).toThrow(/"biobank_consent" has a cell such as "no".*Declare it/u);
});

test.each([
  ['Q7', 'b'],
  ['Please choose', 'b'],
  ['newsletter', ''],
])('beside a plain question, "I do not consent" under %j leaves out %j', (name, leftOut) => {
  const columns = [screen('consent', 'yes|yes').column, screen(name, 'I consent|I do not consent').column];
  const { unconsenting, warnings } = screenRows(columns, ['a', 'b'], { advice: '' });
  expect([[...unconsenting].join(''), warnings.join().includes(`"${name}"`)]).toEqual([leftOut, leftOut !== '']);
  const { applied } = chooseColumns('t.csv', columns, ['a', 'b'], leftOut === '' ? { ignoreColumn: [name] } : {});
  expect(applied.flatMap(({ persons }) => [...persons]).join('')).toBe(leftOut);
});

test.each([
  ['consent', 'Sure|Nope|Later|yes', { yes: ['sure'], no: ['Nope'] }, 'bc'],
  ['q7', 'yes|no|', {}, 'bc'],
  ['notes', 'seen|left us||opted out', { no: ['left us'] }, 'bd'],
  ['q7', 'yes|no', { yes: ['no'] }, 'a'],
  ['consent', '1|2', { yes: [2] }, 'a'],
  ['consent', '1|2', { no: [2] }, 'b'],
  ['opt_out', 'in|out|', { yes: ['in'] }, 'b'],
  ['Do you not consent?', 'Yes|No', { yes: ['No'] }, 'a'],
])('%s = %s, declared as %j, leaves out %j', (name, cells, declared, leftOut) => {
  expect(screen(name, cells, declared).leftOut).toBe(leftOut);
});

test('the codes 1 and 2 need their owner', () => {
  const [column, persons] = [{ name: 'consent', cells: ['1', '2'] }, ['a', 'b']];
  const choose = (flags) => chooseColumns('t.csv', [column], persons, flags);
  expect(() => screen('consent', '1|2')).toThrow('either could be the yes');
  expect(screenRows([column], persons, { isPrivate: true, advice: '' }).warnings.join()).toContain('1 counts as a yes');
  expect(() => choose({})).toThrow('either could be the yes');
  expect([...choose({ meansYes: ['consent=2'] }).applied[0]!.persons]).toEqual(['a']);
});

test('under privacy, a form whose code 2 may be the yes stops its table', () => {
  const persons = Array.from({ length: 50 }, (_, at) => `p${at}`);
  const screenWith = (twos) => () => {
    const cells = persons.map((_, at) => (at < twos ? '2' : '1'));
    return screenRows([{ name: 'consent', cells }], persons, { isPrivate: true, advice: '' });
  };
  expect(screenWith(4)().unconsenting.size).toBe(4);
  for (const twos of [5, 40]) expect(screenWith(twos)).toThrow('either could be the yes');
});

test('a flag ends its column at the first "=" outside parentheses', () => {
  expect(readDeclarations({ meansYes: ['Q (a=b)=1 = Yes'], meansNo: ['Q (a=b)='], ignoreColumn: ['c'] })).toEqual({
    'Q (a=b)': { yes: ['1 = Yes'], no: [''] },
    c: 'ignore',
  });
  expect(() => readDeclarations({ meansYes: ['Sure'] })).toThrow('needs the column and the answer');
});

test("Excel's serial numbers are dates, and other numbers are not", () => {
  const texts = ['45658', '47514.75', '45658,5', '2958465', '2030', '20089'];
  expect(Object.fromEntries(texts.flatMap((text) => readPossibleTimes(text).map((time) => [text, time])))).toEqual({
    '45658': '2025-01-01T00:00:00Z',
    '47514.75': '2030-01-31T18:00:00Z',
    '45658,5': '2025-01-01T12:00:00Z',
    '2958465': '9999-12-31T00:00:00Z',
  });
});

// Whole tables. Each of 30 persons has two rows.

const shape = { columns: { age: { mean: 50, deviation: 10 } }, classes: ['well', 'ill'] };
const rows = Array.from({ length: 60 }, (_, row) => `p${row >> 1},${30 + row},${row % 4 < 2 ? 'well' : 'ill'}`);
const plain = (lines = rows) => ['patient,age,y', ...lines].join('\n');
const withColumn = (name: string, usual: string, cells: Record<number, string> = {}, subheaders: string[] = []) =>
  [`patient,age,y,${name}`, ...subheaders, ...rows.map((line, row) => `${line},${cells[row] ?? usual}`)].join('\n');
const withoutSecondPerson = plain(rows.toSpliced(2, 2));
const form = withColumn('Do you consent?', 'Sure', { 3: 'Nope' });
const declared = { 'Do you consent?': { yes: ['Sure'] } };

function readSite(table: string, consentColumns?, given = {}) {
  const policy = { ...defaultPolicy, person: 'patient', consentColumns };
  const { train, test: tested, warnings } = readEntries(shape, [file(table)], { policy, ...given });
  return { data: { train, tested }, told: warnings.join(' ') };
}

test('a site whose answers are all unknown tells only its owner of them, whatever the scenario declares', () => {
  const refusal = {
    message: 'too few of its rows fit the scenario for its policy',
    detail: expect.stringMatching(/"Sure" \(30 persons\), "Nope" \(1 person\).*policy\.yaml/u),
  };
  for (const options of [{}, { consentColumns: declared }]) {
    expect(() => readSite(form, undefined, { options })).toThrow(expect.objectContaining(refusal));
  }
});

test("a site's policy maps the answers, or ignores the column", () => {
  expect(readSite(form, declared).data).toEqual(readSite(withoutSecondPerson).data);
  expect(readSite(form, { 'do you consent?': 'ignore' })).toEqual(readSite(plain()));
  expect(() => readSite(form, { 'Do you concent?': { yes: ['Sure'] } })).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('there is no column "Do you concent?"') }),
  );
});

test.each([
  ['Do you consent?', 'I agree'],
  ['consent', '2026-01-01'],
  ['consent', 'v2'],
  ['consent_version', '2'],
  ['opt_out', ''],
  ['consent_until', '2999-01-01'],
])('under %s = %j, one odd cell costs a site at most that person', (name, usual) => {
  const possible = [plain(), withoutSecondPerson].map((table) => readSite(table).data);
  for (const odd of ['yes', 'no', '0', 'maybe', '', 'I do not consent', '2001-01-01']) {
    const { data } = readSite(withColumn(name, usual, { 3: odd }), undefined, { at: '2030-01-01T00:00:00Z' });
    expect(possible).toContainEqual(data);
  }
});

const importIds = ['a', 'b', 'c', 'QID1'].map((id) => `"{""ImportId"":""${id}""}"`).join();

test.each([
  ['Qualtrics', withColumn('Q1', 'Yes', { 3: 'No' }, ['Id,Age,Health,Do you consent?', importIds])],
  ['statements under any name', withColumn('Q1', 'I consent', { 3: 'I do not consent' })],
  ['serial dates', withColumn('consent_until', '73050', { 3: '45658' })],
  ['an end that is no date', withColumn('consent_until', '2099-01-01', { 3: '12/31/24' })],
  ['a broken formula among withdrawals', withColumn('opt_out', '', { 3: '#REF!' })],
])('a site reads %s', (_, table) => {
  expect(readSite(table, undefined, { at: '2030-01-01T00:00:00Z' }).data).toEqual(readSite(withoutSecondPerson).data);
});

test.each([
  ['Q1', 'I agree', 'I do not agree'],
  ['Q1', 'Yes', 'I don’t agree'],
  ['Q1', 'I accept', 'I decline'],
  ['Q1', 'Ich stimme zu', 'Ich stimme nicht zu'],
  ['Do you wish to continue?', 'Yes', 'No'],
  ['I have read the information sheet', 'Yes', 'No'],
])('%s = %j or %j may be an opinion, so every reader stops until the owner says what it is', (name, usual, no) => {
  const table = withColumn(name, usual, { 3: no });
  const reason = new RegExp(`"${name.replace('?', '.')}" has .* of 1 person.*consentColumns`, 'u');
  expect(() => readSite(table)).toThrow(expect.objectContaining({ detail: expect.stringMatching(reason) }));
  expect(readSite(table, { [name]: { yes: [usual] } }).data).toEqual(readSite(withoutSecondPerson).data);
  expect(readSite(table, { [name]: 'ignore' })).toEqual(readSite(plain()));
  expect(readSite(withColumn(name, usual))).toEqual(readSite(plain()));

  for (const ignore of [['patient'], ['patient', name]]) {
    const read = (more = {}) => parseCsv(file(table), { label: 'y', ignore, ...more }, gunzipSync);
    expect(() => read()).toThrow(reason);
    expect(read({ consentColumns: { [name]: { yes: [usual] } } }).labels).toHaveLength(58);
  }
});

test('a data set applies a question, whether or not it is named under ignore', () => {
  const read = (options) => parseCsv(file(form), { label: 'y', ignore: ['patient'], ...options }, gunzipSync);
  const ignore = ['patient', 'Do you consent?'];
  const mapped = read({ ignore, consentColumns: declared });

  expect([mapped.labels.length, mapped.reading.rowsLeftOut.rows]).toEqual([58, 0]);
  expect(() => read({ ignore })).toThrow('"Sure" (30 persons), "Nope" (1 person)');
  expect(read({ ignore, consentColumns: { 'Do you consent?': 'ignore' } }).labels).toHaveLength(60);
  expect(read({ consentColumns: declared }).labels).toHaveLength(58);
  expect(() => read({})).toThrow('no person consents');
});

test('the rows of an enrolment follow the declaration, also where their persons must be found', () => {
  const files = new Map([['public.csv', file(plain()).bytes]]);
  const words = { dataset: 'csv:public.csv', label: 'y', ignore: ['patient'], seed: 1 };
  const rowForm = rowFormOf(words, { files, gunzip: gunzipSync });
  const read = (subjectColumn: string, reading) =>
    readPersonalRows(file(form), rowForm, subjectColumn, gunzipSync, undefined, undefined, reading);

  expect(read('patient', {}).persons.size).toBe(0);
  expect([...read('patient', { declarations: declared }).excluded]).toEqual(['p1']);
  expect(read('none', { declarations: declared, findsPersons: true }).persons.get('')!.labels).toHaveLength(58);
});
