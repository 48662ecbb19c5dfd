/** The parts from which worlds build the ports of a vault. */
import { ActRefused } from '../crypto/acts.ts';
import { drawWord, type DrawKey } from '../kernel/draws.ts';
import type { TaskContext } from '../kernel/node/tasks.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';

/** Lets acts read and write a node's blobs. Reading a missing blob refuses the act. */
export function blobsForActs(blobs: BlobStore): TaskContext {
  return {
    read(ref) {
      const bytes = blobs.find(ref);
      if (bytes === undefined) throw new ActRefused('missingBlob');
      return bytes;
    },
    write: (bytes) => blobs.put(bytes),
  };
}

/** INSECURE entropy for simulations and tests: it follows from the seed. */
export function seededBytes(key: DrawKey, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let index = 0, word = 0; index < length; index += 1, word >>>= 8) {
    if (index % 4 === 0) word = drawWord(key, index / 4);
    bytes[index] = word;
  }
  return bytes;
}
