/** Flat FedAvg in a user's own roles gives the weights of the built-in rounds, bit for bit, also under attack. */
import { expect, test } from 'vitest';
import { forgeryKinds } from '../../../../src/actors/learning/adversaries/forgery-kinds.ts';
import { aggregationRuleNames } from '../../../../src/ml/rules/aggregation-rule.ts';
import { distanceOf, modelOf, resultOf, runBuiltIn, runFlat, weightsOf } from './runs.ts';

test.each([
  {},
  { model: 'mlp', hidden: 8, partition: 'dirichlet', seed: 7 },
  { model: { layers: ['dense 5', 'relu', 'dense 3'] }, optimizer: 'adam', weightDecay: 0.01, rateSchedule: 'cosine' },
  { localEpochs: 1, batch: 4, rate: 0.05, momentum: 0 },
  { aggregate: 'median', byzantine: 1, preAggregate: 'bucketing' },
  { dataset: 'digits', model: 'bowl', dimensions: 20 },
  ...aggregationRuleNames.filter((name) => name !== 'mean').map((aggregate) => ({ aggregate, byzantine: 1 })),
])('with %j', async (training) => {
  const [own, builtIn] = [await runFlat({ training }), await runBuiltIn({ training })];
  expect([own.verdict, builtIn.verdict]).toEqual(['pass', 'pass']);
  expect(modelOf(own)).toBe(modelOf(builtIn));
  expect(own.measures['accuracy']).toBe(builtIn.measures['accuracy']);
});

test('another setting gives other weights, so the comparison can fail', async () => {
  expect(modelOf(await runFlat({ training: { rate: 0.05 } }))).not.toBe(modelOf(await runBuiltIn()));
});

test('the result states the same figures and the same shares', async () => {
  const training = { partition: 'dirichlet', alpha: 2 };
  const [own, builtIn] = [resultOf(await runFlat({ training })), resultOf(await runBuiltIn({ training }))];
  expect(own.evaluation).toEqual(builtIn.evaluation);
  expect(own.sites).toEqual(
    builtIn.sites.map(({ site, rounds, share }) => ({
      site: site.replace('worker', 'device'),
      rounds,
      share: expect.closeTo(share, 12),
    })),
  );
  expect(new Set(own.sites.map(({ share }) => share)).size).toBeGreaterThan(3);
});

const training = { aggregate: 'trimmed-mean', byzantine: 2 };
const attacks = [...forgeryKinds.map(({ name }) => name), 'label-flip', 'stale-replay'];

// The built-in round never closes without the updates that it refuses, since it waits for every worker here.
test.each(attacks.filter((name) => name !== 'non-finite'))('under the attack %s', async (as) => {
  const entry = { who: '0..1', as };
  const own = await runFlat({ training, wrap: { device: entry } });
  expect(own.verdict).toBe('pass');
  expect(modelOf(own)).toBe(modelOf(await runBuiltIn({ training, wrap: { worker: entry } })));
  expect(modelOf(own)).not.toBe(modelOf(await runFlat({ training })));
});

test.each([undefined, 'sign-flip', 'zero', 'ipm', 'alie', 'min-max', 'optimal-ipm', 'label-flip'])(
  'whole models on the wire give the same weights up to rounding, under the attack %s',
  async (as) => {
    const words = { training, ...(as && { wrap: { device: { who: '0..1', as } } }) };
    const ofModels = await runFlat({ ...words, flat: { sendsModels: true } });
    expect(ofModels.verdict).toBe('pass');
    expect(distanceOf(weightsOf(ofModels), weightsOf(await runFlat(words)))).toBeLessThan(1e-5);
  },
);
