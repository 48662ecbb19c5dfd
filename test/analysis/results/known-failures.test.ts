/** Which findings a list of known failures sets aside, and what a hunt of seeds makes of their runs. */
import { expect, test } from 'vitest';
import { HuntTallier } from '../../../src/analysis/hunt/tally.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { sortFindings } from '../../../src/analysis/results/known-failures.ts';
import { listKnownFacts } from '../../../src/report/hunt/known-failures.ts';
import { baseText, problemsOf, resolved } from '../../scenario/reading.ts';

const because = 'it is rare';
const staleRead = { class: 'fail', property: 'linearizable', message: 'get("b") returned "v6"\nat store-01' };
const lostWrite = { class: 'fail', property: 'writes last', message: 'put("a") is gone' };
const stall = { class: 'stalled', property: '', message: 'store-00 had not finished' };
const unmet = { class: 'stalled', property: 'recovers', message: 'no call was answered' };
const lowAtEnd = { class: 'fail', property: 'atEnd accuracy', message: 'it was 0.1' };
const expectations = [{ kind: 'atEnd', name: 'atEnd accuracy' }];

test.for([
  [{ expectation: 'linearizable' }, true],
  [{ expectation: 'linear' }, false],
  [{ message: 'store-01' }, true],
  [{ message: ['get(', 'store-01'] }, true],
  [{ message: ['get(', 'store-02'] }, false],
  [{ message: 'get.*v6' }, false],
  [{ expectation: 'linearizable', message: 'put(' }, false],
  [{ expectation: 'writes last', message: 'get(' }, false],
])('%j accepts a stale read: %s', ([entry, isAccepted]) => {
  expect(sortFindings([staleRead], [{ ...entry, because }])).toEqual(
    isAccepted ? { met: [0], others: [] } : { met: [], others: [staleRead] },
  );
});

test.for(['nondeterministic', 'invalid', 'aborted', 'vacuous'])('no entry accepts a run that is %s', (verdict) => {
  expect(sortFindings([{ ...staleRead, class: verdict }], [{ expectation: 'linearizable', because }]).met).toEqual([]);
});

test('missed goals follow only from a known failure that ends its run, and other violations never do', () => {
  const findings = [staleRead, lostWrite, lowAtEnd, stall, unmet];
  const othersOf = (entry) => sortFindings(findings, [{ ...entry, because }], expectations).others;

  expect(othersOf({ expectation: 'linearizable' })).toEqual([lostWrite, lowAtEnd, stall, unmet]);
  expect(othersOf({ expectation: 'linearizable', endsRun: true })).toEqual([lostWrite]);
  expect(othersOf({ message: 'had not finished' })).toEqual([staleRead, lostWrite]);
});

function entryOf(seed: number, findings): LedgerEntry {
  const counts = { faultHits: {}, sometimes: {}, unexercised: [], faultKinds: {}, events: 1, virtualUs: 1 };
  const verdict = findings[0]?.class ?? 'pass';
  return { ...counts, seed, verdict, findings, shape: findings[0]?.property ?? null, traceWithoutHeader: null };
}

test('a tally counts known failures, and keeps a new failure of the same run', () => {
  const list = [
    { expectation: 'linearizable', because },
    { expectation: 'mended', because: 'it was rare' },
    { expectation: 'of a library', because: 'it is theirs', isBuiltIn: true },
  ];
  const tallier = new HuntTallier([], list);
  tallier.add(entryOf(9, [staleRead]));
  tallier.add(entryOf(4, [staleRead]));
  expect(tallier.tally()).toMatchObject({ failed: 0, failures: [] });

  tallier.add(entryOf(5, [staleRead, lostWrite]));
  const { failures, knownFailures } = tallier.tally();
  expect(failures).toMatchObject([{ property: 'writes last', firstSeed: 5, runs: 1, isBehindKnown: true }]);
  expect(listKnownFacts(knownFailures)[0].parts).toEqual([
    'in 3 runs, first with seed 4: it is rare',
    'in no run, so it may be mended or misspelled: it was rare',
  ]);
});

test.for([
  ['{ because: rare }', 'would accept every failure'],
  ['{ message: lost }', 'because'],
  ['{ message: "", because: rare }', 'message'],
  ['{ message: [], because: rare }', 'message'],
])('the entry %s is refused', ([entry, words]) => {
  expect(problemsOf(`${baseText}knownFailures: [${entry}]`).join()).toContain(words);
});

test('the list changes no run', () => {
  expect(resolved(`${baseText}knownFailures: [{ message: lost, because: rare }]`)).toEqual(resolved(baseText));
});
