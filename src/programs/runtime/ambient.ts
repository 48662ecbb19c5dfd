/** Replaces what V8 itself knows of the real machine. Node's library takes its copies of the globals after this. */
import vm from 'node:vm';
import { hideLocalTime } from './local-time.ts';
import { hideLocale } from './locale.ts';
import type { Runtime } from './runtime.ts';
import { TimeZone } from './time-zone.ts';

/** The garbage collector, V8's threads and its flags must not show, also not to Node's library. */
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
  for (const { name, prototype } of [WeakRef, FinalizationRegistry]) {
    Object.defineProperty(prototype, Symbol.toStringTag, { value: name, configurable: true });
  }
  if ('gc' in globalThis && !Reflect.deleteProperty(globalThis, 'gc')) globalThis.gc = undefined;
  Error.stackTraceLimit = 10;
  // V8 makes these in the realm that first reads them.
  void [globalThis.Temporal, Date.prototype.toTemporalInstant];
  WebAssembly.compile = async (bytes) => new WebAssembly.Module(bytes);
  WebAssembly.instantiate = async (source, imports) => {
    if (source instanceof WebAssembly.Module) return new WebAssembly.Instance(source, imports);
    const module = new WebAssembly.Module(source);
    return { module, instance: new WebAssembly.Instance(module, imports) };
  };
  WebAssembly.compileStreaming = async (response) => WebAssembly.compile(await (await response).arrayBuffer());
  WebAssembly.instantiateStreaming = async (response, imports) =>
    WebAssembly.instantiate(await (await response).arrayBuffer(), imports);`,
  { filename: 'orrery:ambient' },
);

/** No other thread can wake a waiter, so a wait is a sleep. */
function hideWaiting(runtime: Runtime): void {
  const { realm, machine } = runtime;
  const { Atomics } = realm.global;
  const { wait } = Atomics;
  const sleep = (cells: Int32Array, index: number, value: number, timeoutMs = Infinity): string => {
    const outcome = wait(cells, index, value, 0);
    if (outcome === 'not-equal') return outcome;
    if (!(timeoutMs < Infinity)) runtime.refuse('`Atomics.wait` without a time-out', 'no other thread can end it');
    machine.clock.spend(Math.ceil(Math.max(0, timeoutMs) * 1_000));
    return outcome;
  };
  const waitAsync = (): never => runtime.refuse('`Atomics.waitAsync`', 'use a timer or a promise');
  Object.assign(Atomics, { wait: realm.own(sleep, 'wait'), waitAsync: realm.own(waitAsync, 'waitAsync') });
}

export function hideAmbient(runtime: Runtime): void {
  const { realm, machine } = runtime;
  realm.evaluate(withoutThreads);
  const zone = new TimeZone(runtime);
  const nowMs = (): number => Math.floor(machine.clock.readWallUs() / 1_000);
  hideLocalTime(realm, zone, nowMs);
  hideLocale(realm, zone, nowMs);
  hideWaiting(runtime);
  realm.global.Math.random = realm.own(() => machine.random('Math.random').uniform(), 'random');
}
