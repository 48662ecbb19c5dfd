/** V8's records of ES modules, made in the realm of a process. */
import { builtinModules, isBuiltin } from 'node:module';
import { ignore, owned } from '../../runtime/binding.ts';
import { librarySource, realBinding } from '../../runtime/internals.ts';
import { programModuleId } from '../../runtime/isolate.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { widenExports, type SyntheticModule } from './lenient.ts';

interface ModuleRecord {
  readonly hasAsyncGraph: boolean;
  link(modules: readonly ModuleRecord[]): void;
  instantiate(): void;
  evaluate(timeoutMs: number, breaksOnSignal: boolean): unknown;
  evaluateSync(): unknown;
  setExport(name: string, value: unknown): void;
}

interface RecordBinding {
  readonly ModuleWrap: new (url: string, context: object | undefined, ...rest: unknown[]) => ModuleRecord;
  throwIfPromiseRejected(promise: object): void;
}

/**
 * Evaluates a module with a top-level `await`, and gives V8's promise of it.
 *
 * Node wraps that promise in one of Orrery's realm, which cannot settle during a step. A second evaluation runs no code,
 * but wraps the same promise again and so reads its `then`, which reveals it.
 */
function evaluateWithAwait({ library }: Runtime, evaluate: () => unknown): unknown {
  const wrapped = evaluate();
  if (!(wrapped instanceof Promise)) return wrapped;
  wrapped.catch(ignore);

  const { prototype } = library.primordials.Promise;
  const original = Object.getOwnPropertyDescriptor(prototype, 'then')!;
  const readers: object[] = [];
  Object.defineProperty(prototype, 'then', {
    get(this: object): undefined {
      return void readers.push(this);
    },
  });
  try {
    evaluate();
  } finally {
    Object.defineProperty(prototype, 'then', original);
  }
  return readers[0];
}

/** What `require` gives for an ES module with a default export. */
const facadeSource = "export * from 'original'; export { default } from 'original'; export const __esModule = true;";

/** The binding `module_wrap`. */
export function recordBinding(runtime: Runtime): object {
  const real = realBinding<RecordBinding>('module_wrap');
  class ModuleWrap extends real.ModuleWrap {
    /** A module has a source, or else the names of its exports and a function that sets them. */
    constructor(url: string, _: undefined, source: string | readonly string[], ...rest: unknown[]) {
      const [evaluate, ...further] = rest as [SyntheticModule[1], ...unknown[]];
      const details =
        typeof source === 'string'
          ? [source, 0, 0, programModuleId]
          : [...widenExports(runtime, url, [source, evaluate]), ...further];
      super(url, runtime.realm.global, ...details);
    }

    override evaluate(): unknown {
      if (this.hasAsyncGraph) return evaluateWithAwait(runtime, () => super.evaluate(-1, false));
      return void this.evaluateSync();
    }
  }

  const construct = (_: unknown, given: ConstructorParameters<typeof ModuleWrap>): ModuleRecord => {
    try {
      return new ModuleWrap(...given);
    } catch (error) {
      // Node shows the place of a syntax error only when it prints an uncaught one.
      runtime.library.require<{ decorateErrorStack(error: unknown): void }>('internal/util').decorateErrorStack(error);
      throw error;
    }
  };

  return {
    ModuleWrap: new Proxy(ModuleWrap, { construct }),
    throwIfPromiseRejected: real.throwIfPromiseRejected,
    // These are settings of the whole isolate, which runtime/isolate.ts routes.
    setImportModuleDynamicallyCallback: ignore,
    setInitializeImportMetaObjectCallback: ignore,
    setImportMetaResolveInitializer: ignore,
    createRequiredModuleFacade(original: ModuleRecord): unknown {
      const facade = new ModuleWrap('node:internal/require_module_default_facade', undefined, facadeSource);
      facade.link([original]);
      facade.instantiate();
      return facade.evaluateSync();
    },
  };
}

/** A built-in module, as the loaders ask for it. */
class BuiltIn {
  readonly id: string;
  exports: Record<string, unknown> = {};
  readonly #runtime: Runtime;
  #names: readonly string[] | undefined;
  #facade: ModuleRecord | undefined;

  constructor(runtime: Runtime, id: string) {
    this.#runtime = runtime;
    this.id = id;
  }

  compileForPublicLoader(): void {
    this.exports = this.#runtime.library.require(this.id);
    this.#names ??= Object.keys(this.exports).filter((name) => name !== 'default');
  }

  getESMFacade(): ModuleRecord {
    if (this.#facade !== undefined) return this.#facade;

    const { ModuleWrap } = this.#runtime.library.binding<RecordBinding>('module_wrap');
    this.#facade = new ModuleWrap(`node:${this.id}`, undefined, [...this.#names!, 'default'], () => this.syncExports());
    this.#facade.instantiate();
    this.#facade.evaluateSync();
    return this.#facade;
  }

  syncExports(): void {
    if (this.#facade === undefined) return;
    for (const name of this.#names!) this.#facade.setExport(name, this.exports[name]);
    this.#facade.setExport('default', this.exports);
  }
}

const withoutScheme = (name: string): string => name.replace(/^node:/u, '');

/** The module `internal/bootstrap/realm`, through which Node's library knows its own modules. */
export function builtInRegistry(runtime: Runtime): object {
  const functions = owned(runtime, {
    exists: (id: string) => librarySource(id) !== undefined,
    isBuiltin,
    canBeRequiredByUsers: (id: string) => isBuiltin(`node:${id}`),
    canBeRequiredWithoutScheme: (id: string) => isBuiltin(id) && !id.startsWith('node:'),
    normalizeRequirableId: (name: string) => (isBuiltin(name) ? withoutScheme(name) : undefined),
    getAllBuiltinModuleIds: () => [...builtinModules],
    getSchemeOnlyModuleNames: () => [],
  });
  const map = new Map(builtinModules.map(withoutScheme).map((id) => [id, new BuiltIn(runtime, id)]));
  return { BuiltinModule: { ...functions, map, prototype: {} } };
}
