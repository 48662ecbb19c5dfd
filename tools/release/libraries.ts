/**
 * Writes the libraries of tools/bundled/package.json into dist/node_modules, so that users do not install them.
 *
 * Each keeps its name and version there. Node finds it by its usual search, so the built code has the imports of the
 * sources. Code that several libraries share exists once.
 */
import { cpSync, globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parse } from 'es-module-lexer';
import { build, type Plugin } from 'esbuild';
import { packageOfModule } from './bundled.ts';
import { dependenciesAt, folderOf, nameAt, withDependencies, type Lock } from './lock.ts';
import { writeJson } from './sign.ts';

export const librariesFolder = 'dist/node_modules';
const workspace = 'tools/bundled';

/** Libraries whose makers have bundled them, each with its file. src/report/vega.ts says why it loads these. */
const copiedFiles: Readonly<Record<string, string>> = {
  '@sqlite.org/sqlite-wasm': 'dist/sqlite3.wasm',
  esbuild: 'lib/main.js',
  vega: 'build/vega.min.js',
  'vega-lite': 'build/vega-lite.min.js',
};

/** Dependencies of the copied libraries that their files do not contain: binaries, command lines and types. */
const notInCopiedFiles = /^(?:@esbuild\/.*|@types\/.*|vega-typings|commander|yargs|iconv-lite|rw)$/u;

/** Bundled CommonJS requires modules of Node. */
const banner = "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";

const bareSpecifier = /^[@a-z]/;

/** `@libp2p/crypto/keys` gives `@libp2p/crypto`. */
const packageNameOf = (specifier: string): string => /^(?:@[^/]+\/)?[^/]*/u.exec(specifier)![0];

/** Whether an import is of a library that users do not install. */
export const isBundled = (lock: Lock, specifier: string): boolean =>
  Object.hasOwn(lock[workspace]!.dependencies!, packageNameOf(specifier));

/** Call this when the code is in dist. Gives the folders, in the lock, of all packages whose code was written. */
export async function writeLibraries(lock: Lock): Promise<string[]> {
  const folders = dependenciesAt(lock, workspace);
  const nested = folders.find((folder) => folder.startsWith(workspace));
  if (nested !== undefined) throw new Error(`The sources cannot import ${nested}: move it to the top of the lock.`);

  const names = folders.map((folder) => nameAt(lock, folder)).filter((name) => !(name in copiedFiles));
  return [...(await bundleLibraries(lock, names)), ...copyLibraries(lock)];
}

async function bundleLibraries(lock: Lock, names: readonly string[]): Promise<string[]> {
  const specifiers = listBuiltImports().filter((specifier) => names.includes(packageNameOf(specifier)));
  const { metafile } = await build({
    entryPoints: specifiers.map((specifier) => ({ in: specifier, out: `${specifier}/index` })),
    outdir: librariesFolder,
    outExtension: { '.js': '.mjs' },
    chunkNames: 'orrery-shared/[hash]',
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    conditions: [], // Those of Node, without the `module` of bundlers.
    keepNames: true, // Errors are named after their classes.
    preserveSymlinks: true, // The output names each input, which must not depend on where node_modules really is.
    tsconfigRaw: {},
    banner: { js: banner },
    external: ['pg-native'],
    plugins: [nameExports, keepDependenciesOut(lock)],
    metafile: true,
    logLevel: 'warning',
  });
  for (const [name, own] of Map.groupBy(specifiers, packageNameOf)) {
    const subpaths = own.map((specifier) => specifier.replace(name, '.'));
    writeManifest(lock, name, { exports: Object.fromEntries(subpaths.map((path) => [path, `${path}/index.mjs`])) });
  }
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.keys(output.inputs));
  return inputs.flatMap((input) => packageOfModule(lock, input) ?? []);
}

/** The specifiers of all static and dynamic imports in dist, in order. */
function listBuiltImports(): string[] {
  const imports = globSync('dist/**/*.js').flatMap((file) => parse(readFileSync(file, 'utf8'))[0]);
  return [...new Set(imports.flatMap(({ specifier }) => specifier ?? []))].sort();
}

/** Gives each entry point the exports that Node finds in it. Else one in CommonJS would have only a default. */
const nameExports: Plugin = {
  name: 'name-exports',
  setup(bundler) {
    bundler.onResolve({ filter: bareSpecifier }, ({ kind, path }) =>
      kind === 'entry-point' ? { path, namespace: 'entry' } : undefined,
    );
    bundler.onLoad({ filter: bareSpecifier, namespace: 'entry' }, async ({ path }) => {
      const names = Object.keys(await import(path)).filter((name) => name !== 'module.exports');
      return { contents: `export { ${names.join(', ')} } from '${path}';`, resolveDir: '.' };
    });
  },
};

/** Leaves out a package that users install anyway, in the same version, so that a process loads it once. */
function keepDependenciesOut(lock: Lock): Plugin {
  const installed = new Set<string | undefined>(dependenciesAt(lock, '', 'required'));
  return {
    name: 'keep-dependencies-out',
    setup(bundler) {
      bundler.onResolve({ filter: bareSpecifier }, ({ path, importer }) => {
        const folder = folderOf(lock, packageNameOf(path), packageOfModule(lock, importer) ?? '');
        return installed.has(folder) ? { path, external: true } : undefined;
      });
    },
  };
}

function copyLibraries(lock: Lock): string[] {
  for (const [name, main] of Object.entries(copiedFiles)) {
    cpSync(join('node_modules', name, main), join(librariesFolder, name, main));
    const asFile = { exports: { [`./${basename(main)}`]: `./${main}` } };
    writeManifest(lock, name, main.endsWith('.wasm') ? asFile : { type: 'commonjs', main });
  }
  const folders = Object.keys(copiedFiles).map((name) => `node_modules/${name}`);
  const containedIn = (folder: string): string[] =>
    dependenciesAt(lock, folder).filter((needed) => !notInCopiedFiles.test(nameAt(lock, needed)));
  return [...withDependencies(folders, containedIn)];
}

function writeManifest(lock: Lock, name: string, entry: object): void {
  const { version, license } = lock[`node_modules/${name}`]!;
  writeJson(join(librariesFolder, name, 'package.json'), { name, version, license, ...entry });
}
