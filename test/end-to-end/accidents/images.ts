/** The content of a folder at one moment, in memory. */
import {
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

/** A folder has neither `text` nor `target`. */
interface Entry {
  readonly mode: number;
  /** The bytes of a file, as Latin-1. */
  readonly text?: string;
  readonly target?: string;
}

/** By relative path, parents first. */
export type Image = ReadonlyMap<string, Entry>;

export function imageOf(root: string, folder = ''): Image {
  return new Map(
    readdirSync(join(root, folder)).flatMap((child): [string, Entry][] => {
      const name = join(folder, child);
      const path = join(root, name);
      const found = lstatSync(path);
      const { mode } = found;
      if (found.isDirectory()) return [[name, { mode }], ...imageOf(root, name)];
      if (found.isSymbolicLink()) return [[name, { mode, target: readlinkSync(path) }]];
      return found.isFile() ? [[name, { mode, text: readFileSync(path, 'latin1') }]] : [];
    }),
  );
}

export function restoreImage(root: string, image: Image): void {
  for (const name of readdirSync(root)) rmSync(join(root, name), { recursive: true });
  for (const [name, { mode, text, target }] of image) {
    const path = join(root, name);
    if (target !== undefined) symlinkSync(target, path);
    else if (text === undefined) mkdirSync(path, { mode });
    else writeFileSync(path, text, { mode, encoding: 'latin1' });
  }
}

export function filesOf(image: Image): Map<string, string> {
  return new Map([...image].flatMap(([name, { text }]) => (text === undefined ? [] : [[name, text] as const])));
}
