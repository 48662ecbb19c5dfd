import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { swarmRun } from '../../support/learning/swarm-runs.ts';
import { command } from '../../support/live/live-run.ts';
import { largeSwarm } from '../../support/simulations/shipped-scenarios.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const seeds = fc.noShrink(fc.integer({ min: 1, max: 1_000_000 }));
const minuteUs = 60_000_000;

describe('a swarm under chaos', () => {
  const larger = ['nodes.swarm-peer=5', 'swarm.rounds=16', 'chaos.until=20s', 'chaos.strikes=10..30'];

  it.each([
    [[]],
    [['swarm.method=synchronous', 'swarm.topology=ring', 'swarm.compression=int8', 'swarm.rounds=20']],
    [['swarm.aggregate=trimmed-mean', 'swarm.byzantine=1', 'swarm.divideBySpeed=true']],
  ])('keeps its invariants and finishes with one state, with %j', async (overrides) => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const { verdict, of } = await swarmRun('scenarios/swarm-chaos.yaml', seed, [...larger, ...overrides]);
        expect(verdict.findings).toEqual([]);
        expect(of('swarm-finished').length).toBeGreaterThanOrEqual(3);
      }),
      { numRuns: 6 },
    );
  });
});

describe('peers-come-and-go', () => {
  it('replaces three of ten peers in each of two hours, and newcomers take the state from the shares', async () => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const { verdict, of } = await swarmRun(largeSwarm, seed);
        expect(verdict.verdict).toBe('pass');
        const newcomers = [10, 11, 12, 13, 14, 15].map((index) => `swarm-peer-${index}`);
        expect(of('swarm-stepped').map(({ node }) => node)).toEqual(expect.arrayContaining(newcomers));
        // Among very slow devices, the first of them comes before the first checkpoint.
        const fromShares = of('swarm-state-taken').filter(({ data }) => data['from'] === 'shares');
        expect(fromShares.map(({ node }) => node).slice(-5)).toEqual(newcomers.slice(1));
        const trainedIn = (from: number, to: number): number =>
          new Set(
            of('round-opened')
              .filter(({ at }) => at > from * minuteUs && at < to * minuteUs)
              .map(({ node }) => node),
          ).size;
        // The last newcomer of an hour comes at its end, and trains in the next.
        expect([trainedIn(0, 20), trainedIn(0, 60), trainedIn(0, 120)]).toEqual([10, 12, 15]);
        expect([trainedIn(60, Infinity), trainedIn(120, Infinity), of('swarm-finished').length]).toEqual([13, 10, 10]);
      }),
      { numRuns: 1 },
    );
  });
});

describe('a live swarm', () => {
  it('trains over TCP, and takes back a peer that was killed', async () => {
    const folder = join(temporaryFolder(), 'run');
    const { verdict } = await command(
      'run',
      join(import.meta.dirname, 'small.yaml'),
      '--world',
      'tcp',
      '--out',
      folder,
      '--no-report',
      '--set',
      'nodes.swarm-peer=3',
      '--set',
      'swarm.minGroup=3',
      '--set',
      'swarm.linger=2m',
      '--set',
      'swarm.slack=10s',
      '--set',
      'faults=[{ id: crash, at: round 3, kill: { swarm-peer: 0..0 }, restart: 100ms }]',
      '--set',
      'expect=[{ sometimes: swarm-state-taken }, { always: peers finish with one state }, { eventually: the swarm finished }]',
    );
    expect(verdict).toMatchObject({ findings: [], verdict: 'pass' });
    expect(existsSync(join(folder, 'model.safetensors'))).toBe(true);
  });
});
