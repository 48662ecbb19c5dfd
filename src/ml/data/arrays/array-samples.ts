/**
 * The samples of NumPy and safetensors files: their shape, their classes or targets, and which of them are complete.
 */
import { compareText } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { classesMax, DatasetRefused, samplesMax } from '../dataset.ts';
import type { DatasetInput } from '../datasets.ts';
import { areHardlyClasses, byteClassesMax, labelsOf } from '../labels.ts';
import { notesOnNegativeLabels } from '../negative-labels.ts';
import type { OwnOptions } from '../own-options.ts';
import { fewOf, type DataFile, type OwnSamples } from '../own-samples.ts';
import { arraysOf } from './array-files.ts';
import { columnOf, describeArray, partsOf, type ArrayPart } from './array-parts.ts';
import { valuesIn, type StoredArray, type StoredArrays } from './stored-array.ts';

/** A part with the layout of its features and labels resolved. */
interface Part extends ArrayPart {
  readonly shape: OwnSamples['shape'];
  /** The position of each feature, in [channels, height, width] order, from the beginning of its sample. */
  readonly offsets: Uint32Array;
  /** Each column of the labels. */
  readonly outputs: readonly StoredArray[];
}

interface Row {
  readonly part: Part;
  readonly index: number;
}

/** Maximum number of values per sample: a colour image of 2,048 × 2,048 fits. */
const featuresMax = 16 * 1024 * 1024;
/** Maximum total size of a data set's archives after decompression. */
const unpackedBytesMax = 4 * limits.blobBytesMax;

const numberIn = (array: StoredArray, row: number): number => array.numberAt(row * array.strides[0]!);
const textIn = (array: StoredArray, row: number): string => array.textAt(row * array.strides[0]!);

/** Throws `DatasetRefused`. */
export function arraySamples(
  name: string,
  format: 'numpy' | 'safetensors',
  files: readonly DataFile[],
  options: OwnOptions,
  input: Omit<DatasetInput, 'seed'>,
): OwnSamples {
  let unpacked = 0;
  let samples = 0;
  const tooLarge = (): DatasetRefused =>
    new DatasetRefused(name, `its arrays have more than 1 GiB or ${samplesMax} samples: take fewer`);
  const gunzip = (packed: Uint8Array): Uint8Array => {
    const bytes = input.gunzip(packed);
    unpacked += bytes.length;
    if (unpacked > unpackedBytesMax) throw tooLarge();
    return bytes;
  };
  const stored = new Set<string>();
  const used = new Set<string>();
  const parts = files
    .flatMap((file) => {
      const arrays = arraysOf(file, format, gunzip);
      for (const key of arrays.keys()) stored.add(key);
      const found = partsOf(file, notingReads(arrays, used), options, input);
      for (const { inputs } of found) samples += inputs.shape[0]!;
      if (samples <= samplesMax) return found.map((part) => layOutPart(part, options));
      throw tooLarge();
    })
    .sort((a, b) => Number(a.isTest) - Number(b.isTest));
  const first = parts[0]!;
  for (const part of parts) requireAlike(first, part, options);
  const rows = parts.flatMap((part) => wholeRows(part, options));
  const trained = rows.filter(({ part }) => !part.isTest);
  const tested = parts.find(({ isTest }) => isTest);
  const { notes, ...outputs } =
    options.predict === 'numbers' ? targetsOf(first, rows) : classesOf(first, rows, options);
  const byColumn = first.clients !== undefined && options.given !== 'files';
  const hasClients = byColumn || parts[1]?.isTest === false;
  return {
    name,
    shape: first.shape,
    kind: kindOf(first, options),
    ...outputs,
    classes: outputs.outputs.length,
    readRow: (row, into) => {
      const { part, index } = rows[row]!;
      const { inputs, offsets } = part;
      const begin = index * inputs.strides[0]!;
      for (let feature = 0; feature < offsets.length; feature += 1) {
        into[feature] = inputs.numberAt(begin + offsets[feature]!);
      }
    },
    featureName: (feature) => `feature ${feature}`,
    findOrigin: (row) => ({ file: rows[row]!.part.file, index: rows[row]!.index }),
    firstTested: tested === undefined ? undefined : trained.length,
    clients: hasClients
      ? trained.map(({ part, index }) => (byColumn ? textIn(part.clients!, index) : part.file))
      : undefined,
    notes: [
      `The samples are ${describeArray(first.inputs)}, and ${first.labels.map(describeArray).join(' and ')} is learned.`,
      ...(tested === undefined ? [] : [`The test data are ${describeArray(tested.inputs)}.`]),
      ...(rows.length === samples
        ? []
        : [`${samples - rows.length} of ${samples} samples are left out, because values are not finite.`]),
      ...notes,
      ...notesOnUnused(
        [...stored].filter((key) => !used.has(key)),
        parts,
        options,
      ),
    ],
  };
}

/** The same arrays, each of which adds its name to `used` when it is read. */
function notingReads(arrays: StoredArrays, used: Set<string>): StoredArrays {
  return new Map(
    [...arrays].map(([key, read]) => [
      key,
      () => {
        used.add(key);
        return read();
      },
    ]),
  );
}

/** Notes on arrays and options that nothing was taken from. */
function notesOnUnused(arrays: readonly string[], parts: readonly Part[], options: OwnOptions): readonly string[] {
  const notes = arrays.length === 0 ? [] : [`Arrays that are left out: ${fewOf(arrays)}.`];
  if (options.channels !== undefined && parts.every(({ inputs }) => inputs.shape.length < 4)) {
    notes.push('training.channels has no effect, because the array has fewer than four dimensions: remove it.');
  }
  if (options.testLabel !== undefined && !parts.some(({ isTest }) => isTest)) {
    notes.push(
      'training.testLabel has no effect, because there are no test data: remove it, or set training.testData.',
    );
  }
  return notes;
}

function kindOf({ inputs: { shape, type }, namesTokens }: Part, { features }: OwnOptions): OwnSamples['kind'] {
  if (features === 'tokens' || (features === undefined && namesTokens)) return 'tokens';
  if (shape.length <= 2) return 'columns';
  return type === 'uint8' ? 'pixels' : 'planes';
}

/** The axes of channels, height and width; −1 for one that the array lacks. */
function axesOf({ place, shape }: StoredArray, { channels }: OwnOptions): readonly number[] {
  if (shape.length < 4) return [-1, -1, -1, 1, 2].slice(shape.length - 1, shape.length + 2);
  const mayBeFirst = shape[1]! <= 4;
  const mayBeLast = shape[3]! <= 4;
  if (channels === undefined && mayBeFirst === mayBeLast) {
    throw new DatasetRefused(
      place,
      `the shape [${shape.join(', ')}] leaves open where channels are: say training.channels: first or last`,
    );
  }
  const hasChannelsFirst = channels === undefined ? mayBeFirst : channels === 'first';
  return hasChannelsFirst ? [1, 2, 3] : [3, 1, 2];
}

function layOutPart(part: ArrayPart, options: OwnOptions): Part {
  const { inputs, nonFeatureColumns, labels, clients } = part;
  const features = valuesIn(inputs.shape.slice(1)) - nonFeatureColumns.size;
  if (features < 1 || features > featuresMax) {
    throw new DatasetRefused(inputs.place, `a sample has ${features} features; 1 to ${featuresMax} are possible`);
  }
  const columns = labels.reduce((sum, { shape }) => sum + (shape[1] ?? 1), 0);
  if (columns > classesMax) {
    throw new DatasetRefused(labels[0]!.place, `${columns} outputs are more than the ${classesMax} possible`);
  }
  if ((clients?.shape[1] ?? 1) > 1) {
    throw new DatasetRefused(clients!.place, 'training.partitionBy needs one value for each sample');
  }
  const axes = axesOf(inputs, options);
  const [channels, height, width] = axes.map((axis) => inputs.shape[axis] ?? 1) as [number, number, number];
  const [deep, down, across] = axes.map((axis) => inputs.strides[axis] ?? 0) as [number, number, number];
  const offsets = new Uint32Array(channels * height * width)
    .map(
      (_, at) =>
        Math.floor(at / (height * width)) * deep + (Math.floor(at / width) % height) * down + (at % width) * across,
    )
    .filter((_, at) => !nonFeatureColumns.has(at));
  const outputs = labels.flatMap((array) =>
    (array.shape[1] ?? 1) === 1
      ? [array]
      : Array.from({ length: array.shape[1]! }, (_, column) => columnOf(array, column)),
  );
  const text = options.predict === 'numbers' ? outputs.find(({ type }) => type === 'text') : undefined;
  if (text !== undefined) throw new DatasetRefused(text.place, 'it holds texts, and training.predict is numbers');
  return { ...part, shape: { channels, height, width: width - nonFeatureColumns.size }, offsets, outputs };
}

function requireAlike(first: Part, part: Part, options: OwnOptions): void {
  const unlike = (one: StoredArray, other: StoredArray): DatasetRefused =>
    new DatasetRefused(
      part.file,
      `${describeArray(one)} does not fit ${describeArray(other)}: save both in the same form`,
    );
  const formOf = (one: Part): string => JSON.stringify([one.shape, kindOf(one, options)]);
  if (formOf(part) !== formOf(first)) throw unlike(part.inputs, first.inputs);
  if (part.outputs.length !== first.outputs.length) throw unlike(part.labels[0]!, first.labels[0]!);
}

/** The rows whose values are all finite. Any other row is an error, unless the scenario sets `missing: skip`. */
function wholeRows(part: Part, { missing }: OwnOptions): Row[] {
  const { inputs, offsets, outputs, clients, isTest } = part;
  const floats = [inputs, ...outputs, ...(clients === undefined || isTest ? [] : [clients])].filter(({ type }) =>
    type.includes('float'),
  );
  const rows: Row[] = [];
  for (let index = 0; index < inputs.shape[0]!; index += 1) {
    const begin = index * inputs.strides[0]!;
    const odd = floats.find((array) =>
      array === inputs
        ? offsets.some((at) => !Number.isFinite(array.numberAt(begin + at)))
        : !Number.isFinite(numberIn(array, index)),
    );
    if (odd === undefined) rows.push({ part, index });
    else if (missing !== 'skip') {
      throw new DatasetRefused(
        odd.place,
        `sample ${index} holds NaN or an infinity; training.missing: skip leaves such samples out`,
      );
    }
  }
  return rows;
}

type Outputs = Pick<OwnSamples, 'outputs' | 'labels' | 'readTargets' | 'notes'>;

function targetsOf(first: Part, rows: readonly Row[]): Outputs {
  return {
    outputs: first.outputs.map(({ place }) => place),
    labels: new Uint8Array(rows.length),
    readTargets: (row, into) => into.set(rows[row]!.part.outputs.map((array) => numberIn(array, rows[row]!.index))),
    notes: [],
  };
}

const regressionHint = 'training.predict: numbers learns amounts';

/** The class name of a row: its label, or the index of the 1 in a one-hot row. */
function classOf({ part: { outputs, labels }, index }: Row): string {
  const firstOutput = outputs[0]!;
  if (outputs.length === 1) {
    if (firstOutput.type === 'text' || Number.isInteger(numberIn(firstOutput, index))) {
      return textIn(firstOutput, index);
    }
    throw new DatasetRefused(
      firstOutput.place,
      `the label of sample ${index} is ${textIn(firstOutput, index)}, which is not a class: ${regressionHint}`,
    );
  }
  const values = outputs.map((array) => numberIn(array, index));
  const hot = values.indexOf(1);
  if (hot >= 0 && values.every((value, at) => value === 0 || at === hot)) return String(hot);
  throw new DatasetRefused(
    labels[0]!.place,
    `the ${values.length} labels of sample ${index} are not one-hot: ${regressionHint}`,
  );
}

/**
 * Integer labels from 0 are used as class indices, as in PyTorch. Other labels are numbered in sorted order, and so are
 * a few large ones, such as years.
 */
function classesOf(first: Part, rows: readonly Row[], { mayLackClasses = false }: OwnOptions): Outputs {
  const rowClasses = rows.map(classOf);
  const found = [...new Set(rowClasses)];
  const hasTooFewClasses = found.length < 2 && !mayLackClasses;
  if (hasTooFewClasses || found.length > classesMax) {
    const hint = found.length < 2 ? '' : `; ${regressionHint}`;
    throw new DatasetRefused(
      first.labels[0]!.place,
      `2 to ${classesMax} different labels are possible, and it has ${found.length}${hint}`,
    );
  }
  if (!mayLackClasses && areHardlyClasses(found.length, rows.length)) {
    const problem = `${rows.length} samples are too few for ${found.length} different labels`;
    throw new DatasetRefused(first.labels[0]!.place, `${problem}; ${regressionHint}`);
  }
  const isWide = Math.max(found.length, first.outputs.length) > byteClassesMax;
  const indicesMax = isWide ? classesMax : byteClassesMax;
  const areWhole = found.every((name) => /^(?:0|-?[1-9]\d*)$/u.test(name));
  found.sort((a, b) => (areWhole ? Number(a) - Number(b) : 0) || compareText(a, b));
  const count = Math.max(Number(found.at(-1)) + 1, first.outputs.length);
  const outputs =
    areWhole && Number(found[0]) >= 0 && count <= indicesMax
      ? Array.from({ length: count }, (_, at) => String(at))
      : found;
  const places = new Map(outputs.map((name, place) => [name, place]));
  const used = new Set(found);
  const empty = outputs.filter((name) => !used.has(name));
  const notes =
    empty.length === 0 ? [] : [`Labels are the numbers of classes from 0, and these have no sample: ${fewOf(empty)}.`];
  notes.push(...notesOnNegativeLabels(outputs));
  if (areWhole && count > indicesMax) {
    notes.push(
      `The label ${found.at(-1)} is above ${indicesMax - 1}, so classes are numbered in the order of the labels.`,
    );
  }
  return {
    outputs,
    labels: labelsOf(outputs.length, rowClasses, (name) => places.get(name)!),
    readTargets: undefined,
    notes,
  };
}
