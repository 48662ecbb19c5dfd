/**
 * The primordials of a realm: the copies of built-in functions that Node's library works with.
 *
 * Node's script finds most of them by listing the built-in objects, which takes a sixth of a process's start. The first
 * realm records what each listing yields. Later realms fill that in directly, and let the script list nothing.
 */
import type { Call, Realm } from './realm.ts';

type Primordials = Record<string, unknown>;

/** `call` and `apply` take their receiver as an argument; the kinds `OnOwner` have the listed object as theirs. */
type Kind = 'value' | 'get' | 'set' | 'call' | 'apply' | 'callOnOwner' | 'applyOnOwner';

interface Copy {
  readonly name: string;
  readonly key: PropertyKey;
  readonly kind: Kind;
}

/** What the script defined after each of its listings. */
type Listings = readonly (readonly Copy[])[];

/**
 * A bound function has the name of its target, and a parameter less for each bound argument. The second copy of an
 * accessor is its setter.
 */
function kindOf(copy: unknown, original: PropertyDescriptor, isSecond: boolean): Kind {
  if ('get' in original) return isSecond ? 'set' : 'get';
  if (Object.is(copy, original.value)) return 'value';
  const { name: target, length } = copy as Call;
  if (target === 'bound apply') return length === 2 ? 'apply' : 'applyOnOwner';
  return target === 'bound call' ? 'call' : 'callOnOwner';
}

function recording(real: typeof Reflect, primordials: Primordials, found: Copy[][]): Partial<typeof Reflect> {
  let latest: { key: PropertyKey; original: PropertyDescriptor };
  return {
    ownKeys(owner) {
      if (!Object.isFrozen(primordials)) found.push([]);
      return real.ownKeys(owner);
    },
    getOwnPropertyDescriptor(owner, key) {
      const original = real.getOwnPropertyDescriptor(owner, key);
      latest = { key, original: { ...original } };
      return original;
    },
    defineProperty(target, name, property) {
      if (target === primordials) {
        const copies = found.at(-1)!;
        const kind = kindOf(property.value, latest.original, copies.at(-1)?.key === latest.key);
        copies.push({ name: String(name), key: latest.key, kind });
      }
      return real.defineProperty(target, name, property);
    },
  };
}

function replaying(global: typeof globalThis, primordials: Primordials, listings: Listings): Partial<typeof Reflect> {
  const { apply, bind, call } = global.Function.prototype;
  const { get, ownKeys, defineProperty, getOwnPropertyDescriptor } = global.Reflect;
  const copyOf = (owner: Record<PropertyKey, unknown>, { key, kind }: Copy): unknown => {
    if (kind === 'get' || kind === 'set') return bind.call(call, Object.getOwnPropertyDescriptor(owner, key)![kind]);
    // V8 makes `toTemporalInstant` at its first reading, in the realm of the reader.
    const value: unknown = get(owner, key);
    if (kind === 'value') return value;
    if (kind === 'callOnOwner') return bind.call(value as Call, owner);
    return kind === 'applyOnOwner' ? bind.call(apply, value, owner) : bind.call(kind === 'call' ? call : apply, value);
  };
  let listed = 0;
  return {
    defineProperty,
    getOwnPropertyDescriptor,
    ownKeys(owner) {
      const copies = listings[listed++] ?? [];
      for (const copy of copies) primordials[copy.name] = copyOf(owner as Primordials, copy);
      return copies.length === 0 ? ownKeys(owner) : [];
    },
  };
}

/** Makes the primordials of realms whose built-ins have the same names. */
export class PrimordialsMaker {
  #listings: Listings | undefined;

  /** `run` runs Node's script, with an object to fill and with what it is to take for `Reflect`. */
  make({ global }: Realm, run: (primordials: object, reflect: object) => void): Primordials {
    const primordials = Object.create(null) as Primordials;
    const found: Copy[][] = [];
    const reflect =
      this.#listings === undefined
        ? recording(global.Reflect, primordials, found)
        : replaying(global, primordials, this.#listings);
    run(primordials, { ...reflect, getPrototypeOf: global.Reflect.getPrototypeOf });
    this.#listings ??= found;
    return primordials;
  }
}
