/**
 * Reads a folder of data into one packed file (ml/data/packed-folder), whose bytes depend on no file system and on no
 * stray file.
 */
import { readFileSync, statSync } from 'node:fs';
import { readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { compareText } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import type { FolderRequest } from '../../../ml/data/folder-names.ts';
import { planesOf } from '../../../ml/data/images/pixel-planes.ts';
import { fileEndings, type ImageSize, type OwnFormat } from '../../../ml/data/own-options.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { packFolder, type FolderEntry } from '../../../ml/data/packed-folder.ts';
import type { FoundFile } from '../../../scenario/services.ts';

const entriesMax = 500_000;
const bytesMax = 4 * limits.blobBytesMax;
/** Images of one size up to this are kept as they are, where the scenario names no size; others get the usual one. */
const keptSideMax = 128;
const usualSize: ImageSize = { height: 32, width: 32 };
/** What operating systems and editors leave behind, and no user needs to be told of. */
const litter = /^(?:\.|~\$|__MACOSX$|Thumbs\.db$|desktop\.ini$)/iu;
const wanted = {
  csv: '.csv or .tsv file',
  parquet: '.parquet file',
  numpy: '.npy or .npz file',
  safetensors: '.safetensors file',
  images: 'PNG or JPEG image',
};

interface Listed {
  /** Its path in the folder, with "/" and in Unicode NFC. */
  readonly name: string;
  readonly path: string;
  readonly bytes: number;
}

/** The packed folder, why it cannot be read, or undefined where there is none under `parent`. */
export async function readFolder(
  parent: string,
  { path, format, size }: FolderRequest,
): Promise<FoundFile | string | undefined> {
  const root = join(parent, path);
  try {
    const stats = await stat(root);
    if (format === 'parquet' && stats.isFile()) {
      return await decodedTables([{ name: path, path: root, bytes: stats.size }], []);
    }
    if (!stats.isDirectory()) return `which is not a folder: ${root}`;
    const { files, strays } = await listFolder(root, format);
    if (files.length === 0) {
      return `which has no ${wanted[format]}${strays.length === 0 ? '' : `, only ${fewOf(strays)}`}: ${root}`;
    }
    const notes =
      strays.length === 0 ? [] : [`${path}: Anything that is not a ${wanted[format]} is left out: ${fewOf(strays)}.`];
    if (format === 'parquet') return await decodedTables(files, notes);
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

/** The files of a format in the order of their names, and the others. Only images are looked for in inner folders. */
async function listFolder(
  root: string,
  format: OwnFormat,
): Promise<{ files: readonly Listed[]; strays: readonly string[] }> {
  const files: Listed[] = [];
  const strays: string[] = [];
  let seen = 0;
  const walk = async (folder: string, prefix: string, above: readonly string[]): Promise<void> => {
    const real = await realpath(folder);
    if (above.includes(real)) return; // A link that leads back up.
    const names = await readdir(folder);
    seen += names.length;
    if (seen > entriesMax) throw new DatasetRefused(root, `it has more than ${entriesMax} files`);
    for (const own of names.filter((one) => !litter.test(one))) {
      const [name, path] = [prefix + own.normalize('NFC'), join(folder, own)];
      const stats = statSync(path, { throwIfNoEntry: fileEndings[format].test(own) });
      if (stats?.isDirectory() === true && format === 'images') await walk(path, `${name}/`, [...above, real]);
      else if (stats?.isFile() === true && fileEndings[format].test(own)) files.push({ name, path, bytes: stats.size });
      else strays.push(name);
    }
  };
  await walk(root, '', []);
  return {
    files: files.sort((a, b) => compareText(a.name, b.name) || compareText(a.path, b.path)),
    strays: strays.sort(compareText),
  };
}

/** Parquet files as packed texts, or why one cannot be read. */
async function decodedTables(files: readonly Listed[], notes: string[]): Promise<FoundFile | string> {
  const { decodeParquet } = await import('./parquet-decoding.ts');
  const entries: FolderEntry[] = [];
  const leftOut = new Set<string>();
  let roomBytes = bytesMax;
  for (const { name, path, bytes } of files) {
    if (bytes > roomBytes) return `which is larger than 1 GiB: ${path}`;
    const table = await decodeParquet(readFileSync(path), roomBytes);
    if (typeof table === 'string') return `which cannot be read as Parquet, because ${table}: ${path}`;
    entries.push({ name, bytes: table.bytes });
    roomBytes -= table.bytes.length;
    for (const column of table.leftOut) leftOut.add(column);
  }
  if (leftOut.size > 0) {
    notes.push(`Columns of bytes, records or lists of differing lengths are left out: ${fewOf([...leftOut])}.`);
  }
  return { bytes: packFolder(entries), notes };
}

/** The images at the size that is asked for, or else at their own; undefined where they have no common, small one. */
async function decodedImages(
  root: string,
  files: readonly Listed[],
  asked: ImageSize | undefined,
): Promise<FolderEntry[] | undefined> {
  const { decodeImage } = await import('./image-decoding.ts');
  const entries: FolderEntry[] = [];
  let [size, total] = [asked, 0];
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
