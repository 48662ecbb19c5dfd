/** The recovery point and the recovery time of made-up drills. Times are in seconds. */
import { expect, test } from 'vitest';
import type { SeenObservation } from '../../../src/kernel/properties.ts';
import { chainRecoveryMeasures } from '../../../src/protocols/chain/recovery.ts';

const [first, second] = ['validator-00', 'validator-01'];
const seen = (at: number, node: string, kind: string, data = {}): SeenObservation => ({
  at: at * 1e6,
  node,
  kind,
  data,
});
const final = (at: number, node: string, height: number, digest = 'old') =>
  seen(at, node, 'block-finalized', { height, digest });
const loss = (at: number, node: string) => seen(at, node, 'world-fault-hit', { fault: 'fire', what: 'restore' });
const start = (at: number, node: string) => seen(at, node, 'world-restored');
const score = (...observations: SeenObservation[]) => chainRecoveryMeasures[0]!.scorer!.score(observations);
const before = [1, 2, 3].map((height) => final(height, first, height));

test('the recovery time runs from the loss until the node decides a record that is newer than its start', () => {
  const catchingUp = [loss(4, second), final(5, first, 4), start(6, second), final(7, second, 4)];
  expect(score(...before, ...catchingUp)).toEqual({});
  expect(score(...before, ...catchingUp, final(8, first, 5), final(9, second, 5))).toEqual({ rpo: 0, rto: 5 });
});

test('a node that follows without taking part has not recovered', () => {
  const following = [loss(4, second), start(5, second), seen(5, second, 'signing-suspended'), final(6, second, 4)];
  expect(score(...before, ...following)).toEqual({});
  expect(score(...before, ...following, seen(7, second, 'signing-resumed'), final(8, second, 5))).toEqual({
    rpo: 0,
    rto: 4,
  });
});

test('after a rewind, the loss reaches back to the last record that stayed, and the slowest node counts', () => {
  const rewound = [loss(4, first), loss(4, second), start(5, first), final(6, first, 1), final(7, first, 2, 'new')];
  expect(score(...before, ...rewound, final(8, first, 3, 'new'))).toEqual({});
  expect(score(...before, ...rewound, start(9, second), final(10, second, 3, 'new'))).toEqual({ rpo: 3, rto: 6 });
});

test('a record that is decided after the loss of a disk, and then replaced, is a loss too', () => {
  const forked = [loss(3, second), final(5, first, 4), start(6, second), final(7, second, 4, 'new')];
  expect(score(...before, ...forked)).toEqual({ rpo: 2, rto: 4 });
});

test('other faults, the restore of another role and the words of adversaries measure nothing', () => {
  const kill = seen(4, second, 'world-fault-hit', { fault: 'outage', what: 'kill' });
  expect(score(...before, kill, loss(4, 'provider-00'), start(5, second), final(6, second, 4))).toEqual({});
  const lie = { ...final(5, 'validator-02', 2, 'forged'), honest: false };
  expect(score(...before, loss(4, second), start(5, second), lie, final(6, second, 4))).toEqual({ rpo: 0, rto: 2 });
});
