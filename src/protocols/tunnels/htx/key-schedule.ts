/**
 * The keys of frames: 1.1 §5.3, which eight-types shares, and 1.2 §8.3 with Appendix D.
 *
 * Both texts start from the exporter of the outer TLS session. The handshake inside would then protect nothing from the
 * party that ends TLS, such as a CDN. Here `exporter` is that of the Noise handshake.
 */
import { noBytes, writeCounter } from '../../../crypto/noise-cipher.ts';
import { keyBytes, nonceBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import type { ProfileName } from './profiles.ts';

/** One generation of the keys of one direction. `frames` have used it, so that is the counter of the next nonce. */
export type Keys = {
  readonly secret: Uint8Array;
  readonly key: Uint8Array;
  readonly salt: Uint8Array;
  readonly frames: number;
};

const encoder = new TextEncoder();
const saltBytes = nonceBytes.ChaChaPoly;

/** Block `index` of HKDF-Expand (RFC 5869 §2.3). */
const expand = (
  primitives: Primitives,
  secret: Uint8Array,
  info: Uint8Array,
  index = 1,
  previous = noBytes,
): Uint8Array => primitives.mac('SHA256', secret, concatBytes(previous, info, Uint8Array.of(index)));

const expandWithLabel = (primitives: Primitives, secret: Uint8Array, label: string): Uint8Array =>
  expand(primitives, secret, encoder.encode(`betanet ${label}`));

const hkdf = (primitives: Primitives, secret: Uint8Array, salt: string, info: Uint8Array): Uint8Array =>
  primitives.deriveKeys('SHA256', encoder.encode(salt), secret, info, 1)[0]!;

function keysOf(primitives: Primitives, profile: ProfileName, secret: Uint8Array): Keys {
  const isDraft = profile === '1.2';
  const salt = isDraft ? expandWithLabel(primitives, secret, 'nonce') : hkdf(primitives, secret, 'ns', noBytes);
  return {
    secret,
    key: isDraft ? expandWithLabel(primitives, secret, 'key') : secret,
    salt: salt.slice(0, saltBytes),
    frames: 0,
  };
}

function firstSecrets(
  primitives: Primitives,
  profile: ProfileName,
  exporter: Uint8Array,
): readonly [Uint8Array, Uint8Array] {
  if (profile === '1.2') {
    const root = primitives.mac('SHA256', new Uint8Array(keyBytes), exporter);
    return [expandWithLabel(primitives, root, 'ts_c'), expandWithLabel(primitives, root, 'ts_s')];
  }
  // HKDF-Expand-Label of RFC 8446 §7.1, for 64 bytes and an empty context.
  const label = encoder.encode('tls13 htx inner v1');
  const info = Uint8Array.of(0, 2 * keyBytes, label.length, ...label, 0);
  const client = expand(primitives, exporter, info);
  return [client, expand(primitives, exporter, info, 2, client)];
}

export function firstKeys(
  primitives: Primitives,
  profile: ProfileName,
  exporter: Uint8Array,
): { client: Keys; server: Keys } {
  const [client, server] = firstSecrets(primitives, profile, exporter);
  return { client: keysOf(primitives, profile, client), server: keysOf(primitives, profile, server) };
}

export function nextKeys(primitives: Primitives, profile: ProfileName, { secret }: Keys, transcript: Uint8Array): Keys {
  const next =
    profile === '1.2' ? expandWithLabel(primitives, secret, 'next') : hkdf(primitives, secret, 'next', transcript);
  return keysOf(primitives, profile, next);
}

export function nonceOf({ salt, frames }: Keys): Uint8Array {
  const nonce = writeCounter(new Uint8Array(saltBytes), 0, 1, frames);
  for (let index = 0; index < saltBytes; index += 1) nonce[index]! ^= salt[index]!;
  return nonce;
}
