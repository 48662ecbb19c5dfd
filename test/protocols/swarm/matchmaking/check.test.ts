/** The checker passes the real module, and finds the faults of hivemind's rules. */
import { expect, it, onTestFinished, vi } from 'vitest';
import matchmaking from '../../../../examples/matchmaking.ts';
import { MatchmakingStep } from '../../../../src/protocols/swarm/matchmaking/state.ts';
import { checkedWith } from '../../../checker/intruder/attacks.ts';

const calm = { waits: 0, timeouts: 0, losses: 0 };
const cycle = 'no requests wait for each other in a cycle';

it('four peers form a group in each of two steps, in every order, and no timer fires', () => {
  expect(checkedWith(matchmaking, { ...calm, peers: 4, steps: 2 }).outcome).toBe('pass');
});

it.each([2, 3])('stale times let %i peers wait for each other', (length) => {
  const { failed, story } = checkedWith(matchmaking, { ...calm, rules: 'stale-times', cycle: length });
  expect(failed).toEqual([cycle]);
  expect(story(cycle)).toEqual(['peer-00 is ready', 'peer-01 is ready', 'peer-02 is ready'].slice(0, length));
});

it('the module itself waits in a cycle once it stops comparing the places of peers', () => {
  const precedes = vi.spyOn(MatchmakingStep.prototype, 'precedes').mockImplementation((a, b) => a !== b);
  onTestFinished(() => precedes.mockRestore());
  expect(checkedWith(matchmaking, { ...calm, timeouts: 1 }).failed).toContain(cycle);
});

it('with equal times both peers refuse', () => {
  expect(checkedWith(matchmaking, { ...calm, peers: 2, rules: 'equal-times' }).failed).toEqual([
    'without faults, every peer gets a group for every step before any timer fires',
  ]);
});
