/** DP-SGD for a user's own roles, at sites and on dealt rows: no role gets more out of a learner than its budget pays for. */
import { role } from 'orrery';
import { deliver, evaluate, fit, train } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { visits } from '../../../support/learning/site-project.ts';
import { flat } from './flat.ts';
import { dataOf, distanceOf, flatScenario, runBuiltIn, runFlat, weightsOf } from './runs.ts';
import { atSites, outcomesOf, privacy, probeSite, runFlatAtSites, tables, writeSites } from './site-runs.ts';

const dealt = { dataset: 'csv:table.csv', label: undefined, sites: undefined };
const places = [
  ['at a site', {}],
  ['on dealt rows', dealt],
] as const;
const spent = expect.stringMatching(/budget is spent/u);

const trainIn =
  (round: number, more = {}) =>
  (node, weights) =>
    train(node, { round, weights, ...more });
const evaluateOn =
  (on: string, round = 3) =>
  (node, weights) =>
    evaluate(node, { round, weights, on });
const epsilonsOf = (run): number[] => dataOf(run, 'budget-charged').map(({ epsilon }) => epsilon);
const artifactOf = ({ execution }) =>
  execution.outcome.artifact({ job: 'j', modelDigest: '0'.repeat(64), orrery: '0.4.0', isSimulated: false, atUs: 0 })
    .document;

test('on dealt rows, each round costs what it costs the built-in roles', async () => {
  const training = { privacy: { ...privacy, samplingRate: '50%' } };
  const [own, builtIn] = [await runFlat({ training }), await runBuiltIn({ training })];
  expect(own.findings).toEqual([]);
  expect(new Set(epsilonsOf(own)).size).toBe(3);
  expect(epsilonsOf(own).toSorted()).toEqual(epsilonsOf(builtIn).toSorted());
  expect(artifactOf(own).epsilon).toBeCloseTo(artifactOf(builtIn).epsilon, 9);
});

test.each([
  ['at a site', {}, 80],
  ['on dealt rows', { ...dealt, testData: 'table.csv' }, 90],
])('%s, the noise has the stated size', async (_, data, samples) => {
  // A gradient that is clipped to nearly nothing leaves the noise: rate · σ · clip / rows in each weight of one step.
  const noise = { ...privacy, clip: 1e-3, noiseMultiplier: 1_000, samplingRate: '100%' };
  const training = { ...data, privacy: noise, model: 'mlp', hidden: 200, rate: 0.1, momentum: 0, localEpochs: 1 };
  const words = { nodes: { server: 1, device: 1 } };
  const run = (changes) => runFlatAtSites({ ...training, rounds: 1, ...changes }, words, writeSites([tables[0]]));
  const [noisy, still] = [await run({}), await run({ rate: 1e-9 })];
  const before = weightsOf(still);
  const changes = weightsOf(noisy).map((weight, index) => weight - before[index]);
  const deviation = Math.sqrt(changes.reduce((sum, change) => sum + change ** 2, 0) / changes.length);
  expect(deviation / (0.1 / samples)).toBeCloseTo(1, 0.8);
});

test.each(places)('%s, no order of rounds, tags and jobs trains beyond the budget', async (_, data) => {
  const again = (node, weights) => fit(node, { round: 1, weights, tag: 'again' });
  const score = evaluateOn(data === dealt ? 'test' : 'heldOut');
  // Scoring the last round ends the training, and must not renew its budget. Nor must an owner's higher limit.
  const steps = [trainIn(3), trainIn(3), again, score, trainIn(1), trainIn(4), again];
  const training = { ...data, privacy };
  const { events, run } = await probeSite(steps, { training, ...(data !== dealt && { policy: 'epsilonMax: 100' }) });
  const outcomes = outcomesOf(events).toSpliced(3, 1);
  expect(outcomes).toEqual(['trained', 'trained', 'fitted', spent, spent, spent]);
  expect(epsilonsOf(run).at(-1)).toBeCloseTo(3, 1);
  // The same request gets fresh noise, and the role gets no loss.
  expect(events[0].update).not.toEqual(events[1].update);
  expect(events.slice(0, 3).map(({ loss }) => loss)).toEqual([0, 0, 0]);
});

test.each(places)('%s, a job pays for the steps that it asks for', async (_, data) => {
  const training = { ...data, privacy: { ...privacy, samplingRate: '50%' }, localEpochs: 1 };
  const steps = [{ localSteps: 7 }, { localEpochs: 4 }, { localSteps: 4 }, { localEpochs: 1 }, { localSteps: 1 }];
  const { events } = await probeSite(
    steps.map((more) => trainIn(1, more)),
    { training },
  );
  // The budget pays for three rounds of two steps.
  expect(outcomesOf(events)).toEqual([spent, spent, 'trained', 'trained', spent]);
});

test('the penalty near acts under DP-SGD too', async () => {
  const training = { privacy: { ...privacy, epsilon: 50 }, rate: 0.1 };
  const run = async (strength: number) => {
    const fitNear = (node, weights) => fit(node, { round: 1, weights, near: { weights, strength } });
    const keep = (node, _weights, { weights }) => deliver(node, { round: 1, weights });
    return weightsOf((await probeSite([fitNear, keep], { training })).run);
  };
  const first = weightsOf((await probeSite([(node, weights) => deliver(node, { round: 1, weights })])).run);
  expect(distanceOf(await run(9), first)).toBeLessThan(distanceOf(await run(0), first) / 3);
});

test('plannedTrainings makes the budget last for more jobs than rounds', async () => {
  const steps = Array.from({ length: 6 }, () => trainIn(1));
  const { events } = await probeSite(steps, { training: { privacy, plannedTrainings: 5 } });
  expect(outcomesOf(events)).toEqual([...Array.from({ length: 5 }, () => 'trained'), spent]);
});

test("the refusal at an owner's limit names both files that can set it", async () => {
  const { events, run } = await probeSite([trainIn(1)], { training: { privacy }, policy: 'epsilonMax: 0.01' });
  const reasons = [events[0], ...dataOf(run, 'site-refused'), ...dataOf(run, 'release-refused')];
  const reason = expect.stringContaining('a higher epsilonMax in policy.yaml or node.yaml');
  expect(reasons).toMatchObject([{ reason }, { reason }, { reason }]);
});

test.each(['{}', 'person: patient'])('with the policy %s, the ε covers the noised score', async (policy) => {
  const keep = (node, weights, { scores }) =>
    deliver(node, { round: 3, weights, scores: [{ from: node.self, scores }] });
  const steps = [trainIn(1), evaluateOn('heldOut'), keep];
  const { run } = await probeSite(steps, { training: { privacy }, policy, table: visits(1_000) });
  const { note } = run.execution.outcome.result!.document as { note: string };
  expect(note).toContain('covers the score. ');
});

test('a site releases one noised score, and none without noise', async () => {
  const steps = [
    trainIn(1),
    evaluateOn('train'),
    evaluateOn('heldOut', 2),
    evaluateOn('heldOut'),
    evaluateOn('heldOut'),
  ];
  const { events } = await probeSite(steps, { training: { privacy } });
  const [, onTrain, early, first, second] = events;
  expect(onTrain.reason).toContain('would have no noise');
  expect([early.accuracy, early.loss, early.scores.noised]).toEqual([0, 0, undefined]);
  expect(Object.keys(first.scores).toSorted()).toEqual(['noised', 'stepsCharged']);
  expect(second.scores).toEqual(first.scores);
});

test("a learner with dealt rows scores only the test rows, which are nobody's", async () => {
  const steps = ['train', 'test'].map((on) => evaluateOn(on));
  const { events } = await probeSite(steps, { training: { ...dealt, privacy } });
  expect(outcomesOf(events)).toEqual([expect.stringContaining('would have no noise'), 'evaluated']);
});

test.each(places)(
  '%s, a learner that is killed again and again gives no more updates than it has paid for',
  async (_, data) => {
    const counts = new Map<string, number>();
    const eager = role('device', {
      protocol: flat,
      start: (node) => trainIn(1)(node, node.options.training.firstWeights),
      on: {
        trained(_event, node) {
          counts.set(node.self, (counts.get(node.self) ?? 0) + 1);
        },
      },
    });
    const faults = [2, 4, 6, 8, 10, 12].map((second) => ({
      id: `k${second}`,
      at: `${second}s`,
      kill: { device: 3 },
      restart: '500ms',
    }));
    const words = { roles: {}, nodes: { server: 1, device: 3 }, faults, limits: { virtualTime: '20s' } };
    const scenario = flatScenario({
      ...words,
      expect: [{ sometimes: 'site-refused' }],
      training: { ...atSites, ...data, privacy },
    });
    await runScenario(scenario, { folder: writeSites(), roles: [role('server', { protocol: flat }), eager] });
    expect([...counts.values()]).toEqual([3, 3, 3]);
  },
);

test('the artifact states the whole budget, and that it assumes approved code', async () => {
  const run = await runFlatAtSites({ privacy, plannedTrainings: 6 });
  const { epsilon, guarantees } = artifactOf(run);
  expect(Math.max(...epsilonsOf(run))).toBeLessThan(2.2);
  expect(epsilon).toBeCloseTo(3, 1);
  expect(guarantees[0].assumes[0]).toMatch(/owner has approved.*Orrery's own jobs.*no sandbox/u);
});
