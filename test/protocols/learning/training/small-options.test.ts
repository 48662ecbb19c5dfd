/** The small decisions of a training's section: claimed rows, workers without data, penalties, metrics and terms. */
import { expect, test } from 'vitest';
import { claimedRowsMax } from '../../../../src/ml/attacks/claimed-rows.ts';
import { mergedSamplesMax } from '../../../../src/ml/merging/merge.ts';
import { refuseUnfitRegularisers } from '../../../../src/protocols/learning/training/regularisers.ts';
import { findRowsMax, prepareRowClaims } from '../../../../src/protocols/learning/training/row-claims.ts';
import {
  poolsMetrics,
  sharesMetrics,
  whyMetricsLeak,
  withDefaultScore,
} from '../../../../src/protocols/learning/training/site-metrics.ts';
import { haveSameTensors, termsBehind } from '../../../../src/protocols/learning/training/stored-provenance.ts';
import { prepareWithoutData, whyAllHoldData } from '../../../../src/protocols/learning/training/without-data.ts';

const privacy = { mechanism: 'dp-sgd' };

test('liars share the rows that the mean can still weigh, and no other worker counts for more than it got', () => {
  const prepare = (name, rowClaimers, samplesUnit) =>
    prepareRowClaims({ rule: { name }, samplesUnit }, mergedSamplesMax - 100, { rowClaimers });
  const claims = prepare('mean', ['a', 'b']);
  expect([findRowsMax(claims, 'a', 10), findRowsMax(claims, 'a', 60), findRowsMax(claims, 'c', 10)]).toEqual([
    49, 60, 10,
  ]);
  expect(prepare('mean', ['a'], 2).rowClaims.rowsMax).toBe(mergedSamplesMax + 99);
  expect(prepare('median', ['a']).rowClaims.rowsMax).toBe(claimedRowsMax);
  expect(findRowsMax(prepare('mean', []), 'a', 10)).toBe(10);
});

test('attackers may hold no data only if the data are dealt, unprotected, and left to another worker', () => {
  const sections = [
    { model: 'bowl' },
    { dataset: 'sites' },
    { partition: 'column' },
    { partition: 'files' },
    { privacy },
    { consent: {} },
    { secureAggregation: {} },
  ];
  expect(sections.filter((section) => whyAllHoldData(section) === undefined)).toEqual([]);
  expect(whyAllHoldData({ partition: 'iid', privacy: null })).toBeUndefined();
  const prepare = (worker) => prepareWithoutData({ withoutData: ['a', 'b'], counts: { worker } });
  expect(prepare(3)).toEqual({ withoutData: ['a', 'b'] });
  expect(() => prepare(2)).toThrow('no worker is left');
});

test.each([
  [{ l2Penalty: 1, privacy }, 'has no noise'],
  [{ adaptivePenalty: 1, privacy }, 'has no noise'],
  [{ l2Penalty: 1, trainer: 't' }, 'its own rows'],
  [{ gradientNormMax: 1, trainer: 't' }, 'its own steps'],
  [{ adaptivePenalty: 1, optimizer: 'adamw' }, 'take adam'],
])('the regulariser of %j is refused', (raw, words) => {
  expect(() => refuseUnfitRegularisers(raw)).toThrow(words);
});

test.each([
  { l2Penalty: 0, privacy },
  { gradientNormMax: 1, privacy },
  { l2Penalty: 1, optimizer: 'adamw', privacy: { mechanism: 'dp-fedavg' } },
])('the regulariser of %j is accepted', (raw) => {
  expect(() => refuseUnfitRegularisers(raw)).not.toThrow();
});

test.each([
  [{}, true, true, false],
  [{ siteMetrics: 'local' }, false, false, false],
  [{ privacy }, false, false, false],
  [{ privacy, siteMetrics: 'noised' }, false, true, false],
  [{ privacy, siteMetrics: 'shared' }, true, true, true],
])('with %j exact metrics leave a site: %s, any figure does: %s, and that is a leak: %s', (raw, ...expected) => {
  expect([sharesMetrics(raw), poolsMetrics(raw), whyMetricsLeak(raw, 'training') !== undefined]).toEqual(expected);
});

test('only dp-sgd on rows that Orrery reads gets a noised score by default', () => {
  const section = { dataset: 'sites', sites: { columns: { age: 'number' } }, privacy };
  const changes = [
    {},
    { siteMetrics: 'local' },
    { privacy: { mechanism: 'dp-fedavg' } },
    { sites: {} },
    { statistics: 'auc' },
  ];
  const defaults = changes.map((change) => withDefaultScore({ ...section, ...change }).siteMetrics);
  expect(defaults).toEqual(['noised', 'local', undefined, undefined, undefined]);
});

test('a model is under all recorded terms, except those that began with it', () => {
  const periods = [
    { terms: null, since: '' },
    { terms: 'strict', since: 'first' },
    { terms: 'strict', since: 'second' },
    { terms: 'loose', since: 'third' },
  ];
  expect(termsBehind(periods, 'third')).toEqual([null, 'strict']);
  expect(termsBehind(periods, 'fourth')).toEqual([null, 'strict', 'loose']);
});

test('two models with as many parameters have different tensors if their shapes differ', () => {
  const model = { name: 'softmax', inputs: 2, classes: 4 };
  expect([model, { ...model, inputs: 3, classes: 3 }].map((other) => haveSameTensors(model, other))).toEqual([
    true,
    false,
  ]);
});
