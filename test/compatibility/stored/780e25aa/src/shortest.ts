/** A rule that drops the longest updates, from docs/learning/robust-learning.md. */
import type { OwnRule } from 'orrery/ml';

export const leastUpdates = (byzantine: number): number => 2 * byzantine + 1; // Optional; 1 by default.

export const aggregate: OwnRule = (updates, { byzantine, weights, options }) => {
  const squaredNorm = (update: Float32Array) => update.reduce((sum, value) => sum + value * value, 0);
  const kept = updates.sort((a, b) => squaredNorm(a) - squaredNorm(b)).slice(0, updates.length - byzantine);
  const scale = Number(options['scale'] ?? 1) / kept.length;
  return weights.map((_, index) => scale * kept.reduce((sum, update) => sum + update[index]!, 0));
};
