/** Reads the names that a module of the source exports. */
import { readFileSync } from 'node:fs';
import { parseSync } from 'vite';

/** A name that is both, such as a class, counts as a value. */
type Exports = Map<string, 'type' | 'value'>;

const fileOf = (module: string): URL => new URL(`../../src/${module}.ts`, import.meta.url);

/** A doc comment that keeps the next declaration out of the package, at the end of a text. */
const internalComment = /@internal(?:(?!\*\/).)*\*\/\s*$/su;

/** What a module exports, apart from what is `@internal`. */
export function exportsOf(module: string): Exports {
  const names: Exports = new Map();
  const text = readFileSync(fileOf(module), 'utf8');
  const { staticExports } = parseSync(`${module}.ts`, text).module;
  const declared = staticExports.filter(({ start }) => !internalComment.test(text.slice(0, start)));
  for (const { exportName, isType } of declared.flatMap(({ entries }) => entries)) {
    const name = exportName.name ?? exportName.kind.toLowerCase();
    if (names.get(name) !== 'value') names.set(name, isType ? 'type' : 'value');
  }
  return names;
}
