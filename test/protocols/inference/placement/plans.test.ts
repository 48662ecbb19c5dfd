/** The planner and the routes against brute force. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { SectionRefused, withoutModules } from '../../../../src/authoring/protocols/define.ts';
import { placementSection } from '../../../../src/protocols/inference/placement/options.ts';
import { nextPlan, type Member } from '../../../../src/protocols/inference/placement/plans.ts';
import { cheapestRoute, hopUs } from '../../../../src/protocols/inference/placement/routes.ts';
import {
  includes,
  layerCostsOf,
  layersOf,
  memoryOf,
  reachOf,
  type Hop,
  type LayerCosts,
} from '../../../../src/protocols/inference/placement/spans.ts';
import { shortageWords } from '../../../../src/protocols/inference/placement/words.ts';
import { manifestOf, Network, second, server } from './network.ts';

function costsOf(sizes: readonly number[]): LayerCosts {
  const sums = [0, ...sizes.map((_, layer) => sizes.slice(0, layer + 1).reduce((a, b) => a + b))];
  return { count: sizes.length, memoryBytes: sums, flops: sums, rowBytes: 0 };
}

const memberOf = (memoryBytes: number, index: number): Member => ({
  server: server(index),
  memoryBytes,
  flopsPerSecond: 1,
  bitsPerSecond: 1,
  roundTripUs: 0,
  fixed: null,
  isReliable: true,
  isMetered: false,
  serving: null,
});

const canCover = (costs: LayerCosts, memories: readonly number[], from = 0): boolean =>
  from === costs.count ||
  memories.some((bytes, index) => canCover(costs, memories.toSpliced(index, 1), reachOf(costs, from, bytes)));

it('from any plan, also a hostile one, covers unequal layers whenever some order of the servers does, and then stays', async () => {
  const hop = fc.record({ server: fc.nat(5).map(server), from: fc.nat(9), to: fc.nat(12) });
  const sizes = fc.array(fc.integer({ min: 1, max: 6 }), { minLength: 3, maxLength: 9 });
  await fc.assert(
    fc.property(
      sizes,
      fc.array(fc.nat(12), { minLength: 1, maxLength: 5 }),
      fc.array(hop),
      (layers, memories, heard) => {
        const planning = { costs: costsOf(layers), members: memories.map(memberOf), replicas: 3, margin: 0.25 };
        const { plan, potential } = nextPlan(planning, [heard]);
        expect(potential[0] === layers.length).toBe(canCover(planning.costs, memories));
        for (const one of plan) {
          expect(memoryOf(planning.costs, one)).toBeLessThanOrEqual(memories[Number(one.server.slice(-2))]!);
        }
        expect(nextPlan(planning, [plan, heard]).plan).toEqual(plan);
      },
    ),
    { numRuns: 300 },
  );
});

it('finds the second holders that verification needs, also where no single move adds one', () => {
  const members = [3, 3, 3, 3, 3, 3].map(memberOf);
  const plan = [0, 3, 6, 0, 2, 5].map((from, index) => ({ server: server(index), from, to: from + 3 }));
  const twice = (needsTwo: boolean): number =>
    nextPlan({ costs: costsOf(Array.from({ length: 9 }, () => 1)), members, replicas: 2, margin: 1, needsTwo }, [plan])
      .potential[2]!;
  expect([twice(false), twice(true)]).toEqual([8, 9]);
});

it.each([
  [1.2, 0],
  [1.5, 1],
])('a move that makes the slowest layer %f times as fast is made %i times', (speed, moves) => {
  const members = [speed - 1, 2, 1].map((flopsPerSecond, index) => ({ ...memberOf(1, index), flopsPerSecond }));
  const plan = [0, 0, 1].map((from, index) => ({ server: server(index), from, to: from + 1 }));
  expect(nextPlan({ costs: costsOf([1, 1]), members, replicas: 1, margin: 0.25 }, [plan]).plan[0]!.from).toBe(moves);
});

it('counts weights twice, and caches in blocks only', () => {
  expect(layerCostsOf(manifestOf(3), 10).memoryBytes).toEqual([0, 2_048, 4_096 + 5_120, 6_144 + 5_120]);
});

it('says why enough memory in all does not suffice', () => {
  const costs = costsOf([3 << 20, 1 << 20, 3 << 20]);
  expect(shortageWords(costs, [2 << 20, 2 << 20, 2 << 20, 2 << 20])).toContain(
    'layer 0 needs 3 MiB, and no server has over 2 MiB',
  );
  expect(shortageWords(costs, [5 << 20, 2 << 20])).toContain('whole layers and pinned spans do not fit');
});

it('refuses settings that name no server or no layer, and too many servers', () => {
  const prepare =
    (servers: Record<string, { layers?: number[] }>, count = 1) =>
    () =>
      placementSection.prepare!(
        { servers },
        {
          counts: { 'layer-server': count },
          files: new Map(),
          gunzip: (bytes) => bytes,
          write: () => expect.unreachable(),
          module: withoutModules,
        },
      );
  expect(prepare({ [server(0)]: { layers: [2, 3] } })).not.toThrow();
  for (const bad of [prepare({ 'worker-00': {} }), prepare({ [server(0)]: { layers: [2, 2] } }), prepare({}, 65)]) {
    expect(bad).toThrow(SectionRefused);
  }
});

it('no route is cheaper than the cheapest, which uses parts of spans and no excluded layer', async () => {
  const machines = [4, 3, 5, 2].map((holds, index) => ({ holds, flopsPerSecond: 3e6 * (index + 1) }));
  const { watch } = Network.of(6, machines).run(3 * second);
  const servers = Object.keys(watch.view);
  const factors = fc.array(fc.constantFrom(1, 2, 7, Infinity), { minLength: 4, maxLength: 4 });
  await fc.assert(
    fc.property(
      factors,
      fc.array(fc.tuple(fc.nat(3), fc.nat(5)), { maxLength: 4 }),
      fc.nat(3),
      (factor, excluded, start) => {
        const isExcluded = (one: string, layer: number): boolean =>
          excluded.some(([index, at]) => server(index) === one && at === layer);
        const costOf = (hop: Hop): number =>
          layersOf(hop).every(
            (layer) => includes(watch.view[hop.server]!.offer.serving, layer) && !isExcluded(hop.server, layer),
          )
            ? factor[servers.indexOf(hop.server)]! * hopUs(watch, hop)
            : Infinity;
        const least = (from: number): number =>
          from === 6
            ? 0
            : Math.min(
                ...layersOf({ from, to: 6 }).map(
                  (last) =>
                    least(last + 1) + Math.min(...servers.map((one) => costOf({ server: one, from, to: last + 1 }))),
                ),
              );
        const route = cheapestRoute(watch, {
          span: { from: start, to: 6 },
          isExcluded,
          factorOf: (one) => factor[servers.indexOf(one)]!,
        });
        expect(route?.reduce((sum, hop) => sum + costOf(hop), 0) ?? Infinity).toBeCloseTo(least(start));
        expect(route?.flatMap(layersOf) ?? null).toEqual(route && layersOf({ from: start, to: 6 }));
      },
    ),
    { numRuns: 50 },
  );
});
