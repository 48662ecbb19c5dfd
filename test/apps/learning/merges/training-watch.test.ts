/** The figures of a run under attack, against a plain computation from the vectors of the run. */
import { describe, expect, test } from 'vitest';
import { describeMerges } from '../../../../src/analysis/results/merge-words.ts';
import { MergeLog } from '../../../../src/apps/learning/merges/merge-log.ts';
import { floatsOfBytes } from '../../../../src/ml/floats.ts';
import { startAttackWatch } from '../../../../src/run/attack-watch.ts';
import { TrialRunner } from '../../../../src/run/trial.ts';
import { builtInScenario, runAttacked, starScenario } from './scenarios.ts';

/** Runs a scenario without and with a watch. `tasks` has the inputs and results of the second run, and their vectors. */
async function watch(written: object, world = 'sim') {
  const { scenario, registry, files, trace } = await runAttacked(written);
  const tasks = [];
  const vectors = new Map<string, number[]>();
  const mergeWatch = await startAttackWatch(scenario, registry);
  const keepVectors = (value, read): void => {
    if (typeof value?.blob === 'string' && value.bytes % 4 === 0) {
      vectors.set(value.blob, [...floatsOfBytes(read(value))]);
    } else if (typeof value === 'object' && value !== null) {
      for (const part of Object.values(value)) keepVectors(part, read);
    }
  };
  const see = (answered, read): void => {
    const { task, node, input, answer } = answered;
    tasks.push({ name: task.name, node, input, result: answer.result });
    keepVectors([input.updates, input.parts, input.weights, answer.result], read);
    mergeWatch.see(answered, read);
  };
  const options = { registry, files, mergeWatch: { see, end: () => mergeWatch.end() } };
  const { merges, hashes } = await new TrialRunner().execute({ ...scenario, world }, options);
  // The trace of the world direct has only the answers of tasks.
  expect(hashes.trace === trace).toBe(world === 'sim');
  return { merges, tasks, vectorOf: ({ blob }) => vectors.get(blob) };
}

const addUp = (numbers: number[]) => numbers.reduce((sum, number) => sum + number, 0);
const subtract = (a: number[], b: number[]) => a.map((value, index) => value - b[index]);
const lengthOf = (vector: number[]) => Math.hypot(...vector);
const isAttacker = (node: string) => /-0[01]$/u.test(node);

/** The definitions, written out. Each update has its sender, its vector and its weight. */
function computeFigures(updates, result: number[]) {
  const honest = updates.filter(({ from }) => !isAttacker(from));
  const forged = updates.filter(({ from }) => isAttacker(from)).map(({ vector }) => lengthOf(vector));
  const average = (valueOf) =>
    addUp(honest.map((one) => one.weight * valueOf(one.vector))) / addUp(honest.map((one) => one.weight));
  const mean = result.map((_, index) => average((vector) => vector[index]));
  return {
    honestLength: honest.map(({ vector }) => lengthOf(vector)).sort((a, b) => a - b)[(honest.length - 1) / 2],
    spread: Math.sqrt(average((vector) => lengthOf(subtract(vector, mean)) ** 2)),
    attackerLengthMin: Math.min(...forged),
    attackerLengthMax: Math.max(...forged),
    distance: lengthOf(subtract(result, mean)),
    cosine: addUp(result.map((value, index) => value * mean[index])) / lengthOf(result) / lengthOf(mean),
  };
}

function expectFigures(measured, wanted): void {
  for (const name of ['honestLength', 'spread', 'attackerLengthMin', 'attackerLengthMax', 'distance', 'cosine']) {
    expect(measured[name] / wanted[name], name).toBeCloseTo(1, 3);
  }
}

const skewed = { partition: 'dirichlet', byzantine: 2 };
const signFlip = { who: '0..1', as: 'sign-flip', factor: 9 };

describe.each(['mean', 'median', 'krum'])('under %s', (aggregate) => {
  const weigh = (samples: number) => (aggregate === 'mean' ? samples : 1);

  test('the built-in rounds have the figures of their updates and models', async () => {
    const words = { wrap: { worker: signFlip }, training: { ...skewed, aggregate } };
    const { merges, tasks, vectorOf } = await watch(builtInScenario(words));
    const steps = tasks.filter(({ name }) => /\/merge(?:-sums)?$/u.test(name));
    const models = [...new Map(steps.map((step) => [step.input.weights.blob, step])).values()];
    expect(merges.rounds).toMatchObject([1, 2, 3].map((round) => ({ round, rule: aggregate, merges: 1 })));

    for (const [index, { input, result }] of models.entries()) {
      const parts = tasks.filter((task) => task.name.endsWith('-updates') && task.input.round === index + 1);
      const updates = new Map(parts.flatMap((task) => task.input.updates).map((one) => [one.worker, one]));
      const given = Array.from(updates, ([from, one]) => ({
        from,
        vector: vectorOf(one.update),
        weight: weigh(one.samples),
      }));
      expectFigures(
        merges.rounds[index],
        computeFigures(given, subtract(vectorOf(result.weights), vectorOf(input.weights))),
      );
      expect(merges.rounds[index]).toMatchObject({ honestUpdates: 5, attackerUpdates: 2 });
      expect(merges.rounds[index].rows).toBeUndefined();
    }
  });

  test("the merges of own roles have them too, and so has an own job's aggregate", async () => {
    const words = { wrap: { device: signFlip }, training: { ...skewed, aggregate } };
    const { merges, tasks, vectorOf } = await watch(starScenario(words));
    const combinations = tasks.filter(({ name }) => name === 'learning/combine');
    expect([combinations.length, merges.rounds.length]).toEqual([3, 3]);
    for (const [index, { input, result }] of combinations.entries()) {
      const given = input.parts.map(({ from, vector, samples }) => ({
        from,
        vector: vectorOf(vector),
        weight: weigh(samples),
      }));
      expectFigures(
        merges.rounds[index],
        computeFigures(given, subtract(vectorOf(result.weights), vectorOf(input.weights))),
      );
    }
    const byJob = await watch(starScenario({ ...words, star: { by: 'job' } }));
    expect(byJob.merges.notes).toEqual([]);
    expectFigures(byJob.merges.rounds[0], merges.rounds[0]);
  });

  test("a strategy's step and the world direct do not change the figures of the first round", async () => {
    const measure = async (training: object, world = 'sim') => {
      const words = { wrap: { worker: signFlip }, training: { ...skewed, aggregate, ...training } };
      return (await watch(builtInScenario(words), world)).merges.rounds[0];
    };
    const plain = await measure({});
    expectFigures(await measure({ strategy: 'fedadam' }), plain);
    expectFigures(await measure({}, 'direct'), plain);
  });
});

test('the job sum counts as a mean, and the rule that it passes over is named', async () => {
  const training = { aggregate: 'median', byzantine: 2 };
  const { merges } = await watch(starScenario({ training, star: { by: 'sum' } }));
  // Five updates with the mean m, and two of -20 m, have the mean -5 m.
  const [first] = merges.rounds;
  expect(first.distance / first.attackerLengthMax).toBeCloseTo(6 / 20, 5);
  expect(first.cosine).toBeCloseTo(-1, 5);
  const text = describeMerges(merges).join(' ');
  expect(text).toMatch(
    /^No role applied the rule median of training.aggregate, so this run says nothing about that rule/u,
  );
  expect(text).toContain('The result of the job sum lay');
  expect(text.match(/median(?! length)|rule median/gu)).toHaveLength(1);
});

test('a rule that fails is not called unused', async () => {
  const wrap = { device: { count: 1, as: 'non-finite' } };
  const { merges } = await watch(starScenario({ wrap, training: { aggregate: 'median', byzantine: 3 } }));
  expect(merges.unusedRule).toBeUndefined();
  expect(describeMerges(merges).join(' ')).toMatch(/A merge failed: .*among 6 updates/u);
});

test('rows are told only where an attacker has claimed others than it holds', async () => {
  const findRows = async (scenario: object) => (await watch(scenario)).merges.rounds[0].rows;
  const wrap = { device: { who: '0..0', as: 'ipm' } };
  const { tasks, merges } = await watch(starScenario({ wrap, star: { overstates: 1_000 } }));
  const dealt = new Map(
    tasks.filter(({ name }) => name === 'learning/train').map(({ node, result }) => [node, result.samples]),
  );
  const held = dealt.get('device-00');
  expect(merges.rounds[0].rows).toEqual({ claimed: 1_000 * held, held, honest: addUp([...dealt.values()]) - held });
  expect(describeMerges(merges)[1]).toContain(`The attacker claimed ${held},000 rows but holds ${held};`);
  expect(await findRows(starScenario({ wrap }))).toBeUndefined();
  expect(await findRows(starScenario({ wrap, star: { statesOne: true } }))).toBeUndefined();

  const withoutData = await findRows(
    builtInScenario({ wrap: { worker: { who: '5..6', as: 'ipm', holdsData: false } } }),
  );
  expect(withoutData.held).toBe(0);
  expect(withoutData.claimed).toBeGreaterThan(0);
});

test('an attacker counts as honest before its first round', async () => {
  const { merges } = await watch(builtInScenario({ wrap: { worker: { ...signFlip, from: 'round 3' } } }));
  expect(merges).toMatchObject({ mergedRounds: 3, rounds: [{ round: 3 }] });
});

test.each([
  [
    'the built-in rounds',
    builtInScenario({ wrap: { worker: { count: 1, as: 'non-finite' } }, training: { quorum: '80%', rounds: 1 } }),
  ],
  ['own roles', starScenario({ wrap: { device: { count: 1, as: 'non-finite' } }, training: { rounds: 1 } })],
])('updates that %s refuse are counted, and not measured', async (_, scenario) => {
  const { merges } = await watch(scenario);
  expect(merges).toMatchObject({ rounds: [], refused: [{ reason: 'nonFiniteUpdate', updates: 1 }] });
  expect(describeMerges(merges)).toContain(
    'The attackers sent 1 update with a number that is not finite, which no rule was given.',
  );
});

test('compressed updates are measured as the rule gets them', async () => {
  const measure = async (training: object) => (await watch(builtInScenario({ training }))).merges.rounds[0];
  const [plain, compressed] = [await measure({}), await measure({ compression: 'int8' })];
  expect(compressed.distance / plain.distance).toBeCloseTo(1, 1);
  expect(compressed.distance).not.toBe(plain.distance);
});

test('a secure sum says that it hides the updates', async () => {
  const words = { wrap: { worker: signFlip }, training: { secureAggregation: true, rounds: 1 } };
  expect(describeMerges((await watch(builtInScenario(words))).merges)).toEqual([
    'Secure aggregation hides the single updates from the merge, so they are not measured.',
  ]);
});

test.each([
  ['asynchronous', 'async-worker', { 'parameter-server': 1 }, { buffer: 5 }],
  ['gossip-averaging', 'gossip-learner', {}, { topology: 'all' }],
])('%s is measured, and the median stays nearer than the mean', async (section, role, others, options) => {
  const measure = async (rule: object) => {
    const { merges } = await watch({
      name: 'other-way',
      nodes: { [role]: 5, ...others },
      [section]: { model: 'bowl', dimensions: 4, rounds: 3, ...options, ...rule },
      wrap: { [role]: { count: 1, as: 'scaling', factor: 30 } },
      expect: [{ atEnd: { loss: '<= 1000' } }],
    });
    expect(merges.notes).toEqual([]);
    return merges.rounds[0].distance;
  };
  expect(await measure({ aggregate: 'median', byzantine: 1 })).toBeLessThan((await measure({})) / 2);
});

test('a run without attackers has no watch', async () => {
  const { scenario, registry } = await runAttacked(builtInScenario({ wrap: {}, training: { rounds: 1 } }));
  expect(await startAttackWatch(scenario, registry)).toBeUndefined();
});

test('of each round the worst merge is kept, and of a long run the worst rounds', () => {
  const log = new MergeLog();
  const lengths = { honestUpdates: 3, honestLength: 1, attackerUpdates: 1, attackerLengthMin: 2, attackerLengthMax: 2 };
  const add = (round: number, node: string, distance: number) =>
    log.addMeasured({ round, node, rule: 'median', ...lengths, spread: 0.5, distance, cosine: round === 7 ? -0.5 : 1 });
  for (let round = 1; round <= 2_001; round += 1) add(round, 'peer-00', round === 1 ? 0.1 : 1);
  add(7, 'peer-01', 4);
  add(7, 'peer-02', 2);
  const merges = log.end();
  expect([merges.rounds.length, merges.rounds[0].round]).toEqual([2_000, 2]);
  const paragraphs = describeMerges(merges);
  expect(paragraphs.map((text) => /^In round (\d+)/u.exec(text)?.[1])).toEqual([
    undefined,
    '2',
    '7',
    '2001',
    undefined,
  ]);
  expect(paragraphs[2]).toBe(
    "In round 7, in the worst of 3 merges, at peer-01, the attacker's update had a length of 2, which is 2 times the " +
      'median length of the 3 honest ones (1). The result of the rule median lay 4 from the honest mean, which is 8 times the ' +
      'honest spread (0.5). It pointed against the honest mean (cosine -0.50).',
  );
});
