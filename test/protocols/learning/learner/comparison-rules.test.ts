/** When a site compares a model with one of its own, and which figures of that comparison leave it. */
import { expect, test } from 'vitest';
import {
  addReleasedFigures,
  isComparisonDue,
  listReleasedFigures,
  whyNoComparison,
} from '../../../../src/protocols/learning/learner/comparison.ts';
import {
  faultOfModelName,
  findModelCode,
  hasModel,
} from '../../../../src/protocols/learning/learner/installed-models.ts';

const rows = { blob: 'rows', bytes: 1_000 };
const site = { train: rows, test: rows };
const model = { name: 'softmax', inputs: 2, classes: 2 };
const options = { trainAlone: 'auto', rounds: 5, sites: {}, site, model };

test('only the model of the last round is compared', () => {
  expect([4, 5].map((round) => isComparisonDue(options, round))).toEqual([false, true]);
});

test.each([
  { trainAlone: 'never' },
  { trainAlone: undefined },
  { sites: undefined },
  { site: { refused: 'no rows' } },
  { site: { ...site, train: null } },
  { site: { ...site, test: null } },
  { resumed: {}, trainAlone: 'always' },
  { model: { name: 'statistics' } },
  { model: { name: 'process', plan: {} }, trainAlone: 'always' },
])('no comparison is due with %j', (keys) => {
  expect(isComparisonDue({ ...options, ...keys }, 5)).toBe(false);
});

test('a costly model is compared only on request', () => {
  const costly = {
    ...options,
    model: { ...model, name: 'mlp', hidden: 10_000 },
    site: { ...site, train: { bytes: 1e9 } },
  };
  expect(whyNoComparison(costly)).toContain('costly');
  expect(whyNoComparison({ ...costly, trainAlone: 'always' })).toBeUndefined();
});

const policy = { metrics: ['loss', 'alone.loss', 'alone.auc', 'alone.calibrationError'] };

test.each([
  [{}, []],
  [{ policy }, ['alone.loss']],
  [{ policy, site: { ...site, releasesClasses: true } }, ['alone.loss', 'alone.auc']],
  [{ policy, privacy: {} }, []],
  [{ policy, siteMetrics: 'local' }, []],
  [{ policy, siteMetrics: 'noised' }, []],
])('with %j a site releases %j of its own model', (keys, released) => {
  expect(listReleasedFigures({ ...options, ...keys })).toEqual(released);
});

test('an evaluation gains only the released figures of the model alone', () => {
  const figures = { alone: { loss: 0.5, accuracy: 0.6, auc: 0.7 }, federated: { loss: 0.1 } };
  const result = { metrics: { f1: 0.9 }, comparison: { figures } };
  expect(addReleasedFigures({ ...options, policy }, result).metrics).toEqual({ f1: 0.9, 'alone.loss': 0.5 });
  expect(addReleasedFigures(options, result).metrics).toEqual({ f1: 0.9 });
});

test("a stranger's order reaches only code that the owner has installed", () => {
  const installed = { models: { own: 'own-id' }, trainer: 'python t.py' };
  const names = ['own', 'trainer', 'mlp', 'other.ts', 'constructor'];
  expect(names.map((name) => findModelCode(installed, name))).toEqual(['own-id', 'python t.py', null, null, null]);
  expect(names.filter((name) => hasModel(installed, name))).toEqual(['own', 'trainer', 'mlp']);
  expect(names.filter((name) => hasModel({}, name))).toEqual(['mlp']);
  const candidates = ['a'.repeat(32), 'a'.repeat(33), 'mlp', 'trainer', '../a', 'a/b'];
  expect(candidates.filter((name) => faultOfModelName(name) === undefined)).toEqual(['a'.repeat(32)]);
});
