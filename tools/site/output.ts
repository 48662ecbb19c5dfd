/** Writes the site into a folder. Only files of an earlier build are replaced or removed. */

import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../src/platform/whole-file.ts';

/** The content of each file, by its path in the site. */
export type SiteFiles = ReadonlyMap<string, string | Uint8Array>;

/** This file in the site lists what the last build wrote, one path a line. */
const listName = '.written-files';

/** Throws before it writes anything if a file of somebody else is in the way. */
export function writeSite(folder: string, files: SiteFiles): void {
  const list = join(folder, listName);
  const earlier = new Set(existsSync(list) ? readFileSync(list, 'utf8').split('\n').filter(isInside) : []);
  for (const path of files.keys()) {
    const target = join(folder, path);
    if (earlier.has(path) || lstatSync(target, { throwIfNoEntry: false }) === undefined) continue;
    throw new Error(`No earlier build wrote ${target}, so it stays. Move it away, or name another folder with --out.`);
  }

  // The list comes first, so that the next build knows the files of one that was interrupted.
  replaceFile(list, [...new Set([...earlier, ...files.keys()])].join('\n'));
  for (const path of earlier) rmSync(join(folder, path), { force: true });
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  replaceFile(list, [...files.keys()].join('\n'));
}

function isInside(path: string): boolean {
  return path !== '' && !path.split(/[\\/]/u).includes('..');
}
