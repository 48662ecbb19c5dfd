/** The memory of this process, as the operating system sees it. */
import { freemem } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * What the machine has free, within the limit of a container. `process.availableMemory` would count the container's
 * file cache as used.
 */
export function availableMemoryBytes(): number {
  const limit = process.constrainedMemory();
  return Math.max(0, Math.min(freemem(), limit > 0 ? limit - process.memoryUsage.rss() : Infinity));
}

let collect: NodeJS.GCFunction | undefined = globalThis.gc;

/** V8's `gc`. Its flag is cleared again, because V8 rejects cached code that was compiled under other flags. */
function collector(): NodeJS.GCFunction {
  // Flags belong to the process, so another thread may clear this one too early.
  while (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('globalThis.gc') as NodeJS.GCFunction | undefined;
    setFlagsFromString('--no-expose-gc');
  }
  return collect;
}

/**
 * Collects this thread's garbage now. Large buffers and WebAssembly memories that were dropped may otherwise stay for
 * minutes.
 */
export function collectGarbage(): void {
  collector()();
}

/** Collects only this thread's young objects, and their buffers. It is cheap when few of them are alive. */
export function collectYoungGarbage(): void {
  collector()({ type: 'minor' });
}

/** Collects all garbage, and gives the free pages of both generations back to the system. It marks the heap thrice. */
export function shrinkHeap(): void {
  collector()({ type: 'major', flavor: 'last-resort' });
}
