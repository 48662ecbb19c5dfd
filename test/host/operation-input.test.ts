/** Every bad input of an operation is declined with its field named. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { Count, withDefault } from 'orrery';
import { expect, it } from 'vitest';
import { judgeInput } from '../../src/host/operation-input.ts';
import { decode, encode } from '../../src/kernel/codec.ts';
import { limits } from '../../src/kernel/limits.ts';

const input = Schema.Struct({
  key: Schema.String,
  tags: Schema.optionalKey(Schema.Array(Schema.Struct({ name: Schema.String }))),
  vector: Schema.optionalKey(Schema.instanceOf(Float64Array)),
  any: Schema.optionalKey(Schema.Unknown),
});
const operations = { put: { about: 'Puts.', changes: true, input, isTyped: true } };
const judge = (fields: object) => judgeInput(operations, 'put', { key: 'a', ...fields });
const nested = (levels: number): unknown => (levels === 0 ? 1 : [nested(levels - 1)]);
const largest = new Uint8Array(limits.inputValueBytesMax);
const cycle: unknown[] = [];
cycle.push(cycle);

it.each<[string, string, string, () => object]>([
  ['key', 'badInput', 'Expected string', () => ({ key: 1 })],
  ['kye', 'badInput', 'has key, tags, vector, any', () => ({ kye: 1 })],
  ['tags[1].name', 'badInput', 'is missing', () => ({ tags: [{ name: '' }, {}] })],
  ['tags[0].more', 'badInput', 'schema', () => ({ tags: [{ name: '', more: 1 }] })],
  ['key', 'badInput', 'surrogate', () => ({ key: '\ud800' })],
  ['any.\ufffd', 'badInput', 'surrogate', () => ({ any: { '\ud800': 1 } })],
  ['any.__proto__', 'badInput', 'reserves', () => ({ any: JSON.parse('{"__proto__":1}') })],
  ['any[0]', 'badInput', 'finite', () => ({ any: [Infinity] })],
  ['vector[1]', 'badInput', 'finite', () => ({ vector: Float64Array.of(1, NaN) })],
  ['vector', 'tooLarge', '16,777,224 bytes', () => ({ vector: Array(largest.length / 8 + 1).fill(0) })],
  ['any', 'badInput', 'a Date', () => ({ any: new Date(0) })],
  ['any', 'badInput', 'nests', () => ({ any: nested(limits.inputDepthMax) })],
  ['any', 'badInput', 'nests', () => ({ any: cycle })],
  ['any', 'badInput', 'nests', () => ({ any: new Map([[1, nested(limits.inputDepthMax - 3)]]) })],
  ['key', 'tooLarge', '16,777,217 bytes', () => ({ key: `${'x'.repeat(largest.length - 1)}é` })],
  ['any[3]', 'tooLarge', '64 MiB', () => ({ any: [largest, largest, largest, largest] })],
  ['any', 'tooLarge', 'values', () => ({ any: Array(limits.inputItemsMax).fill(null) })],
])('%s is declined as %s: %s', (field, declined, words, fields) => {
  expect(judge(fields())).toEqual({ declined, field, message: expect.stringContaining(words) });
});

it('an input at the limits is accepted', () => {
  for (const any of [largest, nested(limits.inputDepthMax - 1)]) expect('input' in judge({ any })).toBe(true);
});

it('an operation that is not typed takes 24 levels and any number', () => {
  const put = { about: 'Puts.', changes: true, input };
  const judged = [nested(23), NaN, -Infinity, nested(24)].map((any) => judgeInput({ put }, 'put', { key: 'a', any }));
  expect(judged.map((one) => 'input' in one)).toEqual([true, true, true, false]);
});

it('a field that is left out gets its default', () => {
  const add = { about: 'Adds.', changes: true, input: Schema.Struct({ amount: withDefault(Count, 1) }) };
  const judged = [{}, { amount: undefined }, { amount: 2 }].map((given) => judgeInput({ add }, 'add', given));
  expect(judged).toEqual([1, 1, 2].map((amount) => ({ input: { amount } })));
});

it('an unknown operation and an input that is no object are declined', () => {
  expect(judgeInput(operations, 'constructor', {})).toMatchObject({ declined: 'unknownOperation' });
  expect(judgeInput(operations, 'put', [])).toMatchObject({ declined: 'badInput', field: '' });
});

it('whatever is accepted has canonical bytes, also deep inside a message', async () => {
  const anything = fc.anything({ withBigInt: true, withMap: true, withSet: true, withTypedArray: true });
  await fc.assert(
    fc.property(anything, (any) => {
      const judged = judge({ any });
      if ('field' in judged) return judged.field.startsWith('any');
      return decode(encode([[[[[[[[judged.input]]]]]]]])) !== undefined;
    }),
  );
});

it.each([
  ['digits in quotes', Schema.NullOr(Schema.BigInt), '-5n'],
  ['$bytes', Schema.Uint8Array, new Uint8Array(1)],
  ['list of pairs', Schema.ReadonlyMap(Count, Count), [[1, 2]]],
  ['Expected Int8Array: write a typed array as a list', Schema.instanceOf(Int8Array), [1]],
  ['Expected Float32Array: write', Schema.NullOr(Schema.instanceOf(Float32Array)), [0.5]],
  ['Set as a list', Schema.ReadonlySet(Count), [1]],
])('a refusal says how to write a rich value: %s', (remedy, field, right) => {
  const rich = { put: { ...operations.put, input: Schema.Struct({ field }) } };
  expect(judgeInput(rich, 'put', { field: 'hello' })).toMatchObject({ message: expect.stringContaining(remedy) });
  expect(judgeInput(rich, 'put', { field: right })).toHaveProperty('input');
});
