/**
 * Helpers for writing simulated *bindings*, through which Node's library calls native code. A binding of a simulated
 * process has only members that are simulated, or are explicitly *lent* from the real binding.
 */
import { realBinding } from './internals.ts';
import type { Call } from './realm.ts';
import { refusalsOfBindings, type Refusal } from './refusals.ts';
import type { Runtime } from './runtime.ts';

export const ignore = (): void => undefined;

/** A class for requests, whose fields Node's library sets. */
export const requestClass = (): (() => void) => function Request() {};

/** Functions of a real binding, for a simulated one. Functions that this version of Node lacks are left out. */
export function lent({ realm }: Runtime, binding: string, names: readonly string[] | 'all'): Record<string, Call> {
  const real = realBinding(binding);
  const members: Record<string, Call> = {};
  for (const name of names === 'all' ? Object.keys(real) : names) {
    if (typeof real[name] === 'function') members[name] = realm.lend(real[name] as Call, name);
  }
  return members;
}

/** An object of the realm with these members, whose functions are lent. */
export function owned<Members extends object>({ realm }: Runtime, members: Members): Members {
  const copy = realm.adopt({}) as Members;
  for (const [name, member] of Object.entries(members)) {
    Reflect.set(copy, name, typeof member === 'function' ? realm.lend(member as Call, name) : member);
  }
  return copy;
}

/** A function or class of the realm that ends the run when it is used. */
export function refuser(runtime: Runtime, name: string, refusal: readonly [what: string, advice?: string]): Call {
  return Object.defineProperty(
    runtime.realm.own(() => runtime.refuse(...refusal)),
    'name',
    { value: name },
  );
}

/** The number by which libuv reports an error such as `ECONNRESET`, and 0 for none. */
export const errorNumber = (name: string | undefined): number =>
  name === undefined ? 0 : (realBinding('uv')[`UV_${name}`] as number);

/** What stands in for a member that a simulated binding does not have. */
function blankOf(runtime: Runtime, title: string, real: unknown, refusal: Refusal | undefined): unknown {
  const { realm } = runtime;
  if (typeof real === 'function') return refuser(runtime, real.name, refusal ?? [`the native call ${title}`]);
  if (typeof real !== 'object' || real === null) return real;
  if (ArrayBuffer.isView(real)) {
    return realm.adopt(Reflect.construct(real.constructor, [Reflect.get(real, 'length')]) as unknown);
  }
  if (Array.isArray(real)) return realm.adopt(real.map((item) => blankOf(runtime, title, item, refusal)));
  const copy = Object.getPrototypeOf(real) === null ? (Object.create(null) as object) : realm.adopt({});
  for (const [key, { value, enumerable, writable }] of Object.entries(Object.getOwnPropertyDescriptors(real))) {
    const member = { value: blankOf(runtime, `${title}.${key}`, value, refusal), enumerable, writable };
    Object.defineProperty(copy, key, { ...member, configurable: writable } as PropertyDescriptor);
  }
  return copy;
}

/** Completes a binding with the constants of the real one, arrays of zeros, and functions that refuse. */
export function completedBinding(runtime: Runtime, name: string, members: object): object {
  const blanks = new Map<string, unknown>();
  const get = (_: object, key: string | symbol): unknown => {
    if (typeof key === 'symbol') return undefined;
    if (!blanks.has(key)) {
      blanks.set(key, blankOf(runtime, `${name}.${key}`, realBinding(name)[key], refusalsOfBindings[name]));
    }
    return blanks.get(key);
  };
  return Object.setPrototypeOf(members, new Proxy({}, { get })) as object;
}

type Class = new (...given: never[]) => object;

/** The methods and getters of `source` and of its prototypes, on a new object of the realm. */
export function lentPrototype({ realm }: Runtime, source: object): object {
  const prototype = realm.adopt({});
  for (let from = source; from !== Object.prototype; from = Object.getPrototypeOf(from) as object) {
    for (const [name, { value, get }] of Object.entries(Object.getOwnPropertyDescriptors(from))) {
      if (name === 'constructor' || Object.hasOwn(prototype, name)) continue;
      const member = get === undefined ? { value, writable: true } : { get: realm.lend(get, name) };
      if (typeof value === 'function') member.value = realm.lend(value as Call, name);
      Object.defineProperty(prototype, name, { ...member, configurable: true });
    }
  }
  return prototype;
}

/** A class of the realm whose instances are made by `Source`, which may be native, and whose methods are lent. */
export function lentClass<Source extends Class>(runtime: Runtime, Source: Source): Source {
  const { realm } = runtime;
  const Own: Call = realm.own(function (this: object, ...given: never[]): object {
    try {
      return Object.setPrototypeOf(Reflect.construct(Source, given, Own), Object.getPrototypeOf(this) as object);
    } catch (error) {
      throw realm.adopt(error);
    }
  });
  Object.defineProperty(Own, 'name', { value: Source.name });
  Own.prototype = lentPrototype(runtime, Source.prototype as object);
  Object.defineProperty(Own.prototype, 'constructor', { value: Own, writable: true, configurable: true });
  return Own as Call & Source;
}
