import { role } from 'orrery';
import { expect, test } from 'vitest';
import { ping } from '../../../../examples/ping/ping.ts';
import { actorHarness } from '../../../../src/testing/actor-harness.ts';

const parts = { protocol: ping, state: { n: 0 } };

test('each change of a label is observed once, and a restart begins anew', () => {
  const counter = role('counter', {
    ...parts,
    labels: { even: ({ n }) => n % 2 === 0, large: ({ n }) => n > 9 },
    on: { Ping: ({ n }, node) => void (node.draft.n = n) },
  });
  const actor = actorHarness(counter);
  const changesAt = (n: number): string[] =>
    actor.hear('peer-00', { kind: 'Ping', n }).observed.map(({ kind, data }) => `${kind} ${data['label']}`);
  expect([2, 11, 12].map(changesAt)).toEqual([[], ['label-lost even', 'label-gained large'], ['label-gained even']]);
  expect([actor.isIn('large'), actor.restart().isIn('large'), actor.isIn('even')]).toEqual([true, false, true]);
});

test.each([
  ['has a label "all"', () => role('a', { ...parts, labels: { all: () => true } })],
  // @ts-expect-error Labels have conditions.
  ['have to be an object', () => role('a', { ...parts, labels: ['leader'] })],
  // @ts-expect-error A label applies or not.
  ['the label "odd" returned', () => role('a', { ...parts, labels: { odd: ({ n }) => n % 2 } })],
  // @ts-expect-error The state is read-only.
  ['in place', () => role('a', { ...parts, labels: { odd: (state) => (state.n += 1) > 0 } })],
])('a mistake is named: %s', (words, define) => {
  expect(() => actorHarness(define())).toThrow(words);
});
