/** Finds what a path names, with the errors of Linux. */
import { kinds, type Inode } from './tree.ts';

/** A failed system call. `code` is a name such as `ENOENT`. */
export class FileError extends Error {
  readonly code: string;
  /** Set by a call that consists of several. */
  readonly syscall: string | undefined;

  constructor(code: string, syscall?: string) {
    // A search for a module fails thousands of times, and the program gets an error with a stack of its own.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(code);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.syscall = syscall;
  }
}

export function fail(code: string, syscall?: string): never {
  throw new FileError(code, syscall);
}

/** The result of `work`, or its error. */
export function attempt<Result>(work: () => Result): Result | FileError {
  try {
    return work();
  } catch (error) {
    if (error instanceof FileError) return error;
    throw error;
  }
}

/** The last name of a path in its folder. The name of the root is empty. */
export interface Place {
  readonly folder: Inode;
  readonly name: string;
  readonly inode: Inode | undefined;
  readonly endsInSlash: boolean;
}

const linksFollowedMax = 40;
const nameBytesMax = 255;
const pathBytesMax = 4_095;

const isLonger = (text: string, bytesMax: number): boolean =>
  text.length * 3 > bytesMax && Buffer.byteLength(text) > bytesMax;

function entryOf(folder: Inode, name: string): Inode | undefined {
  if (folder.entries === undefined) fail('ENOTDIR');
  if (isLonger(name, nameBytesMax)) fail('ENAMETOOLONG');
  if (name === '.') return folder;
  return name === '..' ? folder.parent : (folder.entries.get(name) ?? folder.listMounted?.().get(name));
}

/** `followsLast` says whether a symbolic link at the end of the path stands for its target. */
export function placeOf(root: Inode, start: Inode, path: string, followsLast: boolean): Place {
  if (path === '') fail('ENOENT');
  if (isLonger(path, pathBytesMax)) fail('ENAMETOOLONG');
  const namesOf = (text: string): string[] => text.split('/').filter(Boolean).toReversed();
  const names = namesOf(path);
  let folder = path.startsWith('/') ? root : start;
  let endsInSlash = path.endsWith('/');
  let links = 0;
  for (let name = names.pop(); name !== undefined; name = names.pop()) {
    const inode = entryOf(folder, name);
    const isLast = names.length === 0;
    if (inode?.kind === kinds.link && (followsLast || !isLast)) {
      if (++links > linksFollowedMax) fail('ELOOP');
      if (inode.target.startsWith('/')) folder = root;
      endsInSlash ||= isLast && inode.target.endsWith('/');
      names.push(...namesOf(inode.target));
    } else if (isLast) return { folder, name, inode, endsInSlash };
    else folder = inode ?? fail('ENOENT');
  }
  return { folder, name: '', inode: folder, endsInSlash };
}
