/** All operations of a live peer: those of the role, and those that only a live node has. In JSON, bytes are base64. */
import * as Schema from 'effect/Schema';
import * as AST from 'effect/SchemaAST';
import { chatReceive } from '../../actors/peers/chat-operations.ts';
import type { PeerOperation } from '../../actors/peers/part.ts';
import { operations as ofRole } from '../../actors/peers/peer.ts';
import { CountSchema } from '../../authoring/protocols/message-definitions.ts';
import { described } from '../../authoring/protocols/schemas/quantities.ts';

const shortText = Schema.String.check(Schema.isMaxLength(2_048));
const textOrNull = Schema.NullOr(Schema.String);
const after = (about: string): PeerOperation['input'] =>
  Schema.Struct({ after: described(Schema.optionalKey(CountSchema), about) });
const chat = (chatReceive.result.fields['chats'] as Schema.$Array<PeerOperation['result']>).value;
const invitation = described(
  Schema.optionalKey(shortText),
  'The invitation of the peer, instead of its address and key.',
);

const proxyState = Schema.Struct({
  url: described(textOrNull, 'The proxy, without user name and password.'),
  connections: CountSchema,
  failures: Schema.Record(Schema.String, CountSchema),
  lastFailure: textOrNull,
});

/** The role takes and gives a file as a reference to a blob, and the owner as bytes. */
function withFiles({ fields }: PeerOperation['input']): Schema.Struct.Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => {
      const { ast } = field;
      if (!AST.isObjects(ast) || !ast.propertySignatures.some((property) => property.name === 'blob')) {
        return [name, field];
      }
      const about = String(ast.context?.annotations?.description ?? ast.annotations?.['description'] ?? 'A file.');
      return [name, described(AST.isOptional(ast) ? Schema.optionalKey(Schema.Uint8Array) : Schema.Uint8Array, about)];
    }),
  );
}

/** The owner gives an invitation, from which the operator derives the role's `proof`. */
function inputFieldsOf({ name, input }: PeerOperation): Schema.Struct.Fields {
  if (name !== 'keyExchange.start') return withFiles(input);
  const { proof: _proof, ...fields } = input.fields;
  return { invitation, ...fields };
}

export const operations: readonly PeerOperation[] = [
  ...ofRole.map((one) => ({
    ...one,
    input: Schema.Struct(inputFieldsOf(one)),
    result: Schema.Struct(withFiles(one.result)),
  })),
  {
    name: 'node.status',
    about: 'Shows the invitation and the fingerprint of this node, and a version that changes with its state.',
    input: after('Waits up to 25 s for another version than this one.'),
    result: Schema.Struct({
      invitation: Schema.String,
      key: Schema.String,
      fingerprint: Schema.String,
      version: CountSchema,
      orrery: Schema.optionalKey(
        Schema.String.annotate({ description: 'The version of Orrery. Peers of 0.1.0 leave it out.' }),
      ),
      seed: described(Schema.optionalKey(Schema.String), 'What others give to --discover, if this peer is a seed.'),
      seeds: described(
        Schema.optionalKey(Schema.Array(Schema.Struct({ seed: Schema.String, connected: Schema.Boolean }))),
        'The other seeds. It is left out while discovery is off.',
      ),
    }),
    readOnly: true,
  },
  {
    name: 'proxy.get',
    about: 'Shows the proxy and its failures.',
    input: Schema.Struct({}),
    result: proxyState,
    readOnly: true,
  },
  {
    name: 'proxy.set',
    about: 'Sets the proxy of all dials, also after a restart, and closes the connections that were dialled otherwise.',
    input: Schema.Struct({
      url: described(Schema.NullOr(shortText), 'socks5://[USER:PASSWORD@]HOST:PORT, or null for no proxy.'),
    }),
    result: proxyState,
    privateFields: ['url'],
  },
  {
    name: 'chat.history',
    about: 'Takes the new messages as chat.receive does, and shows the latest sent and received ones from memory.',
    input: after('The last line that you have.'),
    result: Schema.Struct({
      chats: Schema.Array(Schema.Struct({ ...chat.fields, firstLine: CountSchema })),
      lines: Schema.Array(
        Schema.Struct({
          line: CountSchema,
          chat: Schema.String,
          from: textOrNull,
          number: CountSchema,
          text: Schema.String,
        }),
      ),
    }),
  },
];
