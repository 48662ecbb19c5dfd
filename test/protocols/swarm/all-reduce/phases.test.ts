/** How a member moves through the phases of a group, and what it reports at the end. */
import { expect, it } from 'vitest';
import { advanceSession, cutVector, finishJob } from '../../../../src/protocols/swarm/all-reduce/phases.ts';
import { issued, listSent } from '../../../support/recorded-steps.ts';
import { peer } from './group.ts';
import { median, memberWith, owed, piece, values } from './member.ts';

const result = { values, weight: 4, contributors: [0, 1, 2, 3], isDirect: true, isRingMean: false, isPlain: false };

/** A member whose four parts have results with these changes. Null stands for a result that is awaited. */
function memberWithResults(results, changes = {}) {
  const parts = results.map((fields) => ({
    piece,
    collection: null,
    hopError: owed,
    result: fields && { ...result, ...fields },
  }));
  const step = memberWith({ parts, beganUs: 0, dueUs: null, corrupt: [], sharedError: owed, ...changes });
  step.set({
    plan: { ...step.state.plan, reducersUs: 50, slowestBitsPerSecond: 1e6 },
    beginning: { ...step.state.beginning, secret: 77 },
  });
  return step;
}

const settled = [{}, {}, {}, {}];
const checked = { rule: median, tolerance: 2 };

it.each([
  [0, true],
  [1, false],
  [1.5, true],
  [1e12, false],
  [1e12 + 1, true],
])('for the weight %d, that a member refuses the group is %s', (weight, isRefused) => {
  const step = memberWith();
  step.set({ beginning: { ...step.state.beginning, weight } });
  cutVector(step);
  expect([step.outcome?.kind, issued(step, 'compute').length]).toEqual(isRefused ? ['refused', 0] : [undefined, 1]);
});

it('the secret of the cross-check is revealed only once every result is fixed', () => {
  const [open, fixed] = [[{}, {}, {}, null], settled].map((results) =>
    memberWithResults(results, { settings: checked }),
  );
  for (const step of [open, fixed]) advanceSession(step);
  expect(open.commands).toEqual([]);
  expect(fixed.commands).toMatchObject(
    [0, 2, 3].map((member) => ({ to: peer(member), message: { kind: 'SketchRequested', seed: 77 } })),
  );
});

it.each([
  ['all have answered', [0, 2, 3], [], 0, 'checking'],
  ['one has not answered', [0, 2], [], 9, 'sketching'],
  ['the time is up', [0], [], 10, 'checking'],
  ['only a silent member has not answered', [0, 2], [3], 0, 'checking'],
  ['too few are left against one attacker', [0], [2, 3], 0, 'sketching'],
])('if %s, a member checks only if more sketches cannot be expected', (_, members, silent, nowUs, phase) => {
  const sketches = members.map((member) => ({ member, sketches: values }));
  const seen = members.map((member) => `SketchRequested ${member}`);
  const step = memberWithResults(settled, {
    settings: checked,
    phase: 'sketching',
    dueUs: 10,
    sketches,
    seen,
    silent,
    nowUs,
  });
  advanceSession(step);
  expect(step.state.phase).toBe(phase);
});

it.each([
  [19, [], []],
  [20, ['peer-03 ResultRequested'], []],
  [50, [], [3]],
])('at time %i, a missing result is awaited, asked for or given up', (nowUs, sent, silent) => {
  const step = memberWithResults([{}, {}, {}, null], { dueUs: 20, nowUs });
  advanceSession(step);
  expect([listSent(step), step.state.silent]).toEqual([sent, silent]);
});

it('a part that fails the cross-check is collected anew, and only a direct sender is blamed for it', () => {
  const step = memberWithResults([{}, {}, {}, { isDirect: false }], { settings: checked });
  finishJob(step, { what: 'check' }, { refusal: null, failed: [2, 3].map((index) => ({ index, words: 'far' })) });
  expect(step.state.parts.map((part) => part.result === null)).toEqual([false, false, true, true]);
  expect(step.state).toMatchObject({ corrupt: [2, 3], invalid: [{ node: peer(2) }] });
});

it('no result is used if the cross-check had too few sketches', () => {
  const step = memberWithResults(settled, { settings: checked });
  finishJob(step, { what: 'check' }, { refusal: 'too few', failed: [] });
  expect(step.state.parts.map((part) => part.result.values)).toEqual([null, null, null, null]);
});

it.each([
  [[], owed],
  [[1], null],
])('with the corrupt parts %j, a member keeps only the errors of what was used', (corrupt, sharedError) => {
  const step = memberWithResults([{ contributors: [0] }, {}, {}, {}], {
    phase: 'replacing',
    corrupt,
    seen: ['PartRequested 2 2'],
  });
  advanceSession(step);
  const parts = [{ isCounted: false }, { isCounted: true }, { hopError: null }, { hopError: owed }];
  expect(issued(step, 'compute')).toMatchObject([{ input: { sharedError, parts } }]);
});

it('the outcome has the median weight, the lost parts, and the members that most parts have counted', () => {
  const results = [
    { weight: 900, contributors: [0, 1, 3] },
    { weight: 5, contributors: [0, 1] },
    { weight: 20, contributors: [0, 2] },
    { contributors: [2, 3] },
  ];
  const outcomeAfter = (unfit) => {
    const step = memberWithResults(results);
    finishJob(step, { what: 'join' }, { mean: values, residual: null, unfit });
    return step.outcome;
  };
  expect(outcomeAfter([{ index: 3, words: 'NaN' }])).toMatchObject({
    weight: 20,
    lost: [3],
    lostLength: 2,
    contributors: [peer(0), peer(1)],
  });
  expect(outcomeAfter([])).toMatchObject({ lost: [], contributors: [peer(0)] });
});
