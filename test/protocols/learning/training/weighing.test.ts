/** How updates are weighted where workers bring their own rows, and what a strategy is told of a round's share. */
import { expect, it } from 'vitest';
import {
  prepareWeighing,
  withDefaultRepair,
  withShareOfRound,
} from '../../../../src/protocols/learning/training/weighing.ts';

const sites = { dataset: 'sites' };
const rowsAt = { 'worker-00': 30, 'worker-01': 10 };
const enrolled = { consent: { rows: 'enrolled', rowsAt } };
const enrolledWeights = { rowsPerSample: 1, rowsMax: rowsAt };
const [fedAvg, sgd] = [{ privacy: { mechanism: 'dp-fedavg' } }, { privacy: { mechanism: 'dp-sgd' } }];
const one = { selection: { workers: 1 } };

it.each([
  ['sites', sites, {}],
  ['sites under DP-SGD', { ...sites, ...sgd }, {}],
  ['sites under DP-FedAvg', { ...sites, ...fedAvg }, { samplesEach: 1 }],
  ['dealt rows', {}, {}],
  ['enrolled rows', enrolled, { enrolledWeights }],
  ['enrolled rows under DP-FedAvg', { ...enrolled, ...fedAvg }, { samplesEach: 1 }],
])('updates on %s weigh equally only where the noise is calibrated to that', (_, raw, weighing) => {
  expect(prepareWeighing(raw, { train: {} }, { counts: { worker: 2 } })).toEqual(weighing);
});

const combines = { algorithm: { functions: ['combine'] } };

it.each([
  ['FedAvg at sites', { ...sites, strategy: 'fedavg' }, {}, {}, {}],
  ['SCAFFOLD on dealt rows', {}, {}, {}, {}],
  ['SCAFFOLD at all sites', sites, {}, {}, { share: 1 }],
  ['SCAFFOLD at one of four sites', { ...sites, ...one }, {}, {}, { share: 0.25 }],
  ['an own strategy that combines all sites', { ...sites, strategy: 'own' }, combines, {}, { samples: 1 }],
  ['an own strategy that combines one site', { ...sites, ...one, strategy: 'own' }, combines, {}, { share: 0.25 }],
  ['a strategy that weighs equally', sites, { algorithm: { weighs: 'equally' } }, {}, {}],
  [
    'Poisson sampling',
    { privacy: { ...fedAvg.privacy, samplingRate: 0.1 } },
    combines,
    {},
    { share: 0.1, algorithm: { ...combines.algorithm, weighs: 'equally' } },
  ],
  ['declared rows', enrolled, {}, { enrolledWeights }, { samples: 40 }],
  ['declared rows under DP-SGD', { ...enrolled, ...sgd, ...one }, {}, { enrolledWeights }, { share: 0.25 }],
])(
  'with %s, the strategy gets the total weight if it is known, and else the share that is asked',
  (_, raw, strategy, weighing, added) => {
    expect(withShareOfRound({ strategy }, { strategy: 'scaffold', ...raw }, weighing, 4).strategy).toEqual({
      ...strategy,
      ...added,
    });
  },
);

it.each([
  ['all sites', sites, 1],
  ["the user's own repair", { ...sites, strategy: { name: 'scaffold', repair: 0 } }, 0],
  ['a selection of sites', { ...sites, ...one }, undefined],
  ['DP-FedAvg', { ...sites, ...fedAvg }, undefined],
  ['dealt rows', {}, undefined],
  ["the user's own SCAFFOLD", { ...sites, strategies: { scaffold: 'own.ts' } }, undefined],
  ['another strategy', { ...sites, strategy: 'fedprox' }, undefined],
])('with %s, the built-in SCAFFOLD repairs fully only where every round asks all sites', (_, section, repair) => {
  expect(withDefaultRepair({ strategy: 'scaffold', ...section }).strategy.repair).toBe(repair);
});
