/**
 * Keeps commands from destroying files that Orrery did not write. `writeResults` and the functions named `keep…` save
 * them as `PATH.before`, `PATH.before-2` and so on. `writeOwnFiles` refuses instead, so it is not for a command that
 * has replaced such files in any release.
 *
 * A result is recognised by its content, and not by a list of written files. So results of earlier releases are
 * recognised too, and so are those that came from another machine. All functions throw `FolderRefused`.
 *
 * Two commands ask more than the kind of a file: `orrery chain` whether it is of the same chain, and `orrery deploy`
 * whether the user has edited it.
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
  const found = orRefuse('write', path, () => statSync(path));
  return found.isFile() && (found.size === 0 || isOwnHead(readHead(path, headBytes)));
}

/** Whether a path is free, or has a file of that kind. Empty files, pipes and devices have nothing to lose. */
export function isReplaceable(path: string, kind: FileKind): boolean {
  return orRefuse('write', path, () => {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined || found.isFIFO() || found.isCharacterDevice()) return true;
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

/** Writes each file whole, and returns the paths. Writes none if any of the paths has a foreign file. */
export function writeOwnFiles(...files: readonly OwnFile[]): string[] {
  for (const { path, kind } of files) refuseForeignFile(path, kind);
  for (const { path, content } of files) replaceFile(path, content);
  return files.map(({ path }) => path);
}

/** Receives a sentence for the user, which says where earlier content is kept. */
export type OnKept = (sentence: string) => void;

/** Refuses a folder where a file is to be written. A long command calls this before its work. */
export function refuseFolder(path: string): void {
  const found = orRefuse('write', path, () => statSync(path, { throwIfNoEntry: false }));
  if (found?.isDirectory() === true) throw new FolderRefused(`cannot write ${path}: it is a folder`, path);
}

/** Writes each file whole, and returns the paths. It keeps all foreign files before it replaces any. */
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
    const found = statSync(path, { throwIfNoEntry: false });
    return (
      found?.isFile() === true &&
      found.size === Buffer.byteLength(content) &&
      readFileSync(path).equals(Buffer.from(content))
    );
  });
}

/** Keeps a file of any kind that is about to get other content. This is for files that users edit. */
export function keepEarlierContent(path: string, content: string | Uint8Array, onKept?: OnKept): void {
  if (!hasContent(path, content)) keepFile(path, onKept);
}

/** A larger file is copied again, and not read into memory to find an equal copy. */
const comparedBytesMax = 64 * 1_048_576;

/** Copies a file that is about to be replaced, unless it is empty or has such a copy already. */
export function keepFile(path: string, onKept?: OnKept): void {
  orRefuse('keep', path, () => {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found?.isFile() !== true || found.size === 0) return;
    // A link is no copy, and neither is the file that `path` links to.
    const isEqualCopy = (other: string): boolean => {
      const copy = lstatSync(other);
      return (
        copy.isFile() &&
        copy.ino !== found.ino &&
        found.size <= comparedBytesMax &&
        hasContent(other, readFileSync(path))
      );
    };
    const kept = findKeptPath(path, isEqualCopy);
    if (isFree(kept)) createCopy(path, kept);
    onKept?.(describeKept(path, kept));
  });
}

/** Renames a folder that is about to be replaced. */
export function keepFolder(path: string, onKept?: OnKept): void {
  orRefuse('keep', path, () => {
    const kept = findKeptPath(resolve(path), () => false);
    const sentence = describeKept(path, relative('.', kept));
    publishDraft(resolve(path), kept);
    onKept?.(sentence);
  });
}

/** The name of the file from which a kept copy was made. Any other name stays as it is. */
export const stripKeptSuffix = (name: string): string => name.replace(/\.before(?:-\d+)?$/u, '');

const isFree = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) === undefined;
const describeKept = (path: string, kept: string): string => `The earlier content of ${path} is in ${kept}.`;

function findKeptPath(path: string, canReuse: (taken: string) => boolean): string {
  for (let number = 1; ; number += 1) {
    const kept = number === 1 ? `${path}.before` : `${path}.before-${number}`;
    if (isFree(kept) || canReuse(kept)) return kept;
  }
}
