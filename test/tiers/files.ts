/** Finds the test files. */
import { globSync } from 'node:fs';
import { resolve, sep } from 'node:path';

export const root = resolve(import.meta.dirname, '../..');

/** Paths from the root, with slashes on every system. */
export function testFiles(): string[] {
  return globSync('test/**/*.test.ts', { cwd: root, exclude: ['**/node_modules'] })
    .map((file) => file.replaceAll(sep, '/'))
    .sort();
}
