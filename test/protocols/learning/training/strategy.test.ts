import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { largestModel, largestState } from '../../../../src/protocols/learning/training/blob-sizes.ts';
import {
  mergeFields,
  strategyAdvice,
  strategyModules,
  updateFields,
} from '../../../../src/protocols/learning/training/strategy.ts';
import { onTable, Rounds } from '../../../ml/strategies/rounds.ts';

test('without its words, tasks are told of no strategy', () => {
  const { options } = new Rounds({});
  expect({ ...mergeFields(options, { round: 1, state: null }), ...updateFields(options) }).toEqual({});
});

test('a strategy gets its defaults, the samples of all workers, the rate of the round and room for its blobs', () => {
  const { options } = new Rounds({ ...onTable, strategy: 'scaffold', serverRateSchedule: 'linear' });
  expect(mergeFields(options, { round: 11, state: null })).toMatchObject({
    serverRate: 0.5,
    strategy: { samples: 48, options: { repair: 0 } },
  });
  const config = { training: options } as unknown as ValueMap;
  expect([largestModel(config), largestState(config)]).toEqual([2 * 27 * 4, 27 * 4]);
});

test("a scenario's own name goes before a built-in one", () => {
  const words = { strategies: { fedprox: './other.ts' }, strategy: { name: 'fedprox', b: 3 } };
  expect(strategyModules(words)).toEqual(['./other.ts']);
  expect(new Rounds(words, { options: { a: 1, b: 2 } }).options.strategy!.options).toEqual({ a: 1, b: 3 });
});

test.each<[object, string]>([
  [{ strategy: 'FedAdam' }, 'did you mean fedadam?'],
  [{ strategy: 'mine.py' }, 'write trainer: python3 mine.py and strategy: trainer'],
  [{ strategy: 'trainer' }, 'no trainer defines a strategy'],
  [{ strategy: { mu: 1 } }, 'a strategy needs its name'],
  [{ strategy: { name: 'fedprox', lambda: 1 } }, 'strategy fedprox has no option "lambda": expected mu'],
  [{ strategy: { name: 'fedadam', beta1: 2 } }, 'beta1 of strategy fedadam is 2: expected a number from 0 up to 1'],
  [{ strategy: 'scaffold', optimizer: 'adam' }, 'works only with optimizer: sgd'],
  [{ ...onTable, strategy: 'fedbn' }, 'finds no layer to keep personal among layer1.bias'],
  [{ ...onTable, personal: ['head'] }, 'no layer or tensor "head": expected layer1, layer2'],
  [{ rateSchedule: 'step' }, 'write { name: step, factor: NUMBER, every: NUMBER }'],
  [{ serverRateSchedule: { name: 'cosine', every: 2 } }, 'has no key "every": expected to, rounds, warmup'],
  [{ clientTest: '100%' }, 'leaves nothing to train on'],
  [{ clientTest: '20%' }, 'the quadratic model has no data'],
])('%o is refused', (words, message) => {
  expect(() => new Rounds(words)).toThrow(message);
});

test.each<[unknown, string]>([
  [() => 1, 'its default export is a function'],
  [{ aggregate: () => 1 }, '"aggregate" is not part of a strategy'],
  [{ broadcast: 'c' }, 'broadcast is "c"; expected one of the names in serverState'],
  [{ personal: () => JSON.parse('') }, 'personal threw SyntaxError'],
])('the definition %o is refused where its file is named', (own, words) => {
  const refusal = { path: ['strategies', 'mine'], message: expect.stringContaining(words) };
  expect(() => new Rounds({}, own)).toThrow(expect.objectContaining(refusal));
});

test('words that do less than they seem to get advice', () => {
  expect(strategyAdvice({ strategies: { mine: './mine.ts' }, clientTest: 0.2, personal: ['fc'] })).toHaveLength(2);
  expect(strategyAdvice({ clientTest: 0.2 })).toHaveLength(1);
  expect(strategyAdvice({ strategy: 'fedbn', clientTest: 0.2, clientMetrics: true })).toEqual([]);
});
