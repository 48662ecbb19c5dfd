/**
 * The two ways to sign votes, and the check of a certificate. Only acts call these, because they need a vault's
 * primitives.
 */
import { blsOf } from '../../../crypto/bls.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import { ballotBytes, quorumIn, type Certificate, type Digest, type ValidatorSet } from './votes.ts';

export const schemeNames = ['ed25519', 'bls'] as const;
export type SchemeName = (typeof schemeNames)[number];

/**
 * Secrets are 32 random bytes. Verification returns false, and never throws, for bytes that are no key or signature.
 */
export interface VoteScheme {
  publicKey(secret: Uint8Array): Uint8Array;
  sign(secret: Uint8Array, bytes: Uint8Array): Uint8Array;
  verify(key: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean;
  /** The `signatures` of a certificate; undefined if one of those given is malformed. */
  combine(signatures: readonly Uint8Array[]): readonly Uint8Array[] | undefined;
  /**
   * Whether all keys signed `bytes`. Each key must have a proof of possession, or one signer could cancel the others'
   * keys.
   */
  verifyCombined(keys: readonly Uint8Array[], bytes: Uint8Array, signatures: readonly Uint8Array[]): boolean;
}

export function schemeOf(primitives: Primitives, name: SchemeName): VoteScheme {
  if (name === 'ed25519') {
    return {
      publicKey: (secret) => primitives.verifyingKey(secret),
      sign: (secret, bytes) => primitives.sign(secret, bytes),
      verify: (key, bytes, signature) => primitives.verify(key, bytes, signature),
      combine: (signatures) => signatures,
      verifyCombined: (keys, bytes, signatures) =>
        keys.length === signatures.length &&
        keys.every((key, index) => primitives.verify(key, bytes, signatures[index]!)),
    };
  }
  const bls = blsOf(primitives);
  return {
    publicKey: bls.publicKey,
    sign: bls.sign,
    verify: (key, bytes, signature) => bls.verifyAggregate([key], bytes, signature),
    combine(signatures) {
      const aggregate = bls.aggregate(signatures);
      return aggregate && [aggregate];
    },
    verifyCombined: (keys, bytes, signatures) =>
      signatures.length === 1 && bls.verifyAggregate(keys, bytes, signatures[0]!),
  };
}

const setKeys = new WeakMap<object, Uint8Array>();

/** A member's key as bytes, which are made once. */
export function keyBytesOf(member: { readonly key: string }): Uint8Array {
  let bytes = setKeys.get(member);
  if (bytes === undefined) setKeys.set(member, (bytes = fromHex(member.key)));
  return bytes;
}

export function isValidCertificate(
  scheme: VoteScheme,
  chain: Digest,
  set: ValidatorSet,
  certificate: Certificate,
): boolean {
  const members = quorumIn(set, certificate);
  if (members === undefined) return false;
  return scheme.verifyCombined(members.map(keyBytesOf), ballotBytes(chain, certificate.ballot), certificate.signatures);
}

/**
 * A signature that a pure function wants to have verified. An `account` key is always Ed25519; a `vote` key is of the
 * chain's scheme.
 */
export type SignatureCheck = {
  readonly by: 'account' | 'vote';
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
};

export function passesCheck(
  primitives: Primitives,
  votes: SchemeName,
  { by, key, bytes, signature }: SignatureCheck,
): boolean {
  return schemeOf(primitives, by === 'vote' ? votes : 'ed25519').verify(fromHex(key), bytes, signature);
}
