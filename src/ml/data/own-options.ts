/** What a scenario may say about a data set of one's own, and which files follow from it. */
import { packedFolderName } from './packed-folder.ts';
import type { TableOptions } from './table/reading.ts';

export const ownFormats = ['csv', 'numpy', 'safetensors', 'images'] as const;
export type OwnFormat = (typeof ownFormats)[number];

/** How the files of a format are told from stray ones in a folder. */
export const fileEndings: Readonly<Record<OwnFormat, RegExp>> = {
  csv: /\.[ct]sv(?:\.gz)?$/iu,
  numpy: /\.np[yz]$/iu,
  safetensors: /\.safetensors$/iu,
  images: /\.(?:png|jpe?g|jfif)$/iu,
};

export interface ImageSize {
  readonly height: number;
  readonly width: number;
}

export interface OwnOptions extends TableOptions {
  /** A file or folder of the same format, whose samples are for testing. */
  readonly testData?: string | undefined;
  /** Where the labels of the test data are, if not where `label` says. */
  readonly testLabel?: string | undefined;
  /** The array that holds the samples. */
  readonly inputs?: string | undefined;
  readonly targets?: 'standardised' | 'raw' | undefined;
  /** What tells the client of a sample, where the data give the partition. */
  readonly given?: 'column' | 'files' | undefined;
  readonly channels?: 'first' | 'last' | undefined;
  readonly colour?: 'grey' | 'rgb' | undefined;
  readonly imageSize?: ImageSize | undefined;
}

/** A file or a folder of a data set. */
export interface Source {
  readonly path: string;
  /** The name under which its bytes are asked for. */
  readonly file: string;
  readonly isFolder: boolean;
  readonly isTest: boolean;
}

/** The format and the path in a name such as `csv:pets.csv`; undefined for another name. */
export function ownName(name: string): { readonly format: OwnFormat; readonly path: string } | undefined {
  const format = ownFormats.find((one) => name.startsWith(`${one}:`));
  return format === undefined ? undefined : { format, path: name.slice(format.length + 1) };
}

/** Where the training data are, and then the test data, if they are apart. The path of a folder ends in "/" where it could be a file. */
export function sourcesOf(format: OwnFormat, path: string, { testData, given, imageSize }: OwnOptions): readonly Source[] {
  const source = (written: string, isTest: boolean): Source => {
    const isFolder = format === 'images' || written.endsWith('/') || (given === 'files' && !isTest && !fileEndings[format].test(written));
    const own = written.replace(/\/$/u, '');
    const size = format === 'images' ? imageSize : undefined;
    return { path: own, file: isFolder ? packedFolderName({ path: own, format, size }) : own, isFolder, isTest };
  };
  return [source(path, false), ...(testData === undefined ? [] : [source(ownName(testData)?.path ?? testData, true)])];
}

/** Whether a word names a file with one array, in place of an array of the data set's own file. */
export const isArrayFile = (word: string | undefined): word is string => word !== undefined && /\.npy$/iu.test(word);
