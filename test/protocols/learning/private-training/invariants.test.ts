/** Each property finds the fault that it is named for. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { Property } from '../../../../src/kernel/properties.ts';
import {
  chargedBeforeRelease,
  neverBothShares,
  nothingBelowThreshold,
  oneSumPerUpdate,
  onlyWithConsent,
  repeatedWorkIsCharged,
  unmaskedAfterDropouts,
} from '../../../../src/protocols/learning/private-training/invariants.ts';
import { observed } from '../../../support/simulations/observations.ts';

type Told = readonly [node: string, kind: string, data: ValueMap];

/** The reason of each observation that does not hold, by its place. */
function judged(property: Property, ...story: readonly Told[]): Record<number, string | undefined> {
  const state = property.start();
  const outcomes = story.map((told, place) => [place, property.observe(state, observed(place, ...told))] as const);
  return Object.fromEntries(outcomes.filter(([, { holds }]) => !holds).map(([place, { because }]) => [place, because]));
}

const revealing = (node: string, survivors: readonly string[], round = 1): Told => [
  node,
  'shares-revealed',
  { round, of: ['a', 'b', 'c'], survivors, threshold: 2, sharesNeeded: 2 },
];
const twoLists = [
  revealing('a', ['a', 'b', 'c']),
  revealing('a', ['a', 'b'], 2),
  revealing('c', ['a', 'b', 'c']),
  revealing('b', ['a', 'b']),
];

test('two workers together reveal both secrets of a third', () => {
  expect(judged(neverBothShares, ...twoLists)).toEqual({ 3: 'both secrets of c are being revealed in round 1' });
});

test('an update is in two lists, or masked twice', () => {
  expect(judged(oneSumPerUpdate, ...twoLists)).toEqual({ 3: 'a is in two sums of round 1' });
  const masking = (round: number): Told => ['a', 'update-masked', { round }];
  expect(judged(oneSumPerUpdate, masking(1), masking(2), masking(2))).toEqual({ 2: 'a masked a second update' });
});

test('a sum of one is revealed', () => {
  expect(judged(nothingBelowThreshold, revealing('a', ['a', 'b']), revealing('a', ['a']))).toEqual({
    1: expect.stringContaining('a sum of 1'),
  });
});

test('a release has no charge, or exceeds the budget', () => {
  const opening = (round: number, isCharged = true): Told => ['a', 'rows-opened', { round, isCharged }];
  const charging = (round: number, epsilon: number): Told => ['a', 'budget-charged', { round, epsilon, budget: 2 }];
  const sending = (round: number): Told => ['a', 'update-sent', { round }];
  const story = [opening(1), charging(1, 1), sending(1), sending(2), opening(3), sending(3), charging(3, 2.1)];
  const uncharged = 'a released an update without a charge';
  expect(judged(chargedBeforeRelease, ...story)).toEqual({ 3: uncharged, 5: uncharged, 6: 'a exceeded a budget' });
  expect(judged(chargedBeforeRelease, opening(1, false), sending(1))).toEqual({});
});

test.each(['consent-revoked', 'rows-deleted'])('rows are opened after %s', (kind) => {
  const opening = (node: string, persons: number[]): Told => [node, 'rows-opened', { round: 2, persons }];
  const story: Told[] = [
    ['a', kind, { round: 1, persons: [1] }],
    opening('a', [0, 2]),
    opening('b', [1]),
    opening('a', [0, 1]),
  ];
  expect(judged(onlyWithConsent, ...story)).toEqual({ 3: 'a used rows of its person 1' });
});

test('a sum that all workers finish shows no drop-out', () => {
  const unmasking = (revealers: number): Told => ['leader', 'sum-unmasked', { revealers, cohort: 5, groups: 1 }];
  expect(Object.keys(judged(unmaskedAfterDropouts, unmasking(5), unmasking(4)))).toEqual(['0']);
});

test.each(['update-released', 'update-sent'])('a second %s needs a second charge, unless it is the same', (kind) => {
  const charge = (node: string, epsilon = 1): Told => [node, 'budget-charged', { round: 1, epsilon, budget: 2 }];
  const release = (update: string): Told => ['a', kind, { round: 1, update, isNoised: true }];
  const first = [charge('a'), release('x'), release('x')];
  expect(judged(repeatedWorkIsCharged, ...first, charge('a'), release('y'), release('x'))).toEqual({});
  expect(judged(repeatedWorkIsCharged, ...first, charge('b'), release('y'))).toEqual({
    4: 'a released a new update without a new charge',
  });
  expect(judged(repeatedWorkIsCharged, charge('a', 2.1))).toEqual({ 0: 'a exceeded a budget' });
});

test('a learner that never charges may release only in a training without noise', () => {
  const release = (isNoised: boolean): Told => ['a', 'update-released', { round: 1, update: 'x', isNoised }];
  expect(Object.keys(judged(repeatedWorkIsCharged, release(false), release(true)))).toEqual(['1']);
});
