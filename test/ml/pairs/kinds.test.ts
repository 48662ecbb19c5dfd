/** The kinds of tensors under attack, under differential privacy, and on a chain. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { skipWithout } from '../../support/platform.ts';
import { countPerStep, level } from './every-kind-model.ts';
import {
  expectKindsKept,
  expectWeighedBySamples,
  scenarioWith,
  tensorsIn,
  trainedTensors,
  useProject,
} from './trial.ts';

const folder = useProject();

/** Writes a model file that replaces some functions of `model`, which is that of another file. */
function variantOf(file: string, name: string, functions: string): string {
  const imports = `import { writeFileSync } from 'node:fs';\nimport model from './${file}.mjs';`;
  writeFileSync(join(folder(), `${name}.mjs`), `${imports}\nexport default { ...model, ${functions} };`);
  return `./${name}.mjs`;
}

const train = (words: object): ReturnType<typeof trainedTensors> =>
  trainedTensors(scenarioWith('training', words), folder());

test.each([
  ['declared', 'mean'],
  ['declared', 'average'],
  ['undeclared', 'geometric-median'],
  ['undeclared', 'dnc'],
])('a forger spoils no kind of the %s model under %s', async (model, aggregate) => {
  const scenario = scenarioWith('training', { model: `./${model}.mjs`, aggregate, byzantine: 1 });
  expectKindsKept(await trainedTensors({ ...scenario, wrap: { worker: { count: 1, as: 'gaussian' } } }, folder()));
});

test.each(['dp-sgd', 'dp-fedavg'])('%s releases nothing of a tensor that only some data change', async (mechanism) => {
  // The probe before the run sees only first weights, so it takes `base` for frozen.
  const model = variantOf(
    'plain-undeclared',
    'leaky',
    `gradients(weights, batch) {
    const isLate = Math.max(...weights.pull) > 0.03;
    return { ...model.gradients(weights, batch), statistics: isLate ? { base: weights.base.with(3, 50 + batch.x[0]) } : {} };
  }`,
  );
  const words = { rate: 0.2, rounds: 3, privacy: { mechanism, epsilon: 100, noiseMultiplier: 0.5 } };
  expect((await train({ ...words, model, privacy: undefined }))['base']![3]).toBeGreaterThan(40);
  const tensors = await train({ ...words, model });
  expect(Math.max(...tensors['pull']!)).toBeGreaterThan(0.03);
  expect(tensors).toEqual(await train({ ...words, model: './plain-undeclared.mjs' }));
  expectKindsKept(tensors);
});

test.each(['declared', 'undeclared'])('dp-fedavg releases the statistics of the %s model, with noise', async (name) => {
  const levelWith = async (privacy: object): Promise<number> => {
    const words = { model: `./${name}.mjs`, privacy: { mechanism: 'dp-fedavg', epsilon: 100, clip: 10, ...privacy } };
    return (await train(words))['level']![0]!;
  };
  const exact = await levelWith({ noiseMultiplier: 2, mock: true });
  expect(exact).toBeCloseTo(level, 3);
  expect(await levelWith({ noiseMultiplier: 2 })).not.toBe(exact);
});

test.each([
  [
    'unknown',
    "firstWeights: () => ({ w: { shape: [], values: [0], kind: 'buffer' } })",
    'must be one of trained, frozen',
  ],
  [
    'contrary',
    "firstWeights: () => ({ w: { shape: [], values: [0], kind: 'frozen', trainable: true } })",
    'leave trainable out',
  ],
  [
    'thawed',
    'gradients: (w, batch) => ({ ...model.gradients(w, batch), statistics: { base: w.base } })',
    '"base", which is frozen',
  ],
  [
    'overwritten',
    'gradients: (w, batch) => model.gradients({ ...w, base: w.base.fill(1) }, batch)',
    'changes the weights "base"',
  ],
])('refuses a kind that is %s', async (name, functions, message) => {
  await expect(train({ model: variantOf('declared', name, functions) })).rejects.toThrow(message);
});

test('a job on a chain keeps each kind, and weighs by samples', async () => {
  // A chain leaves no model file, so the model notes what the sponsor evaluates.
  const noted = join(folder(), 'evaluated.json');
  const model = variantOf(
    'declared',
    'noting',
    `evaluate(weights, batch) {
    const bits = Object.entries(weights).map(([name, values]) => [name, [...new Int32Array(values.slice().buffer)]]);
    writeFileSync(${JSON.stringify(noted)}, JSON.stringify(bits));
    return model.evaluate(weights, batch);
  }`,
  );
  const { findings } = await runScenario(
    {
      name: 'job',
      nodes: { validator: 1, sponsor: 1, contributor: 6 },
      network: { profile: 'lan' },
      chainTraining: { dataset: 'csv:sites/', testData: 'test.csv', partition: 'files', model, rounds: 2 },
      limits: { virtualTime: '5s' },
      expect: [{ sometimes: 'a job finished' }],
    },
    { folder: folder() },
  );
  expect(findings).toEqual([]);
  const entries: [string, number[]][] = JSON.parse(readFileSync(noted, 'utf8'));
  const tensors = Object.fromEntries(
    entries.map(([name, bits]) => [name, new Float32Array(Int32Array.from(bits).buffer)]),
  );
  expectKindsKept(tensors);
  expect(tensors['counts']![0]).toBe(2 * countPerStep);
  expectWeighedBySamples(tensors['pull']!, 'the weights of a trained tensor');
});

test.each([
  { topology: 'ring', compression: 'top-k' },
  { topology: 'ring', compression: 'sign', aggregate: 'trimmed-mean', byzantine: 1 },
  { topology: 'butterfly', aggregate: 'centered-clipping', byzantine: 1 },
])('a swarm with %j sends nothing of parts that are wholly frozen', async (words) => {
  const model = variantOf(
    'declared',
    'backbone',
    `firstWeights: (data) =>
    ({ ...model.firstWeights(data), large: { shape: [100_000], values: new Float32Array(100_000).fill(1), kind: 'frozen' } })`,
  );
  const scenario = scenarioWith('swarm', { ...words, model });
  const {
    findings,
    execution: { bytesByKind, outcome },
  } = await runScenario(scenario, { folder: folder() });
  expect(findings).toEqual([]);
  expect(bytesByKind['PartReduced']).toBeLessThan(100_000);
  const tensors = tensorsIn(outcome.modelFile!);
  expectKindsKept(tensors);
  expect([...new Set(tensors['large']), tensors['counts']![0]]).toEqual([1, 2 * countPerStep]);
});

test('a tied tensor is personal under either name', async () => {
  skipWithout('shell');
  const words = { model: undefined, trainer: `exec "${process.execPath}" trainer.mjs` };
  expect((await train(words))['head']).not.toEqual(new Float32Array(4));
  expect((await train({ ...words, personal: ['twin'] }))['head']).toEqual(new Float32Array(4));
});
