/**
 * Finds modules of Orrery under the names by which users' files import them.
 *
 * Roles and models in a checkout import modules by path, such as `../src/authoring/protocols/define.ts`. Such an import
 * is resolved by former-paths.ts. `orrery` and `orrery/…` mean the Orrery that runs, so that they work in a
 * checkout and in a folder without node_modules.
 */
import { existsSync, readFileSync, readdirSync, realpathSync } from 'node:fs';
import { type LoadHookSync } from 'node:module';
import { dirname, extname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { registerHooks } from '../../platform/newer-node.ts';
import {
  dividedFolders,
  fileForwardersFolder,
  fileForwarderText,
  formerPaths,
  forwardersFolder,
  forwarderText,
  moduleBehind,
  movedModule,
} from '../former-paths.ts';
import { isInside, sourceRoot } from './stored-roles.ts';

export type ResolveHook = NonNullable<Parameters<typeof registerHooks>[0]['resolve']>;

let isRegistered = false;

/** Lets all files that this thread imports from now on name Orrery's modules by their former paths. */
export function findMovedModules(): void {
  if (!isRegistered) registerHooks({ resolve: resolveHook, load: loadHook });
  isRegistered = true;
}

const sourceUrl = pathToFileURL(join(sourceRoot, sep)).href;

/** The extension of the running Orrery's modules: `.ts` in a checkout, and `.js` in the package. */
const ownExtension = extname(fileURLToPath(import.meta.url));

const isForwarder = (module: string): boolean =>
  [forwardersFolder, fileForwardersFolder].some((folder) => module.startsWith(`${folder}/`));

/** The text of the forwarding module with this address, unless the module is on disk. */
function generateForwarder(url: string): string | undefined {
  if (!url.startsWith(sourceUrl)) return undefined;
  const module = url.slice(sourceUrl.length, -'.js'.length);
  if (!isForwarder(module) || existsSync(new URL(url))) return undefined;

  const [folder, ...path] = module.split('/');
  const former = formerPaths().get(['orrery', ...path].join('/'));
  if (former === undefined) return undefined;
  if (folder === fileForwardersFolder) return fileForwarderText(former, ownExtension);
  return forwarderText(former, { extension: ownExtension, hasTypes: false });
}

const loadHook: LoadHookSync = (url, context, next) => {
  const source = generateForwarder(url);
  return source === undefined ? next(url, context) : { format: 'module', source, shortCircuit: true };
};

/** Ends a resolve hook with the address of one of Orrery's modules. */
export const resolveOwn: ResolveHook = (url, context, next) => {
  if (generateForwarder(url) !== undefined) return { url, format: 'module', shortCircuit: true };
  // `require` takes a path, and `import` a URL.
  return next(new Set(context.conditions).has('require') ? fileURLToPath(url) : url, context);
};

const resolveHook: ResolveHook = (specifier, context, next) => {
  const found = (url: string): ReturnType<ResolveHook> => resolveOwn(url, context, next);
  const own = exportOfOrrery(specifier);
  if (own !== undefined) return found(own);
  const { parentURL } = context;
  if (parentURL?.startsWith('file:') !== true || !/^(?:\.{0,2}\/|file:)/u.test(specifier)) {
    return next(specifier, context);
  }
  const path = fileURLToPath(new URL(specifier, parentURL));
  const compiled = compiledExample(path);
  if (compiled !== undefined) return found(compiled);
  if (!isInside(sourceRoot, path)) return next(specifier, context);
  if (isOwnCode(fileURLToPath(parentURL)) && existsSync(path)) return next(specifier, context);
  const moved = orreryModule(relative(sourceRoot, path));
  const hasMoved = moved !== undefined && moved !== pathToFileURL(path).href;
  return hasMoved ? found(moved) : next(specifier, context);
};

/** Orrery's own code means a module as it is today, even if its path leads users to a module of former signatures. */
function isOwnCode(file: string): boolean {
  return ['.', '../canaries', '../page', '../test', '../tools'].some((folder) =>
    isInside(join(sourceRoot, folder), file),
  );
}

/** Node reads no TypeScript inside node_modules, so the package has a compiled copy of each example (build.mjs). */
function compiledExample(written: string): string | undefined {
  // Some package managers, such as pnpm, install a package as a symbolic link.
  const path = written.endsWith('.ts') && existsSync(written) ? realpathSync(written) : written;
  const examples = join(sourceRoot, 'examples');
  if (!isInside(examples, path)) return undefined;
  const file = join(sourceRoot, 'compiled-examples', relative(examples, path)).replace(/\.ts$/u, '.js');
  return existsSync(file) ? pathToFileURL(file).href : undefined;
}

/** The address of a module's source or built file, whichever the running Orrery has. */
function addressOf(module: string): string | undefined {
  if (isForwarder(module)) return pathToFileURL(join(sourceRoot, `${module}.js`)).href;
  const file = ['.ts', '.js'].map((extension) => join(sourceRoot, module + extension)).find(existsSync);
  return file === undefined ? undefined : pathToFileURL(file).href;
}

/** Where a module may be today: at its place, or in a subfolder if its folder was divided. */
function placesOf(module: string): string[] {
  const { dir: folder, base: file } = posix.parse(module);
  if (!dividedFolders.includes(folder)) return [module];
  const subfolders = readdirSync(join(sourceRoot, folder)).filter((name) => !name.includes('.'));
  return [module, ...subfolders.sort().map((subfolder) => `${folder}/${subfolder}/${file}`)];
}

/** The address of a module, with its former names, by its present or former path below the sources. */
export function orreryModule(path: string): string | undefined {
  const name = path.replaceAll(sep, '/').replace(/\.[jt]s$/u, '');
  const module = [movedModule(name) ?? name, name].flatMap(placesOf).find(addressOf);
  if (module === undefined) return undefined;
  const former = [...formerPaths().values()].find((one) => one.module === module);
  return addressOf(former === undefined ? module : moduleBehind(former));
}

/** Maps each documented import path, such as `orrery/testing`, to the name of its module. */
export function entryPoints(): ReadonlyMap<string, string> {
  const manifest = JSON.parse(readFileSync(join(dirname(sourceRoot), 'package.json'), 'utf8')) as {
    readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
  };
  const entries = Object.entries(manifest.exports).flatMap(([path, target]) => {
    const module = /^\.\/dist\/([^*]+)\.js$/u.exec(typeof target === 'string' ? target : target.default)?.[1];
    return module === undefined ? [] : [[path.replace('.', 'orrery'), module] as const];
  });
  return new Map(entries);
}

/**
 * The address of an entry point or of a former import path. Undefined for other packages and for Orrery's JSON files,
 * which Node finds. Throws for any other path below `orrery/`.
 */
export function exportOfOrrery(specifier: string): string | undefined {
  if (!/^orrery(?:\/|$)/u.test(specifier) || specifier.endsWith('.json')) return undefined;
  const entries = entryPoints();
  const module = entries.get(specifier);
  if (module !== undefined) return addressOf(module);
  const former = formerPaths().get(specifier);
  if (former !== undefined) return addressOf(former.forwarder);
  const message = `"${specifier}" is not a public module; import from one of ${[...entries.keys()].join(', ')}`;
  throw Object.assign(new Error(message), { code: 'ERR_MODULE_NOT_FOUND' });
}
