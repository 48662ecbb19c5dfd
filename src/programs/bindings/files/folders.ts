/** The native calls that list folders and change names. */
import { posix } from 'node:path';
import { kinds, type Inode } from '../../machine/files/tree.ts';
import type { Machine } from '../../machine/machine.ts';
import {
  atPath,
  encoded,
  textOf,
  type CallMaker,
  type Encoding,
  type FileCall,
  type FileCalls,
  type PathLike,
} from './calls.ts';
import { copyFile } from './contents.ts';

/** The types of libuv's `uv_dirent_t`. */
const entryTypes: Readonly<Record<number, number>> = {
  [kinds.file]: 1,
  [kinds.folder]: 2,
  [kinds.link]: 3,
  [kinds.socket]: 5,
  [kinds.device]: 6,
};
const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const exclusiveCopy = 1;

const typeOf = ([, { kind }]: readonly [string, Inode]): number => entryTypes[kind]!;

function between(syscall: string, from: PathLike, to: PathLike, run: (path: string, dest: string) => void): FileCall {
  const path = textOf(from);
  const dest = textOf(to);
  return { syscall, path, dest, run: () => run(path, dest) };
}

/** Lists folders level by level. Without types, names are relative paths, and links to folders are followed. */
function listDeep({ names }: Machine, root: string, encoding: Encoding, hasTypes: boolean): unknown {
  const folders = [''];
  const found: unknown[] = [];
  const types: number[] = [];
  const counts: number[] = [];
  for (const folder of folders) {
    const entries = names.list(folder === '' ? root : `${root}/${folder}`);
    counts.push(entries.length);
    for (const entry of entries) {
      const path = posix.join(folder, entry[0]);
      found.push(encoded(hasTypes ? entry[0] : path, encoding));
      types.push(typeOf(entry));
      if (names.lookUp(`${root}/${path}`)?.kind === kinds.folder) folders.push(path);
    }
  }
  return hasTypes ? [found, types, counts, folders.map((folder) => encoded(folder, encoding))] : found;
}

/** `O_RDWR`, `O_CREAT` and `O_EXCL` of Linux. */
const newFileFlags = 0o2 | 0o100 | 0o200;

export function nameCalls(calls: FileCalls): Record<string, CallMaker> {
  const { machine } = calls.runtime;
  const { names } = machine;
  const letter = (): string => letters[Math.floor(machine.random('mkdtemp').uniform() * letters.length)]!;
  const freeName = (prefix: PathLike): string => {
    let path: string;
    do path = textOf(prefix) + Array.from({ length: 6 }, letter).join('');
    while (names.lookUp(path, false) !== undefined);
    return path;
  };
  return {
    rename: (from: PathLike, to: PathLike) => between('rename', from, to, (path, dest) => names.rename(path, dest)),
    link: (from: PathLike, to: PathLike) => between('link', from, to, (path, dest) => names.link(path, dest)),
    symlink: (from: PathLike, to: PathLike) => between('symlink', from, to, (path, dest) => names.symlink(path, dest)),
    copyFile(from: PathLike, to: PathLike, mode: unknown) {
      const isExclusive = (calls.mode(mode) & exclusiveCopy) !== 0;
      return between('copyfile', from, to, (path, dest) => copyFile(machine, path, dest, isExclusive));
    },
    unlink: (given: PathLike) => atPath('unlink', given, (path) => names.unlink(path)),
    rmdir: (given: PathLike) => atPath('rmdir', given, (path) => names.removeFolder(path)),
    mkdir: (given: PathLike, mode: number, isRecursive: boolean) =>
      atPath('mkdir', given, (path) => (isRecursive ? names.makeFolders(path, mode) : names.makeFolder(path, mode))),
    mkdtemp: (prefix: PathLike, encoding: Encoding) =>
      atPath('mkdtemp', `${textOf(prefix)}XXXXXX`, () => {
        const path = freeName(prefix);
        names.makeFolder(path, 0o700);
        return encoded(path, encoding);
      }),
    mkstemp: (prefix: PathLike, encoding: Encoding) =>
      atPath('mkstemp', `${textOf(prefix)}XXXXXX`, () => {
        const path = freeName(prefix);
        return [encoded(path, encoding), machine.descriptors.open(path, newFileFlags, 0o600)];
      }),
    readlink: (given: PathLike, encoding: Encoding) =>
      atPath('readlink', given, (path) => encoded(names.readLink(path), encoding)),
    realpath: (given: PathLike, encoding: Encoding) =>
      atPath('realpath', given, (path) => encoded(names.realPath(path), encoding)),
    readdir: (given: PathLike, encoding: Encoding, hasTypes: boolean) =>
      atPath('scandir', given, (path) => {
        const entries = names.list(path);
        const found = entries.map(([name]) => encoded(name, encoding));
        return hasTypes ? [found, entries.map(typeOf)] : found;
      }),
    readdirRecursive: (given: PathLike, encoding: Encoding, hasTypes: boolean) =>
      atPath('scandir', given, (path) => listDeep(machine, path, encoding, hasTypes)),
  };
}

/** The binding `fs_dir`. A handle has the entries that its folder had when it was opened. */
export function openFolderCalls(calls: FileCalls): object {
  const { names } = calls.runtime.machine;
  const handleOf = (entries: [string, Inode][]): object => {
    let done = 0;
    const read = (encoding: Encoding, count: number): unknown => {
      const next = entries.slice(done, (done += count));
      return next.length === 0 ? null : next.flatMap((entry) => [encoded(entry[0], encoding), typeOf(entry)]);
    };
    return calls.natives({
      read: (encoding: Encoding, count: number) => ({ syscall: 'readdir', run: () => read(encoding, count) }),
      close: () => ({ syscall: 'closedir', run: () => undefined }),
    });
  };
  const opendir = (given: PathLike): FileCall => atPath('opendir', given, (path) => handleOf(names.list(path)));
  // The error of `opendirSync` names no path.
  return calls.natives({
    opendir,
    opendirSync: (given: PathLike) => ({ syscall: 'opendir', run: opendir(given).run }),
  });
}
