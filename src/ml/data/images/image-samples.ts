/**
 * The samples of images in folders by class. Classes are numbered in the order of their names, as by torchvision's ImageFolder.
 *
 * A folder holds CLASS/IMAGE, or CLIENT/CLASS/IMAGE under `partition: files`; either may be in `train`, beside `test` or `val`.
 */
import { compareText } from '../../../kernel/ids.ts';
import { classesMax, DatasetRefused } from '../dataset.ts';
import type { ImageSize, OwnOptions } from '../own-options.ts';
import { fewOf } from '../own-samples.ts';
import type { OwnSamples } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import { writeChannels } from './pixel-planes.ts';

export interface ImageFolder {
  readonly path: string;
  readonly entries: readonly FolderEntry[];
}

interface Image {
  readonly path: string;
  /** Its parent folders, starting at the class or client folder. */
  readonly folders: readonly string[];
  readonly label: string;
  readonly planes: Uint8Array;
  readonly size: ImageSize;
}

const trainNames = ['train', 'training'];
const testNames = ['test', 'testing', 'val', 'valid', 'validation'];
const foldersOf = ({ name }: FolderEntry): readonly string[] => name.split('/').slice(0, -1);

/** `folders` are that of the training data and, if there is one, that of the test data. Throws `DatasetRefused`. */
export function imageSamples(folders: readonly ImageFolder[], options: OwnOptions): OwnSamples {
  const { path: name } = folders[0]!;
  if (options.predict === 'numbers' || options.features === 'tokens' || options.given === 'column') {
    throw new DatasetRefused(name, 'images in folders have no numbers to predict, token ids or columns: save such data with numpy.savez');
  }
  const notes: string[] = [];
  const [train, test] = splitFolders(folders[0]!, folders[1], notes);
  const byClient = options.given === 'files';
  const trained = imagesIn(train, byClient, options, notes);
  const known = new Set(trained.map(({ label }) => label));
  const isTestByClient = byClient && test?.entries.some((entry) => known.has(foldersOf(entry)[1] ?? '')) === true;
  const images = test === undefined ? trained : [...trained, ...imagesIn(test, isTestByClient, options, notes)];
  const outputs = [...new Set(images.map(({ label }) => label))].sort(compareText);
  if (outputs.length < 2 || outputs.length > classesMax) {
    throw new DatasetRefused(train.path, `2 to ${classesMax} folders of classes are possible, and it has ${fewOf(outputs)}`);
  }
  refuseSplitsAsClasses(train.path, outputs, byClient);
  if (!byClient && trained.every((image) => image.folders.length > 1)) {
    notes.push(`The classes are ${fewOf(outputs)}. If these are clients with a folder for each class, say training.partition: files.`);
  }
  const { height, width } = images[0]!.size;
  const other = images.find(({ size }) => size.height !== height || size.width !== width);
  if (other !== undefined) {
    const sizes = `it is read as ${other.size.height} × ${other.size.width}, and the training images as ${height} × ${width}`;
    throw new DatasetRefused(other.path, `${sizes}: training.imageSize: [${height}, ${width}] scales all alike`);
  }
  const hasColour = options.colour === undefined ? trained.some(({ planes }) => planes.length > height * width) : options.colour === 'rgb';
  const channels = hasColour ? 3 : 1;
  return {
    name,
    kind: 'pixels',
    shape: { channels, height, width },
    classes: outputs.length,
    outputs,
    labels: Uint8Array.from(images, ({ label }) => outputs.indexOf(label)),
    readRow: (row, into) => writeChannels(images[row]!.planes, height * width, channels, into),
    readTargets: undefined,
    featureName: (feature) => `pixel ${feature}`,
    firstTested: test === undefined ? undefined : trained.length,
    clients: byClient ? trained.map((image) => image.folders[0]!) : undefined,
    notes,
  };
}

/** Folders such as `training_set` and `test_set`, or `train` and `test` inside a client's, would be learned as two classes. */
function refuseSplitsAsClasses(path: string, classes: readonly string[], byClient: boolean): void {
  const hasWordOf = (names: readonly string[], name: string): boolean =>
    name.toLowerCase().split(/[^a-z]+/u).some((word) => names.includes(word));
  const areSplits = classes.every((name) => hasWordOf([...trainNames, ...testNames], name));
  if (!areSplits || ![trainNames, testNames].every((names) => classes.some((name) => hasWordOf(names, name)))) return;
  const layout = `${byClient ? 'site-1/' : ''}cat/1.png`;
  throw new DatasetRefused(path, `${fewOf(classes)} would be learned as classes: lay the images out as train/${layout} and test/${layout}`);
}

/** The folders for training and testing. Next to folders such as `bus` and `car`, `train` is an ordinary class. */
function splitFolders(whole: ImageFolder, given: ImageFolder | undefined, notes: string[]): [ImageFolder, ImageFolder | undefined] {
  const topsOf = (depth: number): string[] =>
    [...new Set(whole.entries.map(foldersOf).filter(({ length }) => length >= depth).map(([top]) => top!))];
  const [tops, withClasses] = [topsOf(1), topsOf(2)];
  const inner = (names: readonly string[]): ImageFolder | undefined => {
    const [top] = names.flatMap((name) => withClasses.filter((one) => one.toLowerCase() === name));
    if (top === undefined) return undefined;
    const entries = whole.entries.filter(({ name }) => name.startsWith(`${top}/`));
    return { path: `${whole.path}/${top}`, entries: entries.map((entry) => ({ ...entry, name: entry.name.slice(top.length + 1) })) };
  };
  const isAmong = (names: readonly string[]): boolean => tops.some((top) => names.includes(top.toLowerCase()));
  if (!isAmong(trainNames) || (tops.length > 1 && !isAmong(testNames))) return [whole, given];
  const [train, test] = [inner(trainNames), given ?? inner(testNames)];
  if (train === undefined) throw new DatasetRefused(whole.path, 'its training images need one folder per class, as in train/cat/1.png');
  const unused = tops.filter((top) => ![train.path, test?.path].includes(`${whole.path}/${top}`));
  notes.push(`${train.path} is for training, and ${test?.path ?? 'a fifth of it'} for testing.`);
  if (unused.length > 0) notes.push(`Folders that are left out: ${fewOf(unused)}.`);
  return [train, test];
}

function imagesIn({ path, entries }: ImageFolder, byClient: boolean, { missing }: OwnOptions, notes: string[]): readonly Image[] {
  const images: Image[] = [];
  const [loose, broken]: [string[], string[]] = [[], []];
  for (const entry of entries) {
    const { name, bytes, size, problem = 'it is not an image' } = entry;
    const folders = foldersOf(entry);
    const label = folders[byClient ? 1 : 0];
    if (label === undefined) loose.push(name);
    else if (size !== undefined) images.push({ path: `${path}/${name}`, folders, label, planes: bytes, size });
    else if (missing === 'skip') broken.push(name);
    else throw new DatasetRefused(`${path}/${name}`, `${problem}; training.missing: skip leaves such images out`);
  }
  if (images.length === 0) {
    throw new DatasetRefused(path, `no image can be read from a folder of its class, as in ${path}/${byClient ? 'site-1/' : ''}cat/1.png`);
  }
  if (loose.length > 0) notes.push(`Images outside a class folder are left out: ${fewOf(loose)}.`);
  if (broken.length > 0) notes.push(`Images that cannot be decoded are left out: ${fewOf(broken)}.`);
  return images;
}
