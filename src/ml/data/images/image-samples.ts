/**
 * The samples of images in folders by class. Classes are numbered in the order of their names, as by torchvision's
 * ImageFolder.
 *
 * A folder holds CLASS/IMAGE, or CLIENT/CLASS/IMAGE under `partition: files`; either may be in `train`, beside `test`
 * or `val`.
 *
 * PNG files of 16 bits keep their depth, and take four bytes a value; if they do not fit into 256 MiB, they become 8
 * bits, with a note. Transparent pixels are composited on white, and the orientation in EXIF or XMP data is applied.
 * Other files are skipped and listed; hidden files are skipped silently. Links are followed.
 */
import { compareText } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { classesMax, datasetHeaderBytes, DatasetRefused } from '../dataset.ts';
import { labelsOf } from '../labels.ts';
import type { ImageSize, OwnOptions } from '../own-options.ts';
import { fewOf, type OwnSamples } from '../own-samples.ts';
import { levelsOf, writeChannels } from './pixel-planes.ts';
import { foldersOf, refuseSplitsAsClasses, splitFolders, type ImageFolder } from './split-folders.ts';

export type { ImageFolder };

interface Image {
  readonly path: string;
  /** Its parent folders, starting at the class or client folder. */
  readonly folders: readonly string[];
  readonly label: string;
  readonly planes: Uint8Array;
  readonly bits: 8 | 16;
  readonly size: ImageSize;
}

/** `folders` are that of the training data and, if there is one, that of the test data. Throws `DatasetRefused`. */
export function imageSamples(folders: readonly ImageFolder[], options: OwnOptions): OwnSamples {
  const { path: name } = folders[0]!;
  if (options.predict === 'numbers' || options.features === 'tokens' || options.given === 'column') {
    throw new DatasetRefused(
      name,
      'images in folders have no numbers to predict, token ids or columns: save such data with numpy.savez',
    );
  }
  const notes: string[] = [];
  const byClient = options.given === 'files';
  const { train, test } = splitFolders(folders[0]!, folders[1], byClient, notes);
  const trained = imagesIn(train, byClient, options, notes);
  const known = new Set(trained.map(({ label }) => label));
  const isTestByClient = byClient && test?.entries.some((entry) => known.has(foldersOf(entry)[1] ?? '')) === true;
  const images = test === undefined ? trained : [...trained, ...imagesIn(test, isTestByClient, options, notes)];
  const outputs = [...new Set(images.map(({ label }) => label))].sort(compareText);
  const classOf = new Map(outputs.map((label, index) => [label, index]));
  if ((outputs.length < 2 && options.mayLackClasses !== true) || outputs.length > classesMax) {
    throw new DatasetRefused(
      train.path,
      `2 to ${classesMax} folders of classes are possible, and it has ${fewOf(outputs)}`,
    );
  }
  refuseSplitsAsClasses(train.path, outputs, byClient);
  if (!byClient && trained.every((image) => image.folders.length > 1)) {
    if (outputs.every(namesClient)) {
      const remedy = 'say training.partition: files, or remove the inner folders if these are the classes';
      throw new DatasetRefused(
        train.path,
        `${fewOf(outputs)} seem to be clients with a folder for each class: ${remedy}`,
      );
    }
    notes.push(
      `The classes are ${fewOf(outputs)}. If these are clients with a folder for each class, say training.partition: files.`,
    );
    if (test === undefined) {
      notes.push('If they are splits, name one as training.dataset and one as training.testData.');
    }
  }
  const { height, width } = images[0]!.size;
  const other = images.find(({ size }) => size.height !== height || size.width !== width);
  if (other !== undefined) {
    const sizes = `it is read as ${other.size.height} × ${other.size.width}, and the training images as ${height} × ${width}`;
    throw new DatasetRefused(other.path, `${sizes}: training.imageSize: [${height}, ${width}] scales all alike`);
  }
  const isColoured = ({ planes, bits }: Image): boolean => 8 * planes.length > bits * height * width;
  const hasColour = options.colour === undefined ? trained.some(isColoured) : options.colour === 'rgb';
  const channels = hasColour ? 3 : 1;
  const labelAndOwnerBytes = 5;
  const largerPart = Math.max(trained.length, images.length - trained.length);
  const bits = bitsOf(images, largerPart * (4 * channels * height * width + labelAndOwnerBytes), notes);
  return {
    name,
    kind: bits === 8 ? 'pixels' : 'planes',
    shape: { channels, height, width },
    classes: outputs.length,
    outputs,
    labels: labelsOf(outputs.length, images, ({ label }) => classOf.get(label)!),
    readRow: (row, into) => {
      const image = images[row]!;
      writeChannels(levelsOf(image.planes, image.bits, bits), height * width, channels, into);
      // Raw pixels lie between 0 and 1. Pixels of 8 bits are divided when a batch is made.
      if (bits === 16 && options.features === 'raw') into.set(into.map((value) => value / 0xffff));
    },
    readTargets: undefined,
    featureName: (feature) => `pixel ${feature}`,
    findOrigin: (row) => ({ file: images[row]!.path }),
    firstTested: test === undefined ? undefined : trained.length,
    clients: byClient ? trained.map((image) => image.folders[0]!) : undefined,
    notes,
  };
}

/** A range of 16-bit levels below this leaves at most 16 shades in 8 bits, as that of a 12-bit scanner does. */
const levelRangeMin = 4_096;

function hasNarrowRange({ planes }: Image): boolean {
  let [darkest, brightest] = [0xffff, 0];
  for (const level of levelsOf(planes, 16, 16)) {
    darkest = Math.min(darkest, level);
    brightest = Math.max(brightest, level);
    if (brightest - darkest >= levelRangeMin) return false;
  }
  return true;
}

const namesClient = (folder: string): boolean =>
  /^(?:site|client|hospital|clinic|cent(?:er|re)|worker|node)[\s_-]*\w{1,3}$/iu.test(folder);

/** The depth at which images are learned: 16 bits if some have them, and if the samples fit into a blob as floats. */
function bitsOf(images: readonly Image[], floatBytes: number, notes: string[]): 8 | 16 {
  const deep = images.filter(({ bits }) => bits === 16).length;
  if (deep === 0) return 8;
  if (floatBytes + 2 * datasetHeaderBytes > limits.blobBytesMax) {
    const remedy = 'a smaller training.imageSize keeps their depth';
    const blanked = images.filter((image) => image.bits === 16 && hasNarrowRange(image));
    if (2 * blanked.length > deep) {
      const harm = 'which would blank this one and most others';
      throw new DatasetRefused(
        blanked[0]!.path,
        `the 16-bit images fit into 256 MiB only with 8 bits, ${harm}: ${remedy}`,
      );
    }
    notes.push(`The 16-bit images are reduced to 8 bits to fit into 256 MiB: ${remedy}.`);
    return 8;
  }
  if (deep < images.length) {
    notes.push(`${deep} of ${images.length} images have 16 bits, so the values of the others are multiplied by 257.`);
  }
  return 16;
}

function imagesIn(
  { path, entries }: ImageFolder,
  byClient: boolean,
  { missing }: OwnOptions,
  notes: string[],
): readonly Image[] {
  const images: Image[] = [];
  const loose: string[] = [];
  const broken: string[] = [];
  for (const entry of entries) {
    const { name, bytes, size, bits = 8, problem = 'it is not an image' } = entry;
    const folders = foldersOf(entry);
    const label = folders[byClient ? 1 : 0];
    if (label === undefined) loose.push(name);
    else if (size !== undefined) images.push({ path: `${path}/${name}`, folders, label, planes: bytes, bits, size });
    else if (missing === 'skip') broken.push(name);
    else throw new DatasetRefused(`${path}/${name}`, `${problem}; training.missing: skip leaves such images out`);
  }
  if (images.length === 0) {
    throw new DatasetRefused(
      path,
      `no image can be read from a folder of its class, as in ${path}/${byClient ? 'site-1/' : ''}cat/1.png`,
    );
  }
  if (loose.length > 0) notes.push(`Images outside a class folder are left out: ${fewOf(loose)}.`);
  if (broken.length > 0) notes.push(`Images that cannot be decoded are left out: ${fewOf(broken)}.`);
  return images;
}
