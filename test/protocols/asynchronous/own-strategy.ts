/**
 * A user's strategy with state on both sides. Each worker sends how many of its updates have counted, and the server
 * keeps the most.
 */
import { defineStrategy } from '../../../src/ml/strategies/definition.ts';

export default defineStrategy({
  options: { failsAt: 0 },
  workerState: ['count'],
  serverState: ['most'],
  afterTraining({ state }) {
    const count = state.count.map((before) => before + 1);
    return { update: count, state: { count } };
  },
  serverStep({ update, state, round, options }) {
    if (round === options.failsAt) throw new Error('as planned');
    const most = update.map((count, index) => Math.max(count, state.most[index]!));
    return { weights: most, state: { most } };
  },
});
