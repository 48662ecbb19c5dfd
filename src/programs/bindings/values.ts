/** The bindings that only compute: bytes, text, URLs and the inspection of values. Nearly all of them is lent. */
import type Url from 'node:url';
import { ignore, lent, lentClass } from '../runtime/binding.ts';
import { defineLazy } from '../runtime/globals.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import { framesNow } from '../runtime/stacks.ts';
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
    getCallSites: (count: number) => runtime.realm.adopt(callSites(runtime, count)),
    /** `from` is the module that exports the names, or has for each name the module whose whole export it is. */
    defineLazyProperties(
      target: object,
      from: string | Record<string, string>,
      names: readonly string[],
      enumerable = true,
    ): void {
      const load = (name: string): unknown =>
        typeof from === 'string' ? runtime.library.require(from)[name] : runtime.library.require(from[name]!);
      for (const name of names) defineLazy(target, name, () => load(name), enumerable);
    },
  };
}

/** Copies, because a program could change the real ones for all nodes. Each part is copied when it is first read. */
function constants({ realm }: Runtime): object {
  const binding = {};
  const copyOf = (real: unknown): unknown => {
    if (typeof real !== 'object' || real === null) return real;
    const copy = Object.getPrototypeOf(real) === null ? (Object.create(null) as object) : realm.adopt({});
    for (const [name, { value, ...flags }] of Object.entries(Object.getOwnPropertyDescriptors(real))) {
      // Node adds accessors of its own process.
      if (!('get' in flags)) Object.defineProperty(copy, name, { ...flags, value: copyOf(value) });
    }
    return copy;
  };
  for (const [name, real] of Object.entries({ ...realBinding('constants'), fs: fileConstants() })) {
    defineLazy(binding, name, () => copyOf(real), true);
  }
  return binding;
}

function callSites(runtime: Runtime, count: number): object[] {
  // The innermost frame is that of `util.getCallSites`.
  return framesNow(runtime)
    .slice(1, 1 + count)
    .map(({ site, place }) => {
      const column = place?.column ?? site.getColumnNumber();
      const scriptName = place?.file ?? site.getFileName() ?? '';
      const lineNumber = place?.line ?? site.getLineNumber();
      return {
        functionName: site.getFunctionName() ?? '',
        scriptId: '0',
        scriptName,
        lineNumber,
        column,
        columnNumber: column,
      };
    });
}

function urlPattern(runtime: Runtime): object {
  class URLPattern extends realBinding<typeof Url>('url_pattern').URLPattern {
    /** A match has no prototype, so `lend` would not look into it. */
    override exec(...given: Parameters<Url.URLPattern['exec']>): ReturnType<Url.URLPattern['exec']> {
      const match = super.exec(...given);
      for (const part of Object.values(match ?? {}) as { groups?: object }[]) {
        if (part.groups !== undefined) part.groups = { ...part.groups };
        runtime.realm.adopt(part);
      }
      return match;
    }
  }
  return { URLPattern: lentClass(runtime, URLPattern) };
}

function urlModule({ library }: Runtime): object {
  const module = library.original<{ installObjectURLMethods(): void }>('internal/url');
  module.installObjectURLMethods();
  return module;
}

export const valueModules: Makers = { 'internal/url': urlModule };

export const valueBindings: Makers = {
  buffer: (runtime) => ({
    ...lent(runtime, 'buffer', 'all'),
    // Memory that is not cleared, and its address, would differ between runs.
    createUnsafeArrayBuffer: (size: number) => new runtime.realm.global.ArrayBuffer(size),
    arrayBufferAlignedOffset: () => 0,
    setBufferPrototype: ignore,
  }),
  constants,
  encoding_binding: (runtime) => ({
    ...lent(runtime, 'encoding_binding', 'all'),
    encodeIntoResults: realBinding('encoding_binding')['encodeIntoResults'],
  }),
  icu: (runtime) => lent(runtime, 'icu', 'all'),
  string_decoder: (runtime) => lent(runtime, 'string_decoder', 'all'),
  types: (runtime) => lent(runtime, 'types', 'all'),
  url: (runtime) => ({ ...lent(runtime, 'url', 'all'), urlComponents: realBinding('url')['urlComponents'] }),
  url_pattern: urlPattern,
  util,
  // Node's library keeps `errmap` on the binding, so the real one has it after Orrery's own first system error.
  uv: (runtime) => ({ ...lent(runtime, 'uv', ['getErrorMap', 'getErrorMessage', 'errname']), errmap: undefined }),
};
