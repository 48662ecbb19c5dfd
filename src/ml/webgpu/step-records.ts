/**
 * What the device is told about each step: its samples, its draws and the factors of the optimiser. kernel.ts declares
 * the record.
 */
import { featuresPerSample, normalisedPixels, type Dataset } from '../data/dataset.ts';
import { adamSchedule } from '../training/optimizer.ts';
import { dropoutDraws, sampleOrder, type LocalTrainingOptions } from '../training/training.ts';
import { stepCounts, stepFactors } from './kernel.ts';
import type { StepPlan } from './step-plan.ts';

const headWords = stepCounts.length + stepFactors.length;
/** Every device accepts bindings at multiples of 256 bytes. */
const alignmentWords = 64;

/** The length of one step's record in words, with its padding. */
export const recordWordsOf = ({ drawsAt, draws }: StepPlan): number =>
  Math.ceil((headWords + drawsAt + draws) / alignmentWords) * alignmentWords;

/**
 * Writes the records of a training into `records`, as many at a time as fit, and yields the batch sizes of those steps.
 * The caller must have copied them before it asks for more.
 */
export function* stepRecords(
  plan: StepPlan,
  data: Dataset,
  options: LocalTrainingOptions,
  records: Uint32Array,
): Generator<readonly number[]> {
  const { optimizer = 'sgd', rate, momentum, weightDecay = 0, proximal = 0 } = options;
  const [decay, shrink] = optimizer === 'adamw' ? [0, rate * weightDecay] : [weightDecay, 0];
  const recordWords = recordWordsOf(plan);
  const floats = new Float32Array(records.buffer);
  const random = dropoutDraws(options);
  const nextOfAdam = adamSchedule(options);
  const writeSamples = sampleWriter(plan, data);
  let sizes: number[] = [];
  for (let epoch = 0; epoch < options.epochs; epoch += 1) {
    const order = sampleOrder(data.labels.length, options, epoch);
    for (let firstLoss = 0; firstLoss < order.length; firstLoss += options.batch) {
      const samples = order.subarray(firstLoss, firstLoss + options.batch);
      const at = sizes.length * recordWords;
      const counts = { samples: samples.length, firstLoss };
      const factors = { rate, momentum, epsilon: 0, decay, shrink, proximal, ...(optimizer !== 'sgd' && nextOfAdam()) };
      records.set(
        stepCounts.map((name) => counts[name]),
        at,
      );
      floats.set(
        stepFactors.map((name) => factors[name]),
        at + stepCounts.length,
      );
      writeSamples(samples, floats.subarray(at + headWords));
      for (let draw = 0; draw < plan.draws; draw += 1) {
        records[at + headWords + plan.drawsAt + draw] = random() * 0x1_0000_0000;
      }
      if (sizes.push(samples.length) * recordWords < records.length) continue;
      yield sizes;
      sizes = [];
    }
  }
  if (sizes.length > 0) yield sizes;
}

function sampleWriter({ targetsAt }: StepPlan, data: Dataset): (samples: Uint32Array, words: Float32Array) => void {
  const features = featuresPerSample(data);
  const { labels, targets, classes } = data;
  const table = 'values' in data ? new Float32Array() : normalisedPixels(data);
  return (samples, words) => {
    for (const [row, sample] of samples.entries()) {
      const from = sample * features;
      const into = row * features;
      if ('values' in data) words.set(data.values.subarray(from, from + features), into);
      else for (let at = 0; at < features; at += 1) words[into + at] = table[data.pixels[from + at]!]!;
      if (targets === undefined) words[targetsAt + row] = labels[sample]!;
      else words.set(targets.subarray(sample * classes, (sample + 1) * classes), targetsAt + row * classes);
    }
  };
}
