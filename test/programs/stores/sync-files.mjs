import { closeSync, fsyncSync, openSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** What each twin adds: it secures a folder and all that is in it against a loss of power. */
export function syncFiles(folder) {
  for (const name of ['..', '.', ...readdirSync(folder, { recursive: true })]) {
    const descriptor = openSync(join(folder, name));
    fsyncSync(descriptor);
    closeSync(descriptor);
  }
}
