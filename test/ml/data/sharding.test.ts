import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { inIdOrder, makeNodeId } from '../../../src/kernel/ids.ts';
import { ownersByHash } from '../../../src/ml/data/sharding.ts';
import { samplesOfShare } from './one-share.ts';

const workersUpTo = (count: number) => Array.from({ length: count }, (_, index) => makeNodeId('worker', index));

/** Who holds each sample. */
function owners(seed: number, workers: readonly string[], samples: number): string[] {
  const ordered = inIdOrder(workers);
  return [...ownersByHash(seed, ordered, samples)].map((owner) => ordered[owner]!);
}

const sizesOf = (workers: readonly string[], found: readonly string[]): number[] =>
  workers.map((worker) => found.filter((owner) => owner === worker).length);

const seeds = fc.nat();
const counts = fc.integer({ min: 1, max: 30 });
const sizes = fc.integer({ min: 1, max: 700 });

test('sizes of shares differ by one sample at most, so that no worker is empty while there are enough', async () => {
  await fc.assert(
    fc.property(seeds, counts, sizes, (seed, count, samples) => {
      const workers = workersUpTo(count);
      const held = sizesOf(workers, owners(seed, workers, samples));
      expect(held.reduce((sum, share) => sum + share, 0)).toBe(samples);
      expect(Math.min(...held)).toBe(Math.floor(samples / count));
      expect(Math.max(...held)).toBe(Math.ceil(samples / count));
    }),
  );
});

test('a share is drawn over all of the data, whatever its order', () => {
  const workers = workersUpTo(10);
  const found = owners(3, workers, 1_000);
  // A tenth of each half is expected: 50, with a deviation of 6.7.
  for (const held of sizesOf(workers, found.slice(0, 500))) expect(Math.abs(held - 50)).toBeLessThan(28);
});

test('when a worker leaves, few samples of the others change hands', () => {
  const workers = workersUpTo(40);
  const moved = [1, 2, 3, 4].map((seed) => {
    const leaver = workers[seed * 7]!;
    const before = owners(seed, workers, 8_000);
    const after = owners(
      seed,
      workers.filter((worker) => worker !== leaver),
      8_000,
    );
    expect(after).not.toContain(leaver);
    return after.filter((owner, sample) => before[sample] !== leaver && before[sample] !== owner).length;
  });
  expect(Math.max(...moved)).toBeLessThan(8_000 * 0.02);
});

test('the order in which workers are named decides nothing', async () => {
  await fc.assert(
    fc.property(seeds, counts, sizes, (seed, count, samples) => {
      const workers = workersUpTo(count);
      expect(owners(seed, workers.toReversed(), samples)).toEqual(owners(seed, workers, samples));
    }),
  );
});

test('seeds share the data out differently', () => {
  expect(owners(1, workersUpTo(5), 500)).not.toEqual(owners(2, workersUpTo(5), 500));
});

test('a worker that takes no part, or one named twice, is a programmer error', () => {
  const shareOf = (workers: readonly string[], worker: string) =>
    samplesOfShare(
      { partition: { name: 'iid' }, seed: 1, workers, data: '' },
      { labels: new Uint8Array(4), classes: 1 },
      worker,
    );
  expect(() => shareOf(workersUpTo(2), 'worker-07')).toThrow('worker-07 is not among');
  expect(() => shareOf(['worker-00', 'worker-00'], 'worker-00')).toThrow('named once');
});
