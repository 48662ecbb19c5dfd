import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { greedy, sampleToken } from '../../../src/ml/transformer/sampling.ts';

const logits = Float32Array.from([0.05, 0.4, 0.3, 0.001, 0.249], Math.log);
const draws = 3_000;

describe('sampling', () => {
  it('takes the first of the most likely tokens at temperature 0', () => {
    expect(sampleToken(Float32Array.of(-3, -1, -1), greedy, 0)).toBe(1);
  });

  it.each([
    [{ temperature: 1 }, [0.05, 0.4, 0.3, 0.001, 0.249]],
    [{ temperature: 0.5 }, [0.0025, 0.16, 0.09, 0.000_001, 0.062]],
    [{ temperature: 1, topK: 2 }, [0, 0.4, 0.3, 0, 0]],
    [{ temperature: 1, topP: 0.9 }, [0, 0.4, 0.3, 0, 0.249]],
    [{ temperature: 1, topP: 0.9999 }, [0.05, 0.4, 0.3, 0.001, 0.249]],
    [{ temperature: 1, topK: 3, topP: 0.72 }, [0, 0.4, 0.3, 0, 0]],
    [{ temperature: 1, topP: 0 }, [0, 1, 0, 0, 0]],
  ])('with %o draws in proportion to %o', async (options, weights) => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const counts = weights.map(() => 0);
        for (let position = 0; position < draws; position += 1) {
          counts[sampleToken(logits, { ...greedy, ...options, seed }, position)]! += 1;
        }
        const total = weights.reduce((a, b) => a + b);
        // More than six standard deviations.
        for (const [token, weight] of weights.entries()) {
          expect(Math.abs(counts[token]! / draws - weight / total)).toBeLessThanOrEqual(weight === 0 ? 0 : 0.06);
        }
      }),
      { numRuns: 2 },
    );
  });

  it.each([Number.NaN, Infinity, -Infinity])('refuses a logit of %d', (bad) => {
    expect(() => sampleToken(Float32Array.of(1, bad), greedy, 0)).toThrow('not finite');
  });
});
