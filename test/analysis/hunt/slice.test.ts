/** Slices of seeds: together they are all of them, each once. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { sliceOf } from '../../../src/analysis/hunt/slice.ts';

describe('slices', () => {
  it('cover every seed once, in order and nearly equal parts', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 60 }), fc.nat(200), (count, more) => {
        const seeds = Array.from({ length: count + more }, (_, seed) => seed);
        const slices = Array.from(
          { length: count },
          (_, index) => sliceOf(seeds, `${index}/${count}`) as readonly number[],
        );
        expect(slices.flat()).toEqual(seeds);
        const sizes = slices.map(({ length }) => length);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      }),
    );
  });

  it.each([
    ['3', 'expected INDEX/COUNT, such as 0/8'],
    ['-1/2', 'expected INDEX/COUNT, such as 0/8'],
    ['2/2', 'the slices of 2 are numbered from 0 to 1'],
    ['0/0', 'expected INDEX/COUNT, such as 0/8'],
    ['0/4', '3 seeds in 4 slices leave this one empty'],
  ])('%s are refused', (words, why) => {
    expect(sliceOf([1, 2, 3], words)).toBe(why);
  });
});
