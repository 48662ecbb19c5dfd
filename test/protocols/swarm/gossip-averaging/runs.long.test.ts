/** Gossip with real training, and under chaos. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { accuraciesOf, gossip } from './runs.ts';

const nodes = { 'gossip-learner': 8 };

it('each of eight nodes in a ring reaches 90 % on digits', async () => {
  const run = await gossip({ dataset: 'digits', model: 'mlp', hidden: 32, rounds: 20, localSteps: 5 }, { nodes });
  expect(accuraciesOf(run).filter((accuracy) => accuracy >= 0.9)).toHaveLength(8);
});

it('every node finishes and learns under chaos', async () => {
  const methods = fc.constantFrom('off', 'top-k', 'sign', 'qsgd');
  const drawn = [fc.integer({ min: 1, max: 1_000_000 }), methods, fc.constantFrom('ring', 'random')] as const;
  await fc.assert(
    fc.property(...drawn, async (seed, compression, topology) => {
      const kinds = ['kill', 'powerOff', 'pause', 'partition', 'link', 'disk', 'compute'];
      const chaos = { until: '6s', atOnce: { 'gossip-learner': 2 }, kinds };
      const run = await gossip({ rounds: 80, compression, topology }, { nodes, chaos }, seed);
      // A node that is cut off goes on alone, and ends further from the optimum: at 0.84 in the example.
      const accuracies = accuraciesOf(run);
      expect(accuracies.filter((accuracy) => accuracy >= 0.75)).toHaveLength(8);
      expect(accuracies.reduce((sum, accuracy) => sum + accuracy) / 8).toBeGreaterThanOrEqual(0.85);
    }),
    { numRuns: 6, examples: [[157_036, 'top-k', 'ring']] },
  );
});
