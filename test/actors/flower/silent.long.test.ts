/** Default hunts of bugs that raise no exception, and of sound twins. ORRERY_SILENT_SEEDS=100 hunts these longer. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ruleNames, type Rule } from '../../../src/protocols/flower/rules.ts';
import { huntProject, type Config } from './default-hunt.ts';
import { useFlower } from './planted-runs.ts';

const project = join(import.meta.dirname, 'silent');
const masked = join(import.meta.dirname, 'projects/secure-aggregation');
const seedsMin = Number(process.env['ORRERY_SILENT_SEEDS'] ?? 1);
/** Probes look for other mistakes. The hunts of sound methods keep them, to show that they raise no false alarm. */
const noProbes = 'flower.probes=false';
const untilFound = { seeds: 60, isSought: () => true, overrides: [noProbes] };

useFlower();

// A change of the project starts another Python, so the shuffle must keep the tests of each together.
describe('the project silent', () => {
  test.for<[string, Rule, Config]>([
    ['SampledCount', 'aggregation', { 'equal-sites': true }],
    ['UpdatesOverAllRows', 'aggregation', { api: 'legacy' }],
    ['CachedReplies', 'aggregation', { api: 'legacy' }],
    ['LateReplies', 'aggregation', { api: 'loop' }],
    ['RetriedRound', 'aggregation', { api: 'loop' }],
    ['ZippedAfterSorting', 'aggregation', {}],
    ['NoiseForAll', 'aggregation', { weights: 2_000 }],
    ['ZeroedAdam', 'aggregation', {}],
    ['MomentumOverAsked', 'aggregation', {}],
    ['PaddedMedian', 'aggregation', {}],
    ['ZippedByArrival', 'order', { api: 'legacy' }],
    ['PairwiseMean', 'order', {}],
    ['NodesListedOnce', 'rejoin', { api: 'loop', rounds: 3 }],
    ['Blacklist', 'rejoin', { api: 'legacy' }],
    ['ShrinkingSample', 'rejoin', {}],
    ['LostState', 'recovery', { rounds: 14 }],
    ['StuckAfterFailure', 'recovery', {}],
    ['Untrained', 'movement', {}],
    ['ResultDropped', 'movement', { api: 'loop' }],
  ])('%s breaks the rule %s, and its twin passes the same seed', async ([method, rule, config]) => {
    const { failures } = await huntProject(project, { method, ...config, bug: true }, untilFound);
    expect([...failures.keys()]).toEqual([ruleNames[rule]]);

    // The baseline run has the seed 0, and is part of every hunt.
    const seed = Math.max(1, failures.get(ruleNames[rule])!.seed);
    const hunt = { firstSeed: seedsMin > 1 ? 1 : seed, seeds: Math.max(seedsMin, seed) };
    expect([...(await huntProject(project, { method, ...config }, hunt)).failures]).toEqual([]);
  });

  test.for<[string, string, Config]>([
    ['FixedDenominator', 'noise of the scale 0.2', { weights: 2_000 }],
    ['SummedGradients', 'model − 0.8 × mean', {}],
    ['SequentialMixing', 'the strategy is sequential', { api: 'legacy' }],
    ['FallingRate', 'the model moves again', { rounds: 14 }],
  ])('%s is sound, and the hunt says "%s"', async ([method, words, config]) => {
    const { notes, failures } = await huntProject(project, { method, ...config }, { seeds: Math.max(seedsMin, 4) });
    expect(notes).toContain(words);
    expect([...failures]).toEqual([]);
  });

  test.for<[Rule, string]>([
    ['aggregation', 'SampledCount'],
    ['order', 'PairwiseMean'],
    ['rejoin', 'NodesListedOnce'],
    ['recovery', 'StuckAfterFailure'],
    ['movement', 'Untrained'],
  ])('the rule %s can be turned off', async ([rule, method]) => {
    const overrides = [`flower.rules.${rule}=false`, noProbes];
    expect([...(await huntProject(project, { method, bug: true }, { seeds: 1, overrides })).failures]).toEqual([]);
  });

  test.for(['messages', 'legacy'])(
    'with the %s API, only an assumed client time is fitted to a time-out',
    async (api) => {
      const config = { api, timeout: 6, rounds: 2 };
      const { notes } = await huntProject(project, config, { seeds: 0 });
      expect(notes).toMatch(/flower\.clientTime=\d+ms.*next model = mean weighted/su);

      const { failures } = await huntProject(project, config, { seeds: 0, overrides: ['flower.clientTime=1m'] });
      expect([...failures.values()]).toEqual([{ seed: 0, message: expect.stringContaining('got no reply') }]);
    },
  );

  test.for(['private', 'legacy-private'])(
    "Flower's fixed clipping lacks noise while nodes are offline: %s",
    async (api) => {
      const { failures } = await huntProject(project, { api, weights: 2_000 }, untilFound);
      expect(failures.get(ruleNames.aggregation)?.message).toMatch(/noise has the scale 0\.2.*dp_fixed_clipping/su);
    },
  );
});

describe('the project secure-aggregation', () => {
  test('secure aggregation with a short time-out trains', async () => {
    const { notes, failures } = await huntProject(masked, { timeout: 5.5 }, { seeds: 0 });
    expect(notes).toContain('flower.clientTime=');
    expect(notes).not.toContain('Warning');
    expect([...failures]).toEqual([]);
  });

  test.for<[string, Config]>([
    ['halted in every round: it needs 2 nodes at each stage, and sampled 1', { 'fit-clients': 1, 'fit-fraction': 0.1 }],
    ['halted in every round: it needs 5 nodes', { shares: 7, threshold: 5 }],
    ['could not sample 9 of 3 nodes', { 'fit-clients': 9 }],
  ])('rounds that send no model are the result: %s', async ([words, config]) => {
    const { failures } = await huntProject(masked, config, { seeds: 0, overrides: ['nodes.supernode=3'] });
    expect([...failures]).toEqual([[ruleNames.movement, { seed: 0, message: expect.stringContaining(words) }]]);
  });

  test('an app that only evaluates need not move its model', async () => {
    const { notes, failures } = await huntProject(masked, { 'fit-clients': 0, 'fit-fraction': 1e-9 }, { seeds: 0 });
    expect(notes).toContain('no training of floating-point weights was seen');
    expect([...failures]).toEqual([]);
  });
});
