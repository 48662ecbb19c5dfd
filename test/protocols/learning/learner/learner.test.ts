/** The keys, commands and observations that all ways of training in local steps share. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { learnerTasks } from '../../../../src/actors/learning/learner-role.ts';
import { compute } from '../../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { ComputeCommand } from '../../../../src/kernel/contract.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { decompress } from '../../../../src/ml/compression/compression.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../../src/ml/floats.ts';
import { parametersOfFile } from '../../../../src/ml/models/model-file.ts';
import { samplesOfSteps } from '../../../../src/ml/training/training.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  compressCommand,
  evaluateCommand,
  firstWeightsCommand,
  shardCommand,
  trainCommand,
  type Compressed,
  type StoredOptimizerState,
  type OwnShard,
  type TrainedUpdate,
} from '../../../../src/protocols/learning/learner/commands.ts';
import { learnerOutcome, roundEvaluated } from '../../../../src/protocols/learning/learner/observations.ts';
import {
  isEvaluated,
  learnerOptionsOf,
  learnerSection,
  learnersOf,
  localLearnerOptionFields,
  type LearnerOptions,
} from '../../../../src/protocols/learning/learner/options.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const section = learnerSection({
  key: 'mine',
  about: 'For tests.',
  role: 'pupil',
  schema: Schema.Struct(localLearnerOptionFields),
});
const blobs = new BlobStore(sha256Node);
const prepare = (words: object, pupils = 3): LearnerOptions =>
  learnerOptionsOf({ mine: decodeSection(section, words, { pupil: pupils }, blobs) }, 'mine');

const taskOf = ({ task }: ComputeCommand) => learnerTasks.find(({ name }) => name === task)!;
const run = <Result>(command: ComputeCommand): Result =>
  taskOf(command).run(command.input, {
    read: (ref) => blobs.get(ref),
    write: (bytes) => blobs.put(bytes),
  }) as ValueMap & Result;
const floatsOf = (ref: BlobRef): Float32Array => floatsOfBytes(blobs.get(ref));
const sumOf = ({ model }: LearnerOptions, ...terms: { factor: number; vector: BlobRef }[]): BlobRef =>
  run<{ vector: BlobRef }>(compute('learning/sum-vectors', '', { model: { ...model }, terms } as ValueMap)).vector;
const firstOf = (options: LearnerOptions): BlobRef =>
  run<{ weights: BlobRef }>(firstWeightsCommand(options, '')).weights;
const distanceOf = (a: BlobRef, b: BlobRef): number => {
  const other = floatsOf(b);
  return floatsOf(a).reduce((most, value, index) => Math.max(most, Math.abs(value - other[index]!)), 0);
};

const worker = 'pupil-01';
const digits = prepare({ model: 'softmax', rate: 0.01 });
const bowl = prepare({ model: 'bowl', dimensions: 50 });

/** The weights after some rounds alone. */
function trainedAlone(options: LearnerOptions, rounds: number, carries: boolean): BlobRef {
  const { shard } = run<OwnShard>(shardCommand(options, '', worker));
  let weights = firstOf(options);
  let optimizerState: StoredOptimizerState | null = null;
  for (let round = 1; round <= rounds; round += 1) {
    const trained: TrainedUpdate = run(
      trainCommand(options, '', { worker, weights, shard, round, ...(carries && { optimizerState }) }),
    );
    weights = sumOf(options, { factor: 1, vector: weights }, { factor: 1, vector: trained.update });
    optimizerState = trained.optimizerState ?? null;
  }
  return weights;
}

describe('a section', () => {
  it('divides the training set among the nodes of its role', () => {
    expect(learnersOf(digits)).toEqual(['pupil-00', 'pupil-01', 'pupil-02']);
    const sizes = learnersOf(digits).map((one) => run<OwnShard>(shardCommand(digits, '', one)).samples);
    expect(sizes.toSorted()).toEqual([2_666, 2_667, 2_667]);
  });

  it('refuses what cannot work, and gives advice under its own name', () => {
    expect(() => prepare({ model: 'bowl' }, 0)).toThrow(
      'a training needs at least one pupil, and the scenario has none',
    );
    expect(() => prepare({ model: 'bowl', rateSchedule: 'step' })).toThrow('the schedule step is incomplete');
    expect(() => prepare({ localSteps: 100_000 })).toThrow(
      /^100000 steps of 32 samples are more than .*take fewer local steps$/u,
    );
    const words = Schema.decodeUnknownSync(section.schema)({ model: 'cnn', rate: 1 }) as ValueMap;
    expect(section.advise!(words, {})).toEqual([expect.stringContaining('at mine.rate 1 ')]);
    expect([section.files!(words), section.modules!(words), section.program!(words)]).toEqual([[], [], undefined]);
  });

  it('leaves the name of a file as it is', () => {
    expect(() => prepare({ model: 'bowl', start: 'training.safetensors' })).toThrow('the file training.safetensors');
  });

  it('evaluates every so many rounds, and the last', () => {
    expect([1, 2, 3, 4, 5, 6, 7].filter((round) => isEvaluated({ rounds: 7, evaluateEvery: 3 }, round))).toEqual([
      3, 6, 7,
    ]);
  });
});

describe('local steps', () => {
  it('see the same samples however they are divided into rounds, and each sample once in a pass', async () => {
    const count = (most: number) => fc.integer({ min: 1, max: most });
    await fc.assert(
      fc.property(count(40), count(9), count(6), count(6), (samples, batch, steps, rounds) => {
        const key = { seed: 1, worker };
        const whole = [...samplesOfSteps(samples, batch, steps * rounds, { ...key, round: 1 })];
        const parts = Array.from({ length: rounds }, (_, index) => [
          ...samplesOfSteps(samples, batch, steps, { ...key, round: index + 1 }),
        ]);
        expect(parts.flat()).toEqual(whole);
        expect(new Set(whole.slice(0, samples)).size).toBe(Math.min(samples, whole.length));
      }),
    );
  });

  it.each(['sgd', 'adamw'] as const)('with the state of %s carried over are one unbroken training', (optimizer) => {
    const options = { ...bowl, optimizer, weightDecay: 0.01 };
    const unbroken = trainedAlone({ ...options, localSteps: 12 }, 1, false);
    expect(distanceOf(trainedAlone({ ...options, localSteps: 3 }, 4, true), unbroken)).toBeLessThan(1e-5);
    expect(distanceOf(trainedAlone({ ...options, localSteps: 3 }, 4, false), unbroken)).toBeGreaterThan(1e-2);
  });

  it('cost what their samples cost, whether the shard is large or smaller than a batch', () => {
    const work = (change: Partial<LearnerOptions>): number => {
      const command = trainCommand({ ...digits, ...change }, '', {
        worker,
        weights: firstOf(digits),
        shard: digits.train,
        round: 1,
      });
      return taskOf(command).work(command.input);
    };
    expect(work({ localSteps: 50, batch: 64 })).toBe(100 * work({ localSteps: 1 }));
    expect(work({ localSteps: 1, batch: 16_000 })).toBe(250 * work({ localSteps: 1 }));
  });

  it('learn a model that is observed, and stored as a file', () => {
    const weights = trainedAlone({ ...digits, localSteps: 40 }, 2, true);
    const { data } = roundEvaluated(2, weights, run(evaluateCommand(digits, '', weights)));
    expect(data).toMatchObject({ [learnerOutcome.roundField]: 2, [learnerOutcome.modelField]: weights.blob });
    expect(data['accuracy']).toBeGreaterThan(0.6);
    const file = learnerOutcome.modelFile!({ model: { ...digits.model } } as ValueMap, blobs.get(weights));
    expect(parametersOfFile(digits.model, file)).toEqual(floatsOf(weights));
  });
});

describe('a sum of vectors', () => {
  const options = prepare({ model: 'bowl', dimensions: 50, compression: { name: 'top-k', keep: '10%' } });
  const update = firstOf(options);

  it('of what was sent and what was held back is the update', () => {
    const sent = run<Compressed>(compressCommand(options, '', { update, residual: null, worker, round: 1 }));
    expect(sent.update.bytes).toBeLessThan(update.bytes / 4);
    const received = blobs.put(bytesOfFloats(decompress(options.compression, blobs.get(sent.update), 50)));
    expect(floatsOf(sumOf(options, { factor: 1, vector: received }, { factor: 1, vector: sent.residual! }))).toEqual(
      floatsOf(update),
    );
  });

  it('refuses a term of the wrong length, and a result that is not finite', () => {
    expect(() => sumOf(options, { factor: 1, vector: update }, { factor: 1, vector: firstOf(digits) })).toThrow(
      /^term 1: 31400 bytes/u,
    );
    const huge = blobs.put(bytesOfFloats(new Float32Array(50).fill(3e38)));
    expect(() => sumOf(options, { factor: 2, vector: huge })).toThrow('coordinate 0 of a sum is Infinity');
  });
});
