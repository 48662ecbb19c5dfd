/**
 * Zeno: C. Xie, O. Koyejo and I. Gupta, "Zeno: Distributed Stochastic Gradient Descent with Suspicion-based
 * Fault-tolerance", ICML 2019. An update scores by how much it lowers the loss on the server's rows, less `rho` times its
 * squared length. The rule averages all updates but the `byzantine` worst, and so needs no honest majority.
 *
 * Unlike in the paper, the server scores on the same rows in every round.
 */
import type { ServerRule } from 'orrery/ml';

export const leastUpdates = (byzantine: number): number => byzantine + 1;

export const aggregate: ServerRule = (updates, { byzantine, options, score, weights }) => {
  const rho = Number(options['rho'] ?? 0.0005);
  const before = score().loss;
  const scored = updates.map((update) => {
    const squaredLength = update.reduce((sum, value) => sum + value * value, 0);
    return { update, descent: before - score(update).loss - rho * squaredLength };
  });
  const kept = scored.sort((a, b) => b.descent - a.descent).slice(0, updates.length - byzantine);
  return weights.map((_, at) => kept.reduce((sum, { update }) => sum + update[at]!, 0) / kept.length);
};
