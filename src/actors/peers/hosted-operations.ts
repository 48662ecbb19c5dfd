/** The operations of a peer as a scenario, or the control API of `orrery node`, calls them. */
import * as Schema from 'effect/Schema';
import type { HostedOperation } from '../../authoring/actors/role-definition.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { errorCodes } from '../../protocols/peers/requests/messages.ts';
import type { PeerOperation } from './part.ts';

/** A request to another peer may have arrived although no reply came. */
const isInDoubt = (reason: string): boolean => reason.includes(`(error ${errorCodes.timeout})`);

const isFile = ({ ast }: Pick<Schema.Top, 'ast'>): boolean =>
  ast._tag === 'Objects' && ast.propertySignatures.some(({ name }) => name === 'blob');

/** The messages of a chat are texts, which the vault keeps as bytes. */
function withTexts(result: Value): Value {
  const { messages, ...rest } = result as { readonly messages: readonly ValueMap[] };
  const textOf = (bytes: Value | undefined): string =>
    new TextDecoder().decode((bytes ?? undefined) as Uint8Array | undefined);
  return { ...rest, messages: messages.map((message) => ({ ...message, text: textOf(message['text']) })) };
}

/**
 * Only `orrery peer` puts files into a node's store, so such fields are left out, with the operations that need one.
 * So are the operations that run code: a stored scenario must not start a command that its user was not asked about.
 */
export function hostedOperationsOf(operations: readonly PeerOperation[]): Record<string, HostedOperation> {
  const hosted: Record<string, HostedOperation> = {};
  for (const { name, about, input: whole, readOnly = false, privateFields = [], runsCode } of operations) {
    if (runsCode === true) continue;
    const files = Object.values(whole.fields).filter(isFile);
    if (files.some(({ ast }) => ast.context?.isOptional !== true)) continue;
    const others = Object.entries(whole.fields).filter(([, field]) => !isFile(field));
    const input = files.length === 0 ? whole : Schema.Struct(Object.fromEntries(others));
    hosted[name] = {
      about,
      input,
      changes: !readOnly,
      privateFields,
      isInDoubt,
      ...(name === 'chat.receive' && { shown: withTexts }),
    };
  }
  return hosted;
}
