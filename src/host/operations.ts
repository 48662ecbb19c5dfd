/**
 * Begins and ends operations, which are the requests of a node's owner to its actor.
 *
 * Private fields travel between the owner and the node's vault. The actor, and so the trace, only sees references to
 * them.
 */
import { ActRefused } from '../crypto/acts.ts';
import type { Vault } from '../crypto/vault.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { AnswerCommand, DeclineCommand, InputEvent } from '../kernel/contract.ts';
import { isPrivateRef, privateHandle } from '../kernel/vault.ts';

export interface OwnerOperation {
  readonly id: string;
  readonly name: string;
  readonly input: ValueMap;
  /** The fields of `input` that go into the vault. Each is bytes, or text, which is kept as UTF-8. */
  readonly privateFields: readonly string[];
}

/** In a result, the bytes of private content stand in place of each `PrivateRef`. */
export type OperationOutcome = (
  | { readonly result: Value }
  | { readonly declined: string; readonly message?: string }
) & {
  /** @internal What the HTTP client of a program tells the scenario's caller. */
  readonly report?: ValueMap;
};

const prefixOf = (id: string): string => privateHandle(`operation/${id}/`);
const utf8 = new TextEncoder();

/** An input as its actor and all records see it: with a reference in place of each private field. */
export function shownInput({ id, input, privateFields }: OwnerOperation): ValueMap {
  const fields = privateFields.filter((field) => input[field] !== undefined);
  return { ...input, ...Object.fromEntries(fields.map((field) => [field, { private: prefixOf(id) + field }])) };
}

/** The event for an operation. Throws `ActRefused`. */
export function beginOperation(vault: Vault | undefined, operation: OwnerOperation): InputEvent {
  const { id, name, input, privateFields } = operation;
  const fields = privateFields.filter((field) => input[field] !== undefined);
  if (fields.length > 0 && vault === undefined) throw new ActRefused('noVault');
  vault?.transact((context) => {
    for (const field of fields) {
      const content = input[field];
      if (typeof content !== 'string' && !(content instanceof Uint8Array)) throw new ActRefused('badPrivateField');
      context.put(
        prefixOf(id) + field,
        typeof content === 'string' ? utf8.encode(content) : new Uint8Array(content),
        'memory',
      );
    }
  });
  return { type: 'operation', id, name, input: shownInput(operation) };
}

/**
 * Resolves the references in an answer, and forgets the private fields of its operation unless an act has moved them to
 * the disk.
 */
export function endOperation(vault: Vault | undefined, command: AnswerCommand | DeclineCommand): OperationOutcome {
  const outcome =
    command.type === 'decline'
      ? { declined: command.reason, ...(command.message !== undefined && { message: command.message }) }
      : { result: revealPrivateContent(vault, command.result, command.reveals) };
  vault?.transact((context) => {
    for (const handle of context.list(prefixOf(command.id))) {
      if (vault.keepOf(handle) === 'memory') context.forget(handle);
    }
  });
  return command.report === undefined ? outcome : { ...outcome, report: command.report };
}

export const shownResult = (command: AnswerCommand | DeclineCommand): Value | undefined =>
  command.type === 'answer' ? command.result : undefined;

function revealPrivateContent(vault: Vault | undefined, value: Value, handles: AnswerCommand['reveals']): Value {
  // Without a vault, a value that looks like a reference is a user's data.
  if (vault === undefined) return value;
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map((item) => revealPrivateContent(vault, item, handles));
  if (isPrivateRef(value) && handles?.includes(value.private) !== false) return vault.get(value.private) ?? null;
  return Object.fromEntries(
    Object.entries(value).map(([key, part]) => [key, revealPrivateContent(vault, part, handles)]),
  );
}
