/** Costly tests of a fixed list run a part of it, unless they run under `--all`. */
import { hash } from 'node:crypto';
import { testSeed } from './seed.ts';

/** So many of the cases, in their order, as the seed and `label` choose them. A test's title names its case. */
export function sampled<Case>(cases: readonly Case[], count: number, label = ''): Case[] {
  if (process.env['ORRERY_TEST_ALL'] !== undefined) return [...cases];
  const draws = cases.map((_, index) => hash('sha256', `${testSeed} ${label} ${index}`));
  const chosen = new Set(draws.toSorted().slice(0, count));
  return cases.filter((_, index) => chosen.has(draws[index]!));
}
