/** Whom the answers and the dates in one column leave out. The person of the first row is a, of the second b, and so on. */
import { describe, expect, it } from 'vitest';
import { readAnswer } from '../../../../src/ml/data/persons/answers.ts';
import { countUnknown, hasUnclearCodes, readRows } from '../../../../src/ml/data/persons/column-answers.ts';
import { asksConsent, isPlainQuestion, judgeColumns } from '../../../../src/ml/data/persons/consent-columns.ts';
import { datesOf, hasDates, judgeDates } from '../../../../src/ml/data/persons/consent-dates.ts';
import { readQuestion } from '../../../../src/ml/data/persons/questions.ts';
import { readRefusal, refusesThisUse, statesConsent } from '../../../../src/ml/data/persons/refusals.ts';

const letters = (count: number) => 'abcdefghijkl'.slice(0, count).split('');
const show = ({ weight, persons }) => `${weight} ${[...persons].sort().join('')}`.trim();

/** `text` has the cells, with a bar between them. */
function judge(name: string, text: string, { isPrivate = false, besideConsent = false, ids = '', ...head } = {}) {
  const cells = text.split('|');
  const column = { name, cells, ...head };
  const others = besideConsent ? [{ name: 'consent', cells: cells.map(() => 'yes') }] : [];
  const findings = judgeColumns([column, ...others], ids === '' ? letters(cells.length) : ids.split(' '), isPrivate);
  return findings.filter((finding) => finding.column === column).map(show);
}

const underPrivacy = { isPrivate: true };
const besideConsent = { besideConsent: true };
const colours = 'red|green|blue|pink|grey|black|white|brown';

describe('the answers in a column', () => {
  it.each([
    ['consent', 'yes|no||maybe', {}, ['certain bcd']],
    ['consent', 'yes|yes', {}, ['certain']],
    ['consent', 'yes|maybe', {}, ['certain b']],
    ['consent', '2020-01-31|v2.1|45658|7', {}, ['certain d']],
    ['consent', 'yes||yes|no|', { ids: 'a a b b c' }, ['certain bc']],
    ['consent', 'yes|no|yes', { ids: 'P-01 p1 p2' }, ['certain P-01p1']],
    ['opt_out', 'yes|no||maybe|2020-01-31', {}, ['certain ade']],
    ['not_opted_out', 'yes|no', {}, ['certain b']],
    ['Do you not consent?', 'yes|no|I consent', {}, ['certain ab']],
    ['opt_out_revoked', 'yes|no|I consent', {}, ['doubtful ab']],
    ['Q1', 'yes|no', { question: 'Do you consent?' }, ['certain b']],
    ['Q1', 'yes|no', {}, []],
    ['Q1', 'sure|nope|no', { declared: { yes: ['sure'] } }, ['certain bc']],
    ['marketing_consent', 'yes|no|withdrew from the study', {}, ['otherUse bc', 'certain c']],
    ['newsletter', 'I do not consent|withdrew consent|opted out|withdrew from the study', {}, ['certain bd']],
    ['parental_consent', 'yes|no|', {}, ['certain bc']],
    ['parental_consent', 'yes|no||maybe', besideConsent, ['doubtful bd']],
    ['consent_witness', 'no|Miller|withdrew consent', {}, ['certain c']],
    ['consent_date', '2020-01-31||withdrew consent', {}, ['certain c']],
    ['consent_until', '2090-01-31||withdrew consent', {}, ['certain c']],
    ['Q1', '2090-01-31|', { declared: { holdsEnds: true } }, []],
  ])('under the name %s, the cells %s with %j give %j', (name, cells, rules, expected) => {
    expect(judge(name, cells, rules)).toEqual(expected);
  });

  it.each([
    ['consent_form', 'yes|no|paper', {}, ['certain bc']],
    ['consent_form', 'yes|no|paper', besideConsent, ['doubtful b']],
    ['consent_form', 'paper|no', {}, ['certain b', 'doubtful ab']],
    ['consent_form', 'paper|paper', {}, []],
    ['consent_form', 'paper|paper', underPrivacy, ['certain ab']],
    ['consent_form', colours, {}, ['doubtful abcdefgh']],
    ['consent_form', `${colours}|no`, {}, ['certain i']],
    ['consent_form', '0|1', {}, ['certain a']],
    ['consent_form', '1|1', {}, []],
    ['consent_form', '1|2|3', {}, ['doubtful bc']],
    ['consent_form', '0|1|2|3', {}, []],
    ['agreed', 'yes|no', {}, ['doubtful b']],
    ['agreed', 'red|green', {}, ['doubtful ab']],
    ['agreed', '|', {}, []],
    ['agreed', 'I consent|no', {}, ['certain b']],
    ['agreed', 'I consent|no', underPrivacy, ['doubtful b']],
    ['agreed', 'strongly agree|no', {}, []],
    ['agreed', 'strongly agree|no', underPrivacy, ['doubtful ab']],
    ['withdrawn', 'yes|no|2|250|x|45658|maybe', {}, ['certain aef', 'doubtful acefg']],
    ['withdrawn', '1|20|30|40', {}, []],
    ['withdrawn', '1|20|30|40', underPrivacy, ['certain a', 'doubtful a']],
    ['withdrew_early', 'yes|no|maybe', {}, ['doubtful a']],
    ['declined', 'yes|no|maybe', {}, ['doubtful ac']],
  ])('the cells settle what the name %s leaves open: %s with %j give %j', (name, cells, rules, expected) => {
    expect(judge(name, cells, rules)).toEqual(expected);
  });

  it.each([
    ['status', 'active|withdrawn|refused|I do not agree|strongly', {}, ['certain b', 'doubtful cd']],
    ['notes', 'fine|withdrawn|opted out|withdrew consent', {}, ['certain bcd']],
    ['notes', 'fine|gone|other', { declared: { no: ['gone'] } }, ['certain b', 'doubtful b']],
    ['notes', 'fine|gone|other', { declared: { yes: ['fine'] } }, ['certain bc']],
    ['outcome', 'fine|withdrawn', {}, ['doubtful b']],
    ['outcome', 'paid|refused', {}, []],
    ['outcome', 'yes|paid|refused', {}, ['doubtful c']],
    ['outcome', 'paid|refused', underPrivacy, ['doubtful b']],
    ['Q7', 'I do not agree|fine', {}, ['doubtful a']],
    ['Q7', 'I do not agree|strongly agree', {}, []],
    ['Q7', `I do not agree|${colours}`, {}, []],
    ['Q7', 'I do not agree|strongly agree', underPrivacy, ['doubtful a']],
    ['Do you agree that prices are high?', 'I do not agree|fine', underPrivacy, []],
    ['Q7', 'I consent|x|x|x|x', {}, ['certain bcde']],
    ['Q7', 'I consent|x|x|x|x|x', {}, []],
    ['Q7', 'I consent|I consent|x', { isPrivate: true, ids: 'a a b' }, []],
    ['Q7', 'I consent|I consent|x', underPrivacy, ['undeclared c']],
    ['Q7', 'I consent|I consent', underPrivacy, ['undeclared']],
  ])('under %s, which asks for no consent, the cells %s with %j give %j', (name, cells, rules, expected) => {
    expect(judge(name, cells, rules)).toEqual(expected);
  });

  it.each([
    ['research_consent', true, true],
    ['Do you not consent?', true, true],
    ['parental_consent', true, false],
    ['not_opted_out', false, false],
    ['opt_out', false, false],
    ['status', false, false],
  ])('the name %s asks for a consent: %s, and for nothing else: %s', (name, asks, isPlain) => {
    expect([asksConsent({ name, cells: [] }), isPlainQuestion({ name, cells: [] })]).toEqual([asks, isPlain]);
  });

  it.each([
    ['consent', undefined, ['yes', 'unknown', 'yes', 'no']],
    ['consent (1 = no, 2 = yes)', undefined, ['no', 'yes', 'yes', 'no']],
    ['consent', { no: [2] }, ['yes', 'no', 'yes', 'no']],
    ['consent', { yes: [1] }, ['yes', 'unknown', 'yes', 'no']],
    ['consent', { yes: [2] }, ['unknown', 'yes', 'unknown', 'no']],
    ['consent', { yes: ['No'] }, ['unknown', 'unknown', 'unknown', 'yes']],
    ['consent', { no: [1] }, ['no', 'unknown', 'unknown', 'no']],
    ['consent', { yes: [2], no: [2] }, ['unknown', 'no', 'unknown', 'no']],
  ])('under %s, declared as %j, the cells 1, 2.0, yes and no mean %j', (name, declared, expected) => {
    const column = { name, declared, cells: ['1', '2.0', 'yes', 'no', undefined] };
    expect(readRows(column, readAnswer)).toEqual([...expected, undefined]);
  });

  it('unknown answers are counted by person, and the codes 1 and 2 are unclear unless something explains the 1', () => {
    const column = { name: 'consent', cells: ['hm', 'hm', 'hm', '2', '2', '1'] };
    const unknown = countUnknown(column, readRows(column, readAnswer), ['a', 'a', 'a', 'b', 'c', 'd']);
    expect(unknown).toEqual([
      ['2', 2],
      ['hm', 1],
    ]);
    expect(hasUnclearCodes(column, unknown)).toBe(true);
    expect(hasUnclearCodes(column, [['hm', 1]])).toBe(false);
    expect(hasUnclearCodes({ ...column, declared: { yes: [1] } }, unknown)).toBe(false);
    for (const cells of [['0', '1', '2'], ['2']]) expect(hasUnclearCodes({ ...column, cells }, unknown)).toBe(false);
  });
});

describe('the dates in a column', () => {
  it.each([
    ['consent_until', ['ends'], ['ends']],
    ['consent_renewal', ['ends'], ['ends']],
    ['renewal_due', [], ['ends']],
    ['amount_due', [], []],
    ['consent', ['starts'], ['starts']],
    ['parental_consent', ['starts'], ['starts']],
    ['consent_date', ['starts'], ['starts']],
    ['consent_form_date', ['starts'], ['starts']],
    ['consent_valid', ['ends', 'starts'], ['ends', 'starts']],
    ['consent_review', ['ends', 'starts'], ['ends', 'starts']],
    ['consent_version', [], []],
    ['consent_witness', [], []],
    ['marketing_consent_until', [], []],
    ['newsletter_due', [], []],
    ['consent_withdrawn', [], []],
    ['birthday', [], []],
  ])('under %s they may be %j, and in a table with consents %j', (name, alone, besideConsents) => {
    expect([false, true].map((hasConsents) => datesOf({ name }, { hasConsents }))).toEqual([alone, besideConsents]);
  });

  const judgeOnJune15 = (name: string, dates, text: string, isPrivate = false) => {
    const cells = text.split('|');
    return judgeDates({ name, cells }, dates, {
      persons: letters(cells.length),
      isPrivate,
      at: '2030-06-15T12:00:00Z',
    });
  };

  it.each([
    ['consent_date', 'starts', '2030-06-14|2030-06-15|2030-06-16||soon', false, 'certain c'],
    ['consent_until', 'ends', '2030-06-14|2030-06-15|2030-06-16||never|soon', false, 'certain abf'],
    ['consent_review', 'ends', '2030-06-15|2030-06-16|soon', false, 'doubtful a'],
    ['expires', 'ends', '2030-06-15|soon', false, 'doubtful a'],
    ['consent_signed_on', 'starts', '2030-06-16', false, 'certain a'],
    ['consent', 'starts', '2030-06-16', false, 'doubtful a'],
    ['consent_date', 'starts', '01/12/2030', false, 'certain a'],
    ['consent_until', 'ends', '01/12/2030', false, 'certain a'],
    ['consent_until', 'ends', '01/12/2030|31/12/2030', false, 'certain'],
    ['consent_until', 'ends', '01/12/2030|31/12/2030', true, 'certain a'],
  ])(
    'on 15 June 2030, the column %s with the %s %s (privacy: %s) gives %s',
    (name, dates, cells, isPrivate, expected) => {
      expect(show(judgeOnJune15(name, dates, cells, isPrivate))).toBe(expected);
    },
  );

  it('only later days are days on which the consents change, and one date makes a column of dates', () => {
    expect(judgeOnJune15('consent_until', 'ends', '2030-06-15|2030-06-16|').comingDays).toEqual(['2030-06-16']);
    expect([['x', '2030-06-15'], ['x']].map((cells) => hasDates({ name: 'day', cells }))).toEqual([true, false]);
  });
});

it.each([
  ['Do you consent?', 'answers unambiguous'],
  ['Do you agree?', 'answers unambiguous'],
  ['I accept the terms', 'answers unambiguous'],
  ['Permission to use', 'answers unambiguous'],
  ['Do you consent? If not, the survey ends.', 'answers unambiguous'],
  ['I agree to take part, and know that I can withdraw', 'answers unambiguous'],
  ['Age 18+ and consent to take part', 'answers unambiguous'],
  ['What is your consent decision?', 'answers unambiguous'],
  ['May we use your data?', 'answers unambiguous'],
  ['Are you happy to share your data?', 'answers unambiguous'],
  ['Do you want to participate in this study?', 'answers unambiguous'],
  ['Do you wish to continue with the survey?', 'answers unambiguous'],
  ['I have read the information sheet and agree', 'answers unambiguous'],
  ['I agree that my treatment records are used for research', 'answers unambiguous'],
  ['I consent to the use of my data, including my email address', 'answers unambiguous'],
  ['I consent to the use of my photos and my data', 'answers unambiguous'],
  ['Do you wish to continue?', 'answers ambiguous'],
  ['I have read the information sheet', 'answers ambiguous'],
  ['Do you consent to our newsletter?', 'answers otherUse'],
  ['I do not consent', 'withdrawals unambiguous'],
  ['I do not wish to take part in this study', 'withdrawals unambiguous'],
  ['I wish to opt out', 'withdrawals unambiguous'],
  ['I object to the use of my data', 'withdrawals unambiguous'],
  ['I withdraw my consent', 'withdrawals unambiguous'],
  ['Je ne consens pas', 'withdrawals unambiguous'],
  ['Do you wish to withdraw your consent?', 'withdrawals unambiguous'],
  ['Do you not consent?', 'decisions unambiguous'],
  ['I do not withdraw my consent', 'decisions unambiguous'],
  ['I know how to withdraw my consent', 'decisions unambiguous'],
  ['I do not take part in another trial, and I consent', 'decisions unambiguous'],
  ['Who took your consent?', 'description'],
  ['Date on which you gave consent', 'description'],
  ['If you do not consent, tell us why', 'description'],
  ['Do you agree that prices are too high?', undefined],
  ['Do you want to participate in sports?', undefined],
  ['Do you like your data plan?', undefined],
  ['Did you opt out of the gym?', undefined],
  ['consent_i', undefined],
  ['Adult gives free lasting consent', undefined],
  ['Adult gives free lasting full consent', 'answers unambiguous'],
])('the header "%s" is read as %s', (header, expected) => {
  const question = readQuestion(header);
  expect(typeof question === 'object' ? `${question.holds} ${question.match}` : question).toBe(expected);
});

it.each([
  ['Seen today, withdrew consent', 'ofConsent'],
  ['consent not given', 'ofConsent'],
  ['has not withdrawn consent', undefined],
  ['may withdraw consent', undefined],
  ['no consent required', undefined],
  ['marketing consent withdrawn', undefined],
  ['refused consent to surgery', undefined],
  ['refused consent to treatment study', 'ofConsent'],
  ['Seen today, opted out', 'ofUse'],
  ['opted out of the gym', undefined],
  ['requested erasure', 'ofUse'],
  ['Withdrawn', 'withdrawn'],
  ['revoked', 'word'],
  ['I do not agree', 'statement'],
  ['I agree', undefined],
  ['I do not agree with the plot', undefined],
])('the cell "%s" is a refusal of the kind %s', (cell, kind) => expect(readRefusal(cell)).toBe(kind));

it('a cell speaks for its column only if it names the study, or states a consent in the first person', () => {
  expect(['withdrew from the study', 'opted out', 'in the study'].map(refusesThisUse)).toEqual([true, false, false]);
  expect(['I consent', 'I do not consent', 'consented', 'I agree'].map(statesConsent)).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
