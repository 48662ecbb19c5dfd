/** Reads the source files that stacks name. */
import { readFileSync } from 'node:fs';

/** The text of a path or file URL; undefined for evaluated code, and for a file that is gone. */
export function readStackSource(file: string): string | undefined {
  try {
    return readFileSync(file.startsWith('file:') ? new URL(file) : file, 'utf8');
  } catch {
    return undefined;
  }
}
