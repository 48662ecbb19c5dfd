/**
 * Shows classes of Orrery to a program as native classes of its own realm. The program holds a wrapper for each
 * instance: methods are on the wrapper's prototype, while getters and `constants` are its own properties.
 */
import type { Call } from '../runtime/realm.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { SqliteFailure } from './codes.ts';

type Class = new (...given: never[]) => object;

/** The errors of one module. */
export interface FacadeErrors {
  fromFailure(failure: SqliteFailure): Error;
  illegalConstructor(): Error;
  callWithoutNew(): Error;
}

/** The classes of one module in one process. */
export class Facade {
  readonly runtime: Runtime;
  readonly #errors: FacadeErrors;
  /** By the prototypes of Orrery's classes. */
  readonly #shapes = new Map<unknown, { prototype: object; getters: PropertyDescriptorMap }>();
  readonly #instances = new WeakMap<object, object>();
  readonly #wrappers = new WeakMap<object, object>();

  constructor(runtime: Runtime, errors: FacadeErrors) {
    this.runtime = runtime;
    this.#errors = errors;
  }

  /** Makes the class that a program sees. Without `create`, the program cannot construct it. */
  expose(name: string, Source: Class, create?: (...given: never[]) => object): Call {
    const { realm } = this.runtime;
    const construct = (wrapper: unknown, given: never[]): void => {
      if (create === undefined) throw this.#errors.illegalConstructor();
      if (!(wrapper instanceof Own)) throw this.#errors.callWithoutNew();
      this.#attach(wrapper as object, create(...given));
    };
    const Own: Call = Object.defineProperty(realm.own(this.#convert(construct)), 'name', { value: name });

    const getters: PropertyDescriptorMap = {};
    for (const key of Reflect.ownKeys(Source.prototype)) {
      if (key === 'constructor') continue;
      const { value, get } = Object.getOwnPropertyDescriptor(Source.prototype, key)!;
      const member = this.lend(String(key), (wrapper, given) => {
        const instance = this.unwrap(wrapper);
        if (!(instance instanceof Source)) throw new TypeError('Illegal invocation');
        return Reflect.apply(get ?? value, instance, given);
      });
      if (get === undefined) Own.prototype[key] = member;
      else getters[key] = { get: member, enumerable: true };
    }
    this.#shapes.set(Source.prototype, { prototype: Own.prototype, getters });
    return Own;
  }

  /** A function of the realm whose results and errors are converted. `call` gets its `this` and its arguments. */
  lend(name: string, call: (self: unknown, given: never[]) => unknown): () => unknown {
    return this.runtime.realm.own(this.#convert(call), name);
  }

  #convert(call: (self: unknown, given: never[]) => unknown): () => unknown {
    const { toProgram, toError } = this;
    return function (this: unknown, ...given: never[]): unknown {
      try {
        return toProgram(call(this, given));
      } catch (error) {
        throw toError(error);
      }
    };
  }

  /** The wrapper of an instance. Any other value is moved into the realm. */
  readonly toProgram = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    const shape = this.#shapes.get(Object.getPrototypeOf(value));
    if (shape === undefined) return this.runtime.realm.adopt(value);
    return this.#wrappers.get(value) ?? this.#attach(Object.create(shape.prototype) as object, value);
  };

  readonly toError = (error: unknown): unknown =>
    this.runtime.realm.adopt(error instanceof SqliteFailure ? this.#errors.fromFailure(error) : error);

  /** The instance behind a wrapper; undefined for other values. */
  unwrap(wrapper: unknown): object | undefined {
    return this.#instances.get(wrapper as object);
  }

  #attach(wrapper: object, instance: { readonly constants?: object }): object {
    this.#instances.set(wrapper, instance);
    this.#wrappers.set(instance, wrapper);
    const { constants = {} } = instance;
    for (const key of Reflect.ownKeys(constants)) {
      Object.defineProperty(wrapper, key, { value: Reflect.get(constants, key), enumerable: true });
    }
    return Object.defineProperties(wrapper, this.#shapes.get(Object.getPrototypeOf(instance))!.getters);
  }
}
