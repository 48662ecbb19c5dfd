/** Built-in modules that take the place of Node's own. Importing one always works; using what it lacks is refused. */
import { builtinModules, isBuiltin } from 'node:module';
import { isImage } from '../program.ts';
import { ignore, owned, refuser } from '../runtime/binding.ts';
import { defineLazy } from '../runtime/globals.ts';
import { refusals, type Refusal } from '../runtime/refusals.ts';
import { required } from '../runtime/required.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

function refusers(runtime: Runtime, names: string, refusal: Refusal): Record<string, unknown> {
  const members = names.split(/\s+/u).map((name) => [name, refuser(runtime, name, refusal)] as const);
  return runtime.realm.adopt(Object.fromEntries(members));
}

/** Packages import it to be ready for it. Its classes are loaded when they are read. */
function http2(runtime: Runtime): object {
  const { library } = runtime;
  const module = refusers(runtime, 'connect createServer createSecureServer performServerHandshake', refusals.http2);
  const places = {
    'internal/http2/compat': ['Http2ServerRequest', 'Http2ServerResponse'],
    'internal/http2/core': ['getDefaultSettings', 'getPackedSettings', 'getUnpackedSettings', 'sensitiveHeaders'],
  };
  for (const [id, names] of Object.entries(places)) {
    for (const name of names) defineLazy(module, name, () => library.require(id)[name], true);
  }
  defineLazy(module, 'constants', () => library.binding('http2')['constants'], true);
  return module;
}

/** `listen` asks this module whether it runs in a worker. Node's own would load all of child_process. */
function cluster(runtime: Runtime): object {
  const EventEmitter = runtime.library.require<new () => object>('events');
  const facts = { isPrimary: true, isMaster: true, isWorker: false, workers: {}, settings: {} };
  const policies = { SCHED_NONE: 1, SCHED_RR: 2, schedulingPolicy: 2 };
  const methods = {
    setupPrimary: ignore,
    setupMaster: ignore,
    disconnect: (done?: () => void) => done && runtime.process.nextTick(done),
  };
  const members = owned(runtime, runtime.realm.adopt({ ...facts, ...policies, ...methods }));
  return Object.assign(new EventEmitter(), members, refusers(runtime, 'fork Worker', refusals.cluster));
}

function inspector(runtime: Runtime): object {
  const facts = runtime.realm.adopt({ Network: {}, NetworkResources: {}, DOMStorage: {}, url: ignore, close: ignore });
  const module = refusers(runtime, 'open waitForDebugger Session', refusals.inspector);
  return Object.assign(module, owned(runtime, facts), { console: runtime.library.require('console') });
}

const loaderFunctions = `_findPath _nodeModulePaths _resolveLookupPaths _load _resolveFilename _initPaths _preloadModules
  registerHooks runMain findPackageJSON`;

/** `node:module` for a program that is one script, where nothing is left to load. */
function loader(runtime: Runtime): object {
  const { library, realm } = runtime;
  const Module = Object.defineProperty(realm.own(ignore), 'name', { value: 'Module' });
  const members = realm.adopt({
    _cache: {},
    _pathCache: {},
    _extensions: {},
    globalPaths: [],
    builtinModules: [...builtinModules],
    constants: { compileCacheStatus: { FAILED: 0, ENABLED: 1, ALREADY_ENABLED: 2, DISABLED: 3 } },
    isBuiltin,
    createRequire: () => realm.own((name: string) => required(runtime, name), 'require'),
    syncBuiltinESMExports: ignore,
    enableCompileCache: () => ({ status: 3 }),
    flushCompileCache: ignore,
    getCompileCacheDir: ignore,
    findSourceMap: ignore,
    getSourceMapsSupport: () => ({ enabled: false, nodeModules: false, generatedCode: false }),
    setSourceMapsSupport: ignore,
  });
  defineLazy(Module, 'SourceMap', () => library.require('internal/source_map/source_map')['SourceMap'], true);
  return Object.assign(Module, owned(runtime, members), refusers(runtime, loaderFunctions, refusals.loader), {
    Module,
    register: refuser(runtime, 'register', refusals.hooks),
    stripTypeScriptTypes: refuser(runtime, 'stripTypeScriptTypes', refusals.types),
  });
}

const testFunctions = `after afterEach before beforeEach describe it run suite test skip todo only expectFailure
  getTestContext mock snapshot assert`;

export const standInModules: Makers = {
  cluster,
  ffi: (runtime) => refusers(runtime, 'dlopen dlsym dlclose DynamicLibrary', refusals.addons),
  http2,
  inspector,
  'inspector/promises': inspector,
  module: (runtime) => (isImage(runtime.program.bundle) ? runtime.library.original('module') : loader(runtime)),
  repl: (runtime) => refusers(runtime, 'start REPLServer', ['node:repl', 'leave it out of the program under test']),
  test: (runtime) =>
    Object.assign(refuser(runtime, 'test', refusals.tests), refusers(runtime, testFunctions, refusals.tests)),
  trace_events: (runtime) =>
    owned(runtime, {
      createTracing: () => runtime.refuse('trace events'),
      getEnabledCategories: ignore,
    }),
  wasi: (runtime) => refusers(runtime, 'WASI', refusals.wasi),
};

export const standInBindings: Makers = {
  http2: () => ({ setCallbackFunctions: ignore }),
  sea: (runtime) => owned(runtime, { isSea: () => false }),
};
