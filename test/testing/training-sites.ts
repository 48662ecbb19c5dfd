/** A training that has every function which a user gives to learning. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { runScenario } from '../../src/testing/testing.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import type { Program, UserFunction } from './user-sites.ts';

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
  writeFileSync(
    join(folder, 'rows.csv'),
    `a,label\n${Array.from({ length: 40 }, (_, row) => `${row / 8},${'xy'[row % 2]}\n`).join('')}`,
  );
  const { verdict, measures, findings, observations } = await runScenario(
    {
      name: 'tried',
      draws: 2,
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
