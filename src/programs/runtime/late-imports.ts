/**
 * Modules that Node's library imports at once, and needs only for rare calls. A simulated process loads them at the
 * first such call.
 */
import { realModule, type Members } from './internals.ts';
import type { Call } from './realm.ts';
import type { Runtime } from './runtime.ts';

/** By the module that imports them. */
const lateImports: Readonly<Record<string, readonly string[]>> = {
  fs: ['internal/blob'],
  'internal/encoding': ['internal/encoding/single-byte'],
  'internal/fs/promises': ['internal/readline/interface'],
  'internal/streams/operators': ['internal/abort_controller'],
  'internal/url': ['internal/data_url'],
};

function lateModule({ library, realm }: Runtime, id: string): object {
  const get = (_: object, name: string): unknown => {
    const member = (): Call => library.require<Members>(id)[name] as Call;
    if (typeof realModule(id)[name] !== 'function') return member();
    return new Proxy(realm.own(member), {
      apply: (__, self, given) => Reflect.apply(member(), self, given) as unknown,
      construct: (__, given) => Reflect.construct(member(), given) as object,
      get: (__, key) => Reflect.get(member(), key) as unknown,
    });
  };
  return new Proxy({}, { get });
}

/** The `require` of the module `importer`. */
export function withLateImports(
  runtime: Runtime,
  importer: string,
  require: (id: string) => unknown,
): (id: string) => unknown {
  const late = lateImports[importer];
  if (late === undefined) return require;
  return (id) => (late.includes(id) ? lateModule(runtime, id) : require(id));
}
