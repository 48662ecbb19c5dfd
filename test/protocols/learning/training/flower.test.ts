/** What a Flower strategy may see, and which sections do not fit Flower. */
import { expect, test } from 'vitest';
import {
  commandOfTrainer,
  flowerOpening,
  flowerStrategy,
  flowerStrategyName,
} from '../../../../src/protocols/learning/training/flower.ts';

const section = { trainer: 'flower:client_app:app', aggregate: 'mean', strategy: 'flower:FedAdam' };
const open = (keys, others) =>
  flowerOpening({ ...section, ...keys }, { workers: 3, readsItself: true, isResumed: false, ...others });

test.each([
  [{}, 'notes'],
  [{ siteMetrics: 'local' }, 'updates'],
  [{ compression: 'int8' }, 'updates'],
  [{ aggregate: 'median' }, 'aggregate'],
  [{ preAggregate: 'bucketing' }, 'aggregate'],
  [{ secureAggregation: {} }, 'aggregate'],
  [{ privacy: {} }, 'aggregate'],
])('under %j a strategy gets only the %s', (keys, given) => {
  expect(flowerStrategy('flower:FedAdam', { ...section, ...keys }).process).toBe(given);
  expect(open(keys)).toMatchObject({
    getsEach: given !== 'aggregate',
    sharesMetrics: given === 'notes',
    isPrivate: 'privacy' in keys,
  });
});

test.each([
  { trainer: 'python a.py' },
  { serverRate: 0 },
  { serverRateSchedule: 'cosine' },
  { personal: [] },
  { aggregate: 'centered-clipping' },
])('a Flower strategy is refused beside %j', (keys) => {
  expect(() => flowerStrategy('flower:FedAdam', { ...section, ...keys })).toThrow('Flower strategy');
});

test('only a module or a script under the project becomes a command', () => {
  for (const trainer of ['flower:a.b:c', 'flower:a/b.py']) {
    expect(commandOfTrainer(trainer)).toContain(`.flower ${trainer}`);
  }
  for (const trainer of ['flower:a:b;c', 'flower:../b.py', 'flower:/b.py', 'flower:$a:b', 'a;flower:a:b', 'flower:a']) {
    expect(commandOfTrainer(trainer)).toBe(trainer);
    expect(() => open({ trainer })).toThrow('expected flower:MODULE');
  }
});

test('a Flower client reads its own data, and adds the terms of no built-in strategy', () => {
  expect(() => open({}, { readsItself: false })).toThrow('its own data');
  expect(() => open({ strategy: 'fedprox' })).toThrow('does not add');
  expect(() => open({ strategy: 'flower:a b' })).toThrow('expected a strategy');
  expect(open({ strategy: 'flower:a:b' }).strategy).toBe('a:b');
  expect(['fedavg', { name: 'flower:A' }, undefined].map((strategy) => flowerStrategyName({ strategy }))).toEqual([
    undefined,
    'flower:A',
    undefined,
  ]);
});

test("the opening has the strategy's options and the earlier tensors in order", () => {
  const earlier = { b: { dtype: 'I64', shape: [] }, __metadata__: {}, a: { dtype: 'BF16', shape: [2] } };
  expect(open({ rounds: 7, strategy: { name: 'flower:FedAdam', eta: 2 } }, { earlier, isResumed: true })).toMatchObject(
    {
      rounds: 7,
      isResumed: true,
      strategy: 'FedAdam',
      options: { eta: 2 },
      start: [
        { name: 'a', shape: [2], isInteger: false },
        { name: 'b', shape: [], isInteger: true },
      ],
    },
  );
  expect(open({ strategy: undefined })).toEqual({
    workers: 3,
    isResumed: false,
    rounds: 1,
    isPrivate: false,
    choosesAggregation: false,
    getsEach: false,
    sharesMetrics: false,
  });
  expect(open({ strategy: undefined, aggregate: 'median' }).choosesAggregation).toBe(true);
  expect(open({ strategy: 'fedavg' }).choosesAggregation).toBe(true);
});
