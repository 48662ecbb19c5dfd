/** The type check of a copy of the checkout, in which a test has added, changed or removed some sources. */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, matchesGlob } from 'node:path';
import { repositoryRoot } from '../tidy/sources.ts';

/** Every relative path of a source in a text. Static, dynamic and type imports all have this form. */
const listNamedFiles = (path: string, text: string): string[] =>
  Array.from(text.matchAll(/'(\.\.?\/[^'\n]+\.ts)'/gu), ([, named]) => join(dirname(path), named!));

/** Marks the sources that the compiler is to read only for their exports. */
function markUnaffected(copy: string, dependent: readonly string[]): void {
  const paths = globSync('src/**/*.ts', { cwd: copy });
  const texts = new Map(paths.map((path) => [path, readFileSync(join(copy, path), 'utf8')]));
  const isOriginal = (path: string): boolean =>
    existsSync(join(repositoryRoot, path)) && readFileSync(join(repositoryRoot, path), 'utf8') === texts.get(path);
  const unchanged = new Set(paths.filter(isOriginal));

  for (const [path, text] of texts) {
    const isAffected =
      [path, ...listNamedFiles(path, text)].some((one) => !unchanged.has(one)) ||
      dependent.some((pattern) => matchesGlob(path, pattern));
    if (!isAffected) writeFileSync(join(copy, path), `// @ts-nocheck\n${text}`);
  }
}

/**
 * Returns what the compiler finds in `include` and in all that it imports. This adds a line to most sources of the copy.
 *
 * `npm run check` covers the checkout, so this checks only the files that differ from it, those that import such a file
 * or a missing one, and those of `dependent`, which a changed type reaches through other files.
 */
export function findTypeErrors(copy: string, include: readonly string[], dependent: readonly string[] = []): string {
  markUnaffected(copy, dependent);
  const settings = { extends: './tsconfig.build.json', compilerOptions: { declaration: false }, include };
  writeFileSync(join(copy, 'part.json'), JSON.stringify(settings));
  const words = ['node_modules/typescript/bin/tsc', '-p', 'part.json', '--noEmit', '--singleThreaded'];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd: copy, encoding: 'utf8' });
  return status === 0 ? '' : `The compiler ended with ${status}:\n${stdout}${stderr}`;
}
