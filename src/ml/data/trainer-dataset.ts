/**
 * A data set that stays in the trainer, such as a `Dataset` of PyTorch. The trainer's first reply lists its labels. Orrery
 * splits and deals rows whose only feature is the index of a sample, and the trainer puts the samples in their place.
 */
import * as Schema from 'effect/Schema';
import { floatsOfBytes } from '../floats.ts';
import { classesMax, DatasetRefused, samplesMax, type DatasetSplit } from './dataset.ts';
import { labelsOf } from './labels.ts';
import type { OwnOptions } from './own-options.ts';
import { splitOwnSamples, type OwnSamples } from './own-samples.ts';
import type { RowFinder } from './row-origins.ts';

/** The value of the key `dataset` that chooses such data. */
export const trainerDatasetName = 'trainer';

/** Whether the trainer holds the samples, as with `{ dataset: 'trainer' }`. */
export const isHeldByTrainer = ({ dataset }: { readonly dataset?: unknown }): boolean => dataset === trainerDatasetName;

const namesUpTo = (count: number) => Schema.Array(Schema.String).check(Schema.isMaxLength(count));

/** The key `dataset` of the trainer's first reply (docs/reference/topics/trainers.md). */
export type ListedDataset = typeof ListedDataset.Type;
export const ListedDataset = Schema.Struct({
  samples: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: samplesMax })),
  classes: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: classesMax })),
  classNames: namesUpTo(1_000),
  /** All columns but the label. */
  columns: namesUpTo(classesMax),
  /** Whether the trainer can read the training samples only with random augmentation. */
  isOnlyAugmented: Schema.Boolean,
  /** A text that every later request repeats. */
  reading: Schema.String.check(Schema.isMaxLength(65_536)),
});

/**
 * The same samples are held out under every `training.seed`, so that a training which continues from a stored model under
 * another seed still has a score.
 */
const splitSeed = 0;

const name = "the trainer's dataset";

type Arrays = Readonly<Record<string, Uint8Array>>;

export interface TrainerSplit extends DatasetSplit {
  readonly findRow: RowFinder;
  /** False if the trainer has a `test_dataset`. */
  readonly isSplitDrawn: boolean;
}

/** The training and the test rows of a listed data set. `arrays` are attached to the reply. Throws `DatasetRefused`. */
export function splitTrainerDataset(listed: ListedDataset, arrays: Arrays, options: OwnOptions): TrainerSplit {
  const unscaled = { ...options, features: 'raw', targets: 'raw' } as const;
  const samples = listSamples(listed, arrays, options);
  const split = splitOwnSamples(samples, unscaled, splitSeed);
  const findRow: RowFinder = (part, place) => {
    const rows = split[part];
    const index = 'values' in rows ? rows.values[place]! : place;
    return index < listed.samples
      ? { file: 'dataset', index }
      : { file: 'test_dataset', index: index - listed.samples };
  };
  return { ...split, findRow, isSplitDrawn: samples.firstTested === undefined };
}

function listSamples(listed: ListedDataset, arrays: Arrays, { predict, person, given }: OwnOptions): OwnSamples {
  const { samples, classes, classNames } = listed;
  const isRegression = predict === 'numbers';
  if (classes < 2 && !isRegression) throw new DatasetRefused(name, 'all its samples have the same class');

  // The indices of the test set follow those of the training set, and all must be exact as float32.
  const tested = readNumbers(arrays, 'tested', Math.floor((arrays['tested']?.length ?? 0) / 4), samplesMax - samples);
  const rows = samples + tested.length;
  const labels = isRegression
    ? readNumbers(arrays, 'labels', rows * classes)
    : readNumbers(arrays, 'labels', rows, classes);
  const persons =
    person === undefined || person === 'off' ? undefined : readNumbers(arrays, 'persons', samples, samples);
  const personCount = new Set(persons).size;
  return {
    name,
    kind: 'columns',
    shape: { channels: 1, height: 1, width: 1 },
    classes,
    outputs: Array.from({ length: classes }, (_, output) => classNames[output] ?? String(output)),
    labels: labelsOf(classes, [...Array(rows).keys()], (row) => (isRegression ? 0 : labels[row]!)),
    readRow: (row, into) => into.set([row < samples ? row : samples + tested[row - samples]!]),
    readTargets: isRegression
      ? (row, into) => into.set(labels.subarray(row * classes, (row + 1) * classes))
      : undefined,
    featureName: () => 'the index',
    testDataRemedy: 'give serve_torch a test_dataset',
    firstTested: tested.length === 0 ? undefined : samples,
    clients: given && Array.from(readNumbers(arrays, 'clients', samples, samples), String),
    persons:
      persons && personCount < samples
        ? { column: person!, count: personCount, ofRows: Uint32Array.from(persons) }
        : undefined,
    notes: [],
  };
}

/** An attached array of `count` finite numbers. With `end`, they are whole numbers from 0 to below it. */
function readNumbers(arrays: Arrays, key: string, count: number, end?: number): Float32Array {
  const bytes = arrays[key] ?? new Uint8Array();
  if (bytes.length !== 4 * count) throw new DatasetRefused(name, `"${key}" must have ${count} numbers as float32`);
  const numbers = floatsOfBytes(bytes);
  const fits = (number: number): boolean =>
    end === undefined ? Number.isFinite(number) : Number.isInteger(number) && number >= 0 && number < end;
  const wrong = numbers.find((number) => !fits(number));
  if (wrong === undefined) return numbers;
  throw new DatasetRefused(name, `"${key}" has ${wrong}${end === undefined ? '' : `, and takes 0 to ${end - 1}`}`);
}
