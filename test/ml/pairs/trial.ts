/** Trains with some learning options, and checks what every training must keep. */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { stopIdlePrograms } from '../../../src/platform/subprocesses/program-pool.ts';
import { runScenario, ScenarioRefused } from '../../../src/testing/run-scenario.ts';
import { isRobust, refusalsOf, type LearningOption, type Way } from '../../../tools/reference/learning-options.ts';
import { testSeed } from '../../support/seed.ts';
import { countPerStep, frozenValues, level } from './every-kind-model.ts';

type Options = readonly LearningOption[];
type Tensors = Readonly<Record<string, Float32Array>>;

/** The samples of each worker. */
const sizes = [2, 3, 4, 6, 9, 13];
const rounds = 2;

const sourceOf = (name: string): string =>
  stripTypeScriptTypes(readFileSync(join(import.meta.dirname, name), 'utf8')).replace(
    './every-kind-model.ts',
    './declared.mjs',
  );

function tableOf(rows: number): string {
  const lines = Array.from(
    { length: rows },
    (_, row) => `${(row % 2) + row / 20},${(row * rows) % 5},${'ab'[row % 2]}`,
  );
  return ['u,v,label', ...lines].join('\n');
}

function projectFiles(): Record<string, string> {
  const model = (variant: object): string =>
    `${sourceOf('every-kind-model.ts')}export default everyKindModel(${JSON.stringify(variant)});`;
  return {
    ...Object.fromEntries(sizes.map((size) => [`sites/site-${size}.csv`, tableOf(size)])),
    'test.csv': tableOf(4),
    'declared.mjs': model({}),
    'undeclared.mjs': model({ declares: false }),
    'plain.mjs': model({ hasStatistics: false }),
    'plain-undeclared.mjs': model({ hasStatistics: false, declares: false }),
    'trainer.mjs': sourceOf('every-kind-trainer.ts'),
    // These two know nothing of kinds, and lower every coordinate.
    'strategy.mjs':
      'export default { serverStep: ({ weights, update }) => ({ weights: weights.map((w, at) => w + update[at] - 0.02) }) };',
    'rule.mjs': 'export const aggregate = (updates) => updates[0].map((change) => change - 0.02);',
  };
}

/** Gives the folder of a project that lasts as long as the test file. */
export function useProject(): () => string {
  let folder = '';
  beforeAll(() => {
    folder = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-test-'));
    mkdirSync(join(folder, 'sites'));
    for (const [name, text] of Object.entries(projectFiles())) writeFileSync(join(folder, name), text);
  });
  afterAll(async () => {
    await stopIdlePrograms();
    rmSync(folder, { recursive: true, force: true });
  });
  return () => folder;
}

/** In each way, a worker's round is one step on all of its samples. */
const networks = {
  training: { nodes: { bootstrap: 1, aggregator: 1, worker: 6, client: 1 }, words: { localEpochs: 1, quorum: '100%' } },
  asynchronous: { nodes: { 'parameter-server': 1, 'async-worker': 6 }, words: { localSteps: 1, buffer: 5 } },
  swarm: { nodes: { 'swarm-peer': 6 }, words: { localSteps: 1, optimizer: 'sgd', minGroup: 6 } },
  'gossip-averaging': { nodes: { 'gossip-learner': 6 }, words: { localSteps: 1, topology: 'all' } },
} as const;

export function scenarioWith(way: Way, words: object): Record<string, unknown> {
  const data = { dataset: 'csv:sites/', testData: 'test.csv', partition: 'files' };
  return {
    name: 'pair',
    seed: testSeed,
    nodes: networks[way].nodes,
    network: { profile: 'lan' },
    [way]: { ...data, model: './declared.mjs', rounds, rate: 0.05, ...networks[way].words, ...words },
    expect: [{ sometimes: 'round-evaluated' }],
  };
}

export const tensorsIn = (file: Uint8Array): Tensors =>
  Object.fromEntries(readSafetensors(file).tensors.map(({ name, values }) => [name, values]));

/** The last model of a run that passes without a failed task. */
export async function trainedTensors(scenario: Record<string, unknown>, folder: string): Promise<Tensors> {
  const { findings, observations, execution } = await runScenario(scenario, { folder, records: ['task-failed'] });
  expect([...observations, ...findings]).toEqual([]);
  return tensorsIn(execution.outcome.modelFile!);
}

const includes = (options: Options, pattern: RegExp): boolean =>
  options.some(({ key, name }) => pattern.test(`${key} ${name}`));

function wordsOf(options: Options): object {
  // DP-SGD refuses statistics, which its pairs with the models show.
  const words = Object.assign(
    includes(options, /dp-sgd/u) ? { model: './plain.mjs' } : {},
    // Six updates are too few for these rules to bear an attacker, which they otherwise must.
    includes(options, /krum|bulyan/u) && { byzantine: 0 },
    ...options.map((option) => option.words),
  );
  return includes(options, /batchnorm/u) && 'personal' in words ? { ...words, personal: ['1'] } : words;
}

export function expectKindsKept(tensors: Tensors): void {
  const { base = frozenValues, counts = [], head, twin = head } = tensors;
  for (const [name, values] of Object.entries(tensors)) {
    expect(values.every(Number.isFinite), `${name} is finite`).toBe(true);
    if (name.includes('var')) expect(Math.min(...values), name).toBeGreaterThan(0);
  }
  expect([...base], 'the frozen tensor').toEqual([...frozenValues]);
  expect([...counts], 'the counters').toEqual([...counts].map(Math.round));
  expect(twin, 'the tied tensor').toEqual(head);
}

export function expectWeighedBySamples(marks: Float32Array, what: string): void {
  const ratios = sizes.map((size) => marks[size]! / marks[sizes[0]!]!);
  expect(ratios, what).toEqual(sizes.map((size) => expect.closeTo(size / sizes[0]!, 3)));
}

/** Whether a model that has not moved can be the right result. */
function mayStandStill(options: Options): boolean {
  // Top-k sends one coordinate of this model, and a robust rule gives 0 unless workers choose the same one.
  const isTooSparse = includes(options, /top-k/u) && options.some(isRobust);
  // Noise can turn every update away from the direction that these rules trust.
  const isAllDistrusted = includes(options, /^privacy/u) && includes(options, /fltrust|signguard/u);
  return isTooSparse || isAllDistrusted || includes(options, /fedbn|personal personal/u);
}

function expectRightValues(way: Way, options: Options, tensors: Tensors): void {
  const { counts, head, pull } = tensors;
  const isNoisy = includes(options, /^privacy/u);
  expect([...head!, ...pull!].some((weight) => weight !== 0) || mayStandStill(options), 'it learns').toBe(true);
  if (counts !== undefined) expect(counts[0], 'the count of steps').toBe(isNoisy ? 0 : rounds * countPerStep);
  if (tensors['level'] !== undefined) expect(tensors['level'][0], 'a statistic').not.toBe(0);
  if (isNoisy || way === 'asynchronous' || includes(options, /own rule/u)) return;
  expect(tensors['level']![0], 'a statistic on which all agree').toBeCloseTo(level, 4);
  if (way === 'gossip-averaging' || options.some(isRobust)) return;
  expectWeighedBySamples(tensors['sizes']!, 'the weights of a statistic');
  const isLinear =
    !includes(options, /^compression|fedada|fedyogi|own strategy/u) &&
    !(includes(options, /adam/u) && includes(options, /synchronous|weightDecay/u));
  if (isLinear) expectWeighedBySamples(pull!, 'the weights of a trained tensor');
}

export const titled = (trials: readonly Options[]): [title: string, options: Options][] =>
  trials.map((options) => [options.map(({ name }) => name).join(', '), options]);

/** The options keep every invariant, or are refused for the reason that the manual gives. */
export async function expectAsDocumented(way: Way, options: Options, folder: string): Promise<void> {
  const training = trainedTensors(scenarioWith(way, wordsOf(options)), folder);
  const [refusal] = refusalsOf(options);
  if (refusal !== undefined) {
    await expect(training).rejects.toThrow(ScenarioRefused);
    return expect(training).rejects.toThrow(refusal.reason);
  }
  const tensors = await training;
  expectKindsKept(tensors);
  if (!includes(options, /batchnorm/u)) expectRightValues(way, options, tensors);
}
