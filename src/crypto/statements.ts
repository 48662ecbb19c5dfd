/**
 * Signed statements. Unlike a signed frame, a statement names no receiver, so it can be passed on and is valid
 * everywhere. Two different values that one key signed for one domain and slot prove that its owner equivocated.
 */
import { assert } from '../kernel/assert.ts';
import { encode, type Value } from '../kernel/codec.ts';
import { equalBytes, toHex } from '../kernel/encoding/bytes.ts';
import { compareUnsigned, isUnsigned, type Unsigned } from '../kernel/numbers/integers.ts';
import type { Handle } from '../kernel/vault.ts';
import { ActRefused, type ActContext } from './acts.ts';
import type { Primitives } from './primitives.ts';

/** `domain` says what the statement is for, such as `chat/prekey`. `slot` is a height, a view or a serial number. */
export type Statement = { readonly domain: string; readonly slot: Unsigned; readonly value: Value };

type LastSigned = { readonly slot: Unsigned; readonly digest: Uint8Array };

/** What is signed. */
export const statementBytes = ({ domain, slot, value }: Statement): Uint8Array =>
  encode(['orrery/statement/1', domain, slot, value]);

/**
 * Signs, within an act, with the Ed25519 secret under `key`. A key signs one value for a slot, for ever: the slot is on
 * disk before the signature leaves the vault. Only the last slot of a domain is kept, so earlier ones are refused.
 */
export function signStatement(vault: ActContext, key: Handle, statement: Statement): Uint8Array {
  const { domain, slot } = statement;
  const secret = vault.get(key);
  assert(secret instanceof Uint8Array, `the vault has no signing key "${key}"`);
  if (!isUnsigned(slot)) throw new ActRefused('badSlot');
  const bytes = statementBytes(statement);
  const digest = vault.primitives.hash('SHA256', bytes);
  // Not by the key's handle, because one key may have several.
  const handle = `signed/${toHex(vault.primitives.verifyingKey(secret))}/${domain}`;
  const last = vault.get(handle) as LastSigned | undefined;
  if (last === undefined || compareUnsigned(slot, last.slot) > 0) vault.put(handle, { slot, digest }, 'disk');
  else if (!equalBytes(digest, last.digest)) throw new ActRefused('slotUsed');
  return vault.primitives.sign(secret, bytes);
}

export function verifyStatement(
  primitives: Primitives,
  verifyingKey: Uint8Array,
  statement: Statement,
  signature: Uint8Array,
): boolean {
  return isUnsigned(statement.slot) && primitives.verify(verifyingKey, statementBytes(statement), signature);
}
