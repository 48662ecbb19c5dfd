import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { swarmInvariants, swarmPhrases } from '../../../src/protocols/swarm/invariants.ts';
import { compareRanks, patienceUs, stepsBySpeed, stepsFactorMax } from '../../../src/protocols/swarm/rules.ts';

describe('the rules of a swarm', () => {
  it('let exactly one of two different states give way', async () => {
    const rank = fc.record({ samples: fc.nat(3), digest: fc.constantFrom('a', 'b', 'c') });
    await fc.assert(
      fc.property(rank, rank, (a, b) => {
        const winners = [compareRanks(a, b), compareRanks(b, a)].filter((order) => order > 0);
        expect(winners).toHaveLength(a.samples === b.samples && a.digest === b.digest ? 0 : 1);
      }),
    );
  });

  it('divide steps by speed, within bounds', async () => {
    expect([1, 2, 5].map((speed) => stepsBySpeed(80, speed, [1, 2, 5, 0]))).toEqual([30, 60, 150]);
    expect(stepsBySpeed(80, 0, [1, 2])).toBe(80);
    const speed = fc.double({ min: 1e-9, max: 1e15, noNaN: true });
    await fc.assert(
      fc.property(speed, fc.array(speed), (own, others) => {
        const steps = stepsBySpeed(10, own, [own, ...others]);
        return Number.isInteger(steps) && steps >= 1 && steps <= 10 * stepsFactorMax;
      }),
    );
  });

  it('wait twice the median time of training, which one slow peer does not move', () => {
    expect(patienceUs(100, [1e-9, 50, 0, 100])).toBe(4_000_000);
    expect(patienceUs(100, [0])).toBe(0);
  });
});

describe('the properties of a swarm', () => {
  const step = { round: 1, group: 'g', before: 'first', isWhole: true, samples: 8, digest: 'x' };
  type Seen = readonly [node: string, kind: string, data: ValueMap];

  function broken(...seen: readonly Seen[]): string[] {
    return [...swarmInvariants, ...swarmPhrases]
      .filter((property) => {
        const state = property.start();
        return (
          property.kind === 'always' &&
          seen
            .filter(([, kind]) => property.watches.includes(kind))
            .some(
              ([node, kind, data], at) =>
                !property.observe(state, {
                  sequence: at,
                  at,
                  node,
                  role: 'swarm-peer',
                  honest: node !== 'z',
                  kind,
                  data,
                }).holds,
            )
        );
      })
      .map(({ name }) => name);
  }

  it.each<[readonly string[], ...Seen[]]>([
    [
      [],
      ['b', 'swarm-stepped', { ...step, digest: 'y', isWhole: false }],
      ['a', 'swarm-started', { samples: 0, digest: 'first' }],
    ],
    [['a group starts from one state'], ['b', 'swarm-stepped', { ...step, before: 'other' }]],
    [['members that lost no part hold one state'], ['b', 'swarm-stepped', { ...step, digest: 'y' }]],
    [[], ['z', 'swarm-started', { samples: 0, digest: 'first' }], ['b', 'swarm-stepped', { ...step, digest: 'y' }]],
    [
      ['a running peer only exchanges its state for a better one'],
      ['a', 'swarm-stepped', { ...step, group: 'h', samples: 7 }],
    ],
    [['a peer only takes a state that a peer has made'], ['b', 'swarm-state-taken', { samples: 9, digest: 'z' }]],
    [['peers finish with one state'], ['a', 'swarm-finished', step], ['b', 'swarm-finished', { digest: 'y' }]],
  ])('find %j', (names, ...seen) => {
    expect(broken(['a', 'swarm-stepped', step], ...seen)).toEqual(names);
  });
});
