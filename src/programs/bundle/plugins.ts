/** Where the bundler would differ from Node's loader: built-in modules, native addons, and what a file knows of itself. */
import { readFile } from 'node:fs/promises';
import { builtinModules } from 'node:module';
import { dirname, extname } from 'node:path';
import type { Loader, OnLoadResult, Plugin } from 'esbuild';
import { preparedText, requiredIn, type Project } from './prelude.ts';
import { nameIn, simulatedPath } from './project.ts';
import { moduleShimCode } from './support.ts';

const quoted = JSON.stringify;
const builtInPattern = new RegExp(`^(?:node:.*|${builtinModules.join('|')})$`);
const addonLoaderPattern = /^(?:bindings|node-gyp-build(?:-optional-packages)?)$/;
const betterSqlitePattern = /better-sqlite3[^\\/]*[\\/]lib[\\/]database\.js$/;
/** The files that load the other addons with a stand-in. */
const standInPattern = /node_modules[\\/](bcrypt|argon2|sqlite3)[\\/](?!node_modules)/;

/** Source maps and stacks leave out the modules of this namespace. */
const namespace = 'orrery';

const generated = (path: string, contents: string, resolveDir?: string) => ({
  path,
  namespace,
  pluginData: { contents, ...(resolveDir !== undefined && { resolveDir }) } satisfies OnLoadResult,
});

const loadedLater = (name: string): string => `module.exports = __orrery.load(${quoted(name)});`;

const loaders: Readonly<Record<string, Loader>> = { '': 'js', '.js': 'js', '.jsx': 'jsx', '.ts': 'ts', '.tsx': 'tsx' };

async function loadFile(path: string, project: Project, folders: Set<string>): Promise<OnLoadResult | undefined> {
  const extension = extname(path).replace(/^\.[cm](?=[jt]s$)/u, '.');
  if (extension === '.json') return undefined;
  const loader = loaders[extension];
  // The process says what is wrong with such a file, if the program does ask for it.
  if (loader === undefined) return { contents: loadedLater(nameIn(project.root, path)) };
  const written = await readFile(path, 'utf8');
  const contents = await preparedText(written, path, project);
  if (contents === written) return undefined;
  folders.add(simulatedPath(project.root, dirname(path)));
  return { contents, loader };
}

/**
 * A script cannot import, so Node's modules come from the `require` that its process passes in. `folders` gets those of
 * the files that ask where they are: `__dirname + '/../data'` leads nowhere unless they exist.
 */
export const asInNode = (project: Project, inputs: Set<string>, folders: Set<string>): Plugin => ({
  name: 'as in Node',
  setup(bundler) {
    bundler.onResolve({ filter: builtInPattern }, ({ path }) =>
      generated(path, /^(?:node:)?module$/u.test(path) ? moduleShimCode : loadedLater(path)),
    );
    bundler.onResolve({ filter: addonLoaderPattern }, ({ path, importer }) => {
      const [, name] = standInPattern.exec(importer) ?? [];
      if (name !== undefined) {
        return generated(`${path} of ${name}`, `module.exports = () => __orrery.load('${name}.node');`);
      }
      return betterSqlitePattern.test(importer)
        ? generated(`${path} of better-sqlite3`, 'module.exports = (name) => __orrery.load(name);')
        : generated(path, `module.exports = () => __orrery.load('a file *.node');`);
    });
    bundler.onResolve({ filter: /^orrery:required$/ }, async ({ importer }) => {
      const path = simulatedPath(project.root, importer);
      const names = requiredIn(await readFile(importer, 'utf8')).map((name) => quoted(name));
      const table = names.map((name) => `[${name}]: () => require(${name})`).join(', ');
      return generated(path, `__orrery.offer(${quoted(path)}, { ${table} });`, dirname(importer));
    });
    bundler.onLoad({ filter: /./, namespace }, ({ pluginData }) => pluginData as OnLoadResult);
    // A build that fails has no list of its inputs, and `--watch` needs one then too.
    bundler.onLoad({ filter: /./, namespace: 'file' }, ({ path }) => {
      inputs.add(path);
      return loadFile(path, project, folders);
    });
  },
});

/** Node misses a required or dynamically imported module only when the program asks for it, which may be never. */
export const leavingOut = (names: ReadonlySet<string>): Plugin => ({
  name: 'absent modules',
  setup(bundler) {
    if (names.size === 0) return;
    bundler.onResolve({ filter: /./ }, async ({ path, kind, resolveDir, importer, pluginData }) => {
      if (!names.has(path) || kind === 'import-statement' || pluginData === names) return undefined;
      const { errors } = await bundler.resolve(path, { kind, resolveDir, importer, pluginData: names });
      return errors.length === 0 ? undefined : { path, external: true };
    });
  },
});
