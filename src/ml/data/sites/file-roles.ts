/** Tells from their paths which files of a site are for training and which for testing. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { fewOf, type DataFile } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import { hasWord, splitWords, stemOf, testWords, trainWords } from '../split-names.ts';
import { partitionKeysOf, type PartitionKeys } from '../table/partition-keys.ts';

/** Such as `test.csv` and `2024_test.npz`. */
const endsInTest = /^(?:[^/]*[-_.])?test\.[^/]*$/iu;
/** The keys of a partition that may name a split, as in `split=test/`. */
const mayNameSplit = (key: string): boolean => /^(?:split|set|subset|fold|part|partition|role)$/iu.test(key);

type KeyTest = (key: string) => boolean;

/** Makes the test of whether a key names a split: each of its values in these paths has a word for one. */
function splitKeysAmong(paths: readonly string[]): KeyTest {
  const keys = paths.flatMap((path) => [...partitionKeysOf(path)]);
  const dataKeys = new Set(keys.filter(([, value]) => !hasWord(value ?? '', splitWords)).map(([key]) => key));
  return (key) => mayNameSplit(key) && !dataKeys.has(key);
}

/** The folders and the file of a path, without the file's ending and without partitions by other keys. */
function partsOf(path: string, isSplitKey: KeyTest): string[] {
  const parts = path.replace(/(?:\.(?:snappy|gzip|zstd))?\.\w+(?:\.gz)?$/iu, '').split('/');
  return parts
    .map((part) => part.replace(/^([^=]+)=/u, (whole, key: string) => (isSplitKey(key) ? '' : whole)))
    .filter((part) => !part.includes('='));
}

const namesTest = (part: string): boolean => hasWord(part, testWords) && !hasWord(part, trainWords);

/**
 * Makes the test of whether one of these paths is for testing. A word such as "test" in a longer name counts only
 * beside a file that is named for training, or that has the same name without that word.
 */
export function testFilesAmong(paths: readonly string[]): (path: string) => boolean {
  const isSplitKey = splitKeysAmong(paths);
  const others = [...new Set(paths.flatMap((path) => partsOf(path, isSplitKey)))].filter((part) => !namesTest(part));
  const hasTrainingName = others.some((part) => hasWord(part, trainWords));
  const stems = new Set(['', ...others.map(stemOf)]);

  const isTestPart = (part: string): boolean => namesTest(part) && (hasTrainingName || stems.has(stemOf(part)));
  return (path) => endsInTest.test(path) || partsOf(path, isSplitKey).some(isTestPart);
}

/** Names files briefly: those of one inner folder, and those of partitions, are counted. */
export function filesInWords(paths: readonly string[]): string {
  const groups = Map.groupBy(paths, (path) => path.replace(/\/.*/su, '/'));
  const shortenPath = (path: string): string => path.replace(/(=[^/]*\/)[^/]*$/u, '$1');
  const names = [...groups].map(([top, members]) => (members.length === 1 ? shortenPath(members[0]!) : top));
  return names.some((name) => name.endsWith('/'))
    ? `${counted(paths.length, 'file')} in ${fewOf(names)}`
    : fewOf(names);
}

/** The paths that have a word such as "test" in them. */
export const namedLikeTests = (paths: readonly string[]): string[] =>
  paths.filter((path) => partsOf(path, mayNameSplit).some((part) => hasWord(part, testWords)));

/** Leaves out the entries that are set aside, unless no other is left to train on. */
export function withoutOtherTables(all: readonly FolderEntry[]): { entries: readonly FolderEntry[]; notes: string[] } {
  const isNamedTest = testFilesAmong(all.map(({ name }) => name));
  const entries = all.filter(({ aside }) => aside === undefined);
  if (entries.every(({ name }) => isNamedTest(name))) return { entries: all, notes: [] };

  const groups = Map.groupBy(
    all.filter(({ aside }) => aside !== undefined),
    ({ aside }) => aside!,
  );
  const notes = [...groups].map(
    ([why, group]) => `Not read, as ${why}: ${filesInWords(group.map(({ name }) => name))}.`,
  );
  return { entries, notes };
}

/** The keys of a file's partition, without one that gives the file its role. */
const dataKeysOf = (path: string, isSplitKey: KeyTest): PartitionKeys =>
  new Map([...partitionKeysOf(path)].filter(([key]) => !isSplitKey(key)));

/** Gives each file of a site its role, test files last. `notes` tell the owner the role of each file. */
export function assignFileRoles(all: readonly FolderEntry[]): { files: DataFile[]; notes: string[] } {
  const { entries, notes: leftOut } = withoutOtherTables(all);
  const paths = entries.map(({ name }) => name);
  const isNamedTest = testFilesAmong(paths);
  const isSplitKey = splitKeysAmong(paths);
  const hasTrainingFile = !paths.every(isNamedTest);
  const files = entries.map((entry) => ({
    ...entry,
    isTest: hasTrainingFile && isNamedTest(entry.name),
    keys: dataKeysOf(entry.name, isSplitKey),
  }));
  const training = files.filter(({ isTest }) => !isTest);
  const testing = files.filter(({ isTest }) => isTest);

  const trained = training.map(({ name }) => name);
  const notes = trained.length === 0 ? [] : [`For training: ${filesInWords(trained)}.`];
  if (testing.length > 0) notes.push(`For testing: ${filesInWords(testing.map(({ name }) => name))}.`);

  const doubtful = entries.length > 1 ? namedLikeTests(trained) : [];
  if (doubtful.length > 0) {
    const advice = 'put test data into a folder test/ beside the training data';
    notes.push(`Trained on, although the name may mean test data: ${filesInWords(doubtful)}; ${advice}.`);
  }
  return { files: [...training, ...testing], notes: [...notes, ...leftOut] };
}
