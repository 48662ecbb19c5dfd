/**
 * SHA-256 for folders that may not import Node's modules: noble's implementation behind the kernel's port.
 *
 * It serves browsers and pure tests. In Node the entry points pass src/platform/sha256.ts instead, which is
 * about twenty times as fast and gives the same 32 bytes; a test compares the two.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import type { Sha256 } from '../kernel/blobs.ts';

/** Making a hasher takes longer than hashing a short input, so one is reset instead. */
const [unused, reused] = [sha256.create(), sha256.create()];

/** SHA-256 (FIPS 180-4) of some bytes, in JavaScript alone. */
export const sha256Pure: Sha256 = (bytes) => unused._cloneInto(reused).update(bytes).digest();
