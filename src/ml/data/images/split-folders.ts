/** Finds the folders for training and testing among those of images, by names such as `train`, `seg_test` or `eval`. */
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
const topsOf = ({ entries }: ImageFolder): string[] => [
  ...new Set(entries.flatMap((entry) => foldersOf(entry).slice(0, 1))),
];

/** The names that are one of the words, and then those that contain one; each in the order of the words. */
function namedBy(words: readonly string[], names: readonly string[]): string[] {
  const exact = words.flatMap((word) => names.filter((name) => name.toLowerCase() === word));
  return [...new Set([...exact, ...words.flatMap((word) => names.filter((name) => hasWord(name, [word])))])];
}

function inside({ path, entries }: ImageFolder, top: string): ImageFolder {
  const own = entries.filter(({ name }) => name.startsWith(`${top}/`));
  return {
    path: `${path}/${top}`,
    entries: own.map((entry) => ({ ...entry, name: entry.name.slice(top.length + 1) })),
  };
}

/** Descends through folders that only wrap another, as archives leave them: seg_train/seg_train/forest. */
function unwrapped(folder: ImageFolder, byClient: boolean, classes: readonly string[] = []): ImageFolder {
  const [only, ...others] = topsOf(folder);
  if (only === undefined || others.length > 0 || classes.includes(only)) return folder;
  const inner = inside(folder, only);
  const isWrapper = hasWord(only, splitWords) || (!byClient && topsOf(inner).length > 0);
  return isWrapper ? unwrapped(inner, byClient, classes) : folder;
}

/** The name of the folder for training. Beside `bus` or `test_tube`, `train` is an ordinary class. */
function trainingTop(whole: ImageFolder): string | undefined {
  const tops = topsOf(whole);
  const [train, ...rivals] = namedBy(trainWords, tops);
  if (train === undefined || (rivals.length > 0 && !trainWords.includes(train.toLowerCase()))) return undefined;
  const classes = topsOf(inside(whole, train));
  const isCounterpart = (top: string): boolean =>
    stemOf(top) === stemOf(train) || topsOf(inside(whole, top)).some((name) => classes.includes(name));
  const heldOut = namedBy([...testWords, ...unlabelledWords], tops).filter((top) => top !== train);
  return heldOut.some(isCounterpart) ? train : undefined;
}

/** The folders for training and testing. `given` is that of `testData`. Adds to `notes`. Throws `DatasetRefused`. */
export function splitFolders(
  named: ImageFolder,
  given: ImageFolder | undefined,
  byClient: boolean,
  notes: string[],
): [ImageFolder, ImageFolder | undefined] {
  const whole = unwrapped(named, byClient);
  const top = trainingTop(whole);
  const train = top === undefined ? whole : unwrapped(inside(whole, top), byClient);
  const classes = topsOf(train);
  const others = top === undefined ? [] : topsOf(whole).filter((other) => other !== top);
  const labelled = namedBy(testWords, others)
    .map((name) => unwrapped(inside(whole, name), byClient, classes))
    .filter((folder) => topsOf(folder).length > 0);
  const fitting = labelled.find((folder) => byClient || topsOf(folder).some((name) => classes.includes(name)));
  const test = given === undefined ? (fitting ?? labelled[0]) : unwrapped(given, byClient, classes);
  if (train === named) return [train, test];
  if (classes.length === 0) {
    throw new DatasetRefused(named.path, 'its training images need one folder per class, as in train/cat/1.png');
  }
  notes.push(`${train.path} is for training, and ${test?.path ?? 'a fifth of it'} for testing.`);
  const unused = others.filter((name) => !`${test?.path}/`.startsWith(`${whole.path}/${name}/`));
  if (unused.length > 0) notes.push(`Folders that are left out: ${fewOf(unused)}.`);
  return [train, test];
}

/** Refuses splits that would be learned as classes, such as `train` and `test` inside the folder of each client. */
export function refuseSplitsAsClasses(path: string, classes: readonly string[], byClient: boolean): void {
  if (!classes.every((name) => hasWord(name, splitWords))) return;
  if (![trainWords, testWords].every((words) => classes.some((name) => hasWord(name, words)))) return;
  const layout = `${byClient ? 'site-1/' : ''}cat/1.png`;
  const remedy = `lay the images out as train/${layout} and test/${layout}`;
  throw new DatasetRefused(path, `${fewOf(classes)} would be learned as classes: ${remedy}`);
}
