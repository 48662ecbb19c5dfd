/** Random histories of unequal servers on links with random delays. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { planText } from '../../../../src/protocols/inference/placement/plans.ts';
import { Network, second, server } from './network.ts';

const machine = fc.record({
  holds: fc.integer({ min: 0, max: 6 }),
  flopsPerSecond: fc.integer({ min: 1e7, max: 1e9 }),
});

export const histories = fc.record({
  layers: fc.integer({ min: 3, max: 12 }),
  replicas: fc.integer({ min: 1, max: 3 }),
  first: fc.array(machine, { minLength: 2, maxLength: 5 }),
  /** Each starts a server, or kills it if it runs. Server 0 has the weights, and stays. */
  changes: fc.array(
    fc.record({
      afterUs: fc.nat(2 * second),
      index: fc.integer({ min: 1, max: 4 }),
      how: fc.constantFrom('loudly', 'silently'),
      machine,
    }),
    { maxLength: 5 },
  ),
  delaysUs: fc.array(fc.nat(300_000), { minLength: 7, maxLength: 7 }),
});

type History = typeof histories extends fc.Arbitrary<infer Drawn> ? Drawn : never;

export function restsAfter({ layers, replicas, first, changes, delaysUs }: History): void {
  const network = new Network(layers, 5, { replicas, handOverWithin: '5s' });
  network.delayUs = () => delaysUs[network.sent.length % delaysUs.length]!;
  for (const [index, one] of first.entries()) network.start(index, one);
  for (const { afterUs, index, how, machine: one } of changes) {
    if (network.run(afterUs).servers.has(server(index))) network.kill(index, how);
    else network.start(index, one);
  }
  const moves = (): number => network.seen('layers-planned').length + network.seen('layers-served').length;
  // Stretches of 10 s, until one is quiet.
  for (let [stretch, before] = [0, -1]; moves() > before; stretch += 1) {
    expect(stretch).toBeLessThan(8);
    before = moves();
    network.run(10 * second);
  }
  const states = [...network.servers.values()];
  const served = states.flatMap(({ setup, serving }) => (serving === null ? [] : [{ server: setup.self, ...serving }]));
  for (const { plan } of states) {
    expect(planText(plan)).toBe(planText(served.toSorted((a, b) => a.server.localeCompare(b.server))));
  }
  const room = states.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0);
  expect(Math.min(...network.holders()) > 0).toBe(room >= states[0]!.setup.costs.memoryBytes[layers]!);
}
