/** Describes errors of the operating system for people. */
import { createAbort, findAbort } from '../kernel/verdicts/aborts.ts';

const wordsByCode: Readonly<Record<string, string>> = {
  EACCES: 'permission is denied',
  EPERM: 'the operation is not permitted',
  EROFS: 'the file system is read-only',
  ENOSPC: 'no space is left on the disk',
  EDQUOT: 'the disk quota is used up',
  EFBIG: 'the file would exceed the size limit',
  ENOTDIR: 'a part of the path is a file',
  EISDIR: 'it is a directory',
  ENOENT: 'it does not exist',
  EEXIST: 'something of that name exists already',
  ENAMETOOLONG: 'the name is too long',
  ELOOP: 'its symbolic links form a cycle',
  EIO: 'the disk reports an error',
  EMFILE: 'too many files are open',
};

/** Why a server cannot listen. */
export const listenWords: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use',
  EADDRNOTAVAIL: 'this machine has no such address',
  ENOTFOUND: 'the host is unknown',
  EAI_AGAIN: 'the host is unknown',
  EAFNOSUPPORT: 'this machine has no IPv6',
  EACCES: 'permission is denied',
};

/** An error whose message describes the failure, with the path concerned. */
export type Refusal = new (message: string, path: string, cause?: unknown) => Error;

/** Runs a file operation; an error of the system becomes a `Refused` about `path`. */
export function orRefuseAs<Result>(Refused: Refusal, doing: string, path: string, operation: () => Result): Result {
  try {
    return operation();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // An error without a system error code is a bug in Orrery, which must not look like a full disk.
    if (code === undefined || error instanceof Refused) throw error;
    const what = `cannot ${doing} ${path}: ${wordsByCode[code] ?? `the system says ${code}`}`;
    const trouble = findAbort(error)?.code;
    throw new Refused(trouble === undefined ? what : createAbort(trouble, what).message, path, error);
  }
}

/** By SQLite's primary result code (https://www.sqlite.org/rescode.html). */
const wordsBySqliteCode: Readonly<Record<number, string>> = {
  8: 'it is read-only',
  10: 'the disk is full, or reports an error',
  14: 'its file cannot be opened',
};

/**
 * One sentence about an error that a file or disk caused, also as the cause of another; undefined for any other error.
 */
export function diskErrorWords(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code = '', syscall, path, errcode }: NodeJS.ErrnoException & { errcode?: number } = error;
  const sqliteWords = errcode === undefined ? undefined : wordsBySqliteCode[errcode & 0xff];
  if (sqliteWords !== undefined) return `cannot write a database: ${sqliteWords}`;
  const words = syscall === undefined ? undefined : wordsByCode[code];
  if (words === undefined) return error.cause === error ? undefined : diskErrorWords(error.cause);
  return path === undefined ? `cannot ${syscall}: ${words}` : `cannot use ${path}: ${words}`;
}
