/**
 * Rewrites an image's modules so that it accepts the imports that a bundled script or tsx accepts, and that Node's own
 * loaders would refuse. No edit moves a line. bindings/modules/lenient.ts has the part that is done at run time.
 */
import { dirname } from 'node:path';
import { init } from 'es-module-lexer';
import { transform } from 'esbuild';
import { compiledDefaultName, type Image } from '../../program.ts';
import { isOfPackage } from '../stamps.ts';
import { findPathPatterns } from '../tsconfig.ts';
import { findDeclaredFormat, hasTopLevelAwait } from './compile.ts';
import { Contents } from './contents.ts';
import { listImportedNames, readOutline, type Outline } from './imports.ts';
import { findAbove, isFile, isModuleName, needsCompiler } from './project-files.ts';
import { resolveAsNode } from './resolve.ts';

interface Module extends Outline {
  /** The module's path on the real disk, and its `place` on the simulated machine. */
  readonly path: string;
  readonly place: string;
  readonly code: string;
}

/** The modules of an image, and what they import from each other. */
class ModuleGraph {
  readonly modules = new Map<string, Module>();
  /** The names that are imported from each CommonJS module. */
  readonly importedNames = new Map<string, Set<string>>();
  readonly #aliases: Image['aliases'];
  readonly #contents: Contents;
  readonly #resolved = new Map<string, string | undefined>();

  constructor({ aliases, compiled, packages, files = {} }: Image, contents: Contents, paths: readonly string[]) {
    this.#aliases = aliases;
    this.#contents = contents;
    for (const path of paths) {
      const place = contents.locate(path);
      const written = packages[place]?.text ?? (files[place] && Buffer.from(files[place], 'base64').toString());
      const code = compiled[place] ?? (needsCompiler(path) ? undefined : written);
      if (code !== undefined) this.modules.set(place, { path, place, code, ...readOutline(code) });
    }
  }

  /** The module that an import refers to; undefined for JSON, and for a built-in or missing module. */
  resolve({ path, place }: Module, specifier: string): Module | undefined {
    const key = `${dirname(path)}\0${specifier}`;
    if (!this.#resolved.has(key)) {
      const resolvedPath = resolveAsNode(path, specifier, 'import');
      this.#resolved.set(key, resolvedPath && this.#contents.locate(resolvedPath));
    }
    return this.modules.get(this.#aliases[place]?.[specifier] ?? this.#resolved.get(key) ?? '');
  }

  /** The modules that may define an export, after following all re-exports. An undefined item is an unknown module. */
  findOrigins(module: Module | undefined, name: string, seen = new Set<string>()): (Module | undefined)[] {
    if (module === undefined) return [module];
    if (isCommonJs(module)) return mayExport(module, name) ? [module] : [];
    const key = `${module.place}\0${name}`;
    if (seen.has(key)) return [];
    seen.add(key);

    const namedExport = module.exports.find((entry) => entry.type !== 'reexport-all' && entry.name === name);
    if (namedExport?.type === 'reexport' && namedExport.importName !== null) {
      return this.findOrigins(this.resolve(module, namedExport.from), namedExport.importName, seen).length > 0
        ? [module]
        : [];
    }
    if (namedExport !== undefined) return [module];
    const stars = module.exports.filter((entry) => entry.type === 'reexport-all');
    return stars.flatMap(({ from }) => this.findOrigins(this.resolve(module, from), name, seen));
  }

  /**
   * Records an imported name if exactly one CommonJS module can define it. With two such modules, V8 would find the
   * name ambiguous.
   */
  noteImport(module: Module, name: string): void {
    const [origin, ...furtherOrigins] = this.findOrigins(module, name);
    if (origin === undefined || furtherOrigins.length > 0 || !isCommonJs(origin) || name === 'default') return;
    this.importedNames.set(origin.place, (this.importedNames.get(origin.place) ?? new Set<string>()).add(name));
  }
}

/** Whether a module is CommonJS. Empty code is not, because TypeScript with only types compiles to nothing. */
const isCommonJs = ({ isModule, code }: Module): boolean => !isModule && code !== '';

/**
 * Whether a CommonJS module may export a name. A module that only assigns members of `exports` spells out all of its
 * names.
 */
function mayExport({ code }: Module, name: string): boolean {
  if (name === 'default' || name === compiledDefaultName) return true;
  return code.includes(name) || /\bexports\b(?!\.)/u.test(code);
}

const takeCompiledDefault = '.then((all) => (all.default?.__esModule ? { ...all, ...all.default } : all))';

/**
 * Rewrites default imports for TypeScript that targets CommonJS. There, the default of a module with `__esModule` is
 * `exports.default`.
 */
function rewriteDefaultImports(graph: ModuleGraph, module: Module): string {
  let { code } = module;
  for (const { type, specifier = '', importStart, importEnd } of module.imports.toReversed()) {
    const target = graph.resolve(module, specifier);
    if (target === undefined || !isCommonJs(target) || needsCompiler(target.path)) continue;

    const written = code.slice(importStart, importEnd);
    const name = JSON.stringify(compiledDefaultName);
    const statement = written
      .replace(/^import ([\w$]+) from/u, 'import { default as $1 } from')
      .replace(/^import ([\w$]+), \{/u, 'import { default as $1,')
      .replace(/\bdefault(?= as )/u, name);
    if (statement !== written) graph.noteImport(target, compiledDefaultName);
    const rewritten = type === 'dynamic' ? written + takeCompiledDefault : statement;
    code = code.slice(0, importStart) + rewritten + code.slice(importEnd);
  }
  return code;
}

const clausePattern = /^((?:import|export) (?:[\w$]+, )?\{)([^{}]*)(?=\}(?: from ["'](.*?)["'])?)/gmu;
const entryPattern = /("[^"]*"|[^\s,]+)(?: as ([^\s,]+))?,?/gu;

/** Removes re-exports of types, which a compiler that sees one file at a time mistakes for values. */
function removeTypeExports(graph: ModuleGraph, module: Module, code: string): string {
  const types = module.exports
    .filter((entry) => entry.type === 'reexport')
    .filter(({ name }) => graph.findOrigins(module, name).length === 0);
  if (types.length === 0) return code;

  return code.replaceAll(clausePattern, (_, head: string, list: string, specifier?: string) => {
    const isType = (first: string, last = first): boolean =>
      head.startsWith('export')
        ? types.some(({ name }) => name === last)
        : types.some(({ from, importName }) => from === specifier && importName === first);
    return head + list.replaceAll(entryPattern, (entry, first, last) => (isType(first, last) ? '' : entry));
  });
}

/**
 * Finds which of `names` the code uses without declaring them. A name that it probes with `typeof` may be missing, and
 * is left out.
 */
async function findFreeNames(code: string, names: readonly string[]): Promise<string[]> {
  const used = names.filter((name) => code.includes(name) && !code.includes(`typeof ${name}`));
  if (used.length === 0) return [];
  const define = Object.fromEntries(used.map((name) => [name, `__orrery_free_${name}`]));
  // Node reports a syntax error if the program loads the file.
  const marked = await transform(code, { define, logLevel: 'silent' }).catch(() => ({ code: '' }));
  return used.filter((name) => marked.code.includes(define[name]!));
}

/**
 * An import statement that gives an ES module the variables of CommonJS that it uses. Imports are hoisted, so it can be
 * appended.
 */
async function importCommonJsNames({ path, place, code }: Module, isMain: boolean): Promise<string> {
  // A package may try `require` to learn its own format.
  if (!/\brequire\s*[(.]|__dirname|__filename/u.test(code) || (isOfPackage(path) && /\btry\b/u.test(code))) return '';
  const names = await findFreeNames(code, [
    'require',
    ...(needsCompiler(path) ? ['module', '__dirname', '__filename'] : []),
  ]);
  if (names.length === 0) return '';

  const source = `import { createRequire } from 'node:module';
    export const __filename = ${JSON.stringify(place)}, __dirname = ${JSON.stringify(dirname(place))};
    export const module = { exports: {}, filename: __filename }, require = createRequire(__filename);
    ${isMain ? 'require.main = module;' : ''}`;
  return `\n;import { ${names.join(', ')} } from "data:text/javascript,${encodeURIComponent(source)}";`;
}

/** The exports that the bundler lists at the end of a CommonJS module, including the names from `export *`. */
function listCompiledExports(graph: ModuleGraph, module: Module | undefined, seen = new Set<Module>()): string[] {
  if (module === undefined || seen.has(module)) return [];
  seen.add(module);
  const [, list = ''] = module.code.split('\n0 && (module.exports = {');
  return [...list.matchAll(/\.\.\.require\("(.*)"\)|[\w$]+/gu)].flatMap(([name, specifier]) =>
    specifier === undefined ? name : listCompiledExports(graph, graph.resolve(module, specifier), seen),
  );
}

/** Matches a named import of JSON with its attribute. With that attribute, JSON has only a default export. */
const namedJsonPattern = /(\} from "[^"\n]*") with \{ type: "json" \}(?=;$)/gmu;

async function adaptModule(graph: ModuleGraph, module: Module, isMain: boolean): Promise<string> {
  for (const request of module.imports) {
    const { specifier = '' } = request;
    // Most imports are between the ES modules of one package, and need no rewriting.
    if (isOfPackage(module.path) && /^\..*\.m?js$/u.test(specifier)) continue;
    const target = graph.resolve(module, specifier);
    if (target === undefined) continue;
    for (const name of listImportedNames(module.code, request)) graph.noteImport(target, name);
  }

  let { code } = module;
  if (needsCompiler(module.path)) {
    if (findDeclaredFormat(module.path) !== 'esm') code = rewriteDefaultImports(graph, module);
    code = removeTypeExports(graph, module, code).replaceAll(namedJsonPattern, '$1');
    // Node does not follow the re-exports of CommonJS into TypeScript.
    const exported = code.includes('...require(') ? listCompiledExports(graph, module) : [];
    for (const name of exported) graph.noteImport(module, name);
  }
  return (await runsAsModule(module)) ? code + (await importCommonJsNames(module, isMain)) : code;
}

async function runsAsModule({ isModule, path, code }: Module): Promise<boolean> {
  if (isModule || isOfPackage(path)) return isModule;
  return findDeclaredFormat(path) === 'esm' || (await hasTopLevelAwait(code));
}

/** The same image, with lenient imports. `inputs` are the files from which it was made. */
export async function makeLenient(image: Image, root: string, inputs: ReadonlySet<string>): Promise<Image> {
  await init();
  const contents = new Contents(root);
  const paths = [...inputs].filter((path) => isModuleName(path) && isFile(path));
  const graph = new ModuleGraph(image, contents, paths);

  const compiled = { ...image.compiled };
  for (const place of [...graph.modules.keys()].sort()) {
    const module = graph.modules.get(place)!;
    const code = await adaptModule(
      graph,
      module,
      [image, ...(image.steps ?? [])].some(({ main }) => main === place),
    );
    if (code !== module.code) compiled[place] = code;
  }

  const config = findAbove(root, 'tsconfig.json');
  const patterns = config === undefined ? [] : findPathPatterns(config);
  const lenient = {
    importedNames: Object.fromEntries(Array.from(graph.importedNames, ([place, names]) => [place, [...names]])),
    paths: patterns.map(([pattern, path]) => [pattern, contents.locate(path)] as const),
  };
  return { ...image, compiled, lenient };
}
