/** Finds the training and test folders of an image data set, by names such as `train`, `seg_test` or `eval`. */
import { DatasetRefused } from '../dataset.ts';
import { fewOf } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import { hasWord, splitWords, stemOf, testWords, trainWords, unlabelledWords } from '../split-names.ts';

export interface ImageFolder {
  readonly path: string;
  readonly entries: readonly FolderEntry[];
}

/** The names of the folders in an entry's path, the outermost first. */
export const foldersOf = ({ name }: FolderEntry): readonly string[] => name.split('/').slice(0, -1);
const topFoldersOf = ({ entries }: ImageFolder): string[] => [
  ...new Set(entries.flatMap((entry) => foldersOf(entry).slice(0, 1))),
];

/**
 * The names that equal one of `words`, followed by the names that contain such a word. Both parts are in the order of
 * `words`.
 */
function matchNames(words: readonly string[], names: readonly string[]): string[] {
  const exact = words.flatMap((word) => names.filter((name) => name.toLowerCase() === word));
  return [...new Set([...exact, ...words.flatMap((word) => names.filter((name) => hasWord(name, [word])))])];
}

function subfolderOf({ path, entries }: ImageFolder, top: string): ImageFolder {
  const innerEntries = entries.filter(({ name }) => name.startsWith(`${top}/`));
  return {
    path: `${path}/${top}`,
    entries: innerEntries.map((entry) => ({ ...entry, name: entry.name.slice(top.length + 1) })),
  };
}

/** Descends through folders that only wrap another folder, as in the unpacked archive seg_train/seg_train/forest. */
function skipWrappers(folder: ImageFolder, byClient: boolean, classes: readonly string[] = []): ImageFolder {
  const [top, ...furtherTops] = topFoldersOf(folder);
  if (top === undefined || furtherTops.length > 0 || classes.includes(top)) return folder;
  const inner = subfolderOf(folder, top);
  const isWrapper = hasWord(top, splitWords) || (!byClient && topFoldersOf(inner).length > 0);
  return isWrapper ? skipWrappers(inner, byClient, classes) : folder;
}

/**
 * The name of the training folder, if there is one. Beside classes such as `bus` or `test_tube`, `train` is an ordinary
 * class.
 */
function findTrainingFolder(root: ImageFolder): string | undefined {
  const tops = topFoldersOf(root);
  const [train, ...rivals] = matchNames(trainWords, tops);
  if (train === undefined || (rivals.length > 0 && !trainWords.includes(train.toLowerCase()))) return undefined;
  const classes = topFoldersOf(subfolderOf(root, train));
  const isCounterpart = (top: string): boolean =>
    stemOf(top) === stemOf(train) || topFoldersOf(subfolderOf(root, top)).some((name) => classes.includes(name));
  const heldOut = matchNames([...testWords, ...unlabelledWords], tops).filter((top) => top !== train);
  return heldOut.some(isCounterpart) ? train : undefined;
}

/**
 * The folders for training and testing. `testData` is the folder that the option of that name gives. Adds to `notes`,
 * and throws `DatasetRefused`.
 */
export function splitFolders(
  dataFolder: ImageFolder,
  testData: ImageFolder | undefined,
  byClient: boolean,
  notes: string[],
): { readonly train: ImageFolder; readonly test: ImageFolder | undefined } {
  const root = skipWrappers(dataFolder, byClient);
  const top = findTrainingFolder(root);
  const train = top === undefined ? root : skipWrappers(subfolderOf(root, top), byClient);
  const classes = topFoldersOf(train);
  const otherFolders = top === undefined ? [] : topFoldersOf(root).filter((other) => other !== top);
  const labelled = matchNames(testWords, otherFolders)
    .map((name) => skipWrappers(subfolderOf(root, name), byClient, classes))
    .filter((folder) => topFoldersOf(folder).length > 0);
  const fitting = labelled.find((folder) => byClient || topFoldersOf(folder).some((name) => classes.includes(name)));
  const test = testData === undefined ? (fitting ?? labelled[0]) : skipWrappers(testData, byClient, classes);
  if (train === dataFolder) return { train, test };
  if (classes.length === 0) {
    throw new DatasetRefused(dataFolder.path, 'its training images need one folder per class, as in train/cat/1.png');
  }
  notes.push(`${train.path} is for training, and ${test?.path ?? 'a fifth of it'} for testing.`);
  const unused = otherFolders.filter((name) => !`${test?.path}/`.startsWith(`${root.path}/${name}/`));
  if (unused.length > 0) notes.push(`Folders that are left out: ${fewOf(unused)}.`);
  return { train, test };
}

/** Refuses splits that would be learned as classes, such as `train` and `test` inside the folder of each client. */
export function refuseSplitsAsClasses(path: string, classes: readonly string[], byClient: boolean): void {
  if (!classes.every((name) => hasWord(name, splitWords))) return;
  if (![trainWords, testWords].every((words) => classes.some((name) => hasWord(name, words)))) return;
  const layout = `${byClient ? 'site-1/' : ''}cat/1.png`;
  const remedy = `lay the images out as train/${layout} and test/${layout}`;
  throw new DatasetRefused(path, `${fewOf(classes)} would be learned as classes: ${remedy}`);
}
