/** Trainings that between them have every function which a user gives to learning. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { protocol, role } from 'orrery';
import { deliver, job, learning, Vector } from 'orrery/ml';
import { onTestFinished } from 'vitest';
import { runScenario } from '../../src/testing/testing.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import type { Program, UserFunction } from './user-sites.ts';

function writeRows(folder: string): void {
  const rows = Array.from({ length: 40 }, (_, row) => `${row / 8},${'xy'[row % 2]}\n`);
  writeFileSync(join(folder, 'rows.csv'), `a,label\n${rows.join('')}`);
}

/** A training with the user's model, strategy and rule. Its files take their functions from a global variable. */
export const training: Program = async (site) => {
  const folder = temporaryFolder();
  const predict: UserFunction = ({ w }, { size }) => ({
    loss: (w[0] * w[0]) / 4,
    predictions: new Float32Array(2 * size),
  });
  const spoilWeights: UserFunction = ({ w }) => w.fill(9);
  const spoilInput: UserFunction = ({ weights }) => weights.fill(9);
  const modules = {
    model: {
      firstWeights: site('firstWeights', () => ({ w: { shape: [1], values: [1] }, b: { shape: [1], values: [0] } })),
      gradients: site(
        'gradients',
        (weights, batch) => ({ ...predict(weights, batch), gradients: { w: [weights.w[0] / 2], b: [0] } }),
        spoilWeights,
      ),
      evaluate: site('evaluate', predict, spoilWeights),
    },
    strategy: {
      personal: site('personal', ({ name }) => name === 'b'),
      beforeTraining: site('beforeTraining', () => ({}), spoilInput),
      afterTraining: site('afterTraining', () => ({}), spoilInput),
      serverStep: site(
        'serverStep',
        ({ weights, update }) => ({ weights: weights.map((weight: number, at: number) => weight + update[at]) }),
        spoilInput,
      ),
    },
    rule: site(
      'rule',
      ([first]) => first.slice(),
      ([first], context) => [first.fill(9), spoilInput(context)],
    ),
  };
  Reflect.set(globalThis, folder, modules);
  onTestFinished(() => void Reflect.deleteProperty(globalThis, folder));
  for (const name of Object.keys(modules)) {
    writeFileSync(join(folder, `${name}.mjs`), `export default globalThis[${JSON.stringify(folder)}].${name};`);
  }
  writeRows(folder);
  const { verdict, measures, findings, observations } = await runScenario(
    {
      name: 'tried',
      nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
      limits: { virtualTime: '10s' },
      strategies: { mine: './strategy.mjs' },
      training: { model: './model.mjs', strategy: 'mine', aggregate: './rule.mjs', dataset: 'csv:rows.csv', rounds: 2 },
      expect: [{ eventually: 'training finished' }],
    },
    { folder, records: ['task-failed'] },
  );
  return [
    verdict,
    measures['loss'],
    ...findings.map(({ message }) => message),
    observations[0]?.data['reason'] ?? '',
  ].join(' ');
};

/** A role that trains by a job with an objective of its own, and delivers a predictor. */
export const ownJobs: Program = async (site) => {
  const folder = temporaryFolder();
  writeRows(folder);
  const spoilGiven: UserFunction = ({ weights }) => weights['layer1.bias'].values.fill(9);
  // The weights that an objective gets belong to its job, so it may change them in place, as it may in PyTorch.
  const descend: UserFunction = ({ weights }, { minimize, modelGradients }) => ({
    weights: minimize(weights, site('objective', modelGradients)).weights,
  });
  const score: UserFunction = ({ weights }, { modelOutputs, rows }) => modelOutputs(weights, rows().x);
  const takes = { weights: Vector };
  const train = job('descended', { on: 'train', takes, gives: takes, run: site('descended', descend, spoilGiven) });
  const predict = job('scored', { takes, gives: 'outputs', run: site('scored', score, spoilGiven) });
  const loner = role('loner', {
    protocol: learning(protocol('alone', { messages: {} }), { learners: 'loner', jobs: [train, predict] }),
    concludes: true,
    start: (node) => train(node, { round: 1, weights: node.options.training.firstWeights }),
    on: {
      descended: ({ round, weights }, node) => deliver(node, { round, predict: predict({ weights }) }),
      delivered: (_, node) => node.finish(),
    },
  });
  const { verdict, measures, findings } = await runScenario(
    {
      name: 'tried',
      nodes: { loner: 1 },
      training: { model: 'softmax', dataset: 'csv:rows.csv', rounds: 1 },
      expect: [{ sometimes: 'round-finished' }],
    },
    { folder, roles: [loner] },
  );
  return [verdict, measures['loss'], ...findings.map(({ message }) => message)].join(' ');
};
