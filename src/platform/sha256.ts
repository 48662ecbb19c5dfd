/**
 * SHA-256 by node:crypto: the implementation of the digest port that simulator, judge and blob store use on
 * Node.
 *
 * The one-shot `hash` is used because it costs no Hash object; the digest is copied out of Node's Buffer, so
 * that no caller can depend on Buffer's methods.
 */
import { createHash, hash } from 'node:crypto';
import type { Sha256 } from '../kernel/storage/blobs.ts';

/** Node hashes less than 2 GiB in one call. */
const callBytesMax = 1024 * 1024 * 1024;

function digestOf(bytes: Uint8Array): Buffer {
  if (bytes.length <= callBytesMax) return hash('sha256', bytes, 'buffer');
  const digest = createHash('sha256');
  for (let at = 0; at < bytes.length; at += callBytesMax) digest.update(bytes.subarray(at, at + callBytesMax));
  return digest.digest();
}

/** SHA-256 (FIPS 180-4) of some bytes, by the OpenSSL that Node carries. */
export const sha256Node: Sha256 = Object.assign((bytes: Uint8Array) => new Uint8Array(digestOf(bytes)), {
  hex: (bytes: Uint8Array) =>
    bytes.length <= callBytesMax ? hash('sha256', bytes, 'hex') : digestOf(bytes).toString('hex'),
});
