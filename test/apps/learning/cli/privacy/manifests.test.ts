/** Writing and reading the files of consent manifests. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { consent } from '../../../../../src/apps/learning/cli/privacy/consents.ts';
import {
  checkedConsent,
  readDocuments,
  readOneConsent,
} from '../../../../../src/apps/learning/cli/privacy/document-files.ts';
import { readConsents, Screening } from '../../../../../src/apps/learning/cli/privacy/enrol.ts';
import { numberOf, timeOf } from '../../../../../src/apps/learning/cli/privacy/flag-values.ts';
import { showKey, withdraw } from '../../../../../src/apps/learning/cli/privacy/signing.ts';
import { grantConsent, revokeConsent } from '../../../../../src/protocols/personal-data/consent.ts';
import { withHash } from '../../../../../src/protocols/personal-data/documents.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';

const terms = { purpose: 'training', dataProduct: 'visits' };
const startOf = (year: number) => `${year}-01-01T00:00:00Z`;
const manifest = (subject: string, from = 2020, until = 2090) =>
  grantConsent({ subject, ...terms, retention: { from: startOf(from), until: startOf(until) } });

function fileWith(text: string, name = 'consents.jsonl') {
  const file = join(temporaryFolder(), name);
  writeFileSync(file, text);
  return file;
}
const fileOf = (...documents: object[]) => fileWith(documents.map((document) => JSON.stringify(document)).join('\n'));

/** The lines that a command prints as its result. */
function resultOf(command, argument, flags) {
  const lines = [];
  command(argument, flags, { terminal: { result: (line) => lines.push(line), words() {} } });
  return lines;
}
const period = { from: '2020-01-01', until: '2090-01-01' };
const write = (subjects: string[], flags = {}) =>
  resultOf(consent, subjects, { ...terms, ...period, ...flags }).map((line) => JSON.parse(line));

describe('privacy consent', () => {
  it('a column shortens a consent, but prolongs it only if a flag names it, and a lapsed consent is left out', () => {
    const rows = [
      'subject,consent,consent_until',
      'a,yes,2080-01-01',
      'b,yes,2095-01-01',
      'c,yes,2020-01-01',
      'd,no,2080-01-01',
    ];
    const subjects = fileWith(rows.join('\n'), 'consents.csv');
    expect(write([], { subjects })).toEqual([manifest('a', 2020, 2080), manifest('b', 2020, 2090)]);
    expect(write([], { subjects, untilColumn: 'consent_until' })).toEqual([
      manifest('a', 2020, 2080),
      manifest('b', 2020, 2095),
    ]);
    expect(() => write([], { subjects, from: undefined })).toThrow('say when a consented');
  });

  it('the start in a table counts before that of the flag', () => {
    const subjects = fileWith('subject,consent,begins\na,yes,2015-01-01\nb,yes,\n', 'consents.csv');
    expect(write([], { subjects, fromColumn: 'begins' })).toEqual([manifest('a', 2015), manifest('b')]);
  });

  it.each([
    [[], {}, 'either as arguments or by --subjects'],
    [['a'], { subjects: 'a.csv' }, 'either as arguments or by --subjects'],
    [['a'], { withdrawalColumn: 'gone' }, 'a column needs a table'],
    [['a'], { until: undefined }, 'needs an end'],
    [['a'], { until: '2020-01-01' }, 'give a later --until'],
    [['a'], { site: 'a'.repeat(64) }, 'give both'],
    [['a', 'b'], { site: 'a'.repeat(64), key: 'a.pem' }, 'a key belongs to one person'],
  ])('the persons %j with %j are refused: %s', (subjects, flags, reason) => {
    expect(() => write(subjects, flags)).toThrow(reason);
  });
});

it('a signed manifest holds only unchanged and at its site, and only its key withdraws it', () => {
  const [site, otherSite] = ['a', 'b'].map((digit) => digit.repeat(64));
  const [key, otherKey] = ['a.pem', 'b.pem'].map((name) => join(temporaryFolder(), name));
  const [[publicKey]] = [key, otherKey].map((file) => resultOf(showKey, file, {}));
  expect(resultOf(showKey, key, {})).toEqual([publicKey]);
  const [signed] = write(['ann'], { key, site: site.toUpperCase() });
  expect(readOneConsent(fileOf(signed)).signed).toMatchObject({ key: publicKey, site });

  const file = fileOf(signed, withHash({ ...signed, subject: 'eve' }), manifest('bob'));
  const takenAt = (given) => [
    ...readConsents(
      file,
      { at: startOf(2030) },
      new Screening(
        () => given,
        {},
        () => {},
      ),
    ).keys(),
  ];
  expect([takenAt(site), takenAt(otherSite)]).toEqual([['ann', 'bob'], ['bob']]);

  expect(() => resultOf(withdraw, fileOf(signed), { key: otherKey })).toThrow('was not signed with');
  expect(readOneConsent(fileWith(resultOf(withdraw, fileOf(signed), { key })[0])).revocation).not.toBeNull();
});

it('an enrolment takes present and coming consents, and refuses or skips the others', () => {
  const use = { ...terms, at: startOf(2030) };
  const unconsented = [manifest('old', 2020, 2030), revokeConsent(manifest('gone'), startOf(2025))];
  const makeScreening = (skipUnconsented) =>
    new Screening(
      () => undefined,
      { skipUnconsented },
      () => {},
    );
  for (const one of unconsented) {
    expect(() => readConsents(fileOf(manifest('ann'), one), use, makeScreening(false))).toThrow('--skip-unconsented');
  }

  const screening = makeScreening(true);
  expect([
    ...readConsents(fileOf(manifest('ann'), manifest('bob', 2031), ...unconsented), use, screening).keys(),
  ]).toEqual(['ann', 'bob']);
  expect([[...screening.leftOut], [...screening.objectors.keys()]]).toEqual([['old', 'gone'], ['gone']]);
  expect(() => readConsents(fileOf(manifest('ann'), manifest('ann', 2021)), use, screening)).toThrow('second consent');
  expect(() => readConsents(fileOf(manifest('ann')), { ...use, purpose: 'ads' })).toThrow('another purpose');
});

describe('a file of documents', () => {
  it.each(['[{"a":1},\n{"a":{"b":2},"b":"b"}]', '{"a":1}\r\n\r\n{"a":{"b":2},"b":"b"}\r\n'])('%j has two', (text) => {
    expect(readDocuments(fileWith(text)).map(({ value }) => value)).toEqual([{ a: 1 }, { a: { b: 2 }, b: 'b' }]);
    expect(() => readOneConsent(fileWith(text))).toThrow('has 2 documents');
  });

  it.each([
    ['{"a":1,"b":{},"\\u0061":2}', 'twice'],
    ['{"a":1}\n{"b":1,"b":1}', 'twice'],
    ['{"a":1}\n{"a":', ':2 is not JSON'],
    [' \n', 'is empty'],
  ])('%j is refused: %s', (text, reason) => expect(() => readDocuments(fileWith(text))).toThrow(reason));

  it.each([
    [{ ...manifest('ann'), subject: 'eve' }, 'does not match its hash'],
    [withHash({ ...manifest('ann'), more: 1 }), 'does not follow the schema'],
    [withHash({ ...manifest('ann'), schema: 'urn:orrery:schema:consent:9' }), 'use the one that wrote it'],
  ])('a manifest is refused if it is not exactly as written (%#)', (value, reason) => {
    expect(() => checkedConsent({ where: 'file', value })).toThrow(reason);
  });
});

it('a number of a flag lies within both ends of its range, and a day is in the calendar', () => {
  expect(['1', '1.5', '1e2'].map((text) => numberOf('--n', text, [1, 100]))).toEqual([1, 1.5, 100]);
  for (const text of ['0.99', '101', '0x10', '']) expect(() => numberOf('--n', text, [1, 100])).toThrow('--n must be');
  expect(() => numberOf('--n', '60.000', [1, 100], 'whole number')).toThrow('whole number');
  expect(() => timeOf('--until', '2030-02-30')).toThrow('of the calendar');
});
