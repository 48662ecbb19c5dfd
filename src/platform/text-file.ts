/** Reads a text file that a person may have saved with any editor. */
import { readFileSync } from 'node:fs';
import { requireText } from '../kernel/text/text-encoding.ts';
import { FolderRefused, orRefuse } from './refused.ts';

/** Throws `FolderRefused` if the file cannot be read, or is neither UTF-8 nor UTF-16. */
export function readTextFile(path: string): string {
  const bytes = orRefuse('read', path, () => readFileSync(path));
  return requireText(path, bytes, FolderRefused);
}
