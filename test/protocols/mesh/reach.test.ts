/** Who counts as reachable. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { emptyHistory, fatesOf, note } from '../../../src/protocols/mesh/reach.ts';

/** Two phones, and the seconds between which they are linked. */
type Link = readonly [a: number, b: number, from: number, until: number];
type Seen = readonly [seconds: number, node: number, kind: string, data?: ValueMap];

/** The reach of each phone for a post that phone 0 sends at 10 s, and that lives until 40 s. */
function reachOf(links: readonly Link[], more: readonly Seen[] = []): Record<string, string> {
  const history = emptyHistory();
  const seen: Seen[] = [
    ...more,
    ...Array.from({ length: 10 }, (_, node): Seen => [0, node, 'phone-started']),
    [10, 0, 'mesh-sent', { message: 'm', to: null, lifetime: 30_000_000 }],
    ...links.flatMap(([a, b, from, until]): Seen[] => [
      [from, a, 'world-radio-linked', { peer: `${b}` }],
      [until, a, 'world-radio-unlinked', { peer: `${b}` }],
    ]),
  ];
  for (const [seconds, node, kind, data = {}] of seen.sort((a, b) => a[0] - b[0])) {
    note(history, { at: seconds * 1_000_000, node: `${node}`, kind, data });
  }
  return Object.fromEntries(
    fatesOf(history, 100_000_000)
      .filter(({ reach }) => reach !== 'none')
      .map(({ to, reach }) => [to, reach]),
  );
}

it('a path has at most seven links; a longer one needs couriers', () => {
  const reach = reachOf(Array.from({ length: 9 }, (_, node) => [node, node + 1, 1, 99]));
  expect([reach[7], reach[8]]).toEqual(['path', 'couriers']);
});

it('a journey keeps the order of time, and ends with the lifetime', () => {
  const reach = reachOf([
    [0, 1, 20, 22],
    [1, 2, 30, 32],
    [1, 3, 12, 21],
    [2, 4, 39, 99],
    [0, 5, 1, 11],
  ]);
  expect(reach).toEqual({ 1: 'couriers', 2: 'couriers' });
});

it('no journey leads through a stopped phone or an adversary', () => {
  const links: Link[] = [
    [0, 1, 1, 99],
    [1, 2, 20, 99],
  ];
  expect(reachOf(links, [[21, 1, 'world-killed']])).toEqual({ 1: 'path' });
  expect(reachOf(links, [[0, 1, 'world-adversary-started']])).toEqual({});
});

it('journeys reach the phones that an epidemic reaches second by second', async () => {
  const link = fc
    .tuple(fc.nat(9), fc.nat(9), fc.integer({ min: 1, max: 45 }), fc.integer({ min: 1, max: 12 }))
    .filter(([a, b]) => a < b)
    .map(([a, b, from, span]): Link => [a, b, from, from + span]);
  await fc.assert(
    fc.property(fc.uniqueArray(link, { selector: ([a, b]) => `${a} ${b}`, maxLength: 30, size: 'max' }), (links) => {
      const since = new Map([[0, 10]]);
      for (let second = 10; second + 2 <= 40; second += 1) {
        for (const [a, b] of links.filter(([, , from, until]) => from <= second && second + 2 <= until)) {
          for (const [has, lacks] of [
            [a, b],
            [b, a],
          ] as const) {
            if (since.get(has)! <= second && !since.has(lacks)) since.set(lacks, second + 2);
          }
        }
      }
      const reach = reachOf(links);
      const beyondPaths = [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((node) => reach[node] !== 'path');
      expect(beyondPaths.filter((node) => node in reach)).toEqual(beyondPaths.filter((node) => since.has(node)));
    }),
  );
});

it('counts a link that came up before its phones started, unless it has ended', () => {
  const early: Link[] = [
    [0, 1, -2, 50],
    [0, 2, -2, -1],
  ];
  expect(reachOf(early)).toEqual({ 1: 'path' });
});
