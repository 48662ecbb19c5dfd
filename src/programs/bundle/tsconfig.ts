/** Reads the settings of a project's compiler: a tsconfig.json, with the files that it extends and references. */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { createPathsMatcher, parseTsconfig, type TsConfigJsonResolved } from 'get-tsconfig';
import { ProgramRefused } from './image/project-files.ts';

export interface Tsconfig {
  /** The settings, merged with those that they extend. They are empty if there is a mistake. */
  readonly config: TsConfigJsonResolved;
  /** The file itself, and the files that it extends. */
  readonly files: readonly string[];
  readonly mistake?: string;
}

/**
 * get-tsconfig asks its cache before it reads a file. This cache notes the file. It also replaces the path separators
 * of Windows, which TypeScript accepts everywhere.
 */
class NotedFiles extends Map<string, string> {
  readonly paths = new Set<string>();

  override get(key: string): string | undefined {
    const [, path] = /^readFileSync:(.*):utf8$/su.exec(key) ?? [];
    if (path === undefined) return super.get(key);
    this.paths.add(path);
    return readFileSync(path, 'utf8').replaceAll('\\\\', '/');
  }
}

/** Reads a tsconfig.json, or another file of JSON with comments. */
export function readTsconfig(path: string): Tsconfig {
  const noted = new NotedFiles();
  try {
    return { config: parseTsconfig(path, noted), files: [...noted.paths] };
  } catch (error) {
    return { config: {}, files: [...noted.paths], mistake: (error as Error).message };
  }
}

/** A tsconfig.json and those beside it that it references, such as the tsconfig.app.json of an Nx project. */
export function withReferenced(path: string): string[] {
  const folder = dirname(path);
  const references = [readTsconfig(path).config.references ?? []].flat();
  const paths = references.map((one) => resolve(folder, String(one?.path)));
  return [path, ...paths.filter((one) => one.endsWith('.json') && dirname(one) === folder)];
}

/** An option of a tsconfig.json or of one that it extends. `null` unsets an option. */
export function findOption(path: string, name: string): unknown {
  const options: Readonly<Record<string, unknown>> = readTsconfig(path).config.compilerOptions ?? {};
  return options[name] ?? undefined;
}

/** The folder into which `tsc` builds; undefined if it writes beside the sources. */
export const findOutputFolder = (path: string): string | undefined => findPathOption(path, 'outDir');

/** The absolute path that an option of a tsconfig.json names. */
export function findPathOption(path: string, name: string): string | undefined {
  const value = findOption(path, name);
  return typeof value === 'string' ? resolve(dirname(path), value) : undefined;
}

/** The `paths` and the `baseUrl` of a tsconfig.json, as pairs of a pattern and an absolute path. */
export function findPathPatterns(path: string): (readonly [pattern: string, path: string])[] {
  const { config } = readTsconfig(path);
  const patterns = [...new Set([...Object.keys(config.compilerOptions?.paths ?? {}), '*'])];
  try {
    const listTargets = createPathsMatcher({ path, config });
    return patterns
      .sort((a, b) => b.length - a.length)
      .flatMap((pattern) => (listTargets?.(pattern) ?? []).map((target) => [pattern, target] as const));
  } catch (error) {
    throw new ProgramRefused(`cannot be compiled: the paths of ${path} are invalid (${(error as Error).message})`);
  }
}
