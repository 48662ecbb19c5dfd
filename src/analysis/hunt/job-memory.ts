/** Divides the memory of this machine among worker processes. */
import { totalmem } from 'node:os';

/** Heap size of one process. */
const memoryMebibytes = { min: 512, max: 4_096 } as const;

/**
 * Heap size of one of several processes: an equal share of three quarters of the available memory, which in a
 * container is its limit.
 */
export function memoryOfOneJob(jobs: number): number {
  // Zero where there is no limit.
  const allowed = process.constrainedMemory() || Infinity;
  const share = Math.floor((Math.min(totalmem(), allowed) * 0.75) / jobs / 1_048_576);
  return Math.min(memoryMebibytes.max, Math.max(memoryMebibytes.min, share));
}
