/** Reads which files of the repository a file imports. */
import { existsSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { entrySources } from '../support/releases/entry-sources.ts';
import { resolveImport } from '../tidy/import-graph.ts';
import { isCode } from '../tidy/sources.ts';
import { parseSource } from '../tidy/syntax.ts';
import { root } from './files.ts';

const importsByFile = new Map<string, readonly string[]>();

/** The files that `file` imports directly when it runs, as paths from the root. Packages are left out. */
export function readImports(file: string): readonly string[] {
  const imports = importsByFile.get(file) ?? parseImports(file);
  importsByFile.set(file, imports);
  return imports;
}

function parseImports(file: string): string[] {
  if (!isCode(file) || !existsSync(join(root, file))) return [];
  const { imports } = parseSource({ path: file, text: readFileSync(join(root, file), 'utf8') });
  return imports.filter(({ isTypeOnly }) => !isTypeOnly).flatMap(({ specifier }) => resolve(file, specifier) ?? []);
}

function resolve(importer: string, specifier: string): string | undefined {
  const entry = entrySources.get(specifier);
  if (entry === undefined) return resolveImport(importer, specifier);
  return relative(root, fileURLToPath(entry)).replaceAll(sep, '/');
}
