/**
 * Frees the realms of processes that have ended.
 *
 * V8's incremental marking can keep dead realms through many collections, until a hunt's process runs out of heap. A
 * collection that stops the thread frees them.
 */
import { getHeapStatistics } from 'node:v8';
import { collectGarbage } from '../../platform/memory.ts';

/** The heap may grow by this much, or by its own size, between two collections. So their cost stays in proportion. */
const growthBytesMin = 192 * 2 ** 20;

/** The smallest heap since the last collection. */
let liveBytes = Infinity;

/** Collects garbage if the heap has grown much, or has filled half of its free room. Call this before making a realm. */
export function collectDeadRealms(): void {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  liveBytes = Math.min(liveBytes, usedBytes);
  const growthBytesMax = Math.min(Math.max(growthBytesMin, liveBytes), (limitBytes - liveBytes) / 2);
  if (usedBytes - liveBytes <= growthBytesMax) return;

  collectGarbage();
  liveBytes = getHeapStatistics().used_heap_size;
}
