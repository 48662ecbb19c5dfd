/** The invariants of FedBuff, on histories that are written by hand. */
import { expect, it } from 'vitest';
import { asynchronousInvariants } from '../../../src/protocols/asynchronous/invariants.ts';
import { findViolations, observed } from '../../support/recorded-steps.ts';

const [countsOnce, withinStaleness, oneEach, keepsAcknowledged] = asynchronousInvariants;
const atServer = (kind: string, data) => observed('parameter-server-00', kind, data);
const started = (version: number, buffered = 0) => atServer('parameter-server-started', { version, buffered });
const applied = (round: number, updates, fields = {}) => atServer('buffer-applied', { round, updates, ...fields });
const counted = (round: number, ...assignments: number[]) =>
  applied(
    round,
    assignments.map((assignment) => ({ worker: 'a', assignment })),
  );

it.each([
  ['in order', [counted(1, 2, 1), counted(2, 3)], []],
  ['twice in one buffer', [counted(1, 1, 1)], [0]],
  ['in two buffers', [counted(1, 1), counted(2, 1)], [1]],
  ['after a later one', [counted(1, 2), counted(2, 1)], [1]],
  ['again after its model was lost', [counted(2, 1), started(1), counted(2, 1)], []],
  ['again after a restart that kept its model', [counted(2, 1), started(2), counted(3, 1)], [2]],
])('an update that is counted %s is judged by whether a model has it twice', (_, history, violations) => {
  expect(findViolations(countsOnce, history)).toEqual(violations);
});

it('with a staleness of at most 2, version 5 takes updates of the versions 3 to 5 only', () => {
  const history = [2, 3, 5, 6].map((version) => applied(6, [{ version: 5 }, { version }], { stalenessMax: 2 }));
  expect(findViolations(withinStaleness, history)).toEqual([0, 3]);
});

it('two updates of one worker in a buffer are wrong only under a robust rule', () => {
  const buffer = (workers, takesOneEach) =>
    applied(
      1,
      workers.map((worker) => ({ worker })),
      { takesOneEach },
    );
  expect(
    findViolations(oneEach, [buffer(['a', 'b'], true), buffer(['a', 'a'], false), buffer(['a', 'b', 'a'], true)]),
  ).toEqual([2]);
});

it.each([
  ['all of it', [started(3, 2)], []],
  ['a later version', [started(4, 0)], []],
  ['a smaller buffer', [started(3, 1)], [1]],
  ['an earlier version', [started(2, 5)], [1]],
  ['less from a damaged disk', [atServer('world-restored', { lost: ['model'] }), started(0)], []],
  ['less from a sound disk', [atServer('world-restored', { lost: [] }), started(0)], [2]],
  [
    "less after a worker's disk was damaged",
    [observed('async-worker-00', 'world-restored', { lost: ['x'] }), started(0)],
    [2],
  ],
])('a server that comes back with %s is judged by what it had acknowledged', (_, later, violations) => {
  expect(
    findViolations(keepsAcknowledged, [atServer('result-counted', { version: 3, buffered: 2 }), ...later]),
  ).toEqual(violations);
});
