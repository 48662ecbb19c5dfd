/** The scenario options for a user's data set, and the files that they refer to. */
import { packedFolderName } from './folder-names.ts';
import type { TableOptions } from './table/reading.ts';

export const ownFormats = ['csv', 'parquet', 'numpy', 'safetensors', 'images', 'jsonl'] as const;
export type OwnFormat = (typeof ownFormats)[number];

/** The formats whose files have rows and named columns. */
export const tableFormats = ['csv', 'parquet', 'jsonl'] as const satisfies readonly OwnFormat[];

/** Whether a format is one of `tableFormats`. */
export const isTableFormat = (format: unknown): boolean => tableFormats.some((candidate) => candidate === format);

/** The file extensions of each format, used to skip unrelated files in a folder. */
export const fileEndings: Readonly<Record<OwnFormat, RegExp>> = {
  csv: /\.[ct]sv(?:\.gz)?$/iu,
  parquet: /\.(?:parquet|parq|pq)$/iu,
  numpy: /\.np[yz]$/iu,
  safetensors: /\.safetensors$/iu,
  images: /\.(?:png|jpe?g|jfif)$/iu,
  jsonl: /\.(?:jsonl|ndjson)(?:\.gz)?$/iu,
};

/** The format that the extension of a file stands for, such as `csv` for `pets.tsv`. */
export const formatOfName = (name: string): OwnFormat | undefined =>
  ownFormats.find((format) => fileEndings[format].test(name));

export interface ImageSize {
  readonly height: number;
  readonly width: number;
}

export interface OwnOptions extends TableOptions {
  /** A file or folder of the same format, whose samples are for testing. */
  readonly testData?: string | undefined;
  /** Where the labels of the test data are, if `label` does not apply to them. */
  readonly testLabel?: string | undefined;
  /** The array that holds the samples. */
  readonly inputs?: string | undefined;
  readonly targets?: 'standardised' | 'raw' | undefined;
  /** What identifies a sample's client, if the data define the partition. */
  readonly given?: 'column' | 'files' | undefined;
  /** Whether the classes are declared elsewhere, so that the data may contain only one class. */
  readonly mayLackClasses?: boolean;
  /** Whether the user has already been told what each file is used for, so that no note repeats it. */
  readonly hasToldRoles?: boolean;
  /** The column of a table that names the person of each row, or `off`. By default it is detected. */
  readonly person?: string | undefined;
  readonly channels?: 'first' | 'last' | undefined;
  readonly colour?: 'grey' | 'rgb' | undefined;
  readonly imageSize?: ImageSize | undefined;
}

/** A file or a folder of a data set. */
export interface Source {
  readonly path: string;
  /** The key of its bytes in `DatasetInput.files`. */
  readonly file: string;
  readonly isFolder: boolean;
  readonly isTest: boolean;
}

/** The format and the path in a name such as `csv:pets.csv`; undefined for another name. */
export function ownName(name: string): { readonly format: OwnFormat; readonly path: string } | undefined {
  const format = ownFormats.find((candidate) => name.startsWith(`${candidate}:`));
  return format === undefined ? undefined : { format, path: name.slice(format.length + 1) };
}

/**
 * The source of the training data, followed by the source of any separate test data. A trailing "/" marks a path as a
 * folder where it could also be a file.
 */
export function sourcesOf(
  format: OwnFormat,
  path: string,
  { testData, given, imageSize }: OwnOptions,
): readonly Source[] {
  const source = (written: string, use: 'train' | 'test'): Source => {
    const isTest = use === 'test';
    const isFolder =
      format === 'images' ||
      written.endsWith('/') ||
      (given === 'files' && !isTest && !fileEndings[format].test(written));
    const barePath = written.replace(/\/$/u, '');
    const size = format === 'images' ? imageSize : undefined;
    // Like images, Parquet is decoded and packed when the files are read.
    const isPacked = isFolder || format === 'parquet';
    return {
      path: barePath,
      file: isPacked ? packedFolderName({ path: barePath, format, size }) : barePath,
      isFolder,
      isTest,
    };
  };
  return [
    source(path, 'train'),
    ...(testData === undefined ? [] : [source(ownName(testData)?.path ?? testData, 'test')]),
  ];
}

/** Whether an option's value names a separate .npy file instead of an array in the data set's file. */
export const isArrayFile = (word: string | undefined): word is string => word !== undefined && /\.npy$/iu.test(word);
