/** Costly tests of a fixed list run a part of it, which the seed of the run chooses. A test's title names its case. */
import { hash } from 'node:crypto';
import { testSeed } from './seed.ts';

const runsAll = (): boolean => process.env['ORRERY_TEST_ALL'] !== undefined;
const budgetFactorOfAll = 2;

function draw<Case>(cases: readonly Case[], count: number, label: string): Case[] {
  const draws = cases.map((_, index) => hash('sha256', `${testSeed} ${label} ${index}`));
  const chosen = new Set(draws.toSorted().slice(0, count));
  return cases.filter((_, index) => chosen.has(draws[index]!));
}

/** So many of the cases, in their order; under `--all`, every one. Another `label` gives another choice. */
export function sampled<Case>(cases: readonly Case[], count: number, label = ''): Case[] {
  return runsAll() ? [...cases] : draw(cases, count, label);
}

/** In processor seconds. They are estimates and no clock is read, so a busy machine runs the same seeds. */
export interface SweepBudget {
  readonly secondsEach: number;
  readonly secondsMax: number;
}

/** As many of the seeds as fit into the budget, and at least one. `--all` takes twice as many. */
export function sweep(seeds: readonly number[], { secondsEach, secondsMax }: SweepBudget, label = ''): number[] {
  const count = Math.max(1, Math.floor(secondsMax / secondsEach));
  return draw(seeds, runsAll() ? budgetFactorOfAll * count : count, label);
}
