/** Which of a person's manifests decides, and whom a simulated worker then gets of a user's own table. */
import { describe, expect, it } from 'vitest';
import { decode } from '../../../src/kernel/codec.ts';
import { consentDateFileName } from '../../../src/kernel/consent-date.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { dealTables, notesOnTables } from '../../../src/protocols/learning/private-training/own-tables.ts';
import { grantConsent, revokeConsent } from '../../../src/protocols/personal-data/consent.ts';
import { withHash } from '../../../src/protocols/personal-data/documents.ts';
import {
  judgeConsents,
  whyBudgetIsDoubled,
  whyTooManyPersons,
} from '../../../src/protocols/personal-data/screening.ts';
import { signConsent } from '../../../src/protocols/personal-data/signatures.ts';

const timeOf = (year: number) => `${year}-01-01T00:00:00Z`;
const terms = { purpose: 'training', dataProduct: 'visits' };
const consent = (from = 2020, until = 2040, more = {}) =>
  grantConsent({ subject: 'p1', ...terms, retention: { from: timeOf(from), until: timeOf(until) }, ...more });
const revoked = (manifest) => revokeConsent(manifest, timeOf(2025));
const signed = signConsent(primitivesNode, new Uint8Array(32), consent(2021), 'a'.repeat(64), timeOf(2021));

describe('in 2030', () => {
  it.each([
    ['a consent in force holds, also in two copies', [consent(), consent()], 0, undefined],
    ['a consent for another purpose does not hold', [consent(2020, 2040, { purpose: 'ads' })], 0, 'otherUse'],
    [
      'the revocation for another product does not count',
      [revoked(consent(2020, 2040, { dataProduct: 'scans' })), consent()],
      1,
      undefined,
    ],
    ['a revocation outweighs any consent', [consent(2026), revoked(consent())], 1, 'revoked'],
    [
      'a revocation under another spelling counts',
      [consent(), revoked(consent(2020, 2040, { subject: 'P-01' }))],
      1,
      'revoked',
    ],
    [
      'the revocation of another person does not count',
      [consent(), revoked(consent(2020, 2040, { subject: 'p10' }))],
      0,
      undefined,
    ],
    ['a consent that begins later renews an expired one', [consent(2020, 2030), consent(2021)], 1, undefined],
    ['a consent that begins no later does not renew it', [consent(2020, 2030), consent(2020)], 0, 'expired'],
    [
      'a renewal must begin after every expired consent',
      [consent(2020, 2022), consent(2024, 2026), consent(2023)],
      0,
      'expired',
    ],
    ['a signed consent replaces one from a table', [consent(), signed], 1, undefined],
    ['a signed consent does not replace a revocation from a table', [signed, revoked(consent())], 1, 'revoked'],
  ])('%s', (_, manifests, deciding, fault) => {
    expect(judgeConsents(manifests, { ...terms, at: timeOf(2030) }).get('p1')).toEqual({
      consent: manifests[deciding],
      fault,
    });
  });

  it('the consent in force decides before a coming one, which is named as the second', () => {
    const verdicts = judgeConsents([consent(2031), consent()], { ...terms, at: timeOf(2030) });
    expect(verdicts.get('p1')).toEqual({ consent: consent(), second: consent(2031) });
  });
});

it('without a time, periods are not checked', () => {
  expect(judgeConsents([consent(2000, 2001)], { ...terms, at: undefined }).get('p1').fault).toBeUndefined();
});

it('a new spelling of an id gets no second budget, and a worker holds 20,000 persons', () => {
  const isDoubled = (subjects, enrolled) => whyBudgetIsDoubled(subjects, enrolled) !== undefined;
  expect([isDoubled(['p1', 'P-01'], []), isDoubled(['P-01'], ['p1'])]).toEqual([true, true]);
  expect([isDoubled(['p1', 'p2'], ['p1']), isDoubled(['p1'], ['p1', 'P-01'])]).toEqual([false, false]);
  expect([20_000, 20_001].map((count) => whyTooManyPersons(count) !== undefined)).toEqual([false, true]);
});

describe('consent.tables', () => {
  const table = (subjects: string[]) =>
    ['subject,age,label', ...subjects.map((subject) => `${subject},30,low`)].join('\n');
  const ofAll = { rows: 'all.csv', subjectColumn: 'subject' };
  const withManifests = { ...ofAll, consents: 'consents.jsonl' };

  function setUp(
    tables,
    manifests = [],
    { more = {}, subjects = ['p1', 'p2', 'p3', 'p4', 'p5'], date = '2030-01-01' } = {},
  ) {
    const texts = {
      'public.csv': `age,label\n${Array.from({ length: 20 }, (_, row) => `${20 + row},${row % 2 ? 'low' : 'high'}`).join('\n')}`,
      'all.csv': table(subjects),
      'consents.jsonl': manifests.map((manifest) => JSON.stringify(manifest)).join('\n'),
      ...(date !== '' && { [consentDateFileName]: date }),
    };
    const files = new Map(Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]));
    const raw = { dataset: 'csv:public.csv', seed: 1, consent: { ...terms, tables }, ...more };
    return [raw, { files, counts: { worker: 2 }, write: (bytes) => decode(bytes).map(([subject]) => subject) }];
  }
  const deal = (...given) =>
    Object.values(dealTables(...setUp(...given), 'worker').ofNodes).map(({ ownPersons }) => ownPersons);
  const mixed = [
    consent(),
    revoked(consent(2020, 2040, { subject: 'p2' })),
    consent(2020, 2030, { subject: 'p3' }),
    consent(2031, 2040, { subject: 'p4' }),
  ];

  it('each worker gets the persons of its own table whose manifests hold on the day', () => {
    expect(deal([withManifests, ofAll], mixed)).toEqual([['p1'], ['p1', 'p2', 'p3', 'p4', 'p5']]);
    const notes = notesOnTables(...setUp([withManifests], mixed));
    expect(notes[0]).toBe('all.csv: 1 of 5 persons consent.');
    expect(notes.join()).not.toContain('count as consenting');
    expect(notesOnTables(...setUp([ofAll])).join()).toContain('count as consenting');
  });

  it('a changed or forged manifest, a missing day, and a worker without a table or a consent are refused', () => {
    const tables = [withManifests, ofAll];
    expect(() => deal(tables, [{ ...consent(), subject: 'p2' }])).toThrow('schema or hash');
    expect(() => deal(tables, [withHash({ ...signed, subject: 'p2' })])).toThrow('wrong signature');
    expect(() => deal(tables, mixed, { date: '' })).toThrow('no day to judge');
    expect(() => deal(tables, mixed.slice(1))).toThrow('no person consents');
    expect(() => deal([ofAll])).toThrow('it has no table');
    expect(() => deal([{ ...ofAll, subjectColumn: 'who' }, ofAll])).toThrow('set subjectColumn');
    expect(() => deal([ofAll, ofAll], [], { subjects: ['Ann Lee'] })).toThrow('use a pseudonym');
  });

  it('two spellings of an id are refused only where they would get two budgets', () => {
    const subjects = ['p1', 'P-01'];
    expect(deal([ofAll, ofAll], [], { subjects })).toEqual([subjects, subjects]);
    expect(() => deal([ofAll, ofAll], [], { subjects, more: { privacy: {} } })).toThrow('two privacy budgets');
  });
});
