/**
 * fast-check arbitraries for the messages of a protocol: valid messages, and *hostile* messages that are almost valid.
 *
 * A valid message passes the check that every receiver makes. A hostile message fails it, so that the host refuses the
 * message before it reaches an actor. The test decides who sends them, and when.
 */
import type * as FastCheck from 'fast-check';
import type { ProtocolDefinition } from '../authoring/protocols/define.ts';
import type { MessageDefinition } from '../authoring/protocols/message-definitions.ts';
import { assert } from '../kernel/assert.ts';
import type { Message } from '../kernel/contract.ts';
import { fc } from './fast-check.ts';
import { nearMissesOf } from './hostile-values.ts';
import { valuesOf } from './schema-arbitrary.ts';

/** Narrows the messages that `messagesOf` draws. */
export interface MessageChoice {
  /** The kinds to draw; by default all kinds of the protocol. */
  readonly kinds?: readonly string[];
  /** Arbitraries that replace the derived arbitraries of some fields, for example to draw the ids of existing nodes. */
  readonly fields?: Readonly<Record<string, FastCheck.Arbitrary<unknown>>>;
}

/**
 * Messages that the protocol allows. The arbitrary of a field must satisfy the schema.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { actorHarness, messagesOf } from 'orrery/testing';
 * import { ping, ponger } from './ping.ts';
 *
 * const actor = actorHarness(ponger);
 * const pings = messagesOf(ping, { kinds: ['Ping'] });
 * await fc.assert(fc.property(pings, (message) => actor.hear('pinger-00', message).sent.length === 1));
 * ```
 */
export function messagesOf(protocol: ProtocolDefinition, choice: MessageChoice = {}): FastCheck.Arbitrary<Message> {
  return fc.oneof(
    ...selectDefinitions(protocol, choice).map((definition) => messagesOfKind(definition, choice.fields ?? {})),
  );
}

function messagesOfKind(
  definition: MessageDefinition,
  fields: NonNullable<MessageChoice['fields']>,
): FastCheck.Arbitrary<Message> {
  const derived = valuesOf(definition.schema) as unknown as FastCheck.Arbitrary<Message>;
  const replacedFields = Object.entries(fields).filter(([name]) => definition.fields.has(name));
  if (replacedFields.length === 0) return derived;
  return fc.tuple(derived, fc.record(Object.fromEntries(replacedFields))).map(([message, given]) => {
    const completed = { ...message, ...given } as Message;
    const refused = () => `a given field of ${definition.kind} is outside of its schema: ${JSON.stringify(given)}`;
    assert(definition.accepts(completed), refused);
    return completed;
  });
}

/**
 * Messages that have one of the protocol's kinds, but violate the schema of that kind.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { actorHarness, hostileMessagesOf } from 'orrery/testing';
 * import { ping, ponger } from './ping.ts';
 *
 * const actor = actorHarness(ponger);
 * const hostile = hostileMessagesOf(ping);
 * await fc.assert(fc.property(hostile, (message) => actor.hear('pinger-00', message).sent.length === 0));
 * ```
 */
export function hostileMessagesOf(
  protocol: ProtocolDefinition,
  choice: Pick<MessageChoice, 'kinds'> = {},
): FastCheck.Arbitrary<Message> {
  return fc.oneof(
    ...selectDefinitions(protocol, choice).map((definition) => {
      const nearMisses = nearMissesOf(definition.schema.ast) as FastCheck.Arbitrary<unknown>;
      return nearMisses.filter(
        (value): value is Message => hasKind(value, definition.kind) && !definition.accepts(value),
      );
    }),
  );
}

/** A frame without a kind is not a message: worlds drop it before any node handles it. */
const hasKind = (value: unknown, kind: string): boolean =>
  typeof value === 'object' && value !== null && (value as { kind?: unknown }).kind === kind;

function selectDefinitions(
  { name, messages }: ProtocolDefinition,
  { kinds }: Pick<MessageChoice, 'kinds'>,
): readonly MessageDefinition[] {
  const wanted = kinds === undefined ? messages : messages.filter(({ kind }) => kinds.includes(kind));
  const describeNoMatch = () =>
    `the protocol ${name} has no such message; it has ${messages.map(({ kind }) => kind).join(', ')}`;
  assert(wanted.length > 0, describeNoMatch);
  return wanted;
}
