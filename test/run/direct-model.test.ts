/** Where every update arrives, the world `direct` gives the simulator's model, bit for bit. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { directRounds } from '../../src/apps/learning/direct-rounds.ts';
import { effectiveKeys } from '../support/learning/direct-keys.ts';
import { summarizeResult, TuningProject } from '../support/learning/direct-runs.ts';
import { sampled } from '../support/sampled.ts';

const sometimes = (...values) => fc.constantFrom(undefined, ...values);
const attackers = fc.record({
  count: fc.constant(1),
  as: fc.constantFrom('any', 'any', './attack.ts', 'backdoor', 'stale-replay'),
  from: sometimes('round 2'),
});

const drawnSettings = fc.record({
  seed: fc.integer({ min: 1, max: 30 }),
  nodes: fc.record({ aggregator: fc.constantFrom(1, 1, 3), worker: fc.integer({ min: 6, max: 8 }) }),
  training: fc.record({
    seed: fc.nat(1_000),
    rounds: fc.constant(4),
    partition: sometimes('sorted', 'dirichlet'),
    selection: sometimes({ workers: 5 }, { workers: 5, by: 'oort', stragglerPenalty: 0 }),
    strategy: sometimes('fedadam', 'fedprox', 'scaffold'),
    aggregate: sometimes('median', 'multi-krum', 'centered-clipping', './rule.ts'),
    byzantine: fc.constant(1),
    compression: sometimes('int8', 'qsgd', { name: 'top-k', keep: '25%', errorFeedback: true }),
  }),
  wrap: fc.option(fc.record({ worker: attackers }), { nil: undefined, freq: 3 }),
});

/** What a study's measure `count` gives for each kind of observation that it takes in the world `direct`. */
const countKinds = ({ listData }) =>
  Object.fromEntries(directRounds.countableKinds.map((kind) => [kind, listData(kind).length]));

function sameModel(project, changeTasks?) {
  return fc.property(drawnSettings, async (words) => {
    // Some settings do not combine, in any world.
    const simulated = await project.run('sim', words).catch(() => undefined);
    fc.pre(simulated !== undefined && simulated.listData('round-overdue').length === 0);
    const direct = await project.run('direct', words, changeTasks);
    expect(direct.outcome.modelHash).toMatch(/^[0-9a-f]{64}$/u);
    expect(summarizeResult(direct)).toEqual(summarizeResult(simulated));
    // A simulated run may end before a follower among the aggregators has heard that the last round is closed.
    const countLastCloses = ({ listData }) => listData('round-closed').filter(({ round }) => round === 4).length;
    const unheard = words.nodes.aggregator - countLastCloses(simulated);
    expect(unheard).toBeLessThan(words.nodes.aggregator);
    const counts = countKinds(simulated);
    expect(countKinds(direct)).toEqual({ ...counts, 'round-closed': counts['round-closed'] + unheard });
  });
}

test('drawn settings give the same model, model file and result in both worlds', async () => {
  const numRuns = process.env['ORRERY_TEST_ALL'] === undefined ? 12 : 40;
  await fc.assert(sameModel(new TuningProject()), { numRuns, maxSkipsPerRun: 2, endOnFailure: true });
});

test('that property fails if the workers of one world train differently in one round', async () => {
  const plant = (tasks) => {
    const train = tasks.get('learning/train');
    const run = (input, context) =>
      train.run(input.round === 3 ? { ...input, rate: input.rate * 1.01 } : input, context);
    return new Map([...tasks].map(([name, task]) => [name, task === train ? { ...train, run } : task]));
  };
  const check = async () =>
    await fc.assert(sameModel(new TuningProject(), plant), {
      numRuns: 3,
      maxSkipsPerRun: 5,
      endOnFailure: true,
    });
  await expect(check()).rejects.toMatchObject({ cause: { name: 'AssertionError' } });
});

test.each(sampled(Object.entries(effectiveKeys), 12))(
  'training.%s has the same effect in both worlds',
  async (key, [value, others]) => {
    const project = new TuningProject();
    const summarize = async (world, training) => {
      const run = await project.run(world, { training });
      return {
        ...summarizeResult(run),
        counts: countKinds(run),
        // Only deployed nodes need the loss that travels with the model, so the result of a run does not show it.
        lowestLosses: run.listData('model-received').map(({ earlier }) => earlier?.lowest),
        ofClients: run
          .listData('client-trained')
          .map(({ loss }) => loss)
          .sort(),
      };
    };
    const changed = await summarize('direct', { ...others, [key]: value });
    expect(changed.verdict).toBe('pass');
    expect(changed).not.toEqual(await summarize('direct', others));
    expect(changed).toEqual(await summarize('sim', { ...others, [key]: value }));
  },
);
