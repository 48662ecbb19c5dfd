/** Measures whether this process is short of processor time or memory. */
import { performance } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { nextPressure, type Load, type Pressure } from '../kernel/network/admission.ts';
import { availableMemoryBytes } from './memory.ts';

const measuredEveryMs = 500;

/**
 * The larger of two shares: of the memory that the machine or the container leaves to this process, and of V8's heap.
 */
function memoryShare(): number {
  const resident = process.memoryUsage.rss();
  const heap = getHeapStatistics();
  return Math.max(resident / (resident + availableMemoryBytes()), heap.used_heap_size / heap.heap_size_limit);
}

/**
 * Returns a function that is cheap enough for every request. The processor's share is the utilisation of the event
 * loop.
 */
export function pressureGauge(begins: Load): () => Pressure | undefined {
  let measuredMs = performance.now();
  let loop = performance.eventLoopUtilization();
  let pressure: Pressure | undefined;
  return () => {
    if (performance.now() - measuredMs < measuredEveryMs) return pressure;
    const processor = performance.eventLoopUtilization(loop).utilization;
    [measuredMs, loop] = [performance.now(), performance.eventLoopUtilization()];
    return (pressure = nextPressure(pressure, { processor, memory: memoryShare() }, begins));
  };
}
