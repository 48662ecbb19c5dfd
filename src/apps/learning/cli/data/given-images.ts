/** Reads the images that a command line names, in the size and colours that a model was trained on. */
import { readFileSync, statSync } from 'node:fs';
import { limits } from '../../../../kernel/limits.ts';
import { printable } from '../../../../kernel/text/plain-words.ts';
import type { Encoding } from '../../../../ml/data/encoding.ts';
import { levelsOf, planesOf, writeChannels } from '../../../../ml/data/images/pixel-planes.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import type { ModelInputs } from '../../../../ml/data/table/model-inputs.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { listFolder } from '../../data/folder-listing.ts';
import { notesOnStrays } from '../../data/folder-reading.ts';
import { decodeImage } from '../../data/image-decoding.ts';
import type { DataPredictFlags } from './flags.ts';

type ReadImage = { readonly path: string } & (
  | { readonly levels: Uint8Array | Uint16Array }
  | { readonly problem: string }
);

const imageWords = 'PNG or JPEG image';

async function listImages(given: string, notes: string[]): Promise<string[]> {
  if (!statSync(given).isDirectory()) return [given];

  const { files, strays } = await listFolder(given, ['images'], ({ folders }) => folders);
  if (files.length === 0) throw new CommandRefused(`${given} has no ${imageWords}`);
  notes.push(...notesOnStrays(given, imageWords, strays));
  return files.map(({ path }) => path);
}

async function readImage(path: string, { kind, shape: [, height, width] }: Encoding): Promise<ReadImage> {
  if (statSync(path).size > limits.blobBytesMax) return { path, problem: 'the file is larger than 256 MiB' };
  const image = await decodeImage(readFileSync(path));
  if (typeof image === 'string') return { path, problem: image };

  const storedBits = image.data instanceof Uint16Array ? 16 : 8;
  const modelBits = kind === 'pixels' ? 8 : 16;
  // A model of planes may also have learned from arrays, whose scale is unknown.
  if (storedBits < modelBits) {
    return { path, problem: 'the model learned from arrays or 16-bit images, and this has 8 bits' };
  }
  return { path, levels: levelsOf(planesOf(image, { height, width }), storedBits, modelBits) };
}

async function readAll(given: readonly string[], encoding: Encoding, notes: string[]): Promise<ReadImage[]> {
  const images: ReadImage[] = [];
  try {
    for (const one of given) {
      for (const path of await listImages(one, notes)) images.push(await readImage(path, encoding));
    }
    return images;
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException;
    throw code === undefined || path === undefined ? error : new CommandRefused(`${path} cannot be read (${code})`);
  }
}

/** A row for each image; those of a folder in the order of their paths. Throws `CommandRefused` and `DatasetRefused`. */
export async function readGivenImages(
  given: readonly string[],
  encoding: Encoding,
  flags: DataPredictFlags,
): Promise<ModelInputs> {
  if (flags.keep.length > 0 || flags.decimal !== undefined) {
    throw new CommandRefused('--keep and --decimal apply to tables, and this model takes images: leave them out');
  }
  const notes: string[] = [];
  const images = await readAll(given, encoding, notes);

  const unread = images.filter((image) => 'problem' in image);
  if (unread[0] !== undefined) {
    const first = printable(`${unread[0].path}: ${unread[0].problem}`);
    if (flags.missing === 'refuse') throw new CommandRefused(first);
    notes.push(`There is no prediction for ${fewOf(unread.map(({ path }) => path))}. ${first}.`);
  }

  const [channels, height, width] = encoding.shape;
  const readRow: ModelInputs['readRow'] = (row, into) => {
    const image = images[row]!;
    if ('problem' in image) return false;
    writeChannels(image.levels, height * width, channels, into);
    // As in a training, raw pixels of 16 bits lie between 0 and 1.
    if (encoding.kind === 'planes' && encoding.features === null) into.set(into.map((value) => value / 0xffff));
    return true;
  };
  return { rows: images.length, readRow, placeOf: (row) => images[row]!.path, keptAt: () => [], notes };
}
