/** The blobs that a node has received in part, and their store for transfers that were cut off. */
import { createHash, type Hash } from 'node:crypto';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { allocateBlob, isSharedBlob } from '../../../kernel/storage/shared-bytes.ts';
import { copyNatively } from '../../../platform/byte-copy.ts';
import { countDroppedBytes } from '../../../platform/memory.ts';

/** The beginning of a blob from one peer. Each byte is copied once and hashed once, when it arrives. */
export class PartialBlob {
  readonly ref: BlobRef;
  readonly peer: NodeId;
  #bytes: Uint8Array | undefined;
  #receivedBytes = 0;
  /** The most bytes that the memory has held, also before a `rewind`. */
  #writtenBytes = 0;
  #hash: Hash = createHash('sha256');

  constructor(ref: BlobRef, peer: NodeId) {
    this.ref = ref;
    this.peer = peer;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  get missingBytes(): number {
    return this.ref.bytes - this.#receivedBytes;
  }

  /** Adds at most `missingBytes`. */
  append(part: Uint8Array): void {
    // Memory is allocated when the first bytes arrive, not for an announced length alone.
    this.#bytes ??= allocateBlob(this.ref.bytes);
    copyNatively(this.#bytes.subarray(this.#receivedBytes), part);
    this.#hash.update(part);
    this.#receivedBytes += part.length;
    this.#writtenBytes = Math.max(this.#writtenBytes, this.#receivedBytes);
  }

  /** Starts again at the first byte, in the same memory. */
  rewind(): void {
    this.#receivedBytes = 0;
    this.#hash = createHash('sha256');
  }

  /** The bytes and their SHA-256. Call it once, when no byte is missing. */
  finish(): { readonly bytes: Uint8Array; readonly digest: string } {
    return { bytes: this.#bytes ?? new Uint8Array(0), digest: this.#hash.digest('hex') };
  }

  /** Gives up the memory of a blob that will not be stored. */
  discard(): void {
    if (this.#bytes !== undefined && isSharedBlob(this.#bytes)) countDroppedBytes(this.#writtenBytes);
    this.#bytes = undefined;
  }
}

/** How long the beginning of a blob waits for the rest. */
export const partialBlobKeptMs = 600_000;

/** A shorter beginning is cheap to send again. This also bounds the number of blobs that are kept. */
const keptBytesMin = 64_000;

/** A node fetches two large models at a time, so two blobs are kept whatever their size. */
const alwaysKeptCount = 2;

/**
 * Keeps the beginnings of blobs whose transfers were cut off, up to `limits.blobBytesComingMax`. That limit counts
 * the full lengths, because their memory is allocated. The shortest beginnings go first, so a peer can push out only
 * those that are shorter than what it has sent.
 *
 * Only the peer that sent a beginning may continue it. Its bytes are unverified, so they could otherwise spoil the
 * transfer of an honest peer.
 */
export class PartialBlobs {
  /** The oldest comes first. Each has the timer that drops it. */
  readonly #kept = new Map<PartialBlob, NodeJS.Timeout>();

  /** Removes and returns what the peer has sent of a blob, which may be nothing yet. */
  take(ref: BlobRef, peer: NodeId): PartialBlob {
    for (const partial of this.#kept.keys()) {
      if (partial.peer !== peer || partial.ref.blob !== ref.blob || partial.ref.bytes !== ref.bytes) continue;
      this.#remove(partial);
      return partial;
    }
    return new PartialBlob(ref, peer);
  }

  keep(partial: PartialBlob): void {
    if (partial.receivedBytes < keptBytesMin) return partial.discard();

    this.#kept.set(partial, setTimeout(() => this.#drop(partial), partialBlobKeptMs).unref());
    let bytes = [...this.#kept.keys()].reduce((sum, { ref }) => sum + ref.bytes, 0);
    for (const shortest of [...this.#kept.keys()].sort((a, b) => a.receivedBytes - b.receivedBytes)) {
      if (bytes <= limits.blobBytesComingMax || this.#kept.size <= alwaysKeptCount) return;
      this.#drop(shortest);
      bytes -= shortest.ref.bytes;
    }
  }

  /** Drops the blobs that are no longer needed. */
  dropWhere(isUnneeded: (partial: PartialBlob) => boolean): void {
    for (const partial of this.#kept.keys()) if (isUnneeded(partial)) this.#drop(partial);
  }

  #drop(partial: PartialBlob): void {
    this.#remove(partial);
    partial.discard();
  }

  #remove(partial: PartialBlob): void {
    clearTimeout(this.#kept.get(partial));
    this.#kept.delete(partial);
  }
}
