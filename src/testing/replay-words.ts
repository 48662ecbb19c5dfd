/** The seed and path that repeat a failure that fast-check found, as parameters to paste. */
import type { RunDetails } from 'fast-check';

/** `again: { seed: 7, path: "3:1", endOnFailure: true }` */
export function replayWords({
  seed,
  counterexamplePath,
}: Pick<RunDetails<unknown>, 'seed' | 'counterexamplePath'>): string {
  const path = counterexamplePath === null ? '' : `, path: ${JSON.stringify(counterexamplePath)}`;
  return `again: { seed: ${seed}${path}, endOnFailure: true }`;
}
