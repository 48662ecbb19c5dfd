/** What Node's loaders accept in addition when an image is lenient (bundle/image/lenient.ts). */
import { posix } from 'node:path';
import { compiledDefaultName } from '../../program.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { imageOf, isFile, pathOf, readText } from './files.ts';

const typeScriptPattern = /\.(?:[cm]?ts|[jt]sx)$/u;
const extensions = ['.ts', '.tsx', '.js', '.jsx', '.json'];
const endings = ['', ...extensions, ...extensions.map((extension) => `/index${extension}`)];

/** The paths that a name may mean, before an extension is added. */
function listStems(runtime: Runtime, importer: string, name: string): string[] {
  if (/^(?:[./]|file:)/u.test(name)) return [posix.resolve(posix.dirname(importer), pathOf(name))];
  return imageOf(runtime).lenient!.paths.flatMap(([pattern, path]) => {
    if (!pattern.endsWith('*')) return pattern === name ? path : [];
    return name.startsWith(pattern.slice(0, -1)) ? path.replace('*', () => name.slice(pattern.length - 1)) : [];
  });
}

/** Resolves a name as Node does. If that fails in a program in TypeScript, it tries the files that tsx would try. */
export function resolveLeniently<Found>(
  runtime: Runtime,
  importer: string | undefined,
  name: string,
  resolve: (path?: string) => Found,
): Found {
  try {
    return resolve();
  } catch (error) {
    const { lenient, main } = imageOf(runtime);
    if (lenient === undefined || !importer || ![main, importer].some((one) => typeScriptPattern.test(one))) throw error;
    const path = listStems(runtime, pathOf(importer), name)
      .flatMap((stem) => [stem.replace(/\.([cm]?)js(x?)$/u, '.$1ts$2'), ...endings.map((ending) => stem + ending)])
      .find((candidate) => isFile(runtime, candidate));
    if (path === undefined) throw error;
    return resolve(path);
  }
}

function listJsonKeys(text: string): string[] {
  try {
    return text.trim().startsWith('{') ? Object.keys(JSON.parse(text.trim()) as object) : [];
  } catch {
    return []; // Node reports the mistake when it evaluates the module.
  }
}

/** The record of a module whose exports a function sets. */
interface SyntheticRecord {
  setExport(name: string, value: unknown): void;
}

/**
 * A module without source text, as Node makes one for an import of CommonJS or JSON: the names of its exports, and the
 * function that sets them. They are in the order in which Node's constructor of module records takes them.
 */
export type SyntheticModule = readonly [names: readonly string[], evaluate: (this: SyntheticRecord) => void];

/** Node gives this export to every module that its loader of CommonJS evaluates. */
const wholeName = 'module.exports';

/** Adds to CommonJS the imported names that Node cannot detect in its text, and to JSON its keys. */
export function widenExports(runtime: Runtime, url: string, original: SyntheticModule): SyntheticModule {
  const [names, evaluate] = original;
  const { lenient } = imageOf(runtime);
  if (lenient === undefined || !names.includes(wholeName)) return original;

  const path = pathOf(url);
  const isJson = path.endsWith('.json');
  const isCompiled = typeScriptPattern.test(path);
  const wanted = isJson ? listJsonKeys(readText(runtime, path)) : (lenient.importedNames[path] ?? []);
  const added = wanted.filter((name) => !names.includes(name));
  // Plain CommonJS stays as it is if Node has detected every name that is imported from it.
  if (!isJson && !isCompiled && added.length === 0) return original;
  // The export `module.exports` stays only on a module that was written as CommonJS.
  const kept = isJson || isCompiled ? names.filter((name) => name !== wholeName) : names;

  function evaluateWidened(this: SyntheticRecord): void {
    // Node's own function sets the exports that it knows. Collect them, to read the added names from the whole.
    const values = new Map<string, unknown>();
    evaluate.call({ setExport: (name, value) => values.set(name, value) });

    const whole = values.get(wholeName) as Record<string, unknown> | undefined;
    // A compiler marks an ES module that it has turned into CommonJS with `__esModule`. The default export of such a
    // module is its field `default`, whereas Node would give the whole object.
    const compiledDefault = whole?.['__esModule'] && 'default' in whole ? whole['default'] : whole;
    if (isCompiled) values.set('default', compiledDefault);
    for (const name of kept) this.setExport(name, values.get(name));
    for (const name of added) this.setExport(name, name === compiledDefaultName ? compiledDefault : whole?.[name]);
  }
  return [[...kept, ...added], evaluateWidened];
}
