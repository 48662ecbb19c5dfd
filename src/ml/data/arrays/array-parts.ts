/**
 * Finds the arrays that hold samples, labels and clients, by the names in the scenario or else by conventional names.
 */
import { DatasetRefused, fileOf, samplesMax } from '../dataset.ts';
import type { DatasetInput } from '../datasets.ts';
import { isArrayFile, type OwnOptions } from '../own-options.ts';
import { fewOf, type DataFile } from '../own-samples.ts';
import { quoted } from '../table/values.ts';
import { npyArray } from './array-files.ts';
import { valuesIn, type StoredArray, type StoredArrays } from './stored-array.ts';

/** The arrays of one file's training or test data, with one row per sample. */
export interface ArrayPart {
  readonly file: string;
  readonly isTest: boolean;
  readonly inputs: StoredArray;
  /** Whether the name of the input array suggests token ids (`tokenNames`). */
  readonly namesTokens: boolean;
  /** Columns of the inputs, from 0, that are not features. */
  readonly nonFeatureColumns: ReadonlySet<number>;
  readonly labels: readonly StoredArray[];
  readonly clients: StoredArray | undefined;
}

const tokenNames = ['input_ids', 'tokens'];
const usualNames = {
  inputs: ['x', 'inputs', 'features', 'images', 'pixel_values', 'data', ...tokenNames, 'arr_0'],
  label: ['y', 'labels', 'label', 'targets', 'target', 'arr_1'],
} as const;

type Use = 'train' | 'test';
const normalizeName = (name: string): string => name.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '');
const stemOf = (name: string): string => normalizeName(name).replace(/^(?:train|test)|(?:train|test)$/u, '');

/** Finds the variant of a name for a split: `x_test` or `testX` for `x` or `x_train`. */
function findSplitName(arrays: StoredArrays, name: string, use: Use): string | undefined {
  return [...arrays.keys()].find((key) => [stemOf(name) + use, use + stemOf(name)].includes(normalizeName(key)));
}

function nameIn(arrays: StoredArrays, name: string, use: Use): string | undefined {
  if (use === 'train' && arrays.has(name)) return name;
  return (
    findSplitName(arrays, name, use) ??
    (arrays.has(name) ? name : [...arrays.keys()].find((key) => normalizeName(key) === normalizeName(name)))
  );
}

export const describeArray = ({ place, type, shape }: StoredArray): string =>
  `${place} (${type} [${shape.join(', ')}])`;

/** A file's main part, followed by its test part if it has one, as Keras files do. Throws `DatasetRefused`. */
export function partsOf(
  file: DataFile,
  arrays: StoredArrays,
  options: OwnOptions,
  input: Pick<DatasetInput, 'files'>,
): ArrayPart[] {
  const find = (option: string, names: readonly string[], use: Use): string => {
    const found = names.map((name) => nameIn(arrays, name, use)).find((name) => name !== undefined);
    if (found !== undefined) return found;
    const keys = [...arrays.keys()];
    const has = keys.length === 0 ? 'none' : keys.join() === 'arr_0' ? 'one array without a name' : fewOf(keys);
    const forms =
      option === 'inputs' ? 'the array of the samples' : 'an array, a .npy file, or a column by its number from 1';
    throw new DatasetRefused(
      file.name,
      `there is no array ${quoted(names[0]!)}; it has ${has}: training.${option} names ${forms}`,
    );
  };
  const findInputs = (use: Use): string =>
    find('inputs', options.inputs === undefined ? usualNames.inputs : [options.inputs], use);
  const part = (use: Use): ArrayPart => {
    const name = findInputs(use);
    const inputs = checkedInputs(arrays.get(name)!());
    const nonFeatureColumns = new Set(options.ignore?.map((column) => columnIn(inputs, column)));
    /**
     * Finds the labels or the clients of the samples. `asked` is the value of `training.OPTION`: the number of a column
     * of the inputs, a .npy file, or the name of an array. Without it, the usual names of labels are tried.
     */
    const findPerSample = (option: string, asked: string | undefined): StoredArray => {
      if (asked !== undefined && /^\d+$/u.test(asked) && !arrays.has(asked)) {
        nonFeatureColumns.add(columnIn(inputs, asked));
        return columnOf(inputs, columnIn(inputs, asked));
      }
      const names = asked === undefined ? usualNames.label : [asked];
      const key = isArrayFile(asked) ? undefined : find(option, names, use);
      // Without `testLabel`, the search may end at the labels of the training data: a .npy file, or the same array of
      // the same file. Those belong to other samples, so they are refused.
      const isOfTraining = key === undefined || (!file.isTest && key === find(option, names, 'train'));
      if (use === 'test' && options.testLabel === undefined && isOfTraining) {
        throw new DatasetRefused(
          inputs.place,
          'these test data have no labels of their own: training.testLabel names them',
        );
      }
      return withRowsOf(inputs, key === undefined ? npyArray(fileOf(input, asked!)) : arrays.get(key)!());
    };
    const { label, testLabel, partitionBy } = options;
    const isTest = use === 'test';
    const labels = [isTest ? (testLabel ?? label) : label]
      .flat()
      .map((asked) => findPerSample(isTest ? 'testLabel' : 'label', asked));
    // Only training data are dealt to clients. A column of clients is still looked up in test data, so that it is no
    // feature there either.
    const clients =
      partitionBy === undefined || (isTest && !/^\d+$/u.test(partitionBy))
        ? undefined
        : findPerSample('partitionBy', partitionBy);
    return {
      file: file.name,
      isTest,
      inputs,
      namesTokens: tokenNames.map(normalizeName).includes(stemOf(name)),
      nonFeatureColumns,
      labels,
      clients,
    };
  };
  if (file.isTest) return [part('test')];
  const trained = findInputs('train');
  const tested = findSplitName(arrays, findInputs('train'), 'test');
  return options.testData !== undefined || tested === undefined || tested === trained
    ? [part('train')]
    : [part('train'), part('test')];
}

function checkedInputs(inputs: StoredArray): StoredArray {
  const { place, type, shape } = inputs;
  if (type === 'text') {
    throw new DatasetRefused(place, 'the samples are texts: turn them into numbers or token ids first');
  }
  if (shape.length < 1 || shape.length > 4 || valuesIn(shape) === 0 || shape[0]! > samplesMax) {
    const expected = `1 to ${samplesMax} samples along the first axis were expected, each of up to 3 dimensions`;
    throw new DatasetRefused(place, `the shape is [${shape.join(', ')}]; ${expected}`);
  }
  return inputs;
}

function withRowsOf(inputs: StoredArray, array: StoredArray): StoredArray {
  const { place, shape } = array;
  if (shape[0] === inputs.shape[0] && shape.length <= 2 && shape[1] !== 0) return array;
  const expected = `a value or a row was expected for each of the ${inputs.shape[0]} samples of ${describeArray(inputs)}`;
  throw new DatasetRefused(place, `the shape is [${shape.join(', ')}], and ${expected}`);
}

function columnIn({ place, shape }: StoredArray, column: string): number {
  if (/^[1-9]\d*$/u.test(column) && shape.length === 2 && Number(column) <= shape[1]!) return Number(column) - 1;
  const rule = 'an array of two dimensions has columns, which are numbered from 1';
  throw new DatasetRefused(place, `there is no column ${quoted(column)} in the shape [${shape.join(', ')}]: ${rule}`);
}

/** A column of a 2-D array as a 1-D array. */
export function columnOf(array: StoredArray, column: number): StoredArray {
  const offset = column * array.strides[1]!;
  return {
    place: `${array.place}, column ${column + 1}`,
    type: array.type,
    shape: array.shape.slice(0, 1),
    strides: array.strides.slice(0, 1),
    numberAt: (position) => array.numberAt(position + offset),
    textAt: (position) => array.textAt(position + offset),
  };
}
