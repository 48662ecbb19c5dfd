/** A mistake in a user's model is told apart from one in the role. */
import { sequentialModel } from 'orrery';
import { expect, test } from 'vitest';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { timelineLines } from '../../../src/kernel/verdicts/call-timeline.ts';
import { evaluationOf, findingOf, inTurn, store } from './histories.ts';

type Data = Map<string, string | null>;

/** Its `delete` clears all keys, so its partition is wrong. */
function judge(calls: readonly (readonly [name: string, input: ValueMap, result: Value])[], outer?: Data) {
  const model = sequentialModel(store, {
    state: new Map<string, string | null>(),
    partition: ({ key }) => key,
    apply: {
      put: ({ key, value }, data) => void (outer ?? data).set(key, value),
      get: ({ key }, data) => (outer ?? data).get(key) ?? null,
      delete: (_input, data) => data.clear(),
    },
  });
  return findingOf(inTurn(...calls), evaluationOf({ model, ignore: ['cas'] }))!;
}

const put = (value: string, key = 'a') => ['put', { key, value }, null] as const;
const get = (result: string | null, key = 'a') => ['get', { key }, result] as const;

test('a violation names its partition, and suspects it if the whole history has an order', () => {
  expect(judge([put('x'), ['delete', { key: 'b' }, null], get(null)]).message).toMatch(/"a" was judged.*suspect/u);
  expect(judge([put('x'), put('y', 'b'), get(null)]).message).toContain('partition "a" was judged: ');
  expect(judge([put('x'), get(null)]).message).not.toContain('partition');
});

test('a model with data outside its state is reported in place of a violation', () => {
  const words = 'for the same state and input';
  expect(judge([put('x'), get('x'), put('y'), get('y')], new Map()).message).toContain(words);
  expect(judge([get(null), put('x')], new Map([['a', 'old']])).message).toContain(words);
});

test('a long call and its long result are shortened separately', () => {
  const line = timelineLines(judge([get('r'.repeat(50), 'k'.repeat(50))]).timeline).at(-1);
  expect(line).toMatch(/get\("k+…k+"\) → "r+…r+" ✗$/u);
});
