/**
 * Writes files completely or not at all: under a temporary name first, then under their own. A full disk or a kill
 * leaves the earlier content. All functions make the parent folders, and throw `FolderRefused`.
 */
import {
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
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
    withDraft(target, content, { mode: earlier?.mode ?? 0o666, ...options }, (draft) => renameSync(draft, target));
  });
}

/** Writes a file that must not exist yet. */
export function createFile(path: string, content: string | Uint8Array, options: WriteOptions = {}): void {
  orRefuse('write', path, () =>
    withDraft(path, content, options, (draft) => {
      try {
        linkSync(draft, path); // Unlike renaming, this fails where another process was first.
      } catch {
        if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) {
          throw new FolderRefused(`${path} exists already, and stays as it is: name a new file`, path);
        }
        renameSync(draft, path); // The file system has no hard links.
      }
    }),
  );
}

/** The temporary name under which this process writes a file or folder. */
export const draftOf = (path: string): string => `${path}.${process.pid}.tmp`;

/** Whether a name is that of a draft, which a killed process may have left. */
export const isDraft = (name: string): boolean => /\.\d+\.tmp$/u.test(name);

function withDraft(
  path: string,
  content: string | Uint8Array,
  options: WriteOptions,
  publish: (draft: string) => void,
): void {
  const draft = draftOf(path);
  if (!existsSync(dirname(path))) mkdirSync(dirname(path), { recursive: true });
  rmSync(draft, { force: true }); // In a container, a killed process may have had the same pid.
  try {
    writeFileSync(draft, content, { ...options, flag: 'wx' });
    publish(draft);
  } finally {
    rmSync(draft, { force: true });
  }
}
