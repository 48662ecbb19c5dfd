/**
 * SHA-256 for folders that may not import Node's modules: tools/assembly/sha256.ts behind the kernel's port.
 *
 * It serves browsers, and protocols that hash short values. For blobs and traces, Node's entry points pass
 * src/platform/sha256.ts, which is faster on long inputs and gives the same 32 bytes; a test compares the two.
 */
import { assert } from '../kernel/assert.ts';
import { loadWasm } from '../kernel/compiling/web-assembly.ts';
import type { Sha256 } from '../kernel/storage/blobs.ts';
import { sha256Code } from './sha256-code.ts';

/** What tools/assembly/sha256.ts exports. */
interface Hasher {
  begin(): void;
  absorb(bytes: number): void;
  finish(bytes: number, totalBytes: number): void;
}

const digestBytes = 32;
/** Where the hasher reads its input. It leaves the digest at address 0. */
const inputAt = 2_048;
/** Input is copied in chunks that stay in the processor's first cache. */
const chunkBytes = 16_384;

const blockBytes = 64;
/** The hasher leaves the 32 bytes after its state alone. Then comes its schedule, which holds the last block. */
const savedAt = 32;
const scheduleEnd = 320;
const shortBytesMax = 1_024;

let loaded: { readonly hasher: Hasher; readonly buffer: Uint8Array } | undefined;

function load(): NonNullable<typeof loaded> {
  const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
  const hasher = loadWasm<Hasher>(sha256Code, memory);
  return { hasher, buffer: new Uint8Array(memory.buffer) };
}

/** SHA-256 (FIPS 180-4) of some bytes, on any platform. */
export const sha256Pure: Sha256 = (bytes) => {
  if (!ArrayBuffer.isView(bytes) || bytes.BYTES_PER_ELEMENT !== 1) throw new TypeError('SHA-256 takes a Uint8Array');
  const { hasher, buffer } = (loaded ??= load());
  hasher.begin();
  let rest = bytes;
  for (; rest.length > chunkBytes; rest = rest.subarray(chunkBytes)) {
    buffer.set(rest.subarray(0, chunkBytes), inputAt);
    hasher.absorb(chunkBytes);
  }
  buffer.set(rest, inputAt);
  hasher.finish(rest.length, bytes.length);
  return buffer.slice(0, digestBytes);
};

/** The SHA-256 of `head` and each tail. The whole blocks of `head` are hashed once, and no secret stays in memory. */
export function sha256sAfter(head: Uint8Array, tails: readonly Uint8Array[]): Uint8Array[] {
  const longest = tails.reduce((bytes, tail) => Math.max(bytes, tail.length), head.length);
  assert(longest <= shortBytesMax, 'the head and the tails of hashes have at most 1 KiB');
  const { hasher, buffer } = (loaded ??= load());
  const restBytes = head.length % blockBytes;
  const sharedBytes = head.length - restBytes;
  hasher.begin();
  buffer.set(head, inputAt);
  hasher.absorb(sharedBytes);
  buffer.copyWithin(savedAt, 0, digestBytes);
  if (restBytes > 0) buffer.copyWithin(inputAt, inputAt + sharedBytes, inputAt + head.length);
  const digests = tails.map((tail) => {
    buffer.copyWithin(0, savedAt, savedAt + digestBytes);
    buffer.set(tail, inputAt + restBytes);
    hasher.finish(restBytes + tail.length, head.length + tail.length);
    return buffer.slice(0, digestBytes);
  });
  buffer.fill(0, 0, scheduleEnd).fill(0, inputAt, inputAt + blockBytes + longest);
  return digests;
}
