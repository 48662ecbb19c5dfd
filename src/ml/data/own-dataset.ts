/** A user's data set: the files that it needs, and the reader that parses them. */
import { consentDateIn } from '../../kernel/consent-date.ts';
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
import { assignFileRoles, filesInWords, namedLikeTests } from './sites/file-roles.ts';
import { hasWord, trainWords } from './split-names.ts';
import { partitionKeysOf } from './table/partition-keys.ts';
import { quoted } from './table/values.ts';

type Input = Omit<DatasetInput, 'seed'>;

/** Cache of parsed samples, weakly keyed by the first file's bytes: many runs in one process read the same files. */
const known = new WeakMap<
  Uint8Array,
  { readonly key: string; readonly contents: readonly Uint8Array[]; readonly samples: OwnSamples }
>();

/**
 * Defines a data set from the user's own files. It reuses the parsed samples while the files and options are the same.
 */
export function ownDataset(format: OwnFormat, path: string, options: OwnOptions): DatasetDefinition {
  const sources = sourcesOf(format, path, options);
  const hasArrays = format === 'numpy' || format === 'safetensors';
  const beside = hasArrays ? [options.label, options.testLabel, options.partitionBy].flat().filter(isArrayFile) : [];
  const files = [...new Set([...sources.map(({ file }) => file), ...beside])];
  const samples = (input: Input): OwnSamples => {
    const contents = files.map((file) => fileOf(input, file).bytes);
    const dated = { ...options, consentDate: options.consentDate ?? consentDateIn(input.files) };
    const key = JSON.stringify([format, path, dated]);
    const last = known.get(contents[0]!);
    if (last?.key === key && last.contents.every((bytes, at) => bytes === contents[at])) return last.samples;
    const read = readSamples(format, sources, dated, input);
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
  const { files, notes } = filesOf(sources, entries, options);
  const samples = samplesIn(format, path, files, options, input);
  return options.hasToldRoles === true ? samples : { ...samples, notes: [...notes, ...samples.notes] };
}

/** A folder may be named like a Parquet file, and then needs no "/" at its end. */
const isFolder = (source: Source, entries: readonly FolderEntry[]): boolean =>
  source.isFolder || entries[0]!.name !== source.path;

/** The client of a file is the topmost inner folder that is not named for a split. */
function inFolder({ path }: Source, file: DataFile): DataFile {
  const parts = file.name.split('/');
  const depth = parts.findIndex((part, at) => at === parts.length - 1 || !hasWord(part, trainWords));
  return { ...file, name: `${path}/${file.name}`, client: [path, ...parts.slice(0, depth + 1)].join('/') };
}

/** The files with their roles, which the notes tell where the data set is a folder. */
function filesOf(
  sources: readonly Source[],
  entries: readonly (readonly FolderEntry[])[],
  { given }: OwnOptions,
): { files: readonly DataFile[]; notes: readonly string[] } {
  const first = sources[0]!;
  const names = entries[0]!.map(({ name }) => name);

  // Under `partition: files`, each file of a flat folder is a client, whatever its name.
  const mayHaveRoles = given !== 'files' || names.every((name) => name.includes('/'));
  if (sources.length === 1 && isFolder(first, entries[0]!) && mayHaveRoles) {
    const { files, notes } = assignFileRoles(entries[0]!);
    if (files.at(-1)!.isTest) return { files: files.map((file) => inFolder(first, file)), notes };
  }

  const files = sources.flatMap((source, at) =>
    entries[at]!.map((entry): DataFile => {
      const file = { ...entry, isTest: source.isTest };
      const placed = isFolder(source, entries[at]!) ? inFolder(source, file) : file;

      // Test data that are a partition of the training data have the keys of their own path too.
      const root = [first.path, source.path].find((path) => placed.name.startsWith(`${path}/`));
      return root === undefined ? placed : { ...placed, keys: partitionKeysOf(placed.name.slice(root.length + 1)) };
    }),
  );
  if (!isFolder(first, entries[0]!)) return { files, notes: [] };
  const tested = sources[1] === undefined ? 'a fifth of their samples' : quoted(sources[1].path);
  const notes = [`For training: ${filesInWords(names)}. For testing: ${tested}.`];
  const doubtful = namedLikeTests(names);
  if (doubtful.length > 0) {
    const advice = 'training.testData holds a file or folder out';
    notes.push(`Trained on, although the name may mean test data: ${filesInWords(doubtful)}; ${advice}.`);
  }
  return { files, notes };
}

function samplesIn(
  format: Exclude<OwnFormat, 'images'>,
  path: string,
  files: readonly DataFile[],
  options: OwnOptions,
  input: Input,
): OwnSamples {
  if (format === 'parquet') {
    return parseCsvFiles(path, files, { ...options, isDecoded: true }, input.gunzip);
  }
  if (format === 'jsonl') {
    const marked = files.map((file) => ({ ...file, isJsonLines: true }));
    return parseCsvFiles(path, marked, options, input.gunzip);
  }
  return format === 'csv'
    ? parseCsvFiles(path, files, { ...options, isDecoded: false }, input.gunzip)
    : arraySamples(path, format, files, options, input);
}

/** The files of a source. Test data that lie in the folder of the training data are not trained on. */
function entriesOf(source: Source, test: Source | undefined, input: Input): readonly FolderEntry[] {
  const file = fileOf(input, source.file);
  if (source.file === source.path) return [file];
  const all = unpackFolder(file);
  if (!isFolder(source, all)) return all;

  const plain = (path: string): string =>
    `${path
      .normalize('NFC')
      .split('/')
      .filter((part) => part !== '.')
      .join('/')}/`;
  const isTested = ({ name }: FolderEntry): boolean =>
    test !== undefined && plain(`${source.path}/${name}`).startsWith(plain(test.path));
  const entries = all.filter((entry) => source.isTest || !isTested(entry));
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
