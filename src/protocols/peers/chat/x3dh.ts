/**
 * Key agreement by X3DH (Marlinspike and Perrin, "The X3DH Key Agreement Protocol", 2016, §3), always with a one-time
 * prekey.
 *
 * A separate Ed25519 key signs the prekey, in place of XEdDSA. Its statement names the identity key, and the associated
 * data names the Ed25519 key: once the responder has confirmed the shared secret, each key has vouched for the other.
 */
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { verifyStatement, type Statement } from '../../../crypto/statements.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';

export type Prekeys = {
  readonly verifyingKey: Uint8Array;
  readonly serial: number;
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
  readonly oneTime: Uint8Array;
};

export type PrekeySecrets = { readonly signed: Uint8Array; readonly oneTime: Uint8Array };

const info = new TextEncoder().encode('orrery/chat/x3dh/1');

export const prekeyStatement = (identityKey: Uint8Array, serial: number, signed: Uint8Array): Statement => ({
  domain: 'chat/prekey',
  slot: serial,
  value: [identityKey, signed],
});

function sharedSecret(primitives: Primitives, ...pairs: (readonly [Uint8Array, Uint8Array])[]): Uint8Array | undefined {
  const parts = pairs.map(([secret, key]) => primitives.agree(secret, key));
  if (!parts.every((part) => part !== undefined)) return undefined;
  const material = concatBytes(new Uint8Array(keyBytes).fill(0xff), ...parts);
  return primitives.deriveKeys('SHA256', new Uint8Array(keyBytes), material, info, 1)[0];
}

/** The shared secret, from the initiator's two secret keys. Undefined for a bad signature or an invalid key. */
export function initiate(
  primitives: Primitives,
  identity: Uint8Array,
  ephemeral: Uint8Array,
  theirIdentity: Uint8Array,
  { verifyingKey, serial, signed, signature, oneTime }: Prekeys,
): Uint8Array | undefined {
  if (!verifyStatement(primitives, verifyingKey, prekeyStatement(theirIdentity, serial, signed), signature)) {
    return undefined;
  }
  return sharedSecret(
    primitives,
    [identity, signed],
    [ephemeral, theirIdentity],
    [ephemeral, signed],
    [ephemeral, oneTime],
  );
}

/** Computes the initiator's secret on the responder's side, from the responder's three secret keys. */
export function respond(
  primitives: Primitives,
  identity: Uint8Array,
  { signed, oneTime }: PrekeySecrets,
  theirIdentity: Uint8Array,
  theirEphemeral: Uint8Array,
): Uint8Array | undefined {
  return sharedSecret(
    primitives,
    [signed, theirIdentity],
    [identity, theirEphemeral],
    [signed, theirEphemeral],
    [oneTime, theirEphemeral],
  );
}
