/** Holds that a random program's reduction changes no verdict: for the short test of it and the long one. */
import { fc } from '@fast-check/vitest';
import { expect } from 'vitest';
import type { BreadthFirst } from '../../../src/checker/breadth-first.ts';
import type { DepthFirst } from '../../../src/checker/depth-first.ts';
import { wholeExploration, type Exploration } from '../../../src/checker/exploration.ts';
import type { Model } from '../../../src/checker/model.ts';
import { interchangeableModel, programModel, programs } from './small-models.ts';

export type Explorer = typeof BreadthFirst | typeof DepthFirst;

/** Explores everything, past violations too. */
export function exploreAll<State>(
  Order: Explorer,
  model: Model<State, unknown>,
  reduction: boolean,
  symmetry = false,
): Exploration<State> {
  const exploration = new Order(model, { ...wholeExploration, stopAtViolation: false, reduction, symmetry });
  while (!exploration.advance(1_000_000));
  return exploration;
}

/** Properties that were violated or witnessed, in order. */
export const findingsOf = ({ found }: Exploration<unknown>): readonly string[] =>
  found.map(({ property, kind }) => `${kind}: ${property}`).sort();

/** Explores `numRuns` programs with and without reduction; gives the number of states that it saved. */
export async function holdReduction(Order: Explorer, numRuns: number): Promise<number> {
  let saved = 0;
  await fc.assert(
    fc.property(programs, (program) => {
      const model = programModel(program);
      const [whole, reduced] = [exploreAll(Order, model, false), exploreAll(Order, model, true)];
      expect(findingsOf(reduced)).toEqual(findingsOf(whole));
      // Every state of the reduced graph is one of the whole graph, so equal numbers are equal sets.
      expect(reduced.terminal.count).toBe(whole.terminal.count);
      expect(reduced.visited.count).toBeLessThanOrEqual(whole.visited.count);
      saved += whole.visited.count - reduced.visited.count;
    }),
    { numRuns },
  );
  return saved;
}

/** The same for programs of interchangeable processes, with symmetry, and with both; gives what both saved. */
export async function holdBoth(Order: Explorer, numRuns: number): Promise<number> {
  let saved = 0;
  await fc.assert(
    fc.property(programs, (program) => {
      const model = interchangeableModel(program);
      const whole = exploreAll(Order, model, false);
      const [symmetric, both] = [exploreAll(Order, model, false, true), exploreAll(Order, model, true, true)];
      expect(findingsOf(symmetric)).toEqual(findingsOf(whole));
      expect(findingsOf(both)).toEqual(findingsOf(whole));
      expect(both.terminal.count).toBe(symmetric.terminal.count);
      expect(symmetric.visited.count).toBeLessThanOrEqual(whole.visited.count);
      expect(both.visited.count).toBeLessThanOrEqual(symmetric.visited.count);
      saved += whole.visited.count - both.visited.count;
    }),
    { numRuns },
  );
  return saved;
}
