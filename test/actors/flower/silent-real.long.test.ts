/** What each rule of learning finds happens on real Flower too. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import type { Config } from './default-hunt.ts';
import { RealFlower, stopRealFlower } from './real-flower.ts';

afterAll(stopRealFlower);

test('real Flower ends without an error, and has each kind of silent bug', async (context) => {
  needs(context, 'flwr');
  const flower = await RealFlower.start({ nodes: 2 });
  const runToLastRound = async (config: Config): Promise<{ sites: number[]; weight: number; error: number }> => {
    const from = flower.log.length;
    expect(await flower.run(join(import.meta.dirname, 'silent'), { bug: true, rounds: 1, ...config })).toBe(0);
    return JSON.parse([...flower.log.slice(from).matchAll(/ROUND (\{.*?\})/gu)].at(-1)![1]!);
  };

  expect((await runToLastRound({ method: 'SampledCount', failing: 1 })).error).toBeGreaterThan(0.1);
  expect(await runToLastRound({ method: 'Blacklist', failing: 1, rounds: 3 })).toMatchObject({ sites: [1] });

  const stuck = await runToLastRound({ method: 'StuckAfterFailure', failing: 1, rounds: 3 });
  expect([stuck.sites.length, stuck.weight]).toEqual([2, 0]);

  // The mean is right exactly if the replies happen to come in the order of the sites.
  const zipped = await runToLastRound({ method: 'ZippedByArrival', late: 1 });
  expect(zipped.error > 0.1).toBe(zipped.sites[0] === 1);

  // Two of four nodes are online, whose mean needs noise of 0.5.
  for (const api of ['private', 'legacy-private']) {
    expect((await runToLastRound({ api, weights: 20_000 })).error).toBeCloseTo(0.25, 1);
  }
});
