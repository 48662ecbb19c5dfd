/** The bindings that only compute: bytes, text, URLs and the inspection of values. Nearly all of them is lent. */
import { ignore, lent } from '../runtime/binding.ts';
import { defineLazy } from '../runtime/globals.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import { fileConstants } from './files/bindings.ts';

const inspecting =
  `getPromiseDetails getProxyDetails previewEntries getOwnNonIndexProperties getConstructorName parseEnv
  arrayBufferViewHasBuffer constructSharedArrayBuffer getSharedArrayBufferGrowable markPromiseAsHandled`.split(/\s+/u);

function util(runtime: Runtime): object {
  const real = realBinding('util');
  return {
    ...lent(runtime, 'util', inspecting),
    privateSymbols: real['privateSymbols'],
    isInsideNodeModules: () => true,
    defineLazyProperties(target: object, id: string, names: readonly string[], enumerable = true): void {
      for (const name of names) defineLazy(target, name, () => runtime.library.require(id)[name], enumerable);
    },
  };
}

function messaging(runtime: Runtime): object {
  const binding = lent(runtime, 'messaging', ['structuredClone']);
  let exceptions: Record<string, unknown> | undefined;
  for (const name of ['DOMException', 'QuotaExceededError']) {
    defineLazy(binding, name, () => (exceptions ??= runtime.library.runForContext('domexception'))[name]);
  }
  return binding;
}

export const valueBindings: Makers = {
  buffer: (runtime) => ({
    ...lent(runtime, 'buffer', 'all'),
    // Memory that is not cleared, and its address, would differ between runs.
    createUnsafeArrayBuffer: (size: number) => new runtime.realm.global.ArrayBuffer(size),
    arrayBufferAlignedOffset: () => 0,
    setBufferPrototype: ignore,
  }),
  constants: () => ({ ...realBinding('constants'), fs: fileConstants() }),
  encoding_binding: (runtime) => ({
    ...lent(runtime, 'encoding_binding', 'all'),
    encodeIntoResults: realBinding('encoding_binding')['encodeIntoResults'],
  }),
  icu: (runtime) => lent(runtime, 'icu', 'all'),
  messaging,
  string_decoder: (runtime) => lent(runtime, 'string_decoder', 'all'),
  types: (runtime) => lent(runtime, 'types', 'all'),
  url: (runtime) => ({ ...lent(runtime, 'url', 'all'), urlComponents: realBinding('url')['urlComponents'] }),
  util,
  uv: (runtime) => lent(runtime, 'uv', ['getErrorMap', 'getErrorMessage', 'errname']),
};
