/** A curious aggregator in whole runs on digits: eight workers of 32 rows train for one round. */
import { expect, it } from 'vitest';
import type { Leakage } from '../../../../src/ml/leakage/leakage.ts';
import { wrapped } from '../../../support/actors/wrapped-nodes.ts';
import { simulate, type Simulated, type Simulation } from '../../../support/simulations/simulate.ts';

const counts = { bootstrap: 1, aggregator: 1, worker: 250, client: 1 };
const wrap = wrapped('curious', ['aggregator-00'], counts);
const common = { model: 'softmax', rounds: 1, localEpochs: 1, momentum: 0, selection: { workers: 8 } };

const run = (training: object, more: Partial<Simulation> = {}): Simulated =>
  simulate({ counts, wrap, sections: { training: { ...common, ...training } }, ...more });
const leakageOf = (simulated: Simulated): Leakage => simulated.of('leakage-measured')[0]!.data as Leakage;
const modelsOf = (simulated: Simulated): unknown[] => simulated.of('round-closed').map(({ data }) => data['weights']);

it('changes no model, and finds less in a sum', () => {
  const [plain, summed] = [run({}), run({ secureAggregation: {} })];
  const unwrapped = modelsOf(run({}, { wrap: {} }));
  expect(unwrapped).toHaveLength(1);
  for (const one of [plain, summed]) expect(modelsOf(one)).toEqual(unwrapped);
  expect(leakageOf(plain).auc).toBeGreaterThan(0.99);
  expect(leakageOf(summed).auc).toBeLessThan(0.95);
  expect(leakageOf(summed).auc).toBeGreaterThan(0.6);
});

// (ε, δ)-privacy means TPR ≤ e^ε FPR + δ and 1 − FPR ≤ e^ε (1 − TPR) + δ, which bound TPR − FPR.
it.each([{ mechanism: 'dp-sgd', samplingRate: '100%' }, { mechanism: 'dp-fedavg' }])(
  'has no more advantage under $mechanism than ε allows, and more without the noise',
  (mechanism) => {
    const privacy = { ...mechanism, epsilon: 0.5, delta: 1e-5 };
    const bound = (Math.exp(privacy.epsilon) - 1 + 2 * privacy.delta) / (Math.exp(privacy.epsilon) + 1);
    const { advantage, recovered, rows } = leakageOf(run({ privacy }));
    expect({ rows, recovered }).toEqual({ rows: 256, recovered: 0 });
    expect(advantage).toBeLessThan(bound);
    expect(leakageOf(run({ privacy: { ...privacy, mock: true } })).advantage).toBeGreaterThan(bound);
  },
);
