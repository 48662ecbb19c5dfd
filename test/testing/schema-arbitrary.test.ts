import { fc } from '@fast-check/vitest';
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import { ringMember } from '../../examples/ring/ring.ts';
import { builtinRoles } from '../../src/actors/registry.ts';
import { defineProtocol } from '../../src/authoring/protocols/define.ts';
import {
  CountSchema,
  defineMessage,
  DigestSchema,
  NodeIdSchema,
} from '../../src/authoring/protocols/message-definitions.ts';
import { decode, encode, type Value } from '../../src/kernel/codec.ts';
import { checkProperty } from '../../src/testing/check-property.ts';
import { nearMissesOf } from '../../src/testing/hostile-values.ts';
import { hostileMessagesOf, messagesOf } from '../../src/testing/message-arbitrary.ts';
import { valuesOf } from '../../src/testing/schema-arbitrary.ts';
import { Reading, TreeSchema, type Tree } from '../support/values/any-schema.ts';

const schemas: Readonly<Record<string, Schema.Top>> = {
  text: Schema.String.check(Schema.isMinLength(2), Schema.isMaxLength(4)),
  pattern: NodeIdSchema,
  digest: DigestSchema,
  count: CountSchema,
  'bounded number': Schema.Finite.check(Schema.isGreaterThan(0), Schema.isLessThanOrEqualTo(1)),
  'bounded integer': Schema.Int.check(Schema.isBetween({ minimum: -3, maximum: 5 })),
  'any number': Schema.Number,
  multiple: Schema.Int.check(Schema.isMultipleOf(4)),
  bigint: Schema.BigInt.check(Schema.isGreaterThanBigInt(5n)),
  bytes: Schema.Uint8Array,
  literals: Schema.Literals(['a', 'b']),
  nullable: Schema.NullOr(Schema.Boolean),
  tuple: Schema.Tuple([Schema.Int, Schema.optionalKey(Schema.String), Schema.optionalKey(Schema.Boolean)]),
  'tuple with rest': Schema.TupleWithRest(Schema.Tuple([Schema.Int]), [Schema.String, Schema.Boolean]),
  'bounded list': Schema.Array(Schema.Int).check(Schema.isMinLength(1), Schema.isMaxLength(3)),
  struct: Schema.Struct({ a: Schema.String, b: Schema.optionalKey(Schema.Int) }),
  record: Schema.Record(Schema.String, Schema.Finite),
  'struct with record': Schema.StructWithRest(Schema.Struct({ a: Schema.Int }), [
    Schema.Record(Schema.String, Schema.Int),
  ]),
  recursive: TreeSchema,
  'template literal': Schema.TemplateLiteral(['round-', Schema.Int]),
  date: Schema.Date,
  class: Reading,
  unknown: Schema.Unknown,
};

describe('values of a schema', () => {
  it.each(Object.keys(schemas))('satisfy it: %s', async (name) => {
    const is = Schema.is(schemas[name]! as Schema.Codec<unknown>);
    await fc.assert(
      fc.property(valuesOf(schemas[name]!), (value) => {
        expect(is(value)).toBe(true);
      }),
    );
  });

  it('reach the bounds of the schema', async () => {
    const drawn = await fc.sample(valuesOf(schemas['bounded integer']!), { numRuns: 500, seed: 1 });
    expect([...new Set(drawn)].sort((a, b) => Number(a) - Number(b))).toEqual([-3, -2, -1, 0, 1, 2, 3, 4, 5]);
    const optional = (await fc.sample(valuesOf(schemas['struct']!), { numRuns: 200, seed: 1 })) as object[];
    expect(new Set(optional.map((value) => 'b' in value))).toEqual(new Set([true, false]));
  });

  it('shrink to small ones that the schema still allows', async () => {
    const failing = async (schema: Schema.Top, passes: (value: never) => boolean) =>
      (
        await checkProperty(
          fc.property(valuesOf(schema), (value) => passes(value as never)),
          { numRuns: 1_000 },
        )
      ).counterexample?.[0];
    expect(await failing(CountSchema, (count: number) => count < 7)).toBe(7);
    expect(await failing(schemas['bounded list']!, (list: number[]) => list.length < 2)).toHaveLength(2);
    const tree = (await failing(
      TreeSchema as unknown as Schema.Top,
      (value: Tree) => value.children.length === 0,
    )) as Tree;
    expect(tree).toEqual({ value: 0, children: [{ value: 0, children: [] }] });
  });

  it('stand within what a filter of ones own says of itself', async () => {
    const ofLength = (length: number, annotations: Schema.Annotations.Filter = {}) =>
      Schema.Uint8Array.check(Schema.makeFilter((bytes: Uint8Array) => bytes.length === length, annotations));
    const told = ofLength(64, { arbitraryConstraint: { minLength: 64, maxLength: 64 } });
    expect((await fc.sample(valuesOf(told), { numRuns: 3 })).every((bytes) => bytes.length === 64)).toBe(true);
    await expect(async () => await fc.sample(valuesOf(ofLength(5_000)), { numRuns: 1 })).rejects.toThrow(
      /refused 20000 drawn values .* arbitraryConstraint/u,
    );
  });
});

const protocol = defineProtocol({
  name: 'voting',
  about: 'Votes.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'all', byzantine: 'all' },
  messages: [
    defineMessage('VoteAsked', { term: CountSchema, candidate: NodeIdSchema }, ['term']),
    defineMessage(
      'VoteGiven',
      {
        term: CountSchema,
        granted: Schema.Boolean,
        log: Schema.Array(Schema.Int).check(Schema.isMaxLength(4)),
      },
      ['term'],
    ),
  ],
  records: {},
  invariants: [],
  phrases: [],
  measures: [],
});
const accepts = (message: { kind: string }) =>
  protocol.messages.find(({ kind }) => kind === message.kind)!.accepts(message);

describe('messages of a protocol', () => {
  it('are of every kind, and such as receivers accept', async () => {
    await fc.assert(
      fc.property(messagesOf(protocol), (message) => {
        expect(accepts(message)).toBe(true);
      }),
    );
    const kinds = (await fc.sample(messagesOf(protocol), { numRuns: 100, seed: 1 })).map(({ kind }) => kind);
    expect(new Set(kinds)).toEqual(new Set(['VoteAsked', 'VoteGiven']));
  });

  it('take a field from the caller, who keeps to the schema', async () => {
    const fields = { candidate: fc.constantFrom('member-00', 'member-01') };
    await fc.assert(
      fc.property(messagesOf(protocol, { kinds: ['VoteAsked'], fields }), (message) => {
        expect(['member-00', 'member-01']).toContain(message['candidate']);
      }),
    );
    await expect(
      async () =>
        await fc.sample(messagesOf(protocol, { kinds: ['VoteAsked'], fields: { candidate: fc.constant('nobody') } })),
    ).rejects.toThrow(/candidate.*outside of its schema|outside of its schema/u);
    expect(() => messagesOf(protocol, { kinds: ['Vote'] })).toThrow(
      /has no such message; it has VoteAsked, VoteGiven/u,
    );
  });

  it('are drawn for every protocol that ships', async () => {
    for (const shipped of new Set([...builtinRoles, ringMember].flatMap(({ protocols }) => protocols))) {
      if (shipped.messages.length === 0) continue;
      const of = (message: { kind: string }) =>
        shipped.messages.find(({ kind }) => kind === message.kind)!.accepts(message);
      await fc.assert(
        fc.property(messagesOf(shipped), (message) => of(message)),
        { numRuns: 8 },
      );
      await fc.assert(
        fc.property(hostileMessagesOf(shipped), (message) => !of(message)),
        { numRuns: 8 },
      );
    }
  });

  it('are hostile by little: they travel, have a kind, and no receiver accepts them', async () => {
    await fc.assert(
      fc.property(hostileMessagesOf(protocol), (message) => {
        expect(accepts(message)).toBe(false);
        expect(decode(encode(message))).toEqual(message);
      }),
    );
    const hostile = await fc.sample(hostileMessagesOf(protocol, { kinds: ['VoteGiven'] }), { numRuns: 2_000, seed: 1 });
    expect(hostile.some((message) => message['term'] === -1)).toBe(true);
    expect(hostile.some((message) => Array.isArray(message['log']) && message['log'].length === 5)).toBe(true);
    expect(hostile.some((message) => 'unknownField' in message)).toBe(true);
    expect(hostile.some((message) => !('granted' in message))).toBe(true);
  });
});

describe('near misses', () => {
  it('travel whatever the schema is', async () => {
    for (const schema of Object.values(schemas)) {
      await fc.assert(
        fc.property(nearMissesOf(schema.ast), (value: Value) => {
          // Not the values themselves are compared: -0 arrives as 0.
          expect(encode(decode(encode(value))!)).toEqual(encode(value));
        }),
        { numRuns: 20 },
      );
    }
  });
});
