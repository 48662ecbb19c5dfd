/**
 * Rules for keys that have no effect beside certain other values, such as `alpha` without `partition: dirichlet`.
 *
 * A section lists them as `idleKeys`. Loading a scenario warns at each such key that the file or `--set` writes.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId } from '../../../kernel/ids.ts';

/** What a rule may look at. */
export interface SectionSettings {
  /** The decoded value, or the default, at a path with dots. The value of `off` is null. */
  readonly at: (path: string) => unknown;
  /** The indices of each role's nodes. */
  readonly nodes: Readonly<Record<string, readonly number[]>>;
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The carriers that the key `carry` uses. */
  readonly carriers?: readonly string[];
}

export interface Idleness {
  /** Completes "has no effect, because …". */
  readonly because: string;
  /** What gives the key an effect, as an imperative. */
  readonly remedy?: string;
}

export interface IdleKeys {
  /** The path of a list or map. The rule then applies to each entry, and its other paths begin there. */
  readonly each?: string;
  /** Paths with dots. The empty path is the entry or section itself. */
  readonly keys: readonly string[];
  /** What the keys leave unchanged, such as "the model", if they may still change something else. */
  readonly on?: string;
  /** Why the keys have no effect, or undefined if they may have one. `entry` is the name or index under `each`. */
  readonly why: (settings: SectionSettings, entry: string) => Idleness | undefined;
}

type Scalar = string | number | boolean | null;

/** The value at a path with dots, or undefined. */
export function valueAtPath(root: unknown, path: string): unknown {
  let value = root;
  for (const step of splitPath(path)) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, step)) return undefined;
    value = Reflect.get(value, step);
  }
  return value;
}

export const splitPath = (path: string): string[] => (path === '' ? [] : path.split('.'));

/** The keys have no effect when `isIdle` holds. */
export function idleIf(
  keys: readonly string[],
  isIdle: (settings: SectionSettings) => boolean,
  because: string,
  remedy?: string,
): IdleKeys {
  const idleness = { because, ...(remedy !== undefined && { remedy }) };
  return { keys, why: (settings) => (isIdle(settings) ? idleness : undefined) };
}

/** The keys have an effect only when `key` is, or lists, one of the `values`. */
export function onlyWith(key: string, values: readonly Scalar[], keys: readonly string[]): IdleKeys {
  const wanted = values.join(' or ');
  const isIdle = ({ at }: SectionSettings): boolean => !values.some((value) => [at(key)].flat().includes(value));
  return idleIf(keys, isIdle, `${key} is not ${wanted}`, `set ${key} to ${wanted}`);
}

/** The keys have no effect when `key` has this value. */
export const notWith = (key: string, value: Scalar, keys: readonly string[]): IdleKeys =>
  idleIf(keys, ({ at }) => at(key) === value, `${key} is ${value ?? 'off'}`, `change ${key}`);

/** The keys have an effect only when `key` is set. */
export const onlyBeside = (key: string, keys: readonly string[]): IdleKeys =>
  idleIf(keys, ({ at }) => [at(key) ?? []].flat().length === 0, `${key} is not set`, `set ${key}`);

/** The keys have an effect only when some node has one of the roles. */
export function onlyFor(roles: readonly string[], keys: readonly string[]): IdleKeys {
  const isIdle = ({ nodes }: SectionSettings): boolean => roles.every((role) => (nodes[role] ?? []).length === 0);
  return idleIf(keys, isIdle, `the scenario has no ${roles.join(' or ')}`, 'add one under nodes');
}

/** An entry of the map or list `each` has an effect only if its name, or its number, is that of a node of the role. */
export function onlyOfNodes(role: string, each: string): IdleKeys {
  const why = ({ at, nodes }: SectionSettings, entry: string): Idleness | undefined => {
    const exists = nodes[role]?.some((index) => index === at('') || makeNodeId(role, index) === entry);
    return exists ? undefined : { because: `the scenario has no such ${role}`, remedy: 'name one that it has' };
  };
  return { each, keys: [''], why };
}
