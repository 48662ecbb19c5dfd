/** Each key of a training is idle beside some values, and has an effect beside the nearest others. */
import { expect, test } from 'vitest';
import { valueAtPath } from '../../../../src/authoring/protocols/sections/idle-keys.ts';
import { idleTrainingKeys, onlyWithinRounds } from '../../../../src/protocols/learning/training/idle-keys.ts';

function isIdle(key, keys) {
  const section = { dataset: 'digits', model: 'mlp', aggregate: 'mean', ...keys };
  const settings = { at: (path) => valueAtPath(section, path), nodes: {}, sections: {} };
  return idleTrainingKeys.some((rule) => rule.keys.includes(key) && rule.why(settings, '') !== undefined);
}

const [bowl, sites, adam] = [{ model: 'bowl' }, { dataset: 'sites' }, { optimizer: 'adam' }];
const privacy = { mechanism: 'dp-sgd' };
const enrolled = { consent: { rows: 'enrolled' } };
const table = { dataset: 'csv:a.csv' };

test.each([
  ['trainer', bowl, {}],
  ['dataset', bowl, { ...bowl, ...sites }],
  ['label', {}, table],
  ['ignore', { ...table, text: ['a'] }, table],
  ['ignore', { ...sites, sites: { columns: {} } }, table],
  ['label', { ...sites, sites: { columns: {}, targets: {} } }, { ...sites, sites: { columns: {} } }],
  ['targets', table, { ...table, predict: 'numbers' }],
  ['alpha', { partition: 'similarity' }, { partition: 'dirichlet' }],
  ['gamma', { partition: 'dirichlet' }, { partition: 'similarity' }],
  ['hidden', { model: 'cnn' }, {}],
  ['hidden', { trainer: 'a' }, {}],
  ['dimensions', {}, bowl],
  ['trainerConfig', {}, { trainer: 'a' }],
  ['momentum', adam, {}],
  ['momentum', adam, { ...adam, trainer: 'a' }],
  ['momentum', adam, { ...adam, strategies: {} }],
  ['momentum', adam, { ...adam, strategy: { name: 'a.ts' } }],
  ['momentum', { localSteps: 1 }, { localSteps: 2 }],
  ['momentum', { localSteps: 1 }, { localSteps: 1, momentum: 0 }],
  ['momentum', { localSteps: 1 }, { localSteps: 1, strategy: 'a.ts' }],
  ['compression.keep', { compression: { name: 'off' } }, { compression: { name: 'top-k' } }],
  ['clippingRadius', {}, { aggregate: 'centered-clipping' }],
  ['smoothing', {}, { aggregate: 'geometric-median' }],
  ['dncFilter', {}, { aggregate: 'dnc' }],
  ['trustedWorker', {}, { aggregate: 'monna' }],
  ['rootSamples', {}, { aggregate: 'fltrust' }],
  ['rootSamples', {}, { aggregate: 'a.ts' }],
  ['bucketSize', {}, { preAggregate: ['static-clipping', 'bucketing'] }],
  ['clippingNorm', { preAggregate: 'bucketing' }, { preAggregate: 'static-clipping' }],
  ['aggregateOptions', {}, { aggregate: 'a.ts' }],
  ['byzantine', { byzantine: 1 }, { byzantine: 0 }],
  ['byzantine', { byzantine: 1 }, { byzantine: 1, aggregate: 'median' }],
  ['byzantine', { byzantine: 1 }, { byzantine: 1, preAggregate: 'bucketing' }],
  ['trainAlone', {}, sites],
  ['trainAlone', { ...sites, ...bowl }, sites],
  ['partition', sites, {}],
  ['consentColumns', sites, table],
  ['batch', { privacy, ...sites }, { privacy }],
  ['batch', { privacy: { ...privacy, samplingRate: 0.1 } }, { privacy: { mechanism: 'dp-fedavg', samplingRate: 0.1 } }],
  ['batch', bowl, { privacy, ...sites, aggregate: 'fltrust' }],
  ['consent.rowsAt', {}, enrolled],
  ['consent.rowsAt', { ...enrolled, ...bowl }, { consent: { tables: {} } }],
  ['consent.rowsAt', { ...enrolled, privacy: { mechanism: 'dp-fedavg' } }, { ...enrolled, privacy }],
  ['rate', { trainer: 'flower:a:b' }, { trainer: 'a' }],
  ['localStepsMin', { localSteps: 2 }, {}],
  ['localStepsMin', { privacy }, table],
  ['localStepsMin', enrolled, {}],
  ['localStepsMin', { ...sites, sites: {} }, { ...sites, sites: { columns: {} } }],
  ['averagePersonal', { personal: [] }, { personal: ['a'] }],
  ['averagePersonal', {}, { strategy: 'fedbn' }],
  ['averagePersonal', {}, { strategy: 'a.ts' }],
  ['averagePersonal', {}, { strategies: {} }],
  ['deviationMin', { suspectAt: null }, { suspectAt: 3 }],
  ['resting', {}, { selection: 'random' }],
])('%s is idle with %j, and not with %j', (key, idle, effective) => {
  expect([isIdle(key, idle), isIdle(key, effective)]).toEqual([true, false]);
});

test('a key may name the last round, but no later one', () => {
  const isLate = (round) =>
    onlyWithinRounds('from').why({ at: () => round, sections: { training: { rounds: 5 } } }) !== undefined;
  expect([4, 5, 6].map(isLate)).toEqual([false, false, true]);
});
