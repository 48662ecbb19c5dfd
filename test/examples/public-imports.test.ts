/** The package's build turns the examples' imports of sources into imports of `orrery`, which must export them. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';

const read = (file: string): string => readFileSync(join(repositoryRoot, file), 'utf8');

test('examples and templates import only what the package exports', () => {
  const exported = Object.keys(JSON.parse(read('package.json')).exports);
  const isExported = (path: string): boolean =>
    exported.some((key) => (key.endsWith('*') ? path.startsWith(key.slice(0, -1)) : path === key));
  const pathsIn = (file: string): string[] => {
    const pattern = file.startsWith('examples') ? /'(?:orrery|(?:\.\.\/)+src)(\/[^']*)?'/gu : /'orrery(\/[^']*)?'/gu;
    return Array.from(
      read(file).matchAll(pattern),
      ([, path = '']) => `.${path.replace(/(?:\/index|\/testing)?\.ts$/u, '')}`,
    );
  };
  const imports = globSync('{examples,assets/templates}/**/*.ts', { cwd: repositoryRoot }).flatMap((file) =>
    pathsIn(file).map((path) => ({ file, path })),
  );
  expect(imports).toContainEqual({ file: 'examples/secure-sum/clients.ts', path: './crypto/vault' });
  expect(imports.filter(({ path }) => !isExported(path))).toEqual([]);
});
