/** Finds what an attack replaces in a message of a user's own roles: each `Vector`, `Tensors` and `Packed`. */
import type { IssuedCommand } from '../../../authoring/actors/define.ts';
import { unknownName } from '../../../authoring/actors/handlers/mistakes.ts';
import type { Protocol } from '../../../authoring/actors/handlers/protocol.ts';
import { findBlobSize, listSchemas } from '../../../authoring/protocols/schemas/sized-blobs.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Message } from '../../../kernel/contract.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { multiplyRows } from '../../../ml/attacks/claimed-rows.ts';
import type { MessageParts } from '../../../ml/own-jobs/forge-parts.ts';
import { replaceStored, tensorKindKey, type Path, type Stored } from '../../../ml/own-jobs/job-values.ts';
import { isPackedRef } from '../../../ml/own-jobs/packed.ts';
import type { DeclaredFields } from '../../../protocols/learning/own-roles/laws/catalogue.ts';
import { Vector } from '../../../protocols/learning/own-roles/vector.ts';
import { findCountFields, type CountFields } from './count-fields.ts';

/** Which fields of a kind of message hold the numbers that an attack forges. */
export type AttackedFields = {
  /** The fields that are or contain a `Vector`. A blob in any other field is no vector. */
  readonly vectorFields: readonly string[];
  /** Whether a single field that is a plain `Vector` is all that there is to forge. */
  readonly isOneVector: boolean;
};

/** A kind of message that has an update, or a whole model. */
export type AttackedMessage = AttackedFields & CountFields & { readonly kind: string; readonly isModel: boolean };

/** What an attack replaces in one message: its vector if the kind has `isOneVector`, and otherwise its parts. */
export type Sent = Vector | MessageParts;

/**
 * Reads from a protocol which fields of a kind of message hold numbers to forge. Throws if the message has no vector or
 * tensors.
 */
export function findAttacked(
  { name, fields: { messages } }: Protocol,
  kind: string,
  isModel: boolean,
  declared: DeclaredFields,
): AttackedMessage {
  if (!Object.hasOwn(messages, kind)) {
    throw unknownName(`the protocol "${name}" has no message`, kind, Object.keys(messages));
  }
  const schemas = messages[kind]!;
  const vectorFields = Object.keys(schemas).filter((fieldName) =>
    listSchemas(schemas[fieldName]!.ast).some(({ annotations }) => annotations?.[tensorKindKey] === 'vector'),
  );
  const hasTensors = Object.values(schemas).some(({ ast }) => findBlobSize(ast)?.statesOwnSize !== undefined);
  if (vectorFields.length === 0 && !hasTensors) {
    const remedy = 'give it a field that is a Vector, Tensors or Packed, such as update: Vector';
    throw new Error(`learning() names the message ${kind}, which has no vector: ${remedy}`);
  }

  const isOneVector = !hasTensors && vectorFields.length === 1 && schemas[vectorFields[0]!] === Vector;
  return { kind, isModel, vectorFields, isOneVector, ...findCountFields(schemas, declared) };
}

/** The attacked kind of message that a command sends; undefined for any other command. */
export function findAttackedMessage(
  attacked: readonly AttackedMessage[],
  command: IssuedCommand,
): AttackedMessage | undefined {
  return command.type === 'send' ? attacked.find(({ kind }) => kind === command.message.kind) : undefined;
}

/** Each `Vector`, `Tensors` and `Packed` in a value. */
export function listStored(value: Value): Stored[] {
  const storedValues: Stored[] = [];
  replaceStored(value, (stored) => storedValues.push(stored));
  return storedValues;
}

/** The blob of a `Vector`, or of a `Packed` that was made from a `Vector`; undefined for any other value. */
export function findVectorBlob(value: Value): BlobRef | undefined {
  if (isPackedRef(value)) return value.tensors === undefined ? value.packedValues : undefined;
  return isBlobRef(value) ? value : undefined;
}

/** The key of a part in `MessageParts`. */
const namePart = (path: Path): string => JSON.stringify(path);

/** The numbers of a message that an attack replaces. */
export function readSent(message: Message, { vectorFields, isOneVector }: AttackedFields): Sent {
  if (isOneVector) return message[vectorFields[0]!] as Vector;
  const parts: Record<string, Stored> = {};
  replaceStored(message, (stored, path) => {
    if (!isBlobRef(stored) || vectorFields.includes(path[0]!)) parts[namePart(path)] = stored;
  });
  return parts;
}

/** The message with other numbers. A part that `sent` lacks stays as it is. */
export function replaceSent(message: Message, { vectorFields, isOneVector }: AttackedFields, sent: Sent): Message {
  if (isOneVector) return { ...message, [vectorFields[0]!]: sent };
  return replaceStored(message, (stored, path) => (sent as MessageParts)[namePart(path)] ?? stored) as Message;
}

/** The round that a message states, or 0. */
export function readRound(message: Message, { roundField }: CountFields): number {
  const round = roundField === null ? 0 : message[roundField];
  return Number.isSafeInteger(round) ? Math.max(0, Number(round)) : 0;
}

/** The message with a multiple of the rows that it states, if it states any. */
export function claimRows(message: Message, { rowsField }: CountFields, factor: number): Message {
  const rows = rowsField === null ? null : message[rowsField];
  return factor === 1 || typeof rows !== 'number' ? message : { ...message, [rowsField!]: multiplyRows(rows, factor) };
}
