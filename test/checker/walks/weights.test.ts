/** Random walks take every kind of event often enough to find a bug that needs it, and still make progress. */
import { expect, it } from 'vitest';
import type { AnyOpportunity } from '../../../src/checker/walks/trail.ts';
import { Weights } from '../../../src/checker/walks/weights.ts';
import { drawUniform, seedKey } from '../../../src/kernel/draws.ts';

const kinds = ['step', 'message', 'timer', 'call', 'loss', 'duplicate', 'fault', 'repair'] as const;

const opportunityOf = (kind: AnyOpportunity['kind'], node = 0): AnyOpportunity => ({
  kind,
  node,
  from: -1,
  label: kind,
  identity: kind,
  actions: () => [],
});

/** The weights of 400 walks, which are the same in every run of the test. */
function drawWalks(): Weights[] {
  return Array.from({ length: 400 }, (_, walk) => {
    let draws = 0;
    return new Weights(() => drawUniform(seedKey(walk, 0), (draws += 1)));
  });
}

/** For each walk, the chance that it takes this kind in a state that offers one event of every kind. */
function chancesOf(kind: AnyOpportunity['kind']): number[] {
  return drawWalks().map((walk) => {
    const weights = walk.of(kinds.map((one) => opportunityOf(one)));
    return weights[kinds.indexOf(kind)]! / weights.reduce((sum, weight) => sum + weight);
  });
}

const shareOf = (chances: readonly number[], isWanted: (chance: number) => boolean): number =>
  chances.filter(isWanted).length / chances.length;

it.each(kinds)('at least a fifth of the walks take a %s once in 1,000 steps or more often', (kind) => {
  expect(shareOf(chancesOf(kind), (chance) => chance >= 0.001)).toBeGreaterThan(0.2);
});

it.each(['loss', 'duplicate', 'fault'] as const)(
  'at least a fifth of the walks practically never take a %s',
  (kind) => {
    expect(shareOf(chancesOf(kind), (chance) => chance < 1e-6)).toBeGreaterThan(0.2);
  },
);

it.each(kinds.slice(2))('in most walks, fewer than a tenth of the steps are a %s', (kind) => {
  expect(shareOf(chancesOf(kind), (chance) => chance < 0.1)).toBeGreaterThan(0.5);
});

it('a crash is sometimes aimed at the node of the last step, and never at another', () => {
  const aimedAt = new Set<number>();
  for (const walk of drawWalks()) {
    walk.took(opportunityOf('message', 1));
    for (let step = 0; step < 10; step += 1) {
      const weights = walk.of([0, 1, 2].map((node) => opportunityOf('fault', node)));
      for (const [node, weight] of weights.entries()) if (weight > 1) aimedAt.add(node);
    }
  }
  expect([...aimedAt]).toEqual([1]);
});
