/** The globals that Node gives a program. Each is loaded when it is first used. */
import type { Runtime } from './runtime.ts';

/** By the module that exports them. */
const lazyGlobals: Readonly<Record<string, string>> = {
  buffer: 'Buffer atob btoa',
  timers: 'setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate',
  perf_hooks: `performance Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver
    PerformanceObserverEntryList PerformanceResourceTiming`,
  'stream/web': `ReadableStream ReadableStreamDefaultReader ReadableStreamBYOBReader ReadableStreamBYOBRequest
    ReadableByteStreamController ReadableStreamDefaultController WritableStream WritableStreamDefaultController
    WritableStreamDefaultWriter TransformStream TransformStreamDefaultController ByteLengthQueuingStrategy
    CountQueuingStrategy TextEncoderStream TextDecoderStream CompressionStream DecompressionStream`,
  'internal/abort_controller': 'AbortController AbortSignal',
  'internal/blob': 'Blob',
  'internal/crypto/webcrypto': 'crypto Crypto CryptoKey SubtleCrypto',
  'internal/deps/undici/undici':
    'fetch FormData Headers Request Response MessageEvent CloseEvent ErrorEvent WebSocket EventSource',
  'internal/encoding': 'TextEncoder TextDecoder',
  'internal/event_target': 'Event EventTarget CustomEvent',
  'internal/file': 'File',
  'internal/navigator': 'navigator Navigator',
  'internal/process/task_queues': 'queueMicrotask',
  'internal/url': 'URL URLSearchParams URLPattern',
  'internal/worker/io': 'BroadcastChannel MessageChannel MessagePort',
  'internal/worker/js_transferable': 'structuredClone',
};
const lazyNames = Object.entries(lazyGlobals).flatMap(([id, names]) =>
  names.split(/\s+/u).map((name) => ({ id, name })),
);

const enumerableNames = new Set(
  `setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate queueMicrotask structuredClone atob btoa
  performance fetch crypto navigator`.split(/\s+/u),
);

/** A property that is made when it is first read, and that may be replaced. */
export function defineLazy(target: object, name: string, make: () => unknown, enumerable = false): void {
  const set = (value: unknown): void => {
    Object.defineProperty(target, name, { value, enumerable, writable: true, configurable: true });
  };
  const get = (): unknown => {
    const value = make();
    set(value);
    return value;
  };
  Object.defineProperty(target, name, { get, set, enumerable, configurable: true });
}

export function defineGlobals({ realm, library, process }: Runtime): void {
  const { global } = realm;
  global.global = global;
  Object.defineProperty(global, 'process', { value: process, writable: true, configurable: true });
  Object.defineProperty(global, Symbol.toStringTag, { value: 'global', configurable: true });
  for (const { id, name } of lazyNames) {
    defineLazy(global, name, () => library.require(id)[name], enumerableNames.has(name));
  }
  defineLazy(global, 'console', () => library.require('console'));
  defineLazy(global, 'DOMException', () => library.binding('messaging')['DOMException']);
  defineLazy(global, 'QuotaExceededError', () => library.binding('messaging')['QuotaExceededError']);
}
