/** The properties of day.yaml reject what a wrong transport would print. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { applyProperty, startProperty, type Property } from '../../../src/kernel/properties.ts';
import { inOrder, quietWhenCalm, talkAgain } from './properties.ts';

type Line = readonly [seconds: number, node: string, kind: string, data?: ValueMap];

/** The reason of the first violation, after both nodes have started. */
function complaintOf(property: Property, lines: readonly Line[]): string | undefined {
  const state = startProperty(property);
  const all: Line[] = [[0, 'a', 'started'], [0, 'b', 'started'], ...lines];
  return all
    .filter(([, , kind]) => property.watches.includes(kind))
    .map(([seconds, node, kind, data = {}], sequence) =>
      applyProperty(property, state, { sequence, at: seconds * 1e6, node, role: 'peer', honest: true, kind, data }),
    )
    .find(({ holds }) => !holds)?.because;
}

const up: Line = [1, 'a', 'link-up', { peer: 'b' }];
const down = (seconds = 1): Line => [seconds, 'a', 'link-down', { peer: 'b', reason: 'reset' }];
const got = (number: number, life = 1): Line => [1, 'a', 'received', { peer: 'b', life, number }];
const sent = (seconds: number): Line => [seconds, 'b', 'sent', { peer: 'a', first: 2, last: 2 }];
const hit = (seconds: number): Line => [seconds, 'a', 'world-fault-hit', { fault: 'cut', what: 'drop' }];

test.each<[string, Line[], string | undefined]>([
  ['a gap between links', [up, got(1), got(2), down(), up, got(5)], undefined],
  ['a restarted sender', [up, got(7), down(), up, got(1, 2)], undefined],
  ['a gap within a link', [up, got(1), got(3)], 'frame 3 of b came after frame 1'],
  ['a duplicate over the next link', [up, got(1), down(), up, got(1)], 'frame 1 of b came after frame 1'],
  ['a frame of an earlier life', [up, got(1, 2), down(), up, got(9)], 'frame 9 of b came after frame 1'],
  ['a frame after the end of its link', [up, down(), got(1)], 'a frame of b arrived without a link'],
  ['a link that comes up twice', [up, up], 'the link came up twice'],
])('order: %s', (_, lines, complaint) => {
  expect(complaintOf(inOrder, lines)).toBe(complaint);
});

test.each<[string, Line[], string | undefined]>([
  ['a fault that may still last', [got(1), hit(10), sent(129)], undefined],
  ['a dead receiver', [got(1), [2, 'a', 'world-killed'], sent(500)], undefined],
  ['silence after healing', [got(1), hit(10), hit(60), sent(131)], 'a has heard nothing from b for 130 s'],
])('liveness: %s', (_, lines, complaint) => {
  expect(complaintOf(talkAgain, lines)).toBe(complaint);
});

test('a link may go down only soon after a fault', () => {
  expect(complaintOf(quietWhenCalm, [hit(10), down(189)])).toBeUndefined();
  expect(complaintOf(quietWhenCalm, [hit(10), down(191)])).toMatch(/^the link to b went down: reset/u);
});
