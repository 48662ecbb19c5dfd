/** The reduction on many more random programs than the short test has time for. */
import { describe, expect, it } from 'vitest';
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { DepthFirst } from '../../src/checker/depth-first.ts';
import { holdBoth, holdReduction } from '../support/checker/reduced-programs.ts';

describe('stubborn sets of ten thousand programs', () => {
  it.each([
    ['breadth-first', BreadthFirst],
    ['depth-first', DepthFirst],
  ] as const)('keep every verdict, %s', async (_, Order) => {
    expect(await holdReduction(Order, 5_000)).toBeGreaterThan(0);
  });

  it.each([
    ['breadth-first', BreadthFirst],
    ['depth-first', DepthFirst],
  ] as const)('and with symmetry, %s', async (_, Order) => {
    expect(await holdBoth(Order, 1_000)).toBeGreaterThan(0);
  });
});
