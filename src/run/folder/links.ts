/**
 * Names that lead to a run, such as `runs/latest`. They are symbolic links. Where those cannot be made (Windows without
 * the privilege, exFAT, some network shares), the file `NAME.link` holds the path instead.
 */
import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { orRefuse } from '../../platform/refused.ts';
import { draftOf, replaceFile, replaceThrough } from '../../platform/whole-file.ts';

const unsupportedCodes: ReadonlySet<unknown> = new Set([
  'EPERM',
  'EACCES',
  'ENOTSUP',
  'ENOSYS',
  'EINVAL',
  'EIO',
  'EISDIR',
  'EOPNOTSUPP',
]);

const linkFileOf = (link: string): string => `${resolve(link)}.link`;

/** Points a link at a folder atomically, so that it never dangles in between. Throws `FolderRefused`. */
export function linkTo(folder: string, link: string): void {
  const target = relative(dirname(resolve(link)), folder);
  orRefuse('link', link, () => {
    mkdirSync(dirname(link), { recursive: true });
    try {
      replaceThrough(draftOf(link), link, (draft) => symlinkSync(target, draft, 'dir'));
    } catch (error) {
      if (!unsupportedCodes.has((error as NodeJS.ErrnoException).code)) throw error;
      replaceFile(linkFileOf(link), `${target}\n`);
      if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true) rmSync(link);
    }
  });
}

/** The path under which the operating system finds what `path` leads to. */
export function followLink(path: string): string {
  const file = linkFileOf(path);
  if (existsSync(path) || !existsSync(file)) return path;
  return join(dirname(path), orRefuse('read', file, () => readFileSync(file, 'utf8')).trimEnd());
}
