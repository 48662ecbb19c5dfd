/**
 * Finds modules of Orrery under the names by which users' files import them.
 *
 * Roles and models in a checkout import modules by path, such as `../src/protocols/define.ts`. The `exports` in
 * package.json keep the former name of every module that has moved, so an import of a missing file is resolved by its
 * public name. `orrery` and `orrery/…` mean the Orrery that runs, so that they work in a checkout and in a folder
 * without node_modules.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isInside, sourceRoot } from './stored-roles.ts';

export type ResolveHook = NonNullable<Parameters<typeof registerHooks>[0]['resolve']>;

let isRegistered = false;

/** Lets all files that this thread imports from now on name Orrery's modules by their former paths. */
export function findMovedModules(): void {
  if (!isRegistered) registerHooks({ resolve: resolveHook });
  isRegistered = true;
}

const resolveHook: ResolveHook = (specifier, context, next) => {
  // `require` takes a path, and `import` a URL.
  const found = (url: string): ReturnType<ResolveHook> =>
    next(new Set(context.conditions).has('require') ? fileURLToPath(url) : url, context);
  const own = exportOfOrrery(specifier);
  if (own !== undefined) return found(own);
  const { parentURL } = context;
  if (parentURL?.startsWith('file:') !== true || !/^(?:\.{0,2}\/|file:)/u.test(specifier))
    return next(specifier, context);
  const path = fileURLToPath(new URL(specifier, parentURL));
  const compiled = compiledExample(path);
  if (compiled !== undefined) return found(compiled);
  if (!isInside(sourceRoot, path) || existsSync(path)) return next(specifier, context);
  const moved = orreryModule(relative(sourceRoot, path));
  return moved === undefined ? next(specifier, context) : found(moved);
};

/** Node reads no TypeScript inside node_modules, so the package has a compiled copy of each example (build.mjs). */
function compiledExample(written: string): string | undefined {
  // Some package managers, such as pnpm, install a package as a symbolic link.
  const path = written.endsWith('.ts') && existsSync(written) ? realpathSync(written) : written;
  const examples = join(sourceRoot, 'examples');
  if (!isInside(examples, path)) return undefined;
  const file = join(sourceRoot, 'compiled-examples', relative(examples, path)).replace(/\.ts$/u, '.js');
  return existsSync(file) ? pathToFileURL(file).href : undefined;
}

/**
 * The address of a module by its path below the sources. A path to a source may lead to a built file, and the other way
 * round; a module that has moved is found by its public name.
 */
export function orreryModule(path: string): string | undefined {
  const name = path.replace(/\.[jt]s$/u, '');
  const file = [path, `${name}.ts`, `${name}.js`].map((one) => join(sourceRoot, one)).find(existsSync);
  return file === undefined ? exportOfOrrery(`orrery/${name}`) : pathToFileURL(file).href;
}

/** The address of a public name such as `orrery/actors/define`, whether the running Orrery is built or not. */
export function exportOfOrrery(specifier: string): string | undefined {
  if (specifier !== 'orrery' && !specifier.startsWith('orrery/')) return undefined;
  const asked = `.${specifier.slice('orrery'.length)}`;
  const manifest = JSON.parse(readFileSync(join(dirname(sourceRoot), 'package.json'), 'utf8')) as {
    readonly exports: Readonly<Record<string, string>>;
  };
  // As Node chooses: the very name first, then the pattern with the longest beginning.
  const fitting = Object.entries(manifest.exports).flatMap(([pattern, target]) => {
    const [begin, end] = pattern.split('*') as [string, string?];
    if (end === undefined) return asked === pattern ? [{ target, rank: Infinity }] : [];
    if (!asked.startsWith(begin) || !asked.endsWith(end)) return [];
    return [{ target: target.replace('*', asked.slice(begin.length, asked.length - end.length)), rank: begin.length }];
  });
  const [best] = fitting.sort((a, b) => b.rank - a.rank);
  const file = best?.target.replace(/^\.\/dist\//u, '');
  const found =
    file === undefined
      ? undefined
      : [file, file.replace(/\.js$/u, '.ts')].map((one) => join(sourceRoot, one)).find(existsSync);
  return found === undefined ? undefined : pathToFileURL(found).href;
}
