/**
 * Resolves the imports of Orrery in users' files. `orrery` and `orrery/…` mean the Orrery that runs, so that they work
 * in a checkout and in a folder without node_modules.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { registerHooks } from '../../platform/newer-node.ts';
import { lineNaming } from './import-words.ts';
import { isInside, sourceRoot } from './stored-roles.ts';

export type ResolveHook = NonNullable<Parameters<typeof registerHooks>[0]['resolve']>;

let isRegistered = false;

/** Lets all files that this thread imports from now on import the running Orrery by its name. */
export function resolveOrreryImports(): void {
  if (!isRegistered) registerHooks({ resolve: resolveHook });
  isRegistered = true;
}

/** Ends a resolve hook with the address of one of Orrery's modules. `require` takes a path, and `import` a URL. */
export const resolveOwn: ResolveHook = (url, context, next) =>
  next(new Set(context.conditions).has('require') ? fileURLToPath(url) : url, context);

const resolveHook: ResolveHook = (specifier, context, next) => {
  const own = exportOfOrrery(specifier, context.parentURL) ?? compiledExample(specifier, context.parentURL);
  return own === undefined ? next(specifier, context) : resolveOwn(own, context, next);
};

/** Node reads no TypeScript inside node_modules, so the package has a compiled copy of each example (build.mjs). */
function compiledExample(specifier: string, parentUrl: string | undefined): string | undefined {
  if (parentUrl?.startsWith('file:') !== true || !/^(?:\.{0,2}\/|file:)/u.test(specifier)) return undefined;
  const written = fileURLToPath(new URL(specifier, parentUrl));
  // Some package managers, such as pnpm, install a package as a symbolic link.
  const path = written.endsWith('.ts') && existsSync(written) ? realpathSync(written) : written;
  const examples = join(sourceRoot, 'examples');
  if (!isInside(examples, path)) return undefined;
  const file = join(sourceRoot, 'compiled-examples', relative(examples, path)).replace(/\.ts$/u, '.js');
  return existsSync(file) ? pathToFileURL(file).href : undefined;
}

/** The address of a module's source or built file, whichever the running Orrery has, by its path below the sources. */
export function orreryModule(path: string): string | undefined {
  const stem = join(sourceRoot, path.replace(/\.[jt]s$/u, ''));
  const file = [`${stem}.ts`, `${stem}.js`].find(existsSync);
  return file === undefined ? undefined : pathToFileURL(file).href;
}

/** Maps each import path of the package, such as `orrery/testing`, to the name of its module. */
export function entryPoints(): ReadonlyMap<string, string> {
  const manifest = JSON.parse(readFileSync(join(dirname(sourceRoot), 'package.json'), 'utf8')) as {
    readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
  };
  const entries = Object.entries(manifest.exports).flatMap(([path, target]) => {
    const module = /^\.\/dist\/(.+)\.js$/u.exec(typeof target === 'string' ? target : target.default)?.[1];
    return module === undefined ? [] : [[path.replace('.', 'orrery'), module] as const];
  });
  return new Map(entries);
}

/**
 * The address of an entry point. Undefined for other packages and for Orrery's JSON files, which Node finds. Throws for
 * any other path below `orrery/`.
 */
export function exportOfOrrery(specifier: string, parentUrl?: string): string | undefined {
  if (!/^orrery(?:\/|$)/u.test(specifier) || specifier.endsWith('.json')) return undefined;
  const entries = entryPoints();
  const module = entries.get(specifier);
  if (module !== undefined) return orreryModule(module);
  const mainEntries = [...entries.keys()].filter((path) => path.split('/').length <= 2);
  const message =
    `${describeImporter(specifier, parentUrl)} imports "${specifier}", which is not a public module; ` +
    `import its names from one of ${mainEntries.join(', ')} (Orrery's docs/reference/api lists the names of each)`;
  throw Object.assign(new Error(message), { code: 'ERR_MODULE_NOT_FOUND' });
}

/** The file and the line of an import, as far as they are known. */
function describeImporter(specifier: string, parentUrl: string | undefined): string {
  if (parentUrl?.startsWith('file:') !== true) return 'the program';
  const file = fileURLToPath(parentUrl);
  const line = lineNaming(file, specifier);
  return line === undefined ? basename(file) : `${basename(file)}:${line}`;
}
