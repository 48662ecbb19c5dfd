/**
 * The structured clone of HTML within one realm. Node's native one would make a `Blob` or a stream with the classes of
 * Orrery's own process, so it only copies values that contain no others.
 */
import { types } from 'node:util';
import { realBinding } from '../runtime/internals.ts';
import type { Runtime } from '../runtime/runtime.ts';

/** The ports that may be transferred. */
export interface Movable {
  isPort(value: object): boolean;
  moved(port: object): object;
}

type Special = Record<symbol, (...given: unknown[]) => { data: unknown; deserializeInfo: string }>;
interface NativeUtil {
  readonly privateSymbols: { readonly transfer_mode_private_symbol: symbol };
  readonly constants: { readonly kCloneable: number; readonly kTransferable: number };
}

const errorNames = new Set(['EvalError', 'RangeError', 'ReferenceError', 'SyntaxError', 'TypeError', 'URIError']);
const leafTests = [types.isDate, types.isRegExp, types.isBoxedPrimitive, types.isAnyArrayBuffer, types.isProxy];
const refusedTests = [types.isPromise, types.isWeakMap, types.isWeakSet, types.isGeneratorObject];
const nativeTests = [...leafTests, ...refusedTests, types.isMapIterator, types.isSetIterator];
const typedArrayPrototype = Object.getPrototypeOf(Uint8Array.prototype) as object;

export class Clone {
  /** The ports that came with the value. */
  readonly ports: object[] = [];
  readonly #runtime: Runtime;
  readonly #movable: Movable;
  readonly #copies = new Map<unknown, unknown>();

  constructor(runtime: Runtime, movable: Movable) {
    this.#runtime = runtime;
    this.#movable = movable;
  }

  of(value: unknown, transfer: Iterable<object> = []): unknown {
    const listed = Array.from(transfer);
    const buffers = listed.filter((one) => types.isArrayBuffer(one));
    for (const one of listed) if (!types.isArrayBuffer(one)) this.#copies.set(one, this.#moved(one));
    const copy = this.#copy(value);
    if (buffers.length > 0) this.#native(undefined, buffers);
    return copy;
  }

  #fail(message: string): never {
    throw new (this.#runtime.library.binding<typeof globalThis>('messaging').DOMException)(message, 'DataCloneError');
  }

  #native(value: unknown, transfer: ArrayBuffer[] = []): unknown {
    try {
      return this.#runtime.realm.adopt(structuredClone(value, { transfer }));
    } catch (error) {
      return this.#fail((error as Error).message);
    }
  }

  #moved(value: object): object {
    if (this.#movable.isPort(value)) return this.ports[this.ports.push(this.#movable.moved(value)) - 1]!;
    const isTransferable = ((modeOf(value) ?? 0) & realBinding<NativeUtil>('util').constants.kTransferable) !== 0;
    if (!isTransferable) this.#fail('Found invalid object in transferList.');
    (value as Special)[symbolOf('transfer_list')]?.();
    return this.#rebuilt(value, 'transfer');
  }

  /** Node's own classes say what they consist of. */
  #rebuilt(value: object, how: 'clone' | 'transfer'): object {
    const { data, deserializeInfo } = (value as Special)[symbolOf(how)]!();
    const [id, name] = deserializeInfo.split(':') as [string, string];
    const copy = new (this.#runtime.library.require<Record<string, new () => Special>>(id)[name]!)();
    copy[symbolOf('deserialize')]!(data);
    return copy;
  }

  #copy(value: unknown): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') return this.#native(value);
    if (typeof value !== 'object' || value === null) return value;
    if (!this.#copies.has(value)) this.#copies.set(value, this.#copyOfObject(value));
    return this.#copies.get(value);
  }

  #copyOfObject(value: object): unknown {
    const { library, process } = this.#runtime;
    if (value !== process.env && nativeTests.some((test) => test(value))) return this.#native(value);
    if (ArrayBuffer.isView(value)) return this.#copyOfView(value);
    const mode = modeOf(value);
    const { kCloneable, kTransferable } = realBinding<NativeUtil>('util').constants;
    if (((mode ?? 0) & kCloneable) !== 0) return this.#rebuilt(value, 'clone');
    if (this.#movable.isPort(value) || ((mode ?? 0) & kTransferable) !== 0) {
      this.#fail('Object that needs transfer was found in message but not listed in transferList');
    }
    if (mode !== undefined) this.#fail('Cannot clone object of unsupported type.');
    const tag = Object.prototype.toString.call(value);
    // Keys and compiled code cannot change, so they need no copy.
    if (/^\[object (?:KeyObject|CryptoKey|WebAssembly\.Module)\]$/u.test(tag)) return value;
    if (types.isNativeError(value)) return this.#copyOfError(value);
    return this.#copyOfCollection(value, library.primordials);
  }

  #copyOfView(view: ArrayBufferView): unknown {
    const name = (Reflect.get(typedArrayPrototype, Symbol.toStringTag, view) ?? 'DataView') as 'DataView';
    const length = (Reflect.get(view, 'length') ?? view.byteLength) as number;
    return new this.#runtime.realm.global[name](this.#copy(view.buffer) as ArrayBuffer, view.byteOffset, length);
  }

  #copyOfError(error: Error): Error {
    const name = (errorNames.has(error.name) ? error.name : 'Error') as 'Error';
    const copy = new this.#runtime.library.primordials[name](
      Object.hasOwn(error, 'message') ? error.message : undefined,
    );
    this.#copies.set(error, copy);
    copy.stack = error.stack!;
    if (!Object.hasOwn(error, 'cause')) return copy;
    return Object.defineProperty(copy, 'cause', { value: this.#copy(error.cause), writable: true, configurable: true });
  }

  #copyOfCollection(value: object, global: typeof globalThis): object {
    const kept = <Copy>(copy: Copy): Copy => {
      this.#copies.set(value, copy);
      return copy;
    };
    if (types.isMap(value)) {
      const map = kept(new global.Map());
      for (const [key, item] of Map.prototype.entries.call(value)) map.set(this.#copy(key), this.#copy(item));
      return map;
    }
    if (types.isSet(value)) {
      const set = kept(new global.Set());
      for (const item of Set.prototype.values.call(value)) set.add(this.#copy(item));
      return set;
    }
    const copy = kept(Array.isArray(value) ? new global.Array(value.length) : new global.Object());
    for (const [key, item] of Object.entries(value)) {
      Object.defineProperty(copy, key, {
        value: this.#copy(item),
        enumerable: true,
        writable: true,
        configurable: true,
      });
    }
    return copy;
  }
}

const symbolOf = (name: string): symbol => realBinding('symbols')[`messaging_${name}_symbol`] as symbol;

const modeOf = (value: object): number | undefined =>
  (value as Record<symbol, number>)[realBinding<NativeUtil>('util').privateSymbols.transfer_mode_private_symbol];
