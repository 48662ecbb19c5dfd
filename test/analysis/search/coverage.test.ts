/** Two runs meet the same situations if they differ only in the values of counters, and not if they take other steps. */
import { expect, test } from 'vitest';
import { CoverageTracker } from '../../../src/analysis/search/coverage.ts';
import { families } from '../../../src/analysis/search/families.ts';

const ids = ['peer-00', 'peer-01'];

function startTracker() {
  const met = [];
  const meet = (family, key) => {
    met.push({ family, key, runs: 1 });
    return met.at(-1);
  };
  const tracker = new CoverageTracker(new Map([['peer', ids]]), () => 0, meet, { find() {}, isSurelyMet: () => false });
  tracker.load(undefined);
  const take = ({ node = 0, state = { term: 5 }, isReplayed = false, ...parts }) => {
    const hosted = { role: {}, context: { periods: [], saving: [], state } };
    const step = { event: { type: 'tick' }, cause: null, sequence: 50, effects: [], observed: 0, timer: 0, ...parts };
    return tracker.recordStep({ ...step, node: { id: ids[node], up: true, hosted } }, isReplayed);
  };
  for (const node of [0, 1]) take({ node });
  met.length = 0;
  return { tracker, met, take };
}

const hashSteps = (...steps) => steps.map(startTracker().take).at(-1);
const withTerm = (term) => ({ state: { term } });
const start = (node) => ({ node, event: { type: 'start' }, sequence: 20 });
const heard = (cause, isGranted = false) => ({
  cause,
  event: { type: 'Vote', from: ids[1], message: { kind: 'Vote', isGranted } },
});

test('a step is known by its kind, its effects and the direction of its changes, at whichever node', () => {
  expect(hashSteps({ ...withTerm(6), effects: [1, 2] })).toBe(hashSteps({ ...withTerm(9), effects: [2, 1], node: 1 }));
  const call = (name) => ({ event: { type: 'operation', name } });
  const steps = [{}, withTerm(6), withTerm(4), { effects: [1] }, call('get'), call('put'), heard(30), heard(30, true)];
  expect(new Set(steps.map((step) => hashSteps(step))).size).toBe(steps.length);
});

test("a message from before the receiver's restart, one from before the sender's and a fresh one are three situations", () => {
  const hashes = [hashSteps(start(0), heard(19)), hashSteps(start(1), heard(19)), hashSteps(start(1), heard(20))];
  expect(new Set(hashes).size).toBe(3);
  expect(hashes[2]).toBe(hashSteps(heard(20)));
});

test('a replayed step meets nothing, but later steps are compared with its state', () => {
  const { met, take } = startTracker();
  take({ ...withTerm(9), observed: 7, isReplayed: true });
  expect(met).toEqual([]);
  expect(take(withTerm(7))).toBe(hashSteps(withTerm(4)));
});

test('a history tells observations of one node from those of two, and not which node made them', () => {
  const findHistory = (...nodes) => {
    const { met, take } = startTracker();
    for (const [index, node] of nodes.entries()) take({ node, observed: 10 * (index + 1) });
    return met.findLast(({ family }) => family === families.history).key;
  };
  expect(findHistory(0, 1)).toBe(findHistory(1, 0));
  expect(findHistory(0, 1)).not.toBe(findHistory(0, 0));
});

test('every branch from a checkpoint begins with its states and starts, whatever the branch before it did', () => {
  const { tracker, take } = startTracker();
  const saved = tracker.save();
  for (let branch = 0; branch < 3; branch += 1) {
    expect([tracker.startOf(ids[0]), take(withTerm(6))]).toEqual([0, hashSteps(withTerm(6))]);
    take(start(0));
    expect(tracker.startOf(ids[0])).toBe(20);
    tracker.load(saved);
  }
});
