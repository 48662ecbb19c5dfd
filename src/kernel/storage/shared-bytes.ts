/** Memory for a large blob that every thread can read without a copy. */

/** Smaller blobs are cheap to copy, and V8 frees ordinary memory sooner. */
let sharedBytesMin = 4 * 1024 * 1024;

/** Sets from which size this thread allocates shared memory, if it would otherwise copy such blobs into it later. */
export function setSharedBytesMin(bytes: number): void {
  sharedBytesMin = bytes;
}

/** Calls `compute` with another such size. */
export function withSharedBytesMin<Result>(bytes: number, compute: () => Result): Result {
  const before = sharedBytesMin;
  sharedBytesMin = bytes;
  try {
    return compute();
  } finally {
    sharedBytesMin = before;
  }
}

const allocated = new WeakSet<ArrayBufferLike>();

/** Zeros, which must not change once they are a blob. Most web pages have no shared memory. */
export function allocateBlob(bytes: number): Uint8Array {
  if (bytes < sharedBytesMin || typeof SharedArrayBuffer === 'undefined') return new Uint8Array(bytes);
  const buffer = new SharedArrayBuffer(bytes);
  allocated.add(buffer);
  return new Uint8Array(buffer);
}

/** Whether this thread got these bytes from `allocateBlob`, in shared memory. */
export const isSharedBlob = ({ buffer }: Uint8Array): boolean => allocated.has(buffer);

/** Copies `source` to the start of `target`, which is at least as long and does not overlap it. */
export type ByteCopy = (target: Uint8Array, source: Uint8Array) => void;

let byteCopy: ByteCopy = (target, source) => target.set(source);

/** Gives this thread the platform's way to copy. V8's own copies shared memory one word at a time. */
export function useByteCopy(copy: ByteCopy): void {
  byteCopy = copy;
}

/** Copies bytes that may lie in shared memory. */
export const copyBytes: ByteCopy = (target, source) => byteCopy(target, source);
