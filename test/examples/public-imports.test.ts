/** What users read and copy imports Orrery only through its documented entry points. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtInModel, type BuiltInModelName } from 'orrery/checker';
import { expect, test } from 'vitest';
import { entryPoints, exportOfOrrery } from '../../src/scenario/roles/orrery-imports.ts';
import { entrySources } from '../support/releases/entry-sources.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const entries = entryPoints();

/** A path into `src/` with a further folder is Orrery's; the `src` of a template has none. */
const importOfOrrery = /\b(?:from|import)[ (]['"](orrery\b[^'"?]*|[./]+src\/(?:index\.ts|[^'"]+\/[^'"]+))/gu;

/** The files that import anything else of Orrery, each with those paths. */
function otherImports(pattern: string): Record<string, string[]> {
  const imports = globSync(pattern, { cwd: repositoryRoot }).flatMap((file) => {
    const text = readFileSync(join(repositoryRoot, file), 'utf8');
    return Array.from(text.matchAll(importOfOrrery), ([, path]) => ({ file, path: path! }));
  });
  expect(imports.map(({ path }) => path)).toContain('orrery/testing');
  const others: Record<string, string[]> = {};
  for (const { file, path } of imports) {
    if (!entries.has(path)) (others[file] ??= []).push(path);
  }
  return others;
}

test('examples and templates import only entry points', () => {
  expect(otherImports('{examples,assets/templates}/**/*.{ts,md}')).toEqual({});
});

test('the manual imports only entry points', () => {
  expect(otherImports('{*,docs/**/*}.md')).toEqual({});
});

test('the type check knows the entry points of the package, and no other path', () => {
  expect(entrySources).toEqual(new Map([...entries.keys()].map((name) => [name, exportOfOrrery(name)])));
});

test('an unknown built-in model is refused with the known names', async () => {
  await expect(builtInModel('toString' as BuiltInModelName)).rejects.toThrow(
    'there is no built-in model "toString"; choose one of committee-change, handshake, market,',
  );
});
