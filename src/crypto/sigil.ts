/**
 * The two steps that Borg's containers, and so the go-p2p network, take before XChaCha20-Poly1305. Neither adds
 * security. They compute with the bytes of keys and plaintexts, so they are part of the cipher `SMSG`, below the
 * interface of primitives.
 */
import { concatBytes } from '../kernel/encoding/bytes.ts';
import type { Sha256 } from '../kernel/storage/blobs.ts';

/** XOR with SHA-256(nonce ‖ block number in 64 bits, big-endian). It is its own inverse. */
export function obfuscate(sha256: Sha256, nonce: Uint8Array, bytes: Uint8Array): Uint8Array {
  const input = concatBytes(nonce, new Uint8Array(8));
  const view = new DataView(input.buffer, input.byteOffset);
  const stream = new Uint8Array(bytes.length + 32);
  for (let block = 0; block * 32 < bytes.length; block += 1) {
    view.setUint32(nonce.length + 4, block);
    stream.set(sha256(input), block * 32);
  }
  return stream.subarray(0, bytes.length).map((byte, index) => byte ^ (bytes[index] ?? 0));
}

/** The key is the digest of a password, and the password is the shared secret in base64. */
export function passwordKey(sha256: Sha256, shared: Uint8Array): Uint8Array {
  return sha256(new TextEncoder().encode(btoa(String.fromCodePoint(...shared))));
}
