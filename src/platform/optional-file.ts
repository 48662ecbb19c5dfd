/**
 * Tells a file that is absent from one that cannot be used.
 *
 * `existsSync` is false for a broken link, and in a folder without permission. A file that protects data must not count
 * as absent then.
 */
import { lstatSync, readFileSync, statSync } from 'node:fs';
import { orRefuseAs, type Refusal } from './system-words.ts';

/** True for a regular file or a link to one, and false if nothing has that name. Otherwise it throws `Refused`. */
export function isFilePresent(Refused: Refusal, path: string): boolean {
  const entry = orRefuseAs(Refused, 'read', path, () => lstatSync(path, { throwIfNoEntry: false }));
  if (entry === undefined) return false;
  if (entry.isFile()) return true;

  const target = orRefuseAs(Refused, 'read', path, () => statSync(path, { throwIfNoEntry: false }));
  if (target === undefined) {
    throw new Refused(`${path} is a broken link: correct its target, which counts from the link's folder`, path);
  }
  if (target.isFile()) return true;
  throw new Refused(`${path} is ${target.isDirectory() ? 'a folder' : 'a pipe or device'}: put the file there`, path);
}

/** The bytes of a file; undefined if nothing has that name. Throws `Refused`. */
export function readOptionalFile(Refused: Refusal, path: string): Buffer | undefined {
  return isFilePresent(Refused, path) ? orRefuseAs(Refused, 'read', path, () => readFileSync(path)) : undefined;
}
