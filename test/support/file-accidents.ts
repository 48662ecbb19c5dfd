/** What happens to files by accident. */
import {
  chmodSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { devNull } from 'node:os';
import { basename, dirname, join } from 'node:path';

const unprivilegedUser = 65_534;

/** Runs `work` as an owner of the folder whom file modes bind. They do not bind root. */
export async function asOrdinaryUser<Result>(folder: string, work: () => Promise<Result> | Result): Promise<Result> {
  if (process.geteuid?.() !== 0) return work();
  for (const name of ['.', ...readdirSync(folder, { recursive: true, encoding: 'utf8' })]) {
    lchownSync(join(folder, name), unprivilegedUser, -1);
  }
  process.seteuid!(unprivilegedUser);
  try {
    return await work();
  } finally {
    process.seteuid!(0);
  }
}

function replaceByLink(path: string, target: string): void {
  rmSync(path);
  symlinkSync(target, path);
}

/** Each takes the absolute path of an existing file. The first two do no harm. */
export const fileAccidents = {
  untouched: () => {},
  'a sound link': (path) => {
    renameSync(path, join(dirname(path), '.target'));
    symlinkSync('.target', path);
  },
  'without permission': (path) => chmodSync(path, 0),
  'a folder': (path) => {
    rmSync(path);
    mkdirSync(path);
  },
  'a broken link': (path) => replaceByLink(path, 'nowhere'),
  'a link to itself': (path) => replaceByLink(path, basename(path)),
  'a link to a device': (path) => replaceByLink(path, devNull),
  empty: (path) => truncateSync(path),
  'cut short': (path) => truncateSync(path, statSync(path).size - 4),
  'overwritten with zeros': (path) => writeFileSync(path, readFileSync(path).fill(0)),
  renamed: (path) => renameSync(path, `${path}.txt`),
  gone: (path) => rmSync(path),
} satisfies Record<string, (path: string) => void>;

/** The name of one of `fileAccidents`. */
export type FileAccident = keyof typeof fileAccidents;
