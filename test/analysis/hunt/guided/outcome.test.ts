/** The class of a guided hunt, from the outcomes of its scenarios. */
import { expect, test } from 'vitest';
import { distinctFailures, guidedClass } from '../../../../src/analysis/hunt/guided/outcome.ts';
import { noEvidence } from '../../../../src/analysis/results/evidence.ts';

const makeOutcome = ({ finds = [], lost = [], aborted, ...tally }) => ({
  finds,
  lost,
  aborted,
  tally: { runs: 9, unconfirmed: 0, sometimes: { elected: 1 }, idleFaults: [], evidence: noEvidence, ...tally },
});

test.each([
  [{}, 'clean'],
  [{ finds: [{}] }, 'found'],
  [{ lost: [{}] }, 'found'],
  [{ unconfirmed: 1 }, 'found'],
  [{ runs: 0 }, 'vacuous'],
  [{ sometimes: { elected: 1, split: 0 } }, 'vacuous'],
  [{ idleFaults: ['cut'] }, 'vacuous'],
  [{ aborted: 'no memory', runs: 0 }, 'aborted'],
  [{ aborted: 'no memory', finds: [{}], runs: 0 }, 'found'],
])('a hunt with a clean scenario and one with %j is %s', (parts, verdict) => {
  expect(guidedClass([makeOutcome({}), makeOutcome(parts)])).toBe(verdict);
});

test('unconfirmed runs are one failure, and none beside a find', () => {
  const outcomes = [{ unconfirmed: 5 }, { unconfirmed: 5, finds: [{}, {}], lost: [{}] }];
  expect(outcomes.map((parts) => distinctFailures(makeOutcome(parts)))).toEqual([1, 3]);
});
