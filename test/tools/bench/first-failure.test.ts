/** How the times of single hunts become the figures of the first failure. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Figure } from '../../../tools/bench/figure.ts';
import {
  measureBugs,
  measureFirstFailures,
  searchTwins,
  type Hunter,
  type HuntPlan,
} from '../../../tools/bench/first-failure.ts';
import { smallBugs } from '../../support/bugs/published-bugs.ts';

const plan: HuntPlan = { bugs: [], budgetSeconds: 64, repeats: { guided: 3, seeds: 1 }, print: () => {} };
const bug = (name: string, isHeldOut = false) => ({ name, file: name, healthy: `${name}.bug=none`, isHeldOut });
const found = (processorSeconds: number) => ({ isFound: true, processorSeconds });
const missed = (processorSeconds: number) => ({ isFound: false, processorSeconds });

async function mediansOf(figures: AsyncIterable<Figure>): Promise<Record<string, number>> {
  const medians: Record<string, number> = {};
  for await (const { name, what, spread } of figures) medians[`${name} ${what}`] = Number(spread.median.toFixed(6));
  return medians;
}

test('a miss never favours the guided search, and held-out bugs have their own mean', async () => {
  const hunts: Record<string, ReturnType<typeof found>[]> = {
    // The first turn is of guided, seeds and dense seeds.
    a: [found(1), missed(70), found(4), found(9), found(2)],
    b: [found(8), found(16), found(4), missed(64), found(3)],
    c: [missed(30), missed(32), found(16), missed(30), found(1)],
  };
  const hunt: Hunter = async ([file]) => hunts[file!]!.shift()!;
  expect(await mediansOf(measureBugs('bugs', [bug('a'), bug('c', true), bug('b')], plan, hunt))).toMatchObject({
    'a seeds, found by 0 of 1': 64,
    'b guided, found by 2 of 3': 8,
    'bugs guided, geometric mean of 2': 4,
    'bugs seeds / guided, geometric mean of 2': 8,
    'bugs (held out) seeds / guided, geometric mean of 1': 0.5,
  });
});

test('dense seeds get more strikes, and another revision hunts its own copy of a bug', async () => {
  const [small] = smallBugs();
  const other = { revision: 'v1', root: 'elsewhere' };
  const hunt: Hunter = async (parameters, root) => {
    if (root === other.root && parameters[0]!.startsWith(join(root, 'test/canaries'))) return found(18);
    return found(parameters.includes('chaos.strikes=20..40') ? 4 : 6);
  };
  expect(await mediansOf(measureBugs('bugs', [small!], { ...plan, other }, hunt))).toMatchObject({
    'bugs guided at v1 / guided, geometric mean of 1': 3,
    'bugs guided / the best other, by bug': 1.5,
  });
});

test('a twin that fails is named', async () => {
  const hunt: Hunter = async (parameters) => (parameters.includes('a.bug=none') ? found(5) : missed(64));
  expect(await mediansOf(searchTwins([bug('a'), bug('b')], plan, hunt))).toEqual({
    'a twin FAILED after': 5,
    'b twin without a failure for': 64,
  });
});

test('an unknown bug is refused with the names of all', async () => {
  const figures = measureFirstFailures('published-bugs', { ...plan, bugs: ['raft', 'rfat'] });
  await expect(mediansOf(figures)).rejects.toThrow(/--bug rfat matches none of .*raft\/figure-8/u);
});
