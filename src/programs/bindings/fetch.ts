/** The undici inside Node, which provides `fetch` and `WebSocket`. It imports much that few requests need. */
import { ignore } from '../runtime/binding.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

const undiciId = 'internal/deps/undici/undici';

/** A module that is loaded when one of `functions` is called, or when a member that `known` lacks is read. */
function deferred({ library, realm }: Runtime, id: string, functions: readonly string[], known: object): object {
  const members: Record<string | symbol, unknown> = { ...known };
  for (const name of functions) {
    members[name] = realm.own(
      (...given: unknown[]) => library.require<Record<string, (...given: unknown[]) => unknown>>(id)[name]!(...given),
      name,
    );
  }
  const get = (_: object, key: string | symbol): unknown => members[key] ?? Reflect.get(library.require(id), key);
  return new Proxy({}, { get });
}

function undici(runtime: Runtime): object {
  const { library, realm } = runtime;
  const getHashes = realm.lend(() => ['sha256', 'sha384', 'sha512'], 'getHashes');
  const imports: Readonly<Record<string, object>> = {
    'node:crypto': deferred(runtime, 'crypto', ['randomInt', 'randomFillSync'], { getHashes }),
    'node:http2': deferred(runtime, 'http2', [], { constants: {} }),
    'node:worker_threads': { markAsUncloneable: ignore },
    'node:zlib': deferred(runtime, 'zlib', ['createInflateRaw', 'createZstdDecompress'], { Z_DEFAULT_WINDOWBITS: 15 }),
  };
  return library.original(undiciId, (id) => imports[id] ?? library.require(id));
}

export const fetchModules: Makers = { [undiciId]: undici };
