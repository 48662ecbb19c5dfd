/** The rows that a user's job gets, and their batches. */
import { makeNodeId } from '../../kernel/ids.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { poisonRows } from '../attacks/backdoor.ts';
import { flipLabels } from '../attacks/flipped-labels.ts';
import { decodeDataset, selectSamples, type Dataset } from '../data/dataset.ts';
import { newLabels } from '../data/labels.ts';
import { hasText, unpackTexts } from '../data/texts.ts';
import { listInputIndices, selectColumns } from '../data/vertical-shares.ts';
import { sizeOf } from '../models/layers.ts';
import type { DataModel } from '../models/models.ts';
import { readDataset } from '../tasks/task-blobs.ts';
import { arraysOf, type DataDescription } from '../training/trainer-calls.ts';
import { sampleOrder, samplesOfSteps } from '../training/training.ts';
import type { OwnJobInput } from './job-input.ts';
import type { PlainTensor } from './tensors.ts';

/** Some rows of a node. */
export interface JobRows<Tensor = PlainTensor> {
  /** The inputs as a model sees them: `[rows, features]`, or `[rows, channels, height, width]` for images. */
  readonly x: Tensor;
  /** The class of each row, or `[rows, outputs]` numbers to predict. Reading them throws in a predictor, and at a party without labels. */
  readonly y: Tensor;
  /** The place of each row among all rows of the job, for values that an algorithm keeps for each row. */
  readonly indices: Tensor;
  /** Where the data are text: for each row, its text in each column. `x` then has only their lengths in bytes. */
  readonly texts?: readonly (readonly string[])[];
}

/** A data set of these inputs, in which every class and target is 0. */
export function makeUnlabelledDataset(
  { shape, classes, predict, vocabulary, isText }: DataDescription,
  values: Float32Array,
): Dataset {
  const [channels, height, width] = (shape.length === 1 ? [1, 1, ...shape] : shape) as [number, number, number];
  const rows = values.length / sizeOf(shape);
  return {
    channels,
    height,
    width,
    classes,
    values,
    labels: newLabels(classes, rows),
    ...(predict === 'numbers' && { targets: new Float32Array(rows * classes) }),
    ...(vocabulary !== undefined && { vocabulary }),
    ...(isText === true && { values: new Float32Array(values.length), text: new Uint8Array() }),
  };
}

function readStoredRows({ model, party }: OwnJobInput, rows: BlobRef, context: TaskContext): Dataset {
  const what = 'the rows of the job';
  if (party === undefined) return readDataset(model as DataModel, rows, what, context);
  const stored = decodeDataset(context.read(rows), what, rows.blob);
  // A party without columns has one of zeros in its share.
  return party.columns.length === 0 ? selectColumns(stored, []) : stored;
}

/** Lists, for each number in a row of the job, its index among the inputs of the model. */
export function listInputsOfJob({ data, party }: OwnJobInput): number[] {
  if (data === null) return [];
  if (party !== undefined) return listInputIndices(data.shape, party.columns);
  return Array.from({ length: sizeOf(data.shape) }, (_, index) => index);
}

/** Why the function of a job may not read the labels of its rows; undefined if it may. */
export function explainHiddenLabels({ party }: OwnJobInput, isPredictor: boolean): string | undefined {
  if (isPredictor) return 'a predictor gets no labels: give it what it needs under takes';
  if (party === undefined || party.hasLabels) return undefined;
  return `this party has no labels, because the vertical partition gives them to ${party.labelsAt}: compute the loss there`;
}

/** The rows of a job, as an attack may have poisoned them; undefined for a job without rows. */
export function readJobRows(input: OwnJobInput, context: TaskContext): Dataset | undefined {
  const { data, on, rows, labels, backdoor, seed } = input;
  if (on === null || data === null) return undefined;
  if (rows === null) return makeUnlabelledDataset(data, new Float32Array());

  const honest = readStoredRows(input, rows, context);
  const flipped = labels === 'flipped' ? flipLabels(honest) : honest;
  return backdoor === undefined ? flipped : poisonRows(flipped, backdoor, seed);
}

/** The rows of each batch. A built-in model takes the same batches in the job `train`. */
export function listBatches(input: OwnJobInput, rows: number): Uint32Array[] {
  if (rows === 0) return [];
  const { seed, round, tag, settings, on, party } = input;
  // Nodes that have the same rows must take them in the same batches.
  const worker = on === 'public' || party !== undefined ? makeNodeId('worker', 0) : input.worker;
  const key = { seed, worker, round, ...(input.drawsBatchesByTag && tag !== '' && { tag }) };
  const size = Math.min(settings.batch, rows);
  const passes =
    settings.steps === undefined
      ? Array.from({ length: settings.epochs }, (_, epoch) => sampleOrder(rows, key, epoch))
      : [samplesOfSteps(rows, size, settings.steps, key)];
  return passes.flatMap((order) =>
    Array.from({ length: Math.ceil(order.length / size) }, (_, at) => order.subarray(at * size, (at + 1) * size)),
  );
}

/** Copies of the `chosen` rows as tensors. By default they are all rows. */
export function selectRows(data: Dataset, chosen: Uint32Array = Uint32Array.from(data.labels.keys())): JobRows {
  const selected = selectSamples(data, chosen);
  const texts = hasText(selected) ? unpackTexts(selected) : undefined;
  const [x, y] = arraysOf(selected).map(({ shape, values }): PlainTensor =>
    values instanceof Float32Array ? { shape, values } : { shape, values: Float32Array.from(values), isInteger: true },
  );
  const hasTokens = 'vocabulary' in data && data.vocabulary !== undefined;
  return {
    x: { ...x!, ...(hasTokens && { isInteger: true }) },
    y: y!,
    indices: { shape: [chosen.length], values: Float32Array.from(chosen), isInteger: true },
    ...(texts && { texts: Array.from(chosen, (_, row) => texts.slice(row * data.width, (row + 1) * data.width)) }),
  };
}
