/** A peer's identity: an X25519 key pair in its vault, and an Ed25519 key that is derived from it. */
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import type { KeyPair } from '../../../crypto/noise.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { scenarioKey } from '../../../crypto/scenario-keys.ts';
import { equalBytes, toHex } from '../../../kernel/encoding/bytes.ts';

export const identityHandle = 'identity';

const encoder = new TextEncoder();

/** As in the go-p2p network: the first 16 bytes of the key's SHA-256, in hexadecimal. */
export const idOf = (publicKey: Uint8Array): string => toHex(sha256Pure(publicKey).subarray(0, 16));

/** The id in groups of four digits, for people to compare. */
export const fingerprintOf = (publicKey: Uint8Array): string => idOf(publicKey).replaceAll(/.{4}(?!$)/gu, '$& ');

const isKey = (value: unknown): value is Uint8Array => value instanceof Uint8Array && value.length === keyBytes;

export function identityOf(vault: ActContext): KeyPair {
  const entry = vault.get(identityHandle) as Partial<KeyPair> | null | undefined;
  if (entry === undefined) throw new ActRefused('noIdentity');
  if (!isKey(entry?.secret) || !isKey(entry.publicKey)) throw new ActRefused('damagedIdentity');
  return { secret: entry.secret, publicKey: entry.publicKey };
}

/** The Ed25519 secret. */
export function signingSecretOf(vault: ActContext): Uint8Array {
  return vault.primitives.mac('SHA256', identityOf(vault).secret, encoder.encode('orrery/signing key'));
}

/**
 * Gives the public key. It makes a missing identity: at random, or insecurely from `scenarioNode`. It never replaces a
 * damaged one.
 */
export const loadIdentity = defineAct(
  'identity/load',
  ({ scenarioNode }: { readonly scenarioNode?: string }, vault): Uint8Array => {
    if (vault.get(identityHandle) === undefined) {
      const secret = scenarioNode === undefined ? vault.random(keyBytes) : scenarioKey(vault.primitives, scenarioNode);
      const origin = scenarioNode === undefined ? {} : { isDerived: true };
      vault.put(identityHandle, { secret, publicKey: vault.primitives.publicKey(secret), ...origin }, 'disk');
    }
    const { secret, publicKey } = identityOf(vault);
    if (!equalBytes(vault.primitives.publicKey(secret), publicKey)) throw new ActRefused('damagedIdentity');
    // The folder of a test run may have been given to a real node.
    if (scenarioNode === undefined && 'isDerived' in (vault.get(identityHandle) as object)) {
      throw new ActRefused('scenarioIdentity');
    }
    return publicKey;
  },
);

/** The public keys of the nodes of a scenario. */
export const scenarioKeys = defineAct(
  'identity/scenario-keys',
  ({ nodes }: { readonly nodes: readonly string[] }, vault): Uint8Array[] =>
    nodes.map((node) => vault.primitives.publicKey(scenarioKey(vault.primitives, node))),
);
