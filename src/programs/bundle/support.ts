/** What Node's loader tells each file about itself. It is a part of every bundle, and runs in the program's realm. */

/** A function of the `require` that gives Node's modules. */
export const supportCode: string = `(load) => {
  const tables = new Map();
  const urlOf = (path) => 'file://' + encodeURI(path).replace(/[?#]/g, encodeURIComponent);
  const pathOf = (place) => (String(place).startsWith('file:') ? decodeURIComponent(new URL(place).pathname) : place);
  const support = {
    load,
    main: undefined,
    offer: (path, table) => void tables.set(path, table),
    createRequire(place) {
      const table = () => tables.get(pathOf(place)) ?? {};
      const required = (name) => (Object.hasOwn(table(), name) ? table()[name]() : load(name));
      const resolve = (name) => support.resolve(pathOf(place), name);
      return Object.assign(required, { resolve, main: support.main, cache: {} });
    },
    imported: (get) =>
      Promise.resolve().then(() => {
        try {
          return get();
        } catch (error) {
          if (error?.code === 'MODULE_NOT_FOUND') error.code = 'ERR_MODULE_NOT_FOUND';
          throw error;
        }
      }),
    paths: new Map(),
    resolve: (path, name) => support.paths.get(path)?.[name] ?? (load(name), name),
    file(filename, { isMain, hasPaths, paths }, module) {
      const dirname = filename.slice(0, filename.lastIndexOf('/')) || '/';
      const url = urlOf(filename);
      const resolve = (name) => support.resolve(filename, name);
      const urlFor = (found) => (found.startsWith('/') ? urlOf(found) : found.replace(/^(?!node:)/, 'node:'));
      const resolveUrl = (name) => (/^[./]/.test(name) ? new URL(name, url).href : urlFor(resolve(name)));
      const meta = { __proto__: null, dirname, filename, main: isMain, resolve: resolveUrl, url };
      support.paths.set(filename, paths);
      if (module !== undefined) {
        const parent = isMain ? null : (support.main ?? {});
        const facts = { id: isMain ? '.' : filename, path: dirname, filename, children: [], paths: [] };
        Object.defineProperty(Object.assign(module, facts), 'parent', { value: parent, writable: true });
        Object.defineProperty(module, 'require', { value: support.createRequire(filename), writable: true });
        if (isMain) support.main = module;
      }
      return { meta, resolve, module, ...(hasPaths && { dirname, filename }) };
    },
  };
  load.cache = {};
  return support;
}`;

/** What the bundler makes of an `import()` of a module that is not in the bundle. */
const absentImportPattern = /Promise\.resolve\(\)\.then\((?=\(\) => __toESM\((?:__)?require\()/gu;

/** Gives such an import the error of an import, by which programs tell an optional package. No column moves. */
export const withImportErrors = (code: string): string =>
  code.replaceAll(absentImportPattern, ({ length }) => '__orrery.imported('.padEnd(length));

const globLookUpPattern = /^(var __glob = .*\n {2}var fn\d* = )(\w+)\[(\w+)\]/mu;

/** Lets a name such as `'./routes/' + name` leave out the extension or `/index`. No line moves. */
export const withGlobEndings = (code: string): string =>
  code.replace(globLookUpPattern, (_, head: string, table: string, name: string) => {
    const endings = ['', '.js', '.ts', '.tsx', '.json', '/index.js', '/index.ts'];
    return `${head}${JSON.stringify(endings)}.map((ending) => ${table}[${name} + ending]).find((found) => found)`;
  });

/** `node:module`, whose `createRequire` finds what is in the bundle. The rest of it is loaded when it is used. */
export const moduleShimCode: string = `
  const rest = new Proxy({}, { get: (_, key) => (key === '__esModule' ? undefined : __orrery.load('node:module')[key]) });
  module.exports = { __proto__: rest, createRequire: __orrery.createRequire };`;

/** What the bundler puts in place of these expressions. `__orrery_file` is declared by the prelude of a file. */
export const definitions: Readonly<Record<string, string>> = {
  'import.meta': '__orrery_file.meta',
  'require.main': '__orrery.main',
  'require.resolve': '__orrery_file.resolve',
  __dirname: '__orrery_file.dirname',
  __filename: '__orrery_file.filename',
};
