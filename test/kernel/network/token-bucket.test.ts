import { expect, it } from 'vitest';
import { TokenBucket, TokenBuckets } from '../../../src/kernel/network/token-bucket.ts';

it('gives a burst at once and then as much as comes back', () => {
  let now = 0;
  const bucket = new TokenBucket({ perSecond: 10, burst: 2 }, () => now);
  expect([bucket.take(), bucket.take(), bucket.take()]).toEqual([true, true, false]);
  now = 100;
  expect([bucket.take(), bucket.take()]).toEqual([true, false]);
  now = 10_000;
  expect([bucket.take(), bucket.take(), bucket.take()]).toEqual([true, true, false]);
});

it('lends, and says when that is paid back', () => {
  const bucket = new TokenBucket({ perSecond: 10, burst: 1 }, () => 0);
  expect([bucket.borrow(), bucket.borrow(), bucket.borrow()]).toEqual([0, 100, 200]);
});

it('keeps names apart and forgets those that rest', () => {
  let now = 0;
  const buckets = new TokenBuckets({ perSecond: 1, burst: 1 }, () => now);
  expect([buckets.take('a'), buckets.take('b'), buckets.take('a')]).toEqual([true, true, false]);
  // Many names come and go; the one that still owes is remembered.
  for (let index = 0; index < 5_000; index += 1) {
    if (index % 500 === 0) now += 1_000;
    buckets.take(`name ${index}`);
  }
  buckets.take('c');
  expect([buckets.take('c'), buckets.take('a')]).toEqual([false, true]);
});
