/**
 * SCAFFOLD: S. P. Karimireddy, S. Kale, M. Mohri, S. Reddi, S. Stich and A. T. Suresh, "SCAFFOLD: Stochastic Controlled
 * Averaging for Federated Learning", ICML 2020, algorithm 1 with option II. Each worker adds `c − cᵢ` to every gradient,
 * which corrects the drift towards its own rows. Its control `cᵢ` estimates its own gradient, and `c` is the mean of all.
 */
import { defineStrategy } from 'orrery/ml';

export default defineStrategy({
  broadcast: ['c'],
  workerState: ['ci'],
  sums: ['update', 'change'],
  weighs: 'equally',
  local({ weights: x, c, ci }, { minimize, modelGradients, weightedSum, batchCount, settings }) {
    const correction = weightedSum([0, x], c, [-1, ci]);
    const { weights: y, loss } = minimize(x, modelGradients, { correction, optimizer: 'sgd', momentum: 0 });
    const update = weightedSum(y, [-1, x]);
    const change = weightedSum([-1 / (batchCount * settings.rate), update], [-1, c]);
    return { update, change, loss, ci: weightedSum(change, ci) };
  },
  combine: ({ weights: x, c, mean, rate, share }, { weightedSum }) => ({
    weights: weightedSum(x, [rate, mean.update]),
    c: weightedSum([share, mean.change], c),
  }),
});
