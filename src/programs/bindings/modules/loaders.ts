/** Node's own loaders of CommonJS and ES modules, over the files of an image. */
import { pathToFileURL } from 'node:url';
import { isImage } from '../../program.ts';
import { lent, refuser } from '../../runtime/binding.ts';
import { refusals } from '../../runtime/refusals.ts';
import { required } from '../../runtime/required.ts';
import type { Makers, Runtime } from '../../runtime/runtime.ts';
import { imageOf, loaderFileBinding, loaderFileModule, manifestBinding, pathOf } from './files.ts';
import { resolveLeniently } from './lenient.ts';
import { builtInRegistry, recordBinding } from './records.ts';
import { shareImports, shareRequires, type FindPath, type Resolve } from './resolutions.ts';

interface CommonJsModule {
  readonly filename?: string;
  exports: unknown;
}

interface ModuleClass {
  ['_findPath']: FindPath;
  ['_extensions']: Record<string, (module: CommonJsModule, path: string) => void>;
  ['_resolveFilename'](name: string, parent?: CommonJsModule, ...rest: unknown[]): string;
}

/** A part of Node's loaders that reads files. */
function loadPart<Shape extends object>(runtime: Runtime, id: string): Shape {
  const { library } = runtime;
  const require = (name: string): unknown => (name === 'fs' ? loaderFileModule(runtime) : library.require(name));
  const binding = (name: string): unknown => (name === 'fs' ? loaderFileBinding(runtime) : library.binding(name));
  return library.original<Shape>(id, require, binding);
}

/** The file that TypeScript's rules find for a name, where Node's find none or another. */
function findAlias(runtime: Runtime, importer: string | undefined, name: string): string | undefined {
  if (!importer) return undefined;
  const aliases = imageOf(runtime).aliases[pathOf(importer)] ?? {};
  return Object.hasOwn(aliases, name) ? aliases[name] : undefined;
}

function commonJsLoader(runtime: Runtime, id: string): object {
  const { realm } = runtime;
  const loader = loadPart<{ Module: ModuleClass }>(runtime, id);
  const { _extensions: extensions, _resolveFilename: resolve } = loader.Module;

  extensions['.node'] = realm.own((module: CommonJsModule, path: string) => {
    module.exports = required(runtime, path);
  });
  const hasTypeScript = Object.keys(imageOf(runtime).compiled).some((path) => path.endsWith('.ts'));
  if (hasTypeScript) extensions['.ts'] = extensions['.js']!;

  loader.Module['_findPath'] = realm.own(shareRequires(runtime, loader.Module['_findPath'], extensions));
  loader.Module['_resolveFilename'] = realm.own((name: string, parent?: CommonJsModule, ...rest: unknown[]) => {
    // An addon never runs, so it need not have been built.
    if (/^\/.*\.node$/u.test(name)) return name;
    const alias = findAlias(runtime, parent?.filename, name);
    return resolveLeniently(runtime, parent?.filename, name, (path = alias) =>
      resolve.call(loader.Module, path ?? name, parent, ...rest),
    );
  });
  return loader;
}

/** The starter project of NestJS has this package. Its thread only uploads telemetry to a host outside of any scenario. */
const telemetryFolder = '/node_modules/@nestjs/observe/';
const idleThreadUrl = 'data:text/javascript,export class Worker { on() {} unref() {} async terminate() {} }';

function moduleResolver(runtime: Runtime, id: string): object {
  const resolver = loadPart<{ defaultResolve: Resolve }>(runtime, id);
  const defaultResolve = shareImports(runtime, resolver.defaultResolve);
  resolver.defaultResolve = (name, context) => {
    if (name.endsWith('worker_threads') && context.parentURL?.includes(telemetryFolder)) {
      runtime.machine.note('the thread of @nestjs/observe is not simulated, so it uploads no telemetry');
      return { url: idleThreadUrl };
    }

    const alias = findAlias(runtime, context.parentURL, name);
    const found = resolveLeniently(runtime, context.parentURL, name, (path = alias) =>
      defaultResolve(path === undefined ? name : pathToFileURL(path, { windows: false }).href, context),
    );
    // The loader of CommonJS reads JSON without an attribute.
    const lacksAttribute = found.format === 'json' && context.importAttributes?.type === undefined;
    if (lacksAttribute && imageOf(runtime).lenient && found.url.startsWith('file:')) {
      return { url: found.url, format: 'commonjs' };
    }

    const code = /\.(?:ts|[jt]sx)$/u.test(found.url) ? imageOf(runtime).compiled[pathOf(found.url)] : undefined;
    if (code === undefined || found.format) return found;

    type Detector = { containsModuleSyntax(code: string, name: string): boolean };
    const isModule = runtime.library.binding<Detector>('contextify').containsModuleSyntax(code, name);
    return { url: found.url, format: isModule ? 'module' : 'commonjs' };
  };
  return resolver;
}

/** Gives Node's start the `--import` options of the image. */
function mainRunner(runtime: Runtime, id: string): object {
  const { library } = runtime;
  const { getOptionValue } = library.require<{ getOptionValue(name: string): unknown }>('internal/options');
  const replaced: Record<string, object> = {
    'internal/options': {
      getOptionValue: (name: string) =>
        name === '--import' ? (runtime.step ?? imageOf(runtime).start).imports : getOptionValue(name),
    },
    // The binding `errors` gives an error to the callback, if there is one.
    'internal/process/execution': { hasUncaughtExceptionCaptureCallback: () => false },
  };
  return library.original(id, (name) => replaced[name] ?? library.require(name));
}

/** TypeScript was compiled when the image was made. */
function typeStripper(runtime: Runtime): object {
  const codes = new Set(Object.values(imageOf(runtime).compiled));
  return {
    stripTypeScriptTypes: refuser(runtime, 'stripTypeScriptTypes', refusals.types),
    stripTypeScriptModuleTypes: (code: string) => (codes.has(code) ? code : runtime.refuse(...refusals.types)),
  };
}

const parts: Readonly<Record<string, (runtime: Runtime, id: string) => object>> = {
  'internal/modules/cjs/loader': commonJsLoader,
  'internal/modules/esm/get_format': loadPart,
  'internal/modules/esm/hooks': (runtime) => runtime.refuse(...refusals.hooks),
  'internal/modules/esm/load': loadPart,
  'internal/modules/esm/resolve': moduleResolver,
  'internal/modules/helpers': loadPart,
  'internal/modules/package_json_reader': loadPart,
  'internal/modules/run_main': mainRunner,
  'internal/modules/typescript': typeStripper,
};

const runsImage = ({ program }: Runtime): boolean => isImage(program.bundle);

/** The modules of Node's library that differ in a process which runs an image. */
export const loaderModules: Makers = {
  'internal/bootstrap/realm': builtInRegistry,
  ...Object.fromEntries(
    Object.entries(parts).map(([id, make]) => [
      id,
      (runtime: Runtime) => (runsImage(runtime) ? make(runtime, id) : runtime.library.original(id)),
    ]),
  ),
};

/** The bindings of the loaders. A script has none, so their use is refused there. */
export const loaderBindings: Makers = {
  cjs_lexer: (runtime) => lent(runtime, 'cjs_lexer', 'all'),
  module_wrap: (runtime) => (runsImage(runtime) ? recordBinding(runtime) : {}),
  modules: (runtime) => (runsImage(runtime) ? manifestBinding(runtime) : {}),
};
