/** Lists and hashes the files of a release or of a package, which may have been tampered with. */
import { createHash } from 'node:crypto';
import { closeSync, openSync, opendirSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { FolderRefused, orRefuse } from '../refused.ts';

/** The package has a few thousand files. */
const entriesMax = 100_000;
const smallBytesMax = 16 * 1024 * 1024;

/**
 * All that is below a folder by its path with slashes, in order, with whether it is a regular file. Links are not
 * followed. The folder's own node_modules is left out, because npm puts other packages there.
 */
export function entriesIn(root: string): Map<string, boolean> {
  const entries: [string, boolean][] = [];
  const folders = [''];
  for (const folder of folders) {
    const listing = orRefuse('read', join(root, folder), () => opendirSync(join(root, folder)));
    try {
      for (let entry = listing.readSync(); entry !== null; entry = listing.readSync()) {
        const path = folder + entry.name;
        if (path === 'node_modules') continue;
        if (entry.isDirectory()) folders.push(`${path}/`);
        else entries.push([path, entry.isFile()]);
        if (entries.length + folders.length > entriesMax) {
          throw new FolderRefused(`${root} has more than ${entriesMax} files.`, root);
        }
      }
    } finally {
      listing.closeSync();
    }
  }
  return new Map(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

const piece = new Uint8Array(256 * 1024);

export function sha256OfFile(path: string): string {
  return orRefuse('read', path, () => {
    const digest = createHash('sha256');
    const file = openSync(path, 'r');
    try {
      for (let count = readSync(file, piece); count > 0; count = readSync(file, piece)) {
        digest.update(piece.subarray(0, count));
      }
    } finally {
      closeSync(file);
    }
    return digest.digest('hex');
  });
}

/** Reads a key, signature or manifest. */
export function readSmallFile(path: string): Buffer {
  return orRefuse('read', path, () => {
    const status = statSync(path);
    if (!status.isFile() || status.size > smallBytesMax) {
      throw new FolderRefused(`${path} is not a file of at most 16 MiB.`, path);
    }
    return readFileSync(path);
  });
}
