import { createHash } from 'node:crypto';
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  faultOfConsent,
  grantConsent,
  makeConsentFormatter,
  revokeConsent,
} from '../../../src/protocols/personal-data/consent.ts';
import { hasOwnHash, Timestamp, timestampOf, withHash } from '../../../src/protocols/personal-data/documents.ts';

const isTimestamp = Schema.is(Timestamp);

test('timestamps are those of Date, rounded down to seconds', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: -86_400e3 * 400, max: Date.UTC(2250, 0) }), (ms) => {
      const text = timestampOf(ms * 1_000);
      expect([text, isTimestamp(text)]).toEqual([new Date(ms).toISOString().replace(/\.\d+/u, ''), true]);
    }),
    {
      numRuns: 1_000,
      examples: [[0], [-1], [Date.UTC(2000, 1, 29)], [Date.UTC(2100, 2, 1) - 1], [Date.UTC(2025, 0, 1) - 1]],
    },
  );
});

test('a day is valid exactly if Date has it', () => {
  for (const year of [1900, 2000, 2023, 2024]) {
    for (let month = 1; month <= 12; month += 1) {
      for (const day of [28, 29, 30, 31]) {
        const text = `${year}-${String(month).padStart(2, '0')}-${day}T00:00:00Z`;
        expect(isTimestamp(text), text).toBe(new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day);
      }
    }
  }
});

test('the hash is that of canonical JSON, whichever order the keys have', () => {
  const document = withHash({ b: [1e-7, null, { y: 'ε', x: true }], a: 1, hash: 'stale' });
  expect(document.hash).toBe(createHash('sha256').update('{"a":1,"b":[1e-7,null,{"x":true,"y":"ε"}]}').digest('hex'));
  expect([hasOwnHash(document), hasOwnHash({ ...document, a: 2 } as typeof document)]).toEqual([true, false]);
});

const retention = { from: '2026-01-01T00:00:00Z', until: '2027-01-01T00:00:00Z' };
const consent = grantConsent({ subject: 'ada', dataProduct: 'scans', purpose: 'triage', retention });
const use = { dataProduct: 'scans', purpose: 'triage', at: retention.from };

test.each([
  [undefined, consent, use],
  ['expired', consent, { ...use, at: retention.until }],
  ['notYetValid', consent, { ...use, at: '2025-12-31T23:59:59Z' }],
  ['otherUse', consent, { ...use, purpose: 'marketing' }],
  ['otherUse', consent, { ...use, dataProduct: 'notes' }],
  ['revoked', revokeConsent(consent, '2026-06-01T00:00:00Z'), use],
  ['invalidConsent', undefined, use],
  ['invalidConsent', { ...consent, purpose: 'marketing' }, { ...use, purpose: 'marketing' }],
  ['invalidConsent', withHash({ ...consent, more: 1 }), use],
  ['invalidConsent', withHash({ ...consent, subject: 'bo' }), use],
])('the fault of a consent is %s', (fault, given, wanted) => {
  expect(faultOfConsent(given, 'ada', wanted)).toBe(fault);
});

test('the first revocation stands', () => {
  const revoked = revokeConsent(consent, '2026-06-01T00:00:00Z');
  expect(revokeConsent(revoked, '2026-07-01T00:00:00Z')).toBe(revoked);
});

test('the text of a manifest for a table is that of the manifest for one person', async () => {
  const name = fc.stringMatching(/^[A-Za-z0-9][A-Za-z0-9._:@-]{0,20}$/u);
  await fc.assert(
    fc.property(name, name, name, (subject, dataProduct, purpose) => {
      const format = makeConsentFormatter({ dataProduct, purpose }, (text) =>
        createHash('sha256').update(text).digest('hex'),
      );
      expect(format(subject, retention)).toBe(
        JSON.stringify(grantConsent({ subject, dataProduct, purpose, retention })),
      );
    }),
  );
});
