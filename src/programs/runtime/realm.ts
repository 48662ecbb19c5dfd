/**
 * The JavaScript realm of one process: a context with its own microtask queue.
 *
 * A program must only meet values of its own realm. `instanceof` fails for others, changes to them would reach other
 * nodes, and V8 queues the reaction to a promise where its handler was made. So the code of src/programs makes no
 * promise of its own, and hands over functions through `own` or `lend`, and values through `adopt`.
 */
import { types } from 'node:util';
import vm from 'node:vm';

export type Call = (this: never, ...given: never[]) => unknown;
type Adopt = (value: unknown) => unknown;

interface Wrappers {
  own(call: Call): Call;
  named(name: string, call: Call): Call;
  lend(name: string, call: Call, adopt: Adopt): Call;
}

/** Stack traces leave out the frames of this file name. */
const wrappersScript = new vm.Script(
  `'use strict';
  ((apply) => ({
    own: (call) => function (...given) { return apply(call, this, given); },
    named: (name, call) => ({ [name](...given) { return apply(call, this, given); } })[name],
    lend: (name, call, adopt) => ({
      [name](...given) {
        try {
          const result = apply(call, this, given);
          return typeof result === 'object' ? adopt(result) : result;
        } catch (error) {
          throw adopt(error);
        }
      },
    })[name],
  }))(Reflect.apply)`,
  { filename: 'orrery:wrappers' },
);
const emptyScript = new vm.Script('');

const builtInTypes = `Object Array Map Set Date RegExp ArrayBuffer SharedArrayBuffer DataView Boolean Number String BigInt
  Error TypeError RangeError SyntaxError URIError EvalError ReferenceError Uint8Array Uint8ClampedArray Int8Array
  Uint16Array Int16Array Uint32Array Int32Array Float16Array Float32Array Float64Array BigInt64Array BigUint64Array`;

const prototypeIn = (global: object, type: string): object | undefined =>
  (Reflect.get(global, type) as { prototype: object } | undefined)?.prototype;

/** The names of the built-in types, by their prototypes in Orrery's realm. */
const typeNames = new Map(builtInTypes.split(/\s+/u).map((type) => [prototypeIn(globalThis, type), type]));

export class Realm {
  readonly global = vm.createContext(vm.constants.DONT_CONTEXTIFY, {
    microtaskMode: 'afterEvaluate',
  }) as typeof globalThis;
  readonly #wrappers = wrappersScript.runInContext(this.global) as Wrappers;
  /** Taken before a program can replace a global. */
  readonly #prototypes = new Map(Array.from(typeNames, ([real, type]) => [real, prototypeIn(this.global, type)]));
  readonly #bufferPrototype: () => object;

  constructor(bufferPrototype: () => object) {
    this.#bufferPrototype = bufferPrototype;
  }

  /** Runs the pending microtasks too, so a program must not be on the stack. */
  evaluate(script: vm.Script): unknown {
    return script.runInContext(this.global);
  }

  /** V8 keeps the bytecode of a text for all contexts. */
  compile(text: string, parameters: readonly string[], filename: string): (...given: unknown[]) => unknown {
    return vm.compileFunction(text, parameters, { filename, parsingContext: this.global }) as () => unknown;
  }

  runMicrotasks(): void {
    emptyScript.runInContext(this.global);
  }

  /** A function of this realm that calls `call`. */
  own<Given extends Call>(call: Given, name?: string): Given {
    return (name === undefined ? this.#wrappers.own(call) : this.#wrappers.named(name, call)) as Given;
  }

  /** Like `own`, for a function whose results and errors are new values of Orrery's realm. */
  lend<Given extends Call>(call: Given, name: string = call.name): Given {
    return this.#wrappers.lend(name, call, this.adopt) as Given;
  }

  /** Moves a value that nothing else holds into this realm, with all that it contains. Instances of classes stay. */
  readonly adopt = <Given>(value: Given): Given => {
    if (typeof value !== 'object' || value === null || types.isProxy(value)) return value;
    const before = Object.getPrototypeOf(value) as object;
    const after = before === Buffer.prototype ? this.#bufferPrototype() : this.#prototypes.get(before);
    if (after === undefined) return value;
    Object.setPrototypeOf(value, after);
    for (const part of partsOf(value)) this.adopt(part);
    return value;
  };

  /** A copy of bytes in this realm. */
  bytesOf(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
    return new this.global.Uint8Array(bytes);
  }
}

function partsOf(value: object): Iterable<unknown> {
  if (ArrayBuffer.isView(value)) return [value.buffer];
  if (types.isMap(value)) return [...Map.prototype.keys.call(value), ...Map.prototype.values.call(value)];
  if (types.isSet(value)) return Set.prototype.values.call(value);
  return types.isNativeError(value) ? [value.cause, ...Object.values(value)] : Object.values(value);
}
