/** Reads the settings of a project's compiler: a tsconfig.json, with the files that it extends and references. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { detectTextEncoding } from '../../kernel/text/text-encoding.ts';

interface Config {
  readonly extends: string | readonly string[];
  readonly references: readonly { readonly path?: string }[];
  readonly compilerOptions: Readonly<Record<string, unknown>>;
}

/** Each of these also matches a JSON string, as its first group, so that nothing inside a string is removed. */
const commentPattern = /("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//gu;
const trailingCommaPattern = /("(?:[^"\\]|\\.)*")|,(?=\s*[\]}])/gu;

/** The fields of a JSON file with comments. A missing or invalid file has none; its compiler reports the mistake. */
export function readConfig<Fields = Config>(path: string): Partial<Fields> {
  try {
    const bytes = readFileSync(path);
    const text = new TextDecoder(detectTextEncoding(bytes)).decode(bytes);
    const json = text.replaceAll(commentPattern, '$1').replaceAll(trailingCommaPattern, '$1');
    return (JSON.parse(json) as Partial<Fields> | null) ?? {};
  } catch {
    return {};
  }
}

/** TypeScript accepts the separators of Windows everywhere. */
const withSlashes = (path: unknown): string => String(path).replaceAll('\\', '/');

function findExtended(config: string, name: string): string | undefined {
  for (const candidate of [name, `${name}.json`, `${name}/tsconfig.json`]) {
    try {
      const path = createRequire(config).resolve(candidate);
      if (path.endsWith('.json')) return path;
    } catch {
      // The next candidate may exist.
    }
  }
  return undefined;
}

/** A tsconfig.json and those that it extends. The options of an earlier one prevail. */
export function withExtended(config: string, found = new Set<string>()): Set<string> {
  if (found.has(config)) return found;
  found.add(config);
  for (const name of [readConfig(config).extends ?? []].flat().toReversed()) {
    const extended = findExtended(config, withSlashes(name));
    if (extended !== undefined) withExtended(extended, found);
  }
  return found;
}

/** A tsconfig.json and those beside it that it references, such as the tsconfig.app.json of an Nx project. */
export function withReferenced(config: string): string[] {
  const folder = dirname(config);
  const paths = [readConfig(config).references ?? []].flat().map((one) => resolve(folder, withSlashes(one?.path)));
  return [config, ...paths.filter((path) => path.endsWith('.json') && dirname(path) === folder)];
}

/** An option of a tsconfig.json or of one that it extends, with the file that sets it. `null` unsets an option. */
export function findOption(
  config: string,
  name: string,
): { readonly value: unknown; readonly file: string } | undefined {
  for (const file of withExtended(config)) {
    const value = readConfig(file).compilerOptions?.[name];
    if (value !== undefined) return value === null ? undefined : { value, file };
  }
  return undefined;
}

/** The folder into which `tsc` builds; undefined if it writes beside the sources. */
export const findOutputFolder = (config: string): string | undefined => findPathOption(config, 'outDir');

/** The absolute path that an option of a tsconfig.json names. */
export function findPathOption(config: string, name: string): string | undefined {
  const option = findOption(config, name);
  if (option === undefined) return undefined;
  const path = withSlashes(option.value).replace(/^\$\{configDir\}/u, () => dirname(config));
  return resolve(dirname(option.file), path);
}

/** The `paths` and the `baseUrl` of a tsconfig.json, as pairs of a pattern and an absolute path. */
export function findPathPatterns(config: string): (readonly [pattern: string, path: string])[] {
  const paths = findOption(config, 'paths');
  const baseUrl = findOption(config, 'baseUrl');
  const base = baseUrl ? resolve(dirname(baseUrl.file), withSlashes(baseUrl.value)) : dirname(paths?.file ?? config);
  const entries = Object.entries({ ...(baseUrl && { '*': '*' }), ...(paths?.value as object) });
  return entries
    .sort(([a], [b]) => b.length - a.length)
    .flatMap(([pattern, targets]) =>
      [targets].flat().map((one) => [pattern, resolve(base, withSlashes(one))] as const),
    );
}
