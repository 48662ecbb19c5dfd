/** Gives a protocol of the long form (`defineProtocol`) the fields and types that handlers need. */
import * as Schema from 'effect/Schema';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { ProtocolDefinition } from '../../protocols/define.ts';
import type { MessageDefinition, TypedMessage } from '../../protocols/message-definitions.ts';
import { checkKeys } from './mistakes.ts';
import type { SchemaFields, Kinds, None, Protocol } from './protocol.ts';

type KindOf<Message> = Message extends { readonly Type: { readonly kind: infer Kind extends string } } ? Kind : string;
type KindsOf<Messages> = {
  [Message in Messages as KindOf<Message>]: Message extends TypedMessage<infer _Kind, infer Own> ? Own : SchemaFields;
};

/** The type of a section as nodes get it. The scenario has checked its value already. */
export const sectionType = <Options>(): Schema.Codec<Options> => Schema.make(Schema.Unknown.ast);

/**
 * Lets `role` and properties use a protocol of `defineProtocol`. `messages` are its messages, which carry their types,
 * and `observations` has the fields of the kinds that handlers make or watch. `options` gives the type of its section,
 * which handlers find in `node.options` under the section's key.
 *
 * @example
 * ```ts
 * import { Count, defineMessage, defineProtocol } from 'orrery';
 * import { typedProtocol } from 'orrery/protocols';
 *
 * const messages = [defineMessage('Beat', { round: Count }, ['round'], { isUrgent: () => true })];
 * const definition = defineProtocol({
 *   name: 'beats',
 *   about: 'Nodes show that they live.',
 *   version: 1,
 *   transport: 'stream',
 *   tolerates: { crash: 'any', byzantine: 'none' },
 *   messages,
 *   records: { missed: 'a beat has not come' },
 *   invariants: [],
 *   phrases: [],
 *   measures: [],
 * });
 * export const beats = typedProtocol(definition, { messages, observations: { missed: { round: Count } } });
 * ```
 */
export function typedProtocol<
  Messages extends MessageDefinition,
  Observations extends Kinds = None,
  Options extends SchemaFields = None,
>(
  definition: ProtocolDefinition,
  types: { readonly messages: readonly Messages[]; readonly observations?: Observations; readonly options?: Options },
): Protocol<Extract<KindsOf<Messages>, Kinds>, Observations, Options>;
export function typedProtocol(
  definition: ProtocolDefinition,
  {
    messages,
    observations = {},
    options = {},
  }: { messages: readonly MessageDefinition[]; observations?: Kinds; options?: SchemaFields },
): Protocol {
  const { name, section, records } = definition;
  const fieldsOf = (list: readonly MessageDefinition[]): Kinds =>
    Object.fromEntries(list.map(({ kind, schema }) => [kind, omitKey(schema.fields, 'kind')]));
  const fields = { messages: fieldsOf(definition.messages), observations, options };
  checkKeys(`the protocol "${name}" has no message`, fieldsOf(messages), Object.keys(fields.messages));
  checkKeys(`the protocol "${name}" has no observation`, observations, Object.keys(records));
  checkKeys(`the protocol "${name}" has no section`, options, section === undefined ? [] : [section.key]);
  // A spread leaves `original` out, because a changed copy is another protocol.
  return Object.freeze(
    Object.defineProperty({ ...definition, fields, nestsOptions: true }, 'original', { value: definition }),
  );
}
