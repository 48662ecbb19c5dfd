import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { takeSharedStep } from '../../../src/ml/training/shared-step.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { stateTasks, type Held } from '../../../src/protocols/swarm/state.ts';

const blobs = new BlobStore(sha256Node);
const context = { read: (ref: BlobRef) => blobs.get(ref), write: (bytes: Uint8Array) => blobs.put(bytes) };
const put = (values: readonly number[]): BlobRef => blobs.put(bytesOfFloats(Float32Array.from(values)));
const model = { name: 'bowl', dimensions: 3 };

function run(verb: string, input: ValueMap): Held {
  const task = stateTasks.find(({ name }) => name === `learning/${verb}-swarm-state`)!;
  return task.run({ model, moments: 1, ...input }, context) as Held;
}

const nesterov = { optimizer: 'nesterov', rate: 0.7, momentum: 0.9, weightDecay: 0 };

/** Each step starts from the state's blob alone, as that of a newcomer does. */
function weightsAfter(start: readonly number[], means: readonly (readonly number[])[], optimizer: ValueMap): number[] {
  let held = run('first', { weights: put(start), moments: optimizer['moments'] ?? 1 });
  for (const mean of means) held = run('step', { ...optimizer, state: held.state, mean: put(mean), samples: 10 });
  expect(held).toMatchObject({ round: means.length, samples: 10 * means.length });
  expect(run('open', { state: held.state, moments: optimizer['moments'] ?? 1 })).toEqual(held);
  return [...floatsOfBytes(blobs.get(held.weights))];
}

const vector = fc.array(
  fc.integer({ min: -1_000, max: 1_000 }).map((count) => count / 1_024),
  { minLength: 3, maxLength: 3 },
);
const near = (values: readonly number[]): unknown[] => values.map((value) => expect.closeTo(value, 4));

describe('the shared step', () => {
  it("is Nesterov's on the outer gradient: 0.7 × 1.9 of the first mean, and 0.7 × 2.71 of an equal second one", () => {
    expect(weightsAfter([1, 1, 1], [[-1, 0, 2]], nesterov)).toEqual(near([1 - 1.33, 1, 1 + 2.66]));
    expect(
      weightsAfter(
        [0, 0, 0],
        [
          [1, 0, 0],
          [1, 0, 0],
        ],
        nesterov,
      ),
    ).toEqual(near([1.33 + 1.897, 0, 0]));
  });

  it('equals the look-ahead form of Sutskever et al. (2013) in float64', async () => {
    await fc.assert(
      fc.property(vector, fc.array(vector, { maxLength: 8 }), (start, means) => {
        const expected = start.map((first, at) => {
          let [position, velocity] = [first, 0];
          for (const mean of means) {
            velocity = 0.9 * velocity + 0.7 * mean[at]!;
            position += velocity;
          }
          return position + 0.9 * velocity;
        });
        expect(weightsAfter(start, means, nesterov)).toEqual(near(expected));
      }),
      { numRuns: 40 },
    );
  });

  it('equals plain AdamW on the mean gradients', async () => {
    await fc.assert(
      fc.property(vector, fc.array(vector, { maxLength: 8 }), (start, means) => {
        const expected = start.map((first, at) => {
          let [weight, mean, square] = [first, 0, 0];
          for (const [index, update] of means.entries()) {
            [mean, square] = [0.9 * mean - 0.1 * update[at]!, 0.999 * square + 0.001 * update[at]! ** 2];
            const direction = mean / (1 - 0.9 ** (index + 1)) / (Math.sqrt(square / (1 - 0.999 ** (index + 1))) + 1e-8);
            weight -= 0.05 * (0.1 * weight + direction);
          }
          return weight;
        });
        const adamW = { optimizer: 'adamw', rate: 0.05, momentum: 0, weightDecay: 0.1, moments: 2 };
        expect(weightsAfter(start, means, adamW)).toEqual(near(expected));
      }),
      { numRuns: 40 },
    );
  });

  it.each(['nesterov', 'sgd'] as const)('with %s moves running statistics by their mean alone', (optimizer) => {
    const tensors = [{ name: 'running_var', shape: [1], fanIn: 1, offset: 1, length: 1, trainable: false }];
    const before = { weights: Float32Array.of(1, 1), moments: [new Float32Array(2)], steps: 0 };
    const after = takeSharedStep(before, Float32Array.of(-0.75, -0.75), tensors, {
      optimizer,
      rate: 2,
      momentum: 0.9,
      weightDecay: 0.5,
    });
    expect(after.weights[0]).toBeLessThan(0);
    expect(after.weights[1]).toBe(0.25);
  });

  it('refuses to make weights that are not finite', () => {
    expect(() => weightsAfter([3e38, 0, 0], [[3e38, 0, 0]], nesterov)).toThrow('training diverged');
  });
});

describe('a state from outside', () => {
  const { state } = run('first', { weights: put([1, 2, 3]) });

  it.each<[string, (view: DataView) => void]>([
    ['the state has format 2, and this release reads format 1', (view) => view.setUint32(0, 2, true)],
    ['the state claims 0 samples in 5 rounds', (view) => view.setUint32(4, 5, true)],
    ['the state claims NaN samples', (view) => view.setFloat64(8, Number.NaN, true)],
    ['numbers that are not finite', (view) => view.setFloat32(36, Infinity, true)],
  ])('is refused: %s', (words, alter) => {
    const bytes = Uint8Array.from(blobs.get(state));
    alter(new DataView(bytes.buffer));
    expect(() => run('open', { state: blobs.put(bytes) })).toThrow(words);
  });

  it('is refused for its length', () => {
    expect(() => run('open', { state, moments: 2 })).toThrow(
      'the state has 40 bytes, but that of this model and optimiser has 52',
    );
  });
});

describe('the state of a private training', () => {
  /** Format 2: round 1, 10 samples, 12 noisy steps, the weights 1, 2, 3, and moments of 0. */
  const stored = ['02000000', '01000000', '0000000000002440', '0000000000002840', '0000803f0000004000004040'];
  const stateOf = (fields: string[]) => blobs.put(new Uint8Array(Buffer.from(fields.join('').padEnd(96, '0'), 'hex')));

  it('opens as it was stored, and never lowers its count of noisy steps', () => {
    const input = { countsSteps: true, state: stateOf(stored) };
    expect(run('open', input)).toMatchObject({ round: 1, samples: 10, stepsCharged: 12, weights: put([1, 2, 3]) });

    const after = (stepsCharged: number) =>
      run('step', { ...input, ...nesterov, mean: put([0, 0, 0]), samples: 1, stepsCharged }).stepsCharged;
    expect([after(4), after(16)]).toEqual([12, 16]);
  });

  it('cannot come from a training without noise, or have a negative count', () => {
    const { state } = run('first', { weights: put([1, 2, 3]) });
    expect(() => run('open', { countsSteps: true, state })).toThrow('the state has 40 bytes');
    const negative = stateOf(stored.with(3, '000000000000f0bf'));
    expect(() => run('open', { countsSteps: true, state: negative })).toThrow('claims -1 noisy steps');
  });
});

it('goes on from a stored state without the counts of sites, and counts no later rounds', () => {
  const stored = run('first', { weights: put([1, 2, 3]) });
  const countedSites = ['swarm-peer-00', 'swarm-peer-01'];
  expect(run('open', { state: stored.state, countedSites })).toEqual(stored);

  const step = { ...nesterov, state: stored.state, mean: put([1, 1, 1]), samples: 10 };
  const counted = [{ site: 'swarm-peer-00', weight: 10 }];
  expect(run('step', { ...step, countedSites, counted })).toEqual(run('step', step));
});
