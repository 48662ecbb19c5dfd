/**
 * Blobs: immutable bytes named by their SHA-256.
 *
 * A value larger than 1 KiB (a model, an update, a shard) appears in messages, snapshots, saves and
 * task inputs as a reference; a world's store holds its bytes once. A connection carries each once.
 * Unreferenced blobs are freed by mark and sweep, because snapshots, frames and records are plain
 * values that can be walked.
 */
import { assert } from '../assert.ts';
import type { Value } from '../codec.ts';
import { toHex } from '../encoding/bytes.ts';
import { limits } from '../limits.ts';
import { isLateTexts } from '../values/late-fields.ts';
import { holdBuffer, isReusable, releaseBuffer, retireBuffer } from './reused-buffers.ts';

/** SHA-256 of some bytes, as a port: node:crypto in Node, WebAssembly in a browser, the same 32 bytes. */
export type Sha256 = ((bytes: Uint8Array) => Uint8Array) & {
  /** The digest in hexadecimal, if the platform has a faster way: in Node it halves the time for a small blob. */
  readonly hex?: (bytes: Uint8Array) => string;
};

/** The name and length of a blob, as it appears inside values. */
export type BlobRef = { readonly blob: string; readonly bytes: number };

export const digestPattern = /^[0-9a-f]{64}$/u;

/**
 * Recent digests by their first digits: each is checked several times on its way, and random digits make a pattern
 * slow.
 */
const recentDigests = Array.from({ length: 256 }, () => '');
const slotOf = (digest: string): number =>
  (digest.charCodeAt(0) * 181 + digest.charCodeAt(1) * 19 + digest.charCodeAt(2)) & 255;

/** Whether a text is a SHA-256 in lower-case hexadecimal. */
export function isSha256Hex(text: string): boolean {
  if (text.length !== 64) return false;
  const slot = slotOf(text);
  if (recentDigests[slot] === text) return true;
  if (!digestPattern.test(text)) return false;
  recentDigests[slot] = text;
  return true;
}

/** Whether a value is a reference to a blob. */
export function isBlobRef(value: Value): value is BlobRef {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  const { blob } = value as { blob?: Value };
  return typeof blob === 'string' && typeof (value as { bytes?: Value }).bytes === 'number' && isSha256Hex(blob);
}

/** Calls `visit` for each blob reference inside a value, in the order of its keys. */
export function forEachBlobRef(value: Value, visit: (ref: BlobRef) => void): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index += 1) forEachBlobRef(value[index] as Value, visit);
  } else if (isBlobRef(value)) {
    visit(value);
  } else if (!isLateTexts(value)) {
    const map = value as { [key: string]: Value };
    // Makes no list, unlike Object.values.
    for (const key in map) {
      const part = map[key]!;
      if (typeof part === 'object') forEachBlobRef(part, visit);
    }
  }
}

/**
 * Whether a value names any blob. Most messages name none, so a caller that checks this first needs no visitor for
 * them.
 */
export function namesBlobs(value: Value): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value)) return value.some(namesBlobs);
  if (isBlobRef(value)) return true;
  const parts = value as { [key: string]: Value };
  for (const key in parts) if (namesBlobs(parts[key]!)) return true;
  return false;
}

/** Sum of the lengths of the blobs that a value names. */
export function blobBytesIn(value: Value): number {
  return namesBlobs(value) ? sumOfBlobs(value) : 0;
}

function sumOfBlobs(value: Value): number {
  let sum = 0;
  forEachBlobRef(value, (ref) => {
    sum += ref.bytes;
  });
  return sum;
}

/** The size of a disk that holds blobs of up to `blobBytes`. Only the default size grows with them. */
export const diskBytesFor = (bytesMax: number, blobBytes: number): number =>
  bytesMax === limits.diskBytesMax ? Math.max(bytesMax, limits.largestBlobsOnDisk * blobBytes) : bytesMax;

/** The length of the largest blob that a value names; 0 if it names none. */
export function largestBlobBytesIn(value: Value): number {
  let largest = 0;
  forEachBlobRef(value, ({ bytes }) => void (largest = Math.max(largest, bytes)));
  return largest;
}

/** More than a roster and its strangers have at one time. Strangers come and go, so the least recent is forgotten. */
const peersOfBlobMax = 2_048;

/** Reusable bytes make a collection due sooner: it frees them at once, so fewer of them need to exist. */
const reusableWeight = 4;

/** One world's blobs. */
export class BlobStore {
  readonly sha256: Sha256;
  readonly #bytesBeforeCollection: number;
  readonly #blobs = new Map<string, Uint8Array>();
  /** For each blob of a live node, the peers that may have it. The least recent comes first. */
  readonly #sharedWith = new Map<string, Set<string>>();
  /** See `putName`. */
  #lengthsOfNames: Map<string, number> | undefined;
  #isPrivate = false;
  #residentBytes = 0;
  #residentBytesPeak = 0;
  #residentBytesMax: number = limits.blobBytesResidentMax;
  #largeBlobs = 0;
  #bytesSinceCollection = 0;

  /** `bytesBeforeCollection` is how many bytes may be added before unreferenced blobs are looked for. */
  constructor(sha256: Sha256, bytesBeforeCollection: number = limits.blobBytesBeforeCollection) {
    this.sha256 = sha256;
    this.#bytesBeforeCollection = bytesBeforeCollection;
  }

  /** Keeps `bytes`, which must not change afterwards, and returns their name. */
  put(bytes: Uint8Array): BlobRef {
    assert(
      bytes.length <= limits.modelBlobBytesMax,
      () => `a blob of ${bytes.length} bytes is larger than ${limits.modelBlobBytesMax}`,
    );
    const blob = this.#nameOf(bytes);
    this.#keep(blob, bytes);
    return { blob, bytes: bytes.length };
  }

  /** Keeps bytes whose SHA-256 the caller has computed itself. */
  putHashed(ref: BlobRef, bytes: Uint8Array): void {
    assert(
      bytes.length === ref.bytes && bytes.length <= limits.modelBlobBytesMax,
      'a blob has the size in its name, within the limit',
    );
    this.#keep(ref.blob, bytes);
  }

  /** Lets actors pass a blob on whose bytes are not here, in a replay that computes no task. */
  putName({ blob, bytes }: BlobRef): void {
    (this.#lengthsOfNames ??= new Map()).set(blob, bytes);
  }

  /**
   * Keeps bytes that another node sent under a name, if they match the name; otherwise keeps nothing and returns false.
   * `digest` is their SHA-256, if the caller has computed it while they arrived.
   */
  putNamed(ref: BlobRef, bytes: Uint8Array, digest?: string): boolean {
    if (bytes.length !== ref.bytes || bytes.length > limits.modelBlobBytesMax) return false;
    if ((digest ?? this.#nameOf(bytes)) !== ref.blob) return false;
    this.#keep(ref.blob, bytes);
    return true;
  }

  /**
   * From now on, a peer that names a blob has to send it, unless it is shared with that peer. Otherwise the peer could
   * make the node use a blob of which it knows only the name, or test a guess at one by seeing whether it is fetched.
   */
  keepPrivate(): void {
    this.#isPrivate = true;
  }

  get isPrivate(): boolean {
    return this.#isPrivate;
  }

  /** Lets a peer have the blobs that a value names, for as long as they are in the store. */
  share(value: Value, peer: string): void {
    forEachBlobRef(value, (ref) => {
      if (!this.has(ref)) return;

      const peers = this.#sharedWith.get(ref.blob) ?? new Set();
      this.#sharedWith.set(ref.blob, peers);
      peers.delete(peer);
      peers.add(peer);
      if (peers.size > peersOfBlobMax) peers.delete(peers.values().next().value!);
    });
  }

  /** Whether the blob is here, and was named to the peer or sent by it. */
  isSharedWith(ref: BlobRef, peer: string): boolean {
    return this.has(ref) && this.#sharedWith.get(ref.blob)?.has(peer) === true;
  }

  /** Whether a blob that a peer names has to be fetched from it. */
  mustFetch(ref: BlobRef, peer: string): boolean {
    return this.#isPrivate ? !this.isSharedWith(ref, peer) : !this.has(ref);
  }

  #nameOf(bytes: Uint8Array): string {
    const name = this.sha256.hex?.(bytes) ?? toHex(this.sha256(bytes));
    return (recentDigests[slotOf(name)] = name);
  }

  #keep(blob: string, bytes: Uint8Array): void {
    if (!this.#blobs.has(blob)) {
      this.#blobs.set(blob, bytes);
      holdBuffer(bytes);
      this.#residentBytes += bytes.length;
      this.#bytesSinceCollection += bytes.length * (isReusable(bytes) ? reusableWeight : 1);
      this.#residentBytesPeak = Math.max(this.#residentBytesPeak, this.#residentBytes);
      if (bytes.length >= limits.largeBlobBytes) this.#largeBlobs += 1;
      this.#residentBytesMax = Math.max(this.#residentBytesMax, limits.largestBlobsResident * bytes.length);
      assert(
        this.#residentBytes <= this.#residentBytesMax,
        () => `more than ${this.#residentBytesMax} bytes of blobs are in use`,
      );
    }
  }

  has(ref: BlobRef): boolean {
    return (this.#blobs.get(ref.blob)?.length ?? this.#lengthsOfNames?.get(ref.blob)) === ref.bytes;
  }

  /** As `get`, for a caller that passes the bytes to `releaseBuffer` after its last use, so that they can be reused. */
  borrow(ref: BlobRef): Uint8Array {
    const bytes = this.#blobs.get(ref.blob) ?? this.get(ref);
    holdBuffer(bytes);
    return bytes;
  }

  /** The bytes of a blob; undefined when it is not here. */
  find(ref: BlobRef): Uint8Array | undefined {
    const bytes = this.named(ref.blob);
    return bytes?.length === ref.bytes ? bytes : undefined;
  }

  /** The bytes of a name alone; undefined when they are not here. */
  named(blob: string): Uint8Array | undefined {
    const bytes = this.#blobs.get(blob);
    if (bytes !== undefined) retireBuffer(bytes);
    return bytes;
  }

  get(ref: BlobRef): Uint8Array {
    const bytes = this.find(ref);
    assert(bytes !== undefined, () => `blob ${ref.blob.slice(0, 12)} of ${ref.bytes} bytes is not in the store`);
    return bytes;
  }

  get residentBytes(): number {
    return this.#residentBytes;
  }

  get residentBytesPeak(): number {
    return this.#residentBytesPeak;
  }

  /** Whether enough was added since the last collection to make another one worth its walk. */
  get collectionDue(): boolean {
    return this.#bytesSinceCollection >= this.#bytesBeforeCollection;
  }

  /** Whether there are more large blobs than the two parts of a data set, which never become garbage. */
  get holdsLargeBlobs(): boolean {
    return this.#largeBlobs > 2;
  }

  /** Makes a collection due, because large blobs have probably lost their last reference. */
  expectGarbage(): void {
    this.#bytesSinceCollection = this.#bytesBeforeCollection;
  }

  /** Frees every blob that no root names; `roots` must yield all values that are still alive. */
  collect(roots: Iterable<Value>): void {
    const alive = new Set<string>();
    if (this.#blobs.size > 0) {
      for (const root of roots) forEachBlobRef(root, (ref) => alive.add(ref.blob));
    }
    for (const blob of this.#blobs.keys()) if (!alive.has(blob)) this.remove(blob);
    this.#bytesSinceCollection = 0;
  }

  /** @internal Frees one blob, which no value that is still alive may name. */
  remove(blob: string): void {
    const bytes = this.#blobs.get(blob);
    if (bytes === undefined) return;
    this.#blobs.delete(blob);
    releaseBuffer(bytes);
    this.#sharedWith.delete(blob);
    this.#residentBytes -= bytes.length;
    if (bytes.length >= limits.largeBlobBytes) this.#largeBlobs -= 1;
  }

  /** All blobs as plain values in name order, for a checkpoint. */
  save(): Value {
    const names = [...this.#blobs.keys()].sort();
    const named = names.map((name) => [name, this.named(name)!] as const);
    const saved = named.map(([, bytes]) => bytes);
    loadedBlobs.set(saved, named);
    return saved;
  }

  /** Puts the blobs of a checkpoint back. Stores that load one saved value share its bytes, which are hashed once. */
  load(saved: Value): void {
    const list = saved as readonly Uint8Array[];
    let named = loadedBlobs.get(list);
    if (named === undefined) {
      loadedBlobs.set(list, (named = list.map((bytes) => [this.#nameOf(bytes), new Uint8Array(bytes)])));
    }
    this.#blobs.clear();
    this.#residentBytes = 0;
    this.#largeBlobs = 0;
    for (const [name, bytes] of named) this.#keep(name, bytes);
  }
}

const loadedBlobs = new WeakMap<object, readonly (readonly [name: string, bytes: Uint8Array])[]>();
