/**
 * Reads a folder of data into one packed file (ml/data/packed-folder), whose bytes depend on no file system and on no
 * stray file.
 */
import { readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { limits } from '../../../kernel/limits.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import type { FolderRequest } from '../../../ml/data/folder-names.ts';
import { planesOf } from '../../../ml/data/images/pixel-planes.ts';
import { isTableFormat, type ImageSize } from '../../../ml/data/own-options.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { packFolder, type FolderEntry } from '../../../ml/data/packed-folder.ts';
import { isPolicyFile } from '../../../platform/site-folders.ts';
import type { FoundFile } from '../../../scenario/services.ts';
import { listFolder, type ListedFile } from './folder-listing.ts';
import { listTable, readTableFiles } from './table-reading.ts';

const bytesMax = 4 * limits.blobBytesMax;
/** Images of one size up to this are kept as they are, where the scenario names no size; others get the usual one. */
const keptSideMax = 128;
const usualSize: ImageSize = { height: 32, width: 32 };
const wanted = {
  csv: '.csv or .tsv file',
  parquet: '.parquet file',
  jsonl: '.jsonl file',
  numpy: '.npy or .npz file',
  safetensors: '.safetensors file',
  images: 'PNG or JPEG image',
};

/** The packed folder, why it cannot be read, or undefined where there is none under `parent`. */
export async function readFolder(
  parent: string,
  { path, format, size, holds }: FolderRequest,
): Promise<FoundFile | string | undefined> {
  const root = join(parent, path);
  try {
    const stats = await stat(root);
    if (format === 'parquet' && stats.isFile()) {
      return await packTables([{ name: path, path: root, bytes: stats.size, format }], []);
    }
    if (!stats.isDirectory()) return `which is not a folder: ${root}`;

    const isTable = isTableFormat(format);
    const listing = await (isTable
      ? listTable(root, [format])
      : listFolder(root, [format], ({ folders }) => (format === 'images' ? folders : [])));
    const { files } = listing;
    const strays = listing.strays.filter((name) => holds === undefined || !isPolicyFile(name));
    if (files.length === 0) {
      return `which has no ${wanted[format]}${strays.length === 0 ? '' : `, only ${fewOf(strays)}`}: ${root}`;
    }
    const notes = notesOnStrays(path, wanted[format], strays);
    if (isTable) return await packTables(files, notes);
    if (format !== 'images') {
      if (files.reduce((sum, { bytes }) => sum + bytes, 0) > bytesMax) return `which is larger than 1 GiB: ${root}`;
      return { bytes: packFolder(files.map((file) => ({ name: file.name, bytes: readFileSync(file.path) }))), notes };
    }
    const images = await decodedImages(root, files, size);
    if (images !== undefined) return { bytes: packFolder(images), notes };
    const scaled = `are scaled to ${usualSize.height} × ${usualSize.width}; training.imageSize gives another size`;
    notes.push(`${path}: The images differ in size or have a side above ${keptSideMax}, and ${scaled}.`);
    return { bytes: packFolder((await decodedImages(root, files, usualSize))!), notes };
  } catch (error) {
    if (error instanceof DatasetRefused) return `which is too large: ${error.message}`;
    const { code, path: failed } = error as NodeJS.ErrnoException;
    if (code === undefined || failed === undefined) throw error;
    return failed === root && (code === 'ENOENT' || code === 'ENOTDIR')
      ? undefined
      : `which cannot be read (${code}): ${failed}`;
  }
}

/** The note on files that are left out, if there are any. `what` says what they are not. */
export function notesOnStrays(path: string, what: string, strays: readonly string[]): string[] {
  const { folders = [], files = [] } = Object.groupBy(strays, (name) => (name.endsWith('/') ? 'folders' : 'files'));
  const notes = files.length === 0 ? [] : [`${path}: Anything that is not a ${what} is left out: ${fewOf(files)}.`];
  if (folders.length > 0) notes.push(`${path}: Inner folders that are not read: ${fewOf(folders)}.`);
  if (!folders.some((name) => name.endsWith('_delta_log/'))) return notes;
  return [
    ...notes,
    `${path}: The log of Delta Lake is not read, so deleted and replaced rows count too: export the table.`,
  ];
}

/** The files of a table, packed, or why one cannot be read. */
async function packTables(files: readonly ListedFile[], notes: readonly string[]): Promise<FoundFile | string> {
  const read = await readTableFiles(files);
  const at = read.entries.findIndex(({ problem }) => problem !== undefined);
  if (at >= 0) return `which ${read.entries[at]!.problem}: ${files[at]!.path}`;
  return { bytes: packFolder(read.entries), notes: [...notes, ...read.notes] };
}

/** The images at the size that is asked for, or else at their own; undefined where they have no common, small one. */
async function decodedImages(
  root: string,
  files: readonly ListedFile[],
  asked: ImageSize | undefined,
): Promise<FolderEntry[] | undefined> {
  const { decodeImage } = await import('./image-decoding.ts');
  const entries: FolderEntry[] = [];
  let size = asked;
  let total = 0;
  for (const { name, path, bytes } of files) {
    await nextTurn(); // Signals and heartbeats are served meanwhile.
    // An image in no folder has no class, and must not decide the size of the others.
    const unread = name.includes('/')
      ? bytes > limits.blobBytesMax
        ? 'the file is larger than 256 MiB'
        : undefined
      : 'it has no class';
    const image = unread ?? (await decodeImage(readFileSync(path)));
    if (typeof image === 'string') {
      entries.push({ name, bytes: new Uint8Array(), problem: image });
      continue;
    }
    const { height, width } = image;
    size ??= { height, width };
    if (
      asked === undefined &&
      (height !== size.height || width !== size.width || Math.max(height, width) > keptSideMax)
    ) {
      return undefined;
    }
    const planes = planesOf(image, size);
    total += planes.length / image.data.BYTES_PER_ELEMENT;
    if (total > 2 * limits.blobBytesMax) {
      throw new DatasetRefused(root, 'its pixels take more than 512 MiB; lower training.imageSize');
    }
    entries.push({ name, bytes: planes, size, ...(image.data instanceof Uint16Array && { bits: 16 }) });
  }
  return entries;
}
