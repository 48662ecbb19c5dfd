/**
 * Writes files completely or not at all: under a temporary name first, then under their own. A full disk or a kill
 * leaves the earlier content.
 *
 * `replaceFile` and `createFile` are for paths that users name: they make the parent folders, and throw
 * `FolderRefused`. The functions below them are for folders that Orrery manages, and throw the system's errors.
 */
import {
  closeSync,
  copyFileSync,
  existsSync,
  fsyncSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { FolderRefused, orRefuse } from './refused.ts';

export interface WriteOptions {
  /** Permissions, which the umask restricts. By default, those of the replaced file. */
  readonly mode?: number;
  /** Waits until the content is on the disk. For files that cannot be made again. */
  readonly flush?: boolean;
}

/** Writes a file, and replaces one that exists. A symbolic link to a file stays, and that file is replaced. */
export function replaceFile(path: string, content: string | Uint8Array, options: WriteOptions = {}): void {
  orRefuse('write', path, () => {
    const earlier = statSync(path, { throwIfNoEntry: false });
    // Renaming would replace a pipe or a device, such as /dev/null, by a file.
    if (earlier?.isFile() === false) return writeFileSync(path, content);
    const target = earlier === undefined ? path : realpathSync(path);
    makeParent(target);
    replaceThrough(draftOf(target), target, writing(content, { mode: earlier?.mode ?? 0o666, ...options }));
  });
}

/** Writes a file that must not exist yet. */
export function createFile(path: string, content: string | Uint8Array, options: WriteOptions = {}): void {
  createThrough(path, writing(content, options));
}

/** As `createFile`, for a text that is made while it is written. */
export function createFileOfPieces(path: string, pieces: Iterable<string>): void {
  createThrough(path, (draft) => {
    const descriptor = openSync(draft, 'wx');
    try {
      for (const piece of pieces) writeFileSync(descriptor, piece);
    } finally {
      closeSync(descriptor);
    }
  });
}

/** Copies a file of any size, with its permissions, to a path that must not exist yet. Waits for the disk. */
export function createCopy(original: string, path: string): void {
  createThrough(path, (draft) => {
    copyFileSync(original, draft);
    syncPath(draft);
  });
}

function createThrough(path: string, write: (draft: string) => void): void {
  const draft = draftOf(path);
  orRefuse('write', path, () => {
    makeParent(path);
    withDraft(draft, () => {
      write(draft);
      try {
        linkSync(draft, path); // Unlike renaming, this fails where another process was first.
      } catch {
        if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) {
          throw new FolderRefused(`${path} exists already, and stays as it is: name a new file`, path);
        }
        renameSync(draft, path); // The file system has no hard links.
      }
    });
    rmSync(draft, { force: true });
  });
}

/** The temporary name under which this process writes a file or folder. */
export const draftOf = (path: string): string => `${path}.${process.pid}.tmp`;

/** Whether a name is that of a draft, which a killed process may have left. */
export const isDraft = (name: string): boolean => /\.\d+\.tmp$/u.test(name);

/**
 * Replaces `path`, even if it is a link, by the file or link that `write` makes at `draft`. In a locked folder, a fixed
 * name for the draft keeps those of killed processes from piling up.
 */
export function replaceThrough(draft: string, path: string, write: (draft: string) => void): void {
  withDraft(draft, () => {
    write(draft);
    renameSync(draft, path);
  });
}

/** The `write` of `replaceThrough` for content that is in memory. */
export function writing(content: string | Uint8Array, options: WriteOptions): (draft: string) => void {
  return (draft) => writeFileSync(draft, content, { ...options, flag: 'wx' });
}

/**
 * Replaces a folder by one with these files. A kill may leave no folder, but never a part of the new one.
 * `beforeReplacing` runs once all files are written.
 */
export function replaceFolder(
  path: string,
  files: Iterable<readonly [name: string, string | Uint8Array]>,
  { mode, beforeReplacing }: Pick<WriteOptions, 'mode'> & { readonly beforeReplacing?: () => void } = {},
): void {
  const folder = resolve(path); // Without a final slash, which would put the draft inside.
  const draft = draftOf(folder);
  rmSync(draft, { recursive: true, force: true });
  try {
    for (const [name, content] of files) {
      const file = join(draft, name);
      makeParent(file);
      writeFileSync(file, content, { mode });
    }
    beforeReplacing?.();
    rmSync(folder, { recursive: true, force: true });
    renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Gives its final name to a draft that took several steps to write. `flush` waits until that name is on the disk. */
export function publishDraft(draft: string, path: string, { flush }: Pick<WriteOptions, 'flush'> = {}): void {
  renameSync(draft, path);
  if (flush === true) syncFolder(dirname(path));
}

/** Syncs a folder's entries to disk. Without this, even a synced file can disappear after a power loss. */
export function syncFolder(path: string): void {
  syncPath(path);
}

function syncPath(path: string): void {
  if (process.platform === 'win32') return; // Windows syncs neither a folder nor a file that is open for reading.
  const opened = openSync(path, 'r');
  try {
    fsyncSync(opened);
  } finally {
    closeSync(opened);
  }
}

function makeParent(path: string): void {
  if (!existsSync(dirname(path))) mkdirSync(dirname(path), { recursive: true });
}

/** Frees the name of a draft before `use`, and again if that fails. */
function withDraft(draft: string, use: () => void): void {
  rmSync(draft, { force: true }); // A killed process may have left it, in a container even with the same pid.
  try {
    use();
  } catch (error) {
    rmSync(draft, { force: true });
    throw error;
  }
}
