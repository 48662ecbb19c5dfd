/** The memory of this process, as the operating system sees it. */
import { freemem } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** What the machine has free, within the limit of a container. `process.availableMemory` would count the container's file cache as used. */
export function availableMemoryBytes(): number {
  const limit = process.constrainedMemory();
  return Math.max(0, Math.min(freemem(), limit > 0 ? limit - process.memoryUsage.rss() : Infinity));
}

let collect: (() => void) | undefined;

/** Collects this thread's garbage now. Large buffers and WebAssembly memories that were dropped may otherwise stay for minutes. */
export function collectGarbage(): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  collect();
}
