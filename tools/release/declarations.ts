/** Keeps only the declaration files that a user's compiler can reach. */
import { globSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Removes the declarations in `dist` that no public module leads to. Throws if one of the others imports a bundled
 * library, whose types users do not have.
 */
export function pruneDeclarations(
  dist: string,
  publicModules: Iterable<string>,
  isBundled: (specifier: string) => boolean,
): void {
  const reached = new Set(Array.from(publicModules, (module) => join(dist, `${module}.d.ts`)));
  for (const file of reached) {
    for (const specifier of importsOf(readFileSync(file, 'utf8'))) {
      if (isBundled(specifier)) {
        throw new Error(
          `Public types lead to ${file}, which imports the bundled ${specifier}: mark its user @internal.`,
        );
      }
      if (specifier.startsWith('.')) reached.add(join(dirname(file), specifier.replace(/\.[jt]s$/u, '.d.ts')));
    }
  }
  for (const name of globSync('**/*.d.ts', { cwd: dist })) {
    if (!reached.has(join(dist, name))) rmSync(join(dist, name));
  }
}

/** Examples in doc comments have imports too. */
function importsOf(declarations: string): string[] {
  const code = declarations.replaceAll(/^\s*\/\*.*?\*\//gmsu, '');
  return Array.from(code.matchAll(/\b(?:from |import[ (])['"]([^'"\s]+)['"]/gu), ([, specifier]) => specifier!);
}
