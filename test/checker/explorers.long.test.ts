/** Larger state spaces than the short tests have time for, by their exact counts. */
import { describe, expect, it } from 'vitest';
import twoPhaseCommit from '../../examples/two-phase-commit.ts';
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { DepthFirst } from '../../src/checker/depth-first.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';

describe('two-phase commit at length', () => {
  it.each([
    ['breadth-first', BreadthFirst, 7, false, 296_448, 2_744_706],
    ['depth-first', DepthFirst, 7, false, 296_448, 2_744_706],
    ['breadth-first', BreadthFirst, 7, true, 920, 8_410],
    ['breadth-first', BreadthFirst, 8, false, 1_745_408, 18_507_778],
  ] as const)('visits its states %s', (_, Explorer, managers, symmetry, unique, generated) => {
    const exploration = new Explorer(twoPhaseCommit.build({ managers }), { ...wholeExploration, symmetry });
    while (!exploration.advance(100_000));
    expect([exploration.visited.count, exploration.generated, exploration.end]).toEqual([
      unique,
      generated,
      'complete',
    ]);
  });
});
