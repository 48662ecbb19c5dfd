/**
 * Loads the modules of Orrery, and of its largest libraries, from stored bytecode (docs/project/internals.md#start-up).
 *
 * Node loads all other modules, a user's included. Where one of those imports a module of this loader, it gets a
 * facade with the same exports, so that each module is evaluated once. Import this file before any other of Orrery.
 *
 * Unlike a bundle, this needs no build. Node also loads modules with a cycle of imports, a top-level `await`, `export
 * default`, `export *` or `export let`. A program that imports `orrery` keeps its own loader: only the threads and
 * processes that Orrery starts use this one.
 */
import { storeMissingBytecode } from './scripts.ts';
import { hasStore } from './store.ts';
import { libraries, translatedModule, type Exports, type TranslatedModule } from './translations.ts';

const nodeModule = process.getBuiltinModule('node:module');
const { dirname } = process.getBuiltinModule('node:path');
const { fileURLToPath } = process.getBuiltinModule('node:url');

interface LinkedModule {
  readonly url: string;
  exportNames: readonly string[];
  exportsVariables: boolean;
  /** Undefined for a module that Node loads. */
  body: TranslatedModule['body'];
  imports: readonly LinkedModule[];
  /** A script cannot wait for an import that waits for it. True during linking, which is how a cycle shows. */
  reachesCycle: boolean;
  exports?: Exports;
  failure?: { readonly error: unknown };
}

const folderOf = (path: string, base: string): string => new URL(path, base).href;

const packageUrls = new Map<string, string>();
const modules = new Map<string, LinkedModule>();

/** The addresses of the folders whose modules are loaded here. */
const cachedFolders: readonly string[] = [
  folderOf('../../', import.meta.url),
  ...libraries.map((name) => folderOf('./', import.meta.resolve(name))),
];
/** This loader, and what the build puts beside Orrery's modules: bundled libraries and examples. */
const exemptFolders = ['./', '../../node_modules/', '../../examples/', '../../compiled-examples/'].map((path) =>
  folderOf(path, import.meta.url),
);

function isCached(url: string): boolean {
  const holds = (folder: string): boolean => url.startsWith(folder);
  return hasStore && /\.[jt]s$/u.test(url) && cachedFolders.some(holds) && !exemptFolders.some(holds);
}

function resolve(specifier: string, parentUrl: string): string {
  if (specifier.startsWith('.')) return resolvePath(specifier, parentUrl);
  if (!libraries.some((name) => specifier === name || specifier.startsWith(`${name}/`))) return specifier;
  let url = packageUrls.get(specifier);
  if (url === undefined) packageUrls.set(specifier, (url = import.meta.resolve(specifier)));
  return url;
}

/** A start resolves thousands of plain paths, which need no parser of URLs. */
function resolvePath(specifier: string, parentUrl: string): string {
  const [, dots, path] = /^(\.\/|(?:\.\.\/)+)(\w[\w/-]*\.[jt]s)$/u.exec(specifier) ?? [];
  if (dots === undefined) return new URL(specifier, parentUrl).href;
  let end = parentUrl.lastIndexOf('/');
  for (let left = dots.length; left >= 3; left -= 3) end = parentUrl.lastIndexOf('/', end - 1);
  return parentUrl.slice(0, end + 1) + path;
}

/** Compiles a module and all that it imports, and decides which of them Node must load. */
function link(url: string): LinkedModule {
  let module = modules.get(url);
  if (module !== undefined) return module;
  module = { url, exportNames: [], exportsVariables: false, body: undefined, imports: [], reachesCycle: false };
  modules.set(url, module);
  if (url.startsWith('node:')) module.exports = builtInModule(url);
  if (!isCached(url)) return module;
  const { requests, exportNames, exportsVariables, body } = translatedModule(url);
  module.reachesCycle = true;
  const imports = requests.map(({ specifier }) => link(resolve(specifier, url)));
  const reachesCycle = imports.some((imported) => imported.reachesCycle);
  const needsNode = reachesCycle || !imports.every((imported, index) => canCopy(requests[index]!.names, imported));
  return Object.assign(module, {
    exportNames,
    exportsVariables,
    imports,
    reachesCycle,
    body: needsNode ? undefined : body,
  });
}

/** A copy would miss the assignments to a variable, and hide that a name is not exported. */
function canCopy(names: readonly string[], { body, exportNames, exportsVariables }: LinkedModule): boolean {
  if (exportsVariables) return names.length === 0;
  return body === undefined || names.every((name) => exportNames.includes(name));
}

/** Unlike an `import`, this leaves the module's lazy exports unevaluated. */
function builtInModule(url: string): Exports {
  const exports = process.getBuiltinModule(url)!;
  return Object.create(exports, { default: { value: exports } }) as Exports;
}

/** The modules that Node must load before this one can be evaluated. */
function neededFromNode(root: LinkedModule): LinkedModule[] {
  const reached = new Set([root]);
  for (const { exports, body, imports } of reached) {
    if (exports === undefined && body !== undefined) imports.forEach((imported) => reached.add(imported));
  }
  return [...reached].filter(({ exports, body }) => exports === undefined && body === undefined);
}

function evaluate(module: LinkedModule): Exports {
  if (module.exports !== undefined) return module.exports;
  if (module.failure !== undefined) throw module.failure.error;
  const { url, body, imports } = module;
  try {
    module.exports = body!(importerOf(url), imports.map(evaluate));
    return module.exports;
  } catch (error) {
    module.failure = { error };
    throw error;
  }
}

/** What `import(…)` and `import.meta` are to one module. */
function importerOf(url: string): unknown {
  const importer = async (specifier: string | URL): Promise<Exports> => importModule(resolve(String(specifier), url));
  return Object.defineProperty(importer, 'meta', {
    get: () => ({ url, filename: fileURLToPath(url), dirname: dirname(fileURLToPath(url)) }),
  });
}

/** Does what `import(url)` does, without the facade. */
export async function importModule(url: string): Promise<Exports> {
  if (!isCached(url)) return import(url) as Promise<Exports>;
  const module = link(url);
  for (const needed of neededFromNode(module)) needed.exports = (await import(needed.url)) as Exports;
  return exportsOf(url);
}

/** Evaluates a linked module. Facades call this, with what Node has loaded for them. */
export function exportsOf(url: string, fromNode: Readonly<Record<string, Exports>> = {}): Exports {
  for (const [needed, exports] of Object.entries(fromNode)) link(needed).exports = exports;
  const exports = evaluate(link(url));
  storeMissingBytecode();
  return exports;
}

function facadeOf(module: LinkedModule): string {
  const needed = neededFromNode(module).map(({ url }) => JSON.stringify(url));
  const names = module.exportNames.map((name) => JSON.stringify(name));
  return `import { exportsOf } from ${JSON.stringify(import.meta.url)};
    ${needed.map((url, index) => `import * as m${index} from ${url};`).join('')}
    const fromNode = { ${needed.map((url, index) => `${url}: m${index}`).join()} };
    const { ${names.map((name, index) => `${name}: e${index}`).join()} } = exportsOf(${JSON.stringify(module.url)}, fromNode);
    export { ${names.map((name, index) => `e${index} as ${name}`).join()} };`;
}

if (hasStore) {
  nodeModule.registerHooks({
    load(url, context, next) {
      const module = isCached(url) ? link(url) : undefined;
      return module?.body === undefined
        ? next(url, context)
        : { format: 'module', source: facadeOf(module), shortCircuit: true };
    },
  });
}
