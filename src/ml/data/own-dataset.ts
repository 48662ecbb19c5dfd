/** A user's data set: the files that it needs, and the reader that parses them. */
import { arraySamples } from './arrays/array-samples.ts';
import { parseCsvFiles } from './csv-file.ts';
import { DatasetRefused, fileOf } from './dataset.ts';
import type { DatasetDefinition, DatasetInput } from './datasets.ts';
import { imageSamples } from './images/image-samples.ts';
import { isArrayFile, sourcesOf, type OwnFormat, type OwnOptions, type Source } from './own-options.ts';
import {
  fewOf,
  inNaturalOrder,
  splitOwnSamples,
  untrainedClasses,
  type DataFile,
  type OwnSamples,
} from './own-samples.ts';
import { unpackFolder, type FolderEntry } from './packed-folder.ts';

type Input = Omit<DatasetInput, 'seed'>;

/** Cache of parsed samples, weakly keyed by the first file's bytes: many runs in one process read the same files. */
const known = new WeakMap<
  Uint8Array,
  { readonly key: string; readonly contents: readonly Uint8Array[]; readonly samples: OwnSamples }
>();

export function ownDataset(format: OwnFormat, path: string, options: OwnOptions): DatasetDefinition {
  const sources = sourcesOf(format, path, options);
  const hasArrays = format === 'numpy' || format === 'safetensors';
  const beside = hasArrays ? [options.label, options.testLabel, options.partitionBy].flat().filter(isArrayFile) : [];
  const files = [...new Set([...sources.map(({ file }) => file), ...beside])];
  const samples = (input: Input): OwnSamples => {
    const contents = files.map((file) => fileOf(input, file).bytes);
    const key = JSON.stringify([format, path, options]);
    const last = known.get(contents[0]!);
    if (last?.key === key && last.contents.every((bytes, at) => bytes === contents[at])) return last.samples;
    const read = readSamples(format, sources, options, input);
    const noted = { ...read, notes: [...read.notes, ...notesOn(read, options)] };
    known.set(contents[0]!, { key, contents, samples: noted });
    return noted;
  };
  return {
    name: `${format}:${path}`,
    about: 'data of your own',
    files,
    samples,
    load: (input) => splitOwnSamples(samples(input), options, input.seed),
  };
}

function readSamples(format: OwnFormat, sources: readonly Source[], options: OwnOptions, input: Input): OwnSamples {
  const { path } = sources[0]!;
  const entries = sources.map((source) => entriesOf(source, sources[1], input));
  if (format === 'images') {
    return imageSamples(
      sources.map((source, at) => ({ path: source.path, entries: entries[at]! })),
      options,
    );
  }
  const files = sources.flatMap((source, at): DataFile[] =>
    entries[at]!.map(({ name, bytes }) => ({
      name: source.isFolder ? `${source.path}/${name}` : name,
      bytes,
      isTest: source.isTest,
    })),
  );
  if (format === 'parquet') {
    return parseCsvFiles(path, files, { ...options, decimal: 'point', isDecoded: true }, input.gunzip);
  }
  return format === 'csv'
    ? parseCsvFiles(path, files, options, input.gunzip)
    : arraySamples(path, format, files, options, input);
}

/** The files of a source. Test data that lie in the folder of the training data are not trained on. */
function entriesOf(source: Source, test: Source | undefined, input: Input): readonly FolderEntry[] {
  const file = fileOf(input, source.file);
  if (!source.isFolder) return source.file === source.path ? [file] : unpackFolder(file);
  const plain = (path: string): string =>
    `${path
      .normalize('NFC')
      .split('/')
      .filter((part) => part !== '.')
      .join('/')}/`;
  const isTested = ({ name }: FolderEntry): boolean =>
    test !== undefined && plain(`${source.path}/${name}`).startsWith(plain(test.path));
  const entries = unpackFolder(file).filter((entry) => source.isTest || !isTested(entry));
  if (entries.length === 0) {
    throw new DatasetRefused(source.path, 'the folder has no file but those of training.testData');
  }
  return entries;
}

function notesOn(samples: OwnSamples, { given, targets }: OwnOptions): readonly string[] {
  const notes: string[] = [];
  const untrained = untrainedClasses(samples);
  if (untrained.length > 0) notes.push(`The test data have classes that no training sample has: ${fewOf(untrained)}.`);
  if (samples.readTargets !== undefined && targets === undefined) {
    notes.push('The numbers to predict are standardised, and so is the loss; training.targets: raw keeps their units.');
  }
  if (given !== undefined && samples.clients !== undefined) {
    const clients = inNaturalOrder(samples.clients);
    notes.push(`Its clients (${clients.length}) are dealt to the workers in turn: ${fewOf(clients)}.`);
  }
  return notes;
}
