/** Reads the source files that stacks name. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The folder of Orrery's modules, with a separator at its end. */
const ownFolder = fileURLToPath(new URL('..', import.meta.url));

/** The text of a path or file URL; undefined for evaluated code, and for a file that is gone. */
export function readStackSource(file: string): string | undefined {
  try {
    return readFileSync(file.startsWith('file:') ? new URL(file) : file, 'utf8');
  } catch {
    return undefined;
  }
}

/** Whether a path or file URL names a file of Orrery's own code. */
export function isOwnSource(file: string): boolean {
  return (file.startsWith('file:') ? fileURLToPath(file) : resolve(file)).startsWith(ownFolder);
}
