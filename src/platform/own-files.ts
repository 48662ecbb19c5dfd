/**
 * Keeps commands from replacing files that Orrery did not write.
 *
 * A result is recognised by its content, and not by a list of written files. So results of earlier releases are
 * recognised too, and so are those that came from another machine. All functions throw `FolderRefused`.
 *
 * Two commands ask more than the kind of a file: `orrery chain` whether it is of the same chain, and `orrery deploy`
 * whether the user has edited it.
 */
import { closeSync, existsSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { FolderRefused, orRefuse } from './refused.ts';
import { createFile, replaceFile } from './whole-file.ts';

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

/**
 * Copies a file that is about to get other content to `PATH.before`, `PATH.before-2` and so on. This is for files that
 * users edit. Returns a sentence for the user; undefined if nothing would be lost.
 */
export function keepEarlierContent(path: string, content: string | Uint8Array): string | undefined {
  return orRefuse('read', path, () => {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found?.isFile() !== true || found.size === 0) return undefined;
    const earlier = readFileSync(path);
    if (earlier.equals(Buffer.from(content))) return undefined;
    for (let number = 1; ; number += 1) {
      const copy = number === 1 ? `${path}.before` : `${path}.before-${number}`;
      if (!existsSync(copy)) createFile(copy, earlier, { mode: found.mode, flush: true });
      if (earlier.equals(readFileSync(copy))) return `The earlier content of ${path} is in ${copy}.`;
    }
  });
}
