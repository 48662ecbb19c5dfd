/** How a section becomes one of statistics, which ones are refused, and when their sums are complete. */
import { expect, test } from 'vitest';
import {
  asStatistics,
  hasAllSums,
  refuseUnfitStatistics,
  wantedStatistics,
  withStatistics,
} from '../../../../src/protocols/learning/training/statistics.ts';

const scale = { mean: 50, deviation: 20 };
const sites = { columns: { ward: ['a', 'b', 'c'], age: scale }, classes: ['no', 'yes'] };
const section = { dataset: 'sites', label: 'ill', statistics: 'columns', start: 'drawn', sites };
const privacy = { mechanism: 'dp-sgd', epsilon: 1 };
const auc = { statistics: 'auc', start: 'model.safetensors' };
const unscaled = { sites: { ...sites, columns: { age: 'number' } } };

test('statistics are always one masked plain sum, and release no metrics', () => {
  const written = {
    ...section,
    aggregate: 'median',
    siteMetrics: 'shared',
    compression: 'sign',
    trainer: 'python t.py',
  };
  const prepared = asStatistics(written);
  expect(prepared).toMatchObject({
    aggregate: 'mean',
    siteMetrics: 'local',
    rounds: 2,
    secureAggregation: { protocol: 'secagg' },
  });
  expect([prepared.compression, prepared.trainer, prepared.privacy]).toEqual([undefined, undefined, undefined]);
  expect(asStatistics({ ...written, ...auc })).toMatchObject({ ...auc, trainer: 'python t.py' });
  const masks = asStatistics({ ...section, secureAggregation: { groups: 3, colluders: 1 } }).secureAggregation;
  expect(masks).toEqual({ groups: 1, colluders: 1 });
  expect(asStatistics({ rounds: 9 })).toEqual({ rounds: 9 });
});

test('noised statistics are charged as one round on all rows', () => {
  const prepared = asStatistics({ ...section, privacy: { ...privacy, samplingRate: 0.1, clip: 5, adaptiveClip: {} } });
  expect([prepared.rounds, prepared.privacy]).toEqual([1, { ...privacy, samplingRate: 1, clip: 1 }]);
});

test('only statistics without noise fill gaps by a made-up scale', () => {
  const ageOf = (keys) => asStatistics({ ...section, ...unscaled, ...keys }).sites.columns.age;
  const keys = [{ missing: 'fill' }, { missing: 'fill', privacy }, {}];
  expect(keys.map(ageOf)).toEqual([{ mean: 0, deviation: 1 }, 'number', 'number']);
});

test.each([
  [{}, 1, 'two sites or more'],
  [{ dataset: 'digits' }, 2, 'needs dataset: sites'],
  [{ privacy: { mechanism: 'dp-fedavg' } }, 2, 'write dp-sgd'],
  [{ ...unscaled, privacy }, 2, 'noise needs bounds'],
  [{ ...auc, start: 'drawn' }, 2, 'name the model'],
  [{ ...auc, sites: { ...sites, heldOut: 0 } }, 2, 'rows that the model has not seen'],
])('statistics with %j at %i sites are refused', (keys, count, words) => {
  expect(() => refuseUnfitStatistics({ ...section, ...keys }, count)).toThrow(words);
});

test.each([{ privacy }, unscaled, auc])('statistics with %j are accepted at two sites', (keys) => {
  expect(() => refuseUnfitStatistics({ ...section, ...keys }, 2)).not.toThrow();
});

test('sites are asked for each column with its own scale, and then for the classes', () => {
  const { isNoised, columns } = wantedStatistics({ ...section, privacy }, { files: new Map() });
  expect(isNoised).toBe(true);
  expect(columns.toSorted((a, b) => a.name.localeCompare(b.name))).toEqual([
    { name: 'age', under: 'columns', scale },
    { name: 'ill', under: 'classes', categories: ['no', 'yes'] },
    { name: 'ward', under: 'columns', categories: ['a', 'b', 'c'] },
  ]);
});

test('each site weighs 1 in statistics, which begin at zero', () => {
  const input = { files: new Map(), write: (bytes) => bytes };
  const prepared = withStatistics(section, { sites: { samplesUnit: 64 } }, input);
  expect(prepared).toMatchObject({
    samplesEach: 1,
    sites: { samplesUnit: 1 },
    model: { name: 'statistics', isNoised: false },
  });
  expect(new Set(prepared.start)).toEqual(new Set([0]));
});

test.each([
  [1, null, 'zeros', false],
  [1, 'zeros', 'zeros', false],
  [1, 'zeros', 'first', true],
  [2, 'zeros', 'first', false],
  [2, 'first', 'first', false],
  [2, 'first', 'second', true],
])('with %i sums needed, a round from %s to %s completes them: %s', (rounds, before, after, isComplete) => {
  const models = { modelBefore: before && { blob: before }, model: { blob: after } };
  expect(hasAllSums({ start: { blob: 'zeros' }, rounds }, models)).toBe(isComplete);
});
