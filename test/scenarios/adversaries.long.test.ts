/**
 * Liars against models that really learn: the shipped scenario under two further attacks, and every
 * adversary of the house against a rule that holds and one that does not.
 */
import { describe, expect, test } from 'vitest';
import { builtinAdversaries } from '../../src/actors/registry.ts';
import { sweep } from '../support/sampled.ts';
import { breakingScenarioFiles, seedsFrom, verdictOf } from '../support/simulations/shipped-scenarios.ts';

const gradients = 'scenarios/byzantine-gradients.yaml';

describe('ten of forty workers', () => {
  // trained.long.test.ts runs the scenario with its own attack, ipm, and its control with the mean.
  const rounds = 6;

  test.each([
    ['sign-flip', 'factor=1'],
    ['gaussian', 'deviation=1'],
  ])('that do %s with %s are left out by Multi-Krum, and the model learns', async (as, option) => {
    const set = [`wrap.worker.as=${as}`, `wrap.worker.${option}`, `training.rounds=${rounds}`];
    const verdict = await verdictOf(gradients, 1, 'trained', { set });
    expect(verdict).toMatchObject({ findings: [], verdict: 'pass', rounds });
    expect(verdict.accuracy).toBeGreaterThanOrEqual(0.85);
  });
});

describe.each(breakingScenarioFiles('scenarios/**/*.yaml'))('%s', (file) => {
  const seeds = sweep(seedsFrom(3, 6), { secondsEach: 1, secondsMax: 1 }, file);

  test.each(seeds)('breaks what it says and nothing else with seed %i', async (seed) => {
    expect(await verdictOf(file, seed, 'surrogate')).toMatchObject({ findings: [], verdict: 'pass' });
  });
});

describe.each([
  ['mean', 0, 0],
  ['multi-krum', 3, 0.8],
] as const)('against the rule %s', (aggregate, byzantine, accuracyMin) => {
  const ofWorkers = [...builtinAdversaries.values()].filter(({ roles }) => roles?.includes('worker') ?? true);
  test.each(ofWorkers.map(({ name }) => name))('three of twelve workers that do %s stop nothing', async (as) => {
    const set = [
      'nodes.worker=12',
      'nodes.aggregator=3',
      'training.rounds=4',
      'training.quorum=50%',
      `training.aggregate=${aggregate}`,
      `training.byzantine=${byzantine}`,
      `wrap.worker={ as: ${as}, count: 3 }`,
      'committee={ checkpointEvery: 1 }',
      'expect=[{ eventually: training finished }, { sometimes: the committee took a checkpoint }]',
    ];
    const verdict = await verdictOf(gradients, 1, 'trained', { set });
    expect(verdict).toMatchObject({ findings: [], verdict: 'pass', rounds: 4 });
    expect(verdict.faultHits['wrap.worker']).toBeGreaterThan(0);
    // A wide search for the most harmful forgery does more harm than any fixed attack.
    const searchesWidely = ['worst-case', 'optimal-ipm'].includes(as);
    expect(verdict.accuracy).toBeGreaterThanOrEqual(searchesWidely ? 0.9 * accuracyMin : accuracyMin);
  });
});
