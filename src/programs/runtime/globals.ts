/** The globals of a program: Node's own, loaded when first used, and V8's, with simulated time and chance. */
import vm from 'node:vm';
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
  'internal/deps/undici/undici': 'fetch FormData Headers Request Response MessageEvent CloseEvent WebSocket',
  'internal/encoding': 'TextEncoder TextDecoder',
  'internal/event_target': 'Event EventTarget CustomEvent',
  'internal/file': 'File',
  'internal/process/task_queues': 'queueMicrotask',
  'internal/url': 'URL URLSearchParams',
  'internal/worker/io': 'BroadcastChannel MessageChannel MessagePort',
  'internal/worker/js_transferable': 'structuredClone',
};
const lazyNames = Object.entries(lazyGlobals).flatMap(([id, names]) =>
  names.split(/\s+/u).map((name) => ({ id, name })),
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
  Object.assign(global, { global, process });
  Object.defineProperty(global, Symbol.toStringTag, { value: 'global', configurable: true });
  for (const { id, name } of lazyNames) defineLazy(global, name, () => library.require(id)[name]);
  defineLazy(global, 'console', () => library.require('console'));
  defineLazy(global, 'DOMException', () => library.binding('messaging')['DOMException']);
}

/** The garbage collector and V8's threads must not show, also not to Node's library. */
const withoutThreads = new vm.Script(
  `'use strict';
  globalThis.WeakRef = class WeakRef {
    #target;
    constructor(target) { this.#target = target; }
    deref() { return this.#target; }
  };
  globalThis.FinalizationRegistry = class FinalizationRegistry {
    register() {}
    unregister() { return false; }
  };
  WebAssembly.compile = async (bytes) => new WebAssembly.Module(bytes);
  WebAssembly.instantiate = async (source, imports) => {
    if (source instanceof WebAssembly.Module) return new WebAssembly.Instance(source, imports);
    const module = new WebAssembly.Module(source);
    return { module, instance: new WebAssembly.Instance(module, imports) };
  };`,
  { filename: 'orrery:ambient' },
);

/** Replaces what V8 itself knows of the real machine. Node's library takes its copies of the globals after this. */
export function hideAmbient({ realm, machine }: Pick<Runtime, 'realm' | 'machine'>): void {
  const { global } = realm;
  realm.evaluate(withoutThreads);
  const nowMs = (): number => Math.floor(machine.clock.readWallUs() / 1_000);
  const RealDate = global.Date;
  RealDate.now = realm.own(nowMs, 'now');
  global.Date = RealDate.prototype.constructor = new Proxy(RealDate, {
    construct: (target, given, kind) => Reflect.construct(target, given.length === 0 ? [nowMs()] : given, kind) as Date,
    apply: () => new RealDate(nowMs()).toString(),
  });
  global.Math.random = realm.own(() => machine.random('Math.random').uniform(), 'random');
}
