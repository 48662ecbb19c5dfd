/** How the sender of a Sphinx packet and each mix on its path come to the same keys. */
import { ActRefused } from '../../../crypto/acts.ts';
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { payloadKeyBytes, type Geometry } from './geometry.ts';
import { hashesAfter } from './shortcuts.ts';

export type Random = (bytes: number) => Uint8Array;

export type HopKeys = {
  /** The group element of this hop's header. */
  readonly element: Uint8Array;
  readonly mac: Uint8Array;
  /** Encrypts the routing information, and is one hop longer. */
  readonly stream: Uint8Array;
  readonly payload: Uint8Array;
  /** Equal for two headers if they give a mix the same keys. It reveals none of them. */
  readonly tag: Uint8Array;
  /** Blinds the element for the next hop. `kem` has none. */
  readonly factor?: Uint8Array;
};

const encoder = new TextEncoder();
const nikeInfo = encoder.encode('katzenpost-kdf-v0-hkdf-sha256');
const tagInfo = encoder.encode('orrery/sphinx/replay-tag');
const kemInfo = encoder.encode('orrery/sphinx/kem');

function agreeOnSecret(primitives: Primitives, secret: Uint8Array, element: Uint8Array): Uint8Array {
  const shared = primitives.agree(secret, element);
  if (shared === undefined) throw new ActRefused('badKey');
  return shared;
}

/** Katzenpost's: HKDF-Expand (RFC 5869 §2.3) without extraction, and AES-256 in counter mode. */
function nikeKeys(primitives: Primitives, streamBytes: number, element: Uint8Array, shared: Uint8Array): HopKeys {
  const blockOf = (number: number, previous: Uint8Array): Uint8Array =>
    primitives.mac('SHA256', shared, concatBytes(previous, nikeInfo, Uint8Array.of(number)));
  const mac = blockOf(1, new Uint8Array(0));
  const second = blockOf(2, mac);
  const third = blockOf(3, second);
  const fourth = blockOf(4, third);
  return {
    element,
    mac,
    stream: primitives.counterStream(second, third.slice(0, 16), streamBytes),
    payload: concatBytes(third, fourth),
    tag: primitives.hash('SHA256', concatBytes(tagInfo, shared)),
    factor: primitives.keystream(blockOf(5, fourth), keyBytes),
  };
}

/**
 * Hashed ElGamal, expanded by one ChaCha20 stream. With Katzenpost's derivation, keys would cost half of a scalar
 * multiplication.
 */
function kemKeys(primitives: Primitives, streamBytes: number, element: Uint8Array, shared: Uint8Array): HopKeys {
  const streamAt = 2 * keyBytes + payloadKeyBytes;
  const [seed] = hashesAfter(primitives, concatBytes(kemInfo, shared), [element]);
  const all = primitives.keystream(seed!, streamAt + streamBytes);
  const mac = all.subarray(0, keyBytes);
  const tag = all.slice(keyBytes, 2 * keyBytes);
  return { element, mac, tag, payload: all.subarray(2 * keyBytes, streamAt), stream: all.subarray(streamAt) };
}

const keysOf = (
  primitives: Primitives,
  { format, hops, hopBytes }: Geometry,
  element: Uint8Array,
  shared: Uint8Array,
): HopKeys => (format === 'nike' ? nikeKeys : kemKeys)(primitives, (hops + 1) * hopBytes, element, shared);

export const keysOfMix = (
  primitives: Primitives,
  geometry: Geometry,
  secret: Uint8Array,
  element: Uint8Array,
): HopKeys => keysOf(primitives, geometry, element, agreeOnSecret(primitives, secret, element));

/**
 * Multiplies a group element by a blinding factor. Stand-in primitives have no group, so there the factor replaces the
 * sender's secret.
 */
export const blinded = (primitives: Primitives, factor: Uint8Array, element: Uint8Array): Uint8Array =>
  primitives.isStandIn === true ? primitives.publicKey(factor) : agreeOnSecret(primitives, factor, element);

/** X25519 clamps its scalars, so the factors of earlier hops are applied one by one, and never multiplied. */
export function keysOfSender(
  primitives: Primitives,
  geometry: Geometry,
  publicKeys: readonly Uint8Array[],
  random: Random,
): HopKeys[] {
  const keys: HopKeys[] = [];
  let scalars: Uint8Array[] = [];
  for (const publicKey of publicKeys) {
    const previous = keys.at(-1);
    const scalar = previous?.factor ?? random(keyBytes);
    const element =
      previous?.factor === undefined ? primitives.publicKey(scalar) : blinded(primitives, scalar, previous.element);
    scalars = previous?.factor === undefined || primitives.isStandIn === true ? [scalar] : [...scalars, scalar];
    keys.push(
      keysOf(
        primitives,
        geometry,
        element,
        scalars.reduce((point, one) => agreeOnSecret(primitives, one, point), publicKey),
      ),
    );
  }
  return keys;
}
