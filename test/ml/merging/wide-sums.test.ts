/** Sums of numbers of any magnitude, against plain sums in float64. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { addSums, mergeableMean, samplesUnitFor, wideMax, type WeightedUpdate } from '../../../src/ml/merging/merge.ts';
import { meanUpdateOf, sumInChunks, sumLengthOf, sumWhole } from '../../../src/ml/merging/wide-sums.ts';
import { decodeClipped, decodeWeighted, encodeClipped, encodeWeighted } from '../../../src/ml/privacy/contribution.ts';
import { addWords, integersOfWords, wordsOfIntegers } from '../../../src/protocols/learning/secure-sum/words.ts';

/** The coordinates 0 and 3 are weights. */
const wide = [
  { offset: 1, length: 2 },
  { offset: 4, length: 3 },
];
const wideIndices = [1, 2, 4, 5, 6];
const length = 7;

const anyMagnitude = fc
  .tuple(fc.constantFrom(-1, 1), fc.integer({ min: 1e7, max: 1e8 }), fc.integer({ min: -8, max: 12 }))
  .map(([sign, digits, exponent]) => sign * digits * 1e-7 * 10 ** exponent);

/** Updates, and a unit for their samples: none, that of sites by default, that of very many sites, or the largest. */
const rounds = fc.constantFrom(1e5, 6.4e8, 4e10, 4e15).chain((samplesMax) => {
  const update = fc.record({
    samples: fc.oneof(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 1, max: samplesMax / 10 })),
    delta: fc
      .array(anyMagnitude, { minLength: length, maxLength: length })
      .map((numbers) => Float32Array.from(numbers).with(0, 0.25).with(3, -0.5)),
    worker: fc.constant('worker'),
  });
  const samplesUnit = samplesMax === 1e5 ? undefined : samplesUnitFor(samplesMax);
  return fc.record({
    updates: fc.array(update, { minLength: 2, maxLength: 10 }),
    layout: fc.constant({ length, wide, samplesUnit }),
  });
});

function expectPlainMean(mean: Float64Array, updates: readonly WeightedUpdate[]): void {
  const samples = updates.reduce((sum, update) => sum + update.samples, 0);
  for (const at of wideIndices) {
    const terms = updates.map((update) => (update.delta[at]! * update.samples) / samples);
    const expected = terms.reduce((sum, term) => sum + term);
    const magnitude = terms.reduce((sum, term) => sum + Math.abs(term), 0);
    expect(Math.abs(mean[at]! - expected)).toBeLessThan(1e-14 * magnitude);
  }
}

test('the mean of numbers from 1e-8 to 1e12 is that of float64, however the updates are grouped or cut', async () => {
  await fc.assert(
    fc.property(rounds, fc.integer({ min: 1, max: 20 }), ({ updates, layout }, chunkLength) => {
      const sum = sumWhole(updates, layout);
      expectPlainMean(meanUpdateOf(sum, layout), updates);
      const parts = [updates.slice(1), updates.slice(0, 1)].map((part) => sumWhole(part, layout));
      expect(parts.reduce(addSums)).toEqual(sum);
      const chunks = Array.from(sumInChunks(updates, layout, chunkLength), ({ sums }) => [...sums]);
      expect(chunks.flat()).toEqual([...sum.sums]);
    }),
  );
});

test('long ranges, which the kernels sum, give the sums of their single numbers', async () => {
  const repeats = 1_201;
  await fc.assert(
    fc.property(rounds, ({ updates, layout: { samplesUnit } }) => {
      const sumAllWide = (deltas) => {
        const layout = { length: deltas[0].length, wide: [{ offset: 0, length: deltas[0].length }], samplesUnit };
        const withDeltas = updates.map((update, index) => ({ ...update, delta: deltas[index] }));
        return meanUpdateOf(sumWhole(withDeltas, layout), layout);
      };
      const repeat = (numbers) => Array.from({ length: repeats }, () => [...numbers]).flat();
      const long = sumAllWide(updates.map(({ delta }) => Float32Array.from(repeat(delta))));
      const short = sumAllWide(updates.map(({ delta }) => delta));
      expect(long.findIndex((mean, at) => mean !== short[at % length])).toBe(-1);
    }),
    { numRuns: 8 },
  );
});

test('the words of a secure sum give the same mean', async () => {
  await fc.assert(
    fc.property(rounds, ({ updates, layout }) => {
      const total = new BigUint64Array(sumLengthOf(layout) + 1);
      for (const { delta, samples } of updates) {
        addWords(total, wordsOfIntegers(encodeWeighted(delta, samples, layout)));
      }
      expectPlainMean(meanUpdateOf(decodeWeighted(integersOfWords(total)!, layout.samplesUnit), layout), updates);
    }),
  );
});

test.each([
  [4, wideMax],
  [4, NaN],
  [3, 64],
])('coordinate %i is refused at %d, and never cut', (at, number) => {
  const update = { worker: 'worker-07', samples: 1, delta: new Float32Array(length).with(at, number) };
  expect(() => sumWhole([update], { length, wide })).toThrow(`update of worker-07: coordinate ${at} is ${number}`);
});

test('the largest digits that a liar can put under a mask still give an update that a robust rule takes', () => {
  const layout = { length, wide };
  const lie = new Float64Array(sumLengthOf(layout) + 1).fill(2 ** 36 - 1).fill(1, -1);
  const update = mergeableMean(meanUpdateOf(decodeWeighted(lie), layout), wide);
  expect(sumWhole([{ worker: 'group', samples: 1, delta: update }], layout).samples).toBe(1);
});

test('under DP-FedAvg, only the written clipping norm bounds an update', () => {
  const clipping = { clip: 10_000 };
  const { sum } = decodeClipped(encodeClipped(Float32Array.of(3_000, -4_000), clipping), clipping, 1);
  const mean = meanUpdateOf(sum, { length: 2, wide: [{ offset: 0, length: 1 }] });
  expect([...mean]).toEqual([expect.closeTo(3_000, 2), expect.closeTo(-4_000, 2)]);
});
