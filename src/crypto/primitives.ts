/**
 * The cryptography that a vault offers to its acts. Protocols are written once, against this interface, and run on real
 * cryptography, on the simulator's stand-ins and on the checker's terms.
 *
 * For the checker, an output is a term in a byte string of the right length. So protocol code may concatenate outputs
 * and split them again at the same boundaries, but never cuts into one or computes with its bytes.
 */

/** Both give 32 bytes. */
export type HashName = 'SHA256' | 'BLAKE2s';
/**
 * All take a key of 32 bytes and append a tag of 16. The nonce has 12 bytes, or 24 for XChaChaPoly and for SMSG, the
 * cipher of the go-p2p network (crypto/sigil).
 */
export type CipherName = 'ChaChaPoly' | 'AESGCM' | 'XChaChaPoly' | 'SMSG';

export const keyBytes = 32;
export const tagBytes = 16;
export const nonceBytes: Readonly<Record<CipherName, number>> = {
  ChaChaPoly: 12,
  AESGCM: 12,
  XChaChaPoly: 24,
  SMSG: 24,
};

export interface Primitives {
  /** Set under `orrery node`, where crypto/scenario-keys must not be used. */
  readonly isDeployed?: boolean;
  /** Set on the simulator's stand-ins, so that cryptography outside this interface can use its own (crypto/bls). */
  readonly isStandIn?: boolean;
  hash(hash: HashName, bytes: Uint8Array): Uint8Array;
  /** The SHA-256 of `head` and each tail, which have at most 1 KiB. It is there only where it is faster than `hash`. */
  hashesAfter?(head: Uint8Array, tails: readonly Uint8Array[]): Uint8Array[];
  /** HMAC (RFC 2104). */
  mac(hash: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array;
  /** Compares in constant time. */
  verifyMac(hash: HashName, key: Uint8Array, bytes: Uint8Array, mac: Uint8Array): boolean;
  /** HKDF (RFC 5869), as `count` keys of 32 bytes. */
  deriveKeys(hash: HashName, salt: Uint8Array, material: Uint8Array, info: Uint8Array, count: number): Uint8Array[];
  seal(cipher: CipherName, key: Uint8Array, nonce: Uint8Array, bound: Uint8Array, plaintext: Uint8Array): Uint8Array;
  /** Undefined if the ciphertext or the associated data `bound` is not authentic. */
  open(
    cipher: CipherName,
    key: Uint8Array,
    nonce: Uint8Array,
    bound: Uint8Array,
    sealed: Uint8Array,
  ): Uint8Array | undefined;
  /**
   * The ChaCha20 stream (RFC 8439) of a key that has no other use, under the nonce 0. The result shares its buffer with
   * nothing.
   */
  keystream(key: Uint8Array, length: number): Uint8Array;
  /** XORs `keystream` into `target`. It is there only where that is faster than making the stream. */
  xorKeystream?(key: Uint8Array, target: Uint8Array): void;
  /**
   * The AES-256 stream in counter mode (SP 800-38A §6.5), from a block of 16 bytes. The result shares its buffer with
   * nothing.
   */
  counterStream(key: Uint8Array, counter: Uint8Array, length: number): Uint8Array;
  /** The X25519 public key (RFC 7748) of 32 random bytes. */
  publicKey(secret: Uint8Array): Uint8Array;
  /** X25519. Undefined for a public key of wrong length or low order. */
  agree(secret: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined;
  /** The Ed25519 public key (RFC 8032) of 32 random bytes. */
  verifyingKey(secret: Uint8Array): Uint8Array;
  sign(secret: Uint8Array, bytes: Uint8Array): Uint8Array;
  verify(verifyingKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean;
  /**
   * An RSA key pair of 2048 bits, from 32 random bytes. The public key is the modulus, 256 bytes; the exponent is
   * 65537.
   */
  rsaKeys(entropy: Uint8Array): { readonly secret: Uint8Array; readonly publicKey: Uint8Array };
  /**
   * Encrypts a key of 32 bytes by RSA-OAEP with SHA-256 (RFC 8017 §7.1), to 256 bytes. Undefined for an invalid public
   * key.
   */
  rsaWrap(publicKey: Uint8Array, key: Uint8Array, entropy: Uint8Array): Uint8Array | undefined;
  rsaUnwrap(secret: Uint8Array, wrapped: Uint8Array): Uint8Array | undefined;
}
