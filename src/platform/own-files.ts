/**
 * Keeps commands from destroying *foreign* files, which Orrery did not write. `writeResults` and the functions named
 * `keep…` save such a file as `PATH.before`, `PATH.before-2` and so on. `writeOwnFiles` refuses instead, so it must not
 * be used by a command that has replaced foreign files in any release.
 *
 * A result is recognised by its content, and not by a list of written files. So results of earlier releases and from
 * other machines are recognised too. All functions throw `FolderRefused`.
 *
 * Two commands check more than the kind of a file: `orrery chain` checks that it belongs to the same chain, and `orrery
 * deploy` that the user has not edited it.
 */
import { closeSync, lstatSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { FolderRefused, orRefuse } from './refused.ts';
import { createCopy, publishDraft, replaceFile } from './whole-file.ts';

export interface FileKind {
  /** For messages, such as `report`. */
  readonly name: string;
  /** Matches the first `headBytes` of such a file, read as Latin-1. */
  readonly head: Pick<RegExp, 'test'>;
}

const headBytes = 1_048_576;

/** The first bytes of a file. It reads in pieces, because a pipe has no size. */
export function readHead(path: string, bytesMax: number): Buffer {
  return orRefuse('read', path, () => {
    const file = openSync(path, 'r');
    try {
      const bytes = Buffer.allocUnsafe(bytesMax);
      let length = 0;
      while (length < bytesMax) {
        const read = readSync(file, bytes, length, bytesMax - length, null);
        if (read === 0) break;
        length += read;
      }
      return bytes.subarray(0, length);
    } finally {
      closeSync(file);
    }
  });
}

/** Whether a path that exists has a regular file that is empty, or whose first `headBytes` pass `isOwnHead`. */
export function isEmptyOrBeginsAs(path: string, isOwnHead: (head: Buffer) => boolean): boolean {
  const stats = orRefuse('write', path, () => statSync(path));
  return stats.isFile() && (stats.size === 0 || isOwnHead(readHead(path, headBytes)));
}

/** Whether a path is free, or has a file of that kind. Empty files, pipes and devices may be replaced too. */
export function isReplaceable(path: string, kind: FileKind): boolean {
  return orRefuse('write', path, () => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined || stats.isFIFO() || stats.isCharacterDevice()) return true;
    return isEmptyOrBeginsAs(path, (head) => kind.head.test(head.toString('latin1')));
  });
}

export function refuseForeignFile(path: string, kind: FileKind): void {
  if (isReplaceable(path, kind)) return;
  const remedy = 'Move it away, or name another path';
  throw new FolderRefused(`cannot write ${path}: it exists, and is no ${kind.name} that Orrery wrote. ${remedy}`, path);
}

export interface OwnFile {
  readonly path: string;
  readonly kind: FileKind;
  readonly content: string | Uint8Array;
}

/** Writes each file atomically, and returns the paths. It writes nothing if any of the paths has a foreign file. */
export function writeOwnFiles(...files: readonly OwnFile[]): string[] {
  for (const { path, kind } of files) refuseForeignFile(path, kind);
  for (const { path, content } of files) replaceFile(path, content);
  return files.map(({ path }) => path);
}

/** Receives a sentence for the user, which says where earlier content is kept. */
export type OnKept = (sentence: string) => void;

/** Refuses a folder where a file is to be written. A long command calls this before its work. */
export function refuseFolder(path: string): void {
  const stats = orRefuse('write', path, () => statSync(path, { throwIfNoEntry: false }));
  if (stats?.isDirectory() === true) throw new FolderRefused(`cannot write ${path}: it is a folder`, path);
}

/**
 * Writes each file atomically, and returns the paths. It saves copies of all foreign files before it replaces any file.
 */
export function writeResults(files: readonly OwnFile[], onKept?: OnKept): string[] {
  for (const { path } of files) refuseFolder(path);
  for (const { path, kind, content } of files) {
    if (!isReplaceable(path, kind)) keepEarlierContent(path, content, onKept);
  }
  for (const { path, content } of files) replaceFile(path, content);
  return files.map(({ path }) => path);
}

/** Whether a path has a file with exactly this content. */
export function hasContent(path: string, content: string | Uint8Array): boolean {
  return orRefuse('read', path, () => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return (
      stats?.isFile() === true &&
      stats.size === Buffer.byteLength(content) &&
      readFileSync(path).equals(Buffer.from(content))
    );
  });
}

/** Keeps a file of any kind that is about to get other content. This is for files that users edit. */
export function keepEarlierContent(path: string, content: string | Uint8Array, onKept?: OnKept): void {
  if (!hasContent(path, content)) keepFile(path, onKept);
}

/** A larger file is always copied again, because finding an equal copy would read it into memory. */
const comparedBytesMax = 64 * 1_048_576;

/** Copies a file that is about to be replaced, unless it is empty or an equal copy exists. */
export function keepFile(path: string, onKept?: OnKept): void {
  orRefuse('keep', path, () => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isFile() !== true || stats.size === 0) return;
    // A link does not count as a copy, and neither does the file that `path` links to.
    const isEqualCopy = (other: string): boolean => {
      const copy = lstatSync(other);
      return (
        copy.isFile() &&
        copy.ino !== stats.ino &&
        stats.size <= comparedBytesMax &&
        hasContent(other, readFileSync(path))
      );
    };
    const keptPath = findKeptPath(path, isEqualCopy);
    if (isFree(keptPath)) createCopy(path, keptPath);
    onKept?.(describeKept(path, keptPath));
  });
}

/** Renames a folder that is about to be replaced. */
export function keepFolder(path: string, onKept?: OnKept): void {
  orRefuse('keep', path, () => {
    const keptPath = findKeptPath(resolve(path), () => false);
    const sentence = describeKept(path, relative('.', keptPath));
    publishDraft(resolve(path), keptPath);
    onKept?.(sentence);
  });
}

/** The name of the file from which a kept copy was made. A name without the suffix is returned unchanged. */
export const stripKeptSuffix = (name: string): string => name.replace(/\.before(?:-\d+)?$/u, '');

const isFree = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) === undefined;
const describeKept = (path: string, keptPath: string): string => `The earlier content of ${path} is in ${keptPath}.`;

function findKeptPath(path: string, canReuse: (taken: string) => boolean): string {
  for (let number = 1; ; number += 1) {
    const keptPath = number === 1 ? `${path}.before` : `${path}.before-${number}`;
    if (isFree(keptPath) || canReuse(keptPath)) return keptPath;
  }
}
