import { fc } from '@fast-check/vitest';
import * as Schema from 'effect/Schema';
import type { AST } from 'effect/SchemaAST';
import { describe, expect, it } from 'vitest';
import { client as registerClient } from '../../../../examples/abd.ts';
import { counterClient } from '../../../../examples/counter/counter.ts';
import { leaseKeeper } from '../../../../examples/lease/lease.ts';
import { client as paxosClient, paxosServer } from '../../../../examples/paxos.ts';
import { ringMember } from '../../../../examples/ring/ring.ts';
import { builtinRoles } from '../../../../src/actors/registry.ts';
import { CountSchema, NodeIdSchema } from '../../../../src/authoring/protocols/message-definitions.ts';
import { makeValidator } from '../../../../src/authoring/protocols/schemas/acceptance.ts';
import { usesBeforeGeneration } from '../../../../src/kernel/compiling/generated-code.ts';
import { checkProperty } from '../../../../src/testing/check-property.ts';
import { nearMissesOf } from '../../../../src/testing/hostile-values.ts';
import { valuesOf } from '../../../../src/testing/schema-arbitrary.ts';
import { alteredFrom } from '../../../support/values/altered-values.ts';
import { anySchema, smallSchemas } from '../../../support/values/any-schema.ts';

type MessageSchema = Schema.Struct<Schema.Struct.Fields>;

/** What a receiver means by a message: effect's own verdict, and no field that the schema does not name. */
function meantBy(schema: MessageSchema): (value: unknown) => boolean {
  const matches = Schema.is(schema);
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    Object.keys(value).every((name) => Object.hasOwn(schema.fields, name)) &&
    matches(value);
}

/** Whether a value that fits the schema has an undeclared field at any depth. */
function hasUndeclared(ast: AST, value: unknown): boolean {
  const fits = (type: AST): boolean => Schema.is(Schema.make<Schema.Codec<unknown>>(type))(value);
  if (ast._tag === 'Union') return ast.types.filter(fits).every((type) => hasUndeclared(type, value));
  if (ast._tag === 'Arrays') {
    return Array.isArray(value) && value.some((item, at) => hasUndeclared(ast.elements[at] ?? ast.rest[0]!, item));
  }
  if (ast._tag !== 'Objects' || typeof value !== 'object' || value === null) return false;
  const [record] = ast.indexSignatures;
  if (record !== undefined) return Object.values(value).some((item) => hasUndeclared(record.type, item));
  const fields = ast.propertySignatures;
  return (
    Object.keys(value).some((key) => !fields.some(({ name }) => name === key)) ||
    fields.some(({ name, type }) => name in value && hasUndeclared(type, Reflect.get(value, name)))
  );
}

/** Right values, such as just miss, such as are altered somewhere, and anything at all. */
function candidatesFor(schema: MessageSchema): fc.Arbitrary<unknown> {
  const right = valuesOf(schema) as fc.Arbitrary<unknown>;
  const near = nearMissesOf(schema.ast);
  return fc.oneof(
    right,
    near,
    { weight: 4, arbitrary: alteredFrom(right) },
    alteredFrom(near),
    fc.anything({ withNullPrototype: true, withSparseArray: true, withTypedArray: true, withBigInt: true }),
  );
}

/**
 * Holds where both say the same. Where effect itself throws, a message may be refused for another of its faults
 * instead.
 */
function isSameVerdict(
  accepts: (value: unknown) => boolean,
  schema: MessageSchema,
  value: unknown,
  sealed = false,
): boolean {
  const meant = verdictOf(() => meantBy(schema)(value) && !(sealed && hasUndeclared(schema.ast, value)), value);
  const verdict = verdictOf(accepts, value);
  return verdict === meant || (verdict === false && (meant === 'throws' || hasMapAsRecord(schema.ast, value)));
}

/** Effect takes a Map for a record without fields. A receiver refuses it on purpose. */
function hasMapAsRecord(ast: AST, value: unknown): boolean {
  if (ast._tag === 'Union') return ast.types.some((type) => hasMapAsRecord(type, value));
  if (ast._tag === 'Arrays' && Array.isArray(value)) {
    return ast.rest.some((type) => value.some((item) => hasMapAsRecord(type, item)));
  }
  if (ast._tag !== 'Objects' || typeof value !== 'object' || value === null) return false;
  return (
    value instanceof Map ||
    ast.indexSignatures.some(({ type }) => Object.values(value).some((item) => hasMapAsRecord(type, item))) ||
    ast.propertySignatures.some(({ name, type }) => hasMapAsRecord(type, Reflect.get(value, name)))
  );
}

function verdictOf(accepts: (value: unknown) => boolean, value: unknown): boolean | 'throws' {
  try {
    return accepts(value);
  } catch {
    return 'throws';
  }
}

const sameVerdicts = (accepts: (value: unknown) => boolean, schema: MessageSchema, sealed = false) =>
  fc.property(candidatesFor(schema), (value) => isSameVerdict(accepts, schema, value, sealed));

const shipped = [
  ...builtinRoles,
  ringMember,
  counterClient,
  leaseKeeper,
  registerClient,
  paxosClient,
  paxosServer,
].flatMap(({ protocols }) => protocols.flatMap(({ messages }) => messages));
const kinds = [...new Map(shipped.map((definition) => [definition.kind, definition])).values()];

const messageWith = (part: Schema.Top) => Schema.Struct({ kind: Schema.Literal('Any'), part }) as MessageSchema;

describe('what arrives is accepted as effect accepts it', () => {
  it.each(smallSchemas.map((part, index) => [index, part] as const))('by small schema %i', async (_, part) => {
    const schema = messageWith(part);
    await fc.assert(sameVerdicts(makeValidator(schema), schema), { numRuns: 200 });
  });

  it('whatever the schema is, before and after its check is generated', async () => {
    const cases = anySchema.chain((part) => {
      const schema = messageWith(part);
      return fc.tuple(fc.constant(schema), fc.array(candidatesFor(schema), { minLength: 20, maxLength: 20 }));
    });
    await fc.assert(
      fc.property(cases, ([schema, values]) => {
        const accepts = makeValidator(schema);
        const agrees = () => values.every((value) => isSameVerdict(accepts, schema, value));
        const agreesAtFirst = agrees();
        for (let use = 0; use < usesBeforeGeneration; use += 1) accepts(null);
        return agreesAtFirst && agrees();
      }),
      { numRuns: 100 },
    );
  });

  it.each(kinds.map((definition) => [definition.kind, definition] as const))(
    '%s',
    async (_, { accepts, schema, exact }) => {
      await fc.assert(sameVerdicts(accepts, schema, exact), { numRuns: 200 });
    },
  );

  it('where a field has a name that is not like others', () => {
    const round = Symbol('round');
    const part = Schema.Struct({ ['__proto__']: Schema.optionalKey(Schema.Int), [round]: Schema.Int });
    const schema = Schema.Struct({ kind: Schema.Literal('Odd'), part });
    const accepts = makeValidator(schema);
    const odd = (value: unknown, others: object) => ({
      kind: 'Odd',
      part: Object.defineProperty(others, '__proto__', { value, enumerable: true }),
    });
    const without = { kind: 'Odd', part: { [round]: 1 } };
    const values = [odd(1, { [round]: 1 }), odd('1', { [round]: 1 }), odd(1, { [round]: '1' }), odd(1, {}), without];
    expect(values.map(accepts)).toEqual([true, false, false, false, true]);
    expect(values.map(meantBy(schema))).toEqual([true, false, false, false, true]);
  });

  it.each(Object.getOwnPropertyNames(Object.prototype))('where an optional field is named %s', (name) => {
    const schema = messageWith(Schema.Struct({ [name]: Schema.optionalKey(Schema.Int) }));
    const values = [{}, { [name]: 1 }, { [name]: '1' }].map((part) => ({ kind: 'Any', part }));
    expect(values.map(makeValidator(schema))).toEqual([true, true, false]);
    expect(values.map(meantBy(schema))).toEqual([true, true, false]);
  });

  it.each(Object.getOwnPropertyNames(Object.prototype))('where a field named %s is inherited', (name) => {
    const values = [{}, { [name]: 1 }, { [name]: '1' }].map((parent) => Object.create(parent) as unknown);
    const messages = [{}, ...values].map((part) => ({ kind: 'Any', part }));
    for (const field of [Schema.Int, Schema.Unknown, Schema.optionalKey(Schema.Int)]) {
      const schema = messageWith(Schema.Struct({ [name]: field }));
      const accepts = makeValidator(schema);
      const meant = messages.map(meantBy(schema));
      expect(messages.map(accepts)).toEqual(meant);
      for (let use = 0; use < usesBeforeGeneration; use += 1) accepts(null);
      expect(messages.map(accepts)).toEqual(meant);
    }
  });

  it('and a check of its own is only asked about what effect would ask it', () => {
    const json = Schema.String.check(Schema.makeFilter((text) => JSON.parse(text) !== null));
    const forms = [
      Schema.Struct({ text: json, form: Schema.Literal('json') }),
      Schema.Struct({ text: Schema.String, form: Schema.Literal('plain') }),
    ];
    const accepts = makeValidator(Schema.Struct({ kind: Schema.Literal('Said'), said: Schema.Union(forms) }));
    expect(accepts({ kind: 'Said', said: { text: 'no JSON', form: 'plain' } })).toBe(true);
    expect(accepts({ kind: 'Said', said: { text: 'no JSON', form: 'plain' }, more: 0 })).toBe(false);
    expect(accepts({ kind: 'Said', said: { text: '{}', form: 'json' } })).toBe(true);
    expect(() => accepts({ kind: 'Said', said: { text: 'no JSON', form: 'json' } })).toThrow('Type guard');
  });

  const fields = {
    kind: Schema.Literal('Heard'),
    round: CountSchema,
    from: Schema.Array(NodeIdSchema).check(Schema.isMaxLength(3)),
  };
  it.each<[string, (value: unknown) => boolean]>([
    ['a field that nobody named', Schema.is(Schema.Struct(fields))],
    ['a number below its bound', makeValidator(Schema.Struct({ ...fields, round: Schema.Int }))],
    [
      'a part of a number',
      makeValidator(Schema.Struct({ ...fields, round: Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0)) })),
    ],
    ['an item too many', makeValidator(Schema.Struct({ ...fields, from: Schema.Array(NodeIdSchema) }))],
    [
      'an item of another form',
      makeValidator(Schema.Struct({ ...fields, from: Schema.Array(Schema.String).check(Schema.isMaxLength(3)) })),
    ],
    ['a message without a field', makeValidator(Schema.Struct({ ...fields, round: Schema.optionalKey(CountSchema) }))],
  ])('and these tests would notice if it let through %s', async (_, wrong) => {
    expect((await checkProperty(sameVerdicts(wrong, Schema.Struct(fields)), { numRuns: 5_000 })).failed).toBe(true);
  });
});

it('a filter that throws in a member of a union does so however often the schema was used', () => {
  const Digits = Schema.String.check(Schema.makeFilter((text) => BigInt(text) >= 0n));
  const members = [
    Schema.Struct({ text: Digits, tag: Schema.optionalKey(Schema.Literal('a')) }),
    Schema.Struct({ text: Schema.String, tag: Schema.Literal('b') }),
  ];
  const accepts = makeValidator(messageWith(Schema.Union(members)));
  const message = { kind: 'Any', part: { text: 'x', tag: 'b' } };
  expect(new Set(Array.from({ length: 2 * usesBeforeGeneration }, () => verdictOf(accepts, message)))).toEqual(
    new Set(['throws']),
  );
});
