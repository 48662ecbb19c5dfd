/** Replaces the verdict of a finished run, when a later comparison changes it. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orRefuse } from '../../platform/refused.ts';
import type { VerdictFile } from './verdict-file.ts';

/** Rewrites verdict.json atomically. Throws `FolderRefused`. */
export function replaceVerdict(folder: string, verdict: VerdictFile): void {
  const path = join(folder, 'verdict.json');
  orRefuse('write', path, () => {
    writeFileSync(`${path}.tmp`, `${JSON.stringify(verdict, null, 2)}\n`);
    renameSync(`${path}.tmp`, path);
  });
}
