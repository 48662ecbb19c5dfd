/**
 * Blobs that come with a data file and are too large for every node to have, such as the weights of a language model.
 *
 * The file names them by digest, so its own digest covers them: they are not hashed again, and stand in no trace or run
 * folder. A simulated world holds them once. A live node gets only those that it starts with
 * (`SectionDefinition.startsWith`).
 */
import type { BlobRef } from './blobs.ts';

export type AttachedBlob = readonly [BlobRef, Uint8Array];

const attached = new WeakMap<Uint8Array, readonly AttachedBlob[]>();

/** The blobs live as long as the bytes of the file do. The caller has hashed them. */
export function attachBlobs(file: Uint8Array, blobs: readonly AttachedBlob[]): void {
  attached.set(file, blobs);
}

export function blobsAttachedTo(files: ReadonlyMap<string, Uint8Array>): AttachedBlob[] {
  return [...files.values()].flatMap((file) => attached.get(file) ?? []);
}
