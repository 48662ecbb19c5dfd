/** Rich values in JSON and YAML, as their schemas guide them. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { fromJsonForm, toJsonForm } from '../../../../src/authoring/protocols/schemas/json-form.ts';

const ByText = Schema.ReadonlyMap(Schema.String, Schema.BigInt);
const ByNumber = Schema.ReadonlyMap(Schema.Int, Schema.ReadonlySet(Schema.String));
const Floats = Schema.instanceOf(Float32Array);
const Variant = Schema.Union([
  Schema.Struct({ type: Schema.Literal('text'), value: Schema.String }),
  Schema.Struct({ type: Schema.Literal('sum'), value: Schema.optionalKey(Schema.BigInt) }),
]);

test.each<[Schema.Top, unknown, unknown]>([
  [ByText, new Map([['a', 2n ** 70n]]), { a: '1180591620717411303424' }],
  [ByText, new Map([['__proto__', 1n]]), JSON.parse('{"__proto__":"1"}')],
  [Schema.NullOr(ByNumber), new Map([[1, new Set(['x'])]]), [[1, ['x']]]],
  [Floats.check(Schema.isMinLength(1)), Float32Array.of(0.5), [0.5]],
  [Schema.instanceOf(BigInt64Array), BigInt64Array.of(-1n), ['-1']],
  [Schema.Tuple([Schema.String, Schema.BigInt]), ['1', 1n], ['1', '1']],
  [Schema.Record(Schema.String, Schema.Array(Schema.BigInt)), { a: [1n] }, { a: ['1'] }],
  [Variant, { type: 'sum', value: 1n }, { type: 'sum', value: '1' }],
  [Variant, { type: 'text', value: '1' }, { type: 'text', value: '1' }],
])('a rich value and its JSON form give each other: %#', (schema, rich, json) => {
  expect(toJsonForm(schema, rich)).toEqual(json);
  expect(fromJsonForm(schema, json)).toEqual(rich);
  expect(fromJsonForm(schema, rich)).toEqual(rich);
});

test('a Map is read from either form, and a BigInt from a number', () => {
  expect(fromJsonForm(ByText, [['a', 1]])).toEqual(new Map([['a', 1n]]));
  expect(fromJsonForm(ByNumber, { 7: [] })).toEqual(new Map([[7, new Set()]]));
});

test.each<[Schema.Top, unknown]>([
  [Schema.BigInt, 2 ** 53],
  [Schema.BigInt, '0x10'],
  [Schema.instanceOf(Int8Array), [128]],
  [Schema.instanceOf(Int32Array), [1.5]],
  [Floats, [1e300]],
  [Floats, ['1']],
  [ByText, [['a']]],
])('what would lose its meaning is left for the schema to refuse: %#', (schema, json) => {
  expect(fromJsonForm(schema, json)).toBe(json);
});
