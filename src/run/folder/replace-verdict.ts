/** Replaces the verdict of a finished run, when a later comparison changes it. */
import { join } from 'node:path';
import { replaceFile } from '../../platform/whole-file.ts';
import type { VerdictFile } from './verdict-file.ts';

/** Rewrites verdict.json atomically. Throws `FolderRefused`. */
export function replaceVerdict(folder: string, verdict: VerdictFile): void {
  replaceFile(join(folder, 'verdict.json'), `${JSON.stringify(verdict, null, 2)}\n`);
}
