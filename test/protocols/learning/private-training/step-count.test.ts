/** A site's count of noisy steps across trainings, resets and restores, and the joining of such counts. */
import { expect, test } from 'vitest';
import {
  joinCounts,
  joinSpending,
  replaceSpending,
} from '../../../../src/protocols/learning/private-training/spending.ts';
import { countSpending, markCountAsReset } from '../../../../src/protocols/learning/private-training/step-count.ts';
import { personalHandles } from '../../../../src/protocols/personal-data/store.ts';

function makeSite() {
  const entries = new Map();
  const vault = { get: (handle) => entries.get(handle), put: (handle, value) => entries.set(handle, value) };
  const charge = (fields) =>
    countSpending.run({ training: 1, steps: 10, round: 3, noiseMultiplier: 2, ...fields }, vault);
  return { vault, charge };
}

test('the steps of one training add up, and another training begins at zero', () => {
  const { charge } = makeSite();
  const charges = [{}, { steps: 5 }, { steps: 0, training: 2 }, { steps: 0 }, { training: 2 }];
  expect(charges.map((fields) => charge(fields).stepsCharged)).toEqual([10, 15, 0, 15, 10]);
});

test('a count protects persons only as long as every charge has', () => {
  const { charge } = makeSite();
  const charges = [{ steps: 0, isByPerson: true }, { isByPerson: true }, { steps: 0 }, {}, { isByPerson: true }];
  expect(charges.map((fields) => charge(fields).isByPerson === true)).toEqual([false, true, true, false, false]);
});

test.each([
  [false, { round: 1 }, 20],
  [false, { round: 2, noiseMultiplier: 3 }, 10],
  [false, { round: 3, noiseMultiplier: 3 }, 20],
  [true, { round: 2 }, 10],
  [true, { round: 3 }, 20],
])('after a reset in round 3 with isFinished %s, the charge %j leads to %i steps', (isFinished, next, stepsCharged) => {
  const { vault, charge } = makeSite();
  charge({});
  charge({ steps: 0, isFinished });
  expect(markCountAsReset(vault)).toBe(isFinished ? 0 : 10);
  const spansReset = stepsCharged === 20;
  expect(charge(next)).toEqual({ stepsCharged, spansReset });
  expect(charge({ round: 1, noiseMultiplier: 9 })).toEqual({ stepsCharged: stepsCharged + 10, spansReset });
});

test('the first charge after each restore adds all the steps that the budget could have paid for', () => {
  // 16 steps of this noise cost ε = 4.377, and 18 cost more than the budget.
  const privacy = { mechanism: 'dp-sgd', samplingRate: 1, noiseMultiplier: 4, steps: 2, epsilon: 4.45, delta: 1e-5 };
  const { vault, charge } = makeSite();
  expect(charge({ privacy })).toEqual({ stepsCharged: 10, spansReset: false });
  vault.put(personalHandles.restored, '2026-01-01');
  expect([0, 2, 2].map((steps) => charge({ privacy, steps }).stepsCharged)).toEqual([10, 28, 30]);
  vault.put(personalHandles.restored, '2026-01-02');
  expect(charge({ privacy, steps: 2 })).toEqual({ stepsCharged: 48, spansReset: true });
});

const ofPersons = { stepsCharged: 5, isByPerson: true };

test.each([
  [[], {}],
  [[ofPersons, undefined, { stepsCharged: 0 }], ofPersons],
  [[ofPersons, { stepsCharged: 7 }], { stepsCharged: 7 }],
  [[ofPersons, {}], { stepsCharged: 5 }],
  [[{ stepsCharged: 0, isByPerson: true }], { stepsCharged: 0 }],
])('the spendings %j join to %j', (parts, joined) => {
  expect(joinSpending(parts)).toEqual(joined);
});

test('where every count is stated, a part without one has paid nothing', () => {
  expect(joinCounts([ofPersons, {}, null])).toEqual(ofPersons);
});

test('a replaced spending keeps nothing of the former one', () => {
  expect(replaceSpending({ round: 1, ...ofPersons }, { stepsCharged: 6 })).toEqual({ round: 1, stepsCharged: 6 });
});
