/**
 * A committee whose leader is killed at one round after another: chaos that allows two struck aggregators at
 * one time strikes no third, however fast rounds follow each other.
 */
import { expect, it } from 'vitest';
import type { Fault } from '../../src/faults/faults.ts';
import { chaosCounts } from '../support/committee/chaos-draws.ts';
import { simulate, wideArea } from '../support/simulations/simulate.ts';
import { resolved } from './reading.ts';

const recoveryUs = 4_000_000;
const text = `name: leaders-fall
nodes: { bootstrap: 3, aggregator: 5, worker: 8, client: 2 }
training: { rounds: 12 }
chaos:
  { until: 14s, strikes: 30, kinds: [kill], recovery: 4s, atOnce: { aggregator: 2 }, aim: { aggregator: leader }, at: [round-opened] }
expect: [{ sometimes: a round closed without full attendance }]
`;

/** The most aggregators that were down or had not recovered at one time. */
function mostAtOnce(seed: number, faults: readonly Fault[]): number {
  const run = simulate({
    seed,
    counts: chaosCounts,
    faults,
    environment: wideArea,
    virtualTimeMaxUs: 20_000_000,
    sections: { training: { rounds: 12, dimensions: 16, quorum: '50%' } },
  });
  // A restart comes later than the kill, so that a node counts for somewhat longer than this.
  const kills = run.of('world-killed');
  const struckAt = (moment: number) =>
    kills.filter(({ at }) => at <= moment && moment < at + recoveryUs).map(({ node }) => node);
  return Math.max(...kills.map(({ at }) => new Set(struckAt(at)).size));
}

/** The same faults, none of which looks at the others. */
const heedless = (faults: readonly Fault[]): Fault[] =>
  faults.map((fault) => {
    if (fault.trigger.kind === 'time') return fault;
    const { atOnce: _, ...trigger } = fault.trigger;
    return { ...fault, trigger };
  });

// Seeds that strike whoever leads, at observations.
it.each([10, 11, 31])(
  'the faults of seed %i strike two at one time, and would strike three if they did not look',
  (seed) => {
    const { faults } = resolved(text, [], { seed });
    expect(mostAtOnce(seed, faults)).toBe(2);
    expect(mostAtOnce(seed, heedless(faults))).toBe(3);
  },
);
