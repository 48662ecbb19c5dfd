/** Records under computed keys: their declaration in `disk`, their types, and the spelling of their keys on a disk. */
import { compareText } from '../../../kernel/ids.ts';
import { isObject } from '../../../kernel/user-code/user-calls.ts';
import { memoizeByIdentity } from '../../protocols/remembered.ts';
import type { Frozen } from './node-types.ts';

/** What `records` returns. */
export interface Records<Item> {
  readonly $records: true;
  /** Carries the type only. */
  readonly item?: Item;
}

/**
 * Declares, under a name in a role's `disk`, all records whose keys are that name, a slash and any text. `start` gets
 * them as a Map by that text: whole numbers first, in numeric order, then the others in the order of `<`.
 *
 * @example
 * ```ts
 * import { records, role } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * export const ponger = role('ponger', {
 *   protocol: ping,
 *   disk: { pings: records<{ from: string }>() },
 *   on: { Ping: ({ n }, node) => node.save(`pings/${n}`, { from: node.from }).thenSend(node.from, 'Pong', { n }) },
 * });
 * ```
 */
export function records<Item>(): Records<Item> {
  return { $records: true };
}

/** The names of a `disk` that `records` has declared. A record of the type `any` has a fixed key. */
type Prefix<Disk> = {
  [Name in keyof Disk & string]: unknown extends Disk[Name]
    ? never
    : Disk[Name] extends Records<unknown>
      ? Name
      : never;
}[keyof Disk & string];
type Fixed<Disk> = Exclude<keyof Disk & string, Prefix<Disk>>;
type ItemOf<Declared> = Declared extends Records<infer Item> ? Frozen<Item> : never;

export type RecordKey<Disk> = Fixed<Disk> | `${Prefix<Disk>}/${string}`;

export type RecordValue<Disk, Key> = Key extends keyof Disk
  ? Frozen<Disk[Key]>
  : Key extends `${infer Name extends keyof Disk & string}/${string}`
    ? ItemOf<Disk[Name]> | null
    : never;

/** A record as `saved` and `saveFailed` get it. */
export type SavedRecord<Disk, Key = RecordKey<Disk>> = Key extends string
  ? { readonly key: Key; readonly value: RecordValue<Disk, Key> }
  : never;

type AnyValue<Disk> = RecordValue<Disk, RecordKey<Disk>> | null;

/** The changes of an atomic save. TypeScript widens a computed key to `string`, so keys are checked at run time. */
export type RecordChanges<Disk> = { readonly [Key in Fixed<Disk>]?: Frozen<Disk[Key]> | null } & Readonly<
  Record<string, AnyValue<Disk>>
>;

/**
 * The changes of an atomic save, as a Map or a list of pairs. This is a type of its own, because in a union with
 * `RecordChanges` the result of a `map` is not inferred as pairs.
 */
export type RecordPairs<Disk> = Iterable<readonly [key: string, value: AnyValue<Disk>]>;

/** The disk as `start` gets it. */
export type RestoredDisk<Disk> = {
  readonly [Name in keyof Disk]: Name extends Prefix<Disk>
    ? ReadonlyMap<string, ItemOf<Disk[Name]>>
    : Frozen<Disk[Name]>;
};

export const isRecords = (declared: unknown): boolean => isObject(declared) && declared['$records'] === true;

/** A computed key is slow as the name of a property, because the engine has to intern it. So keys are compared. */
const namesOf = memoizeByIdentity((disk: object) => {
  const entries = Object.entries(disk);
  return {
    fixed: entries.flatMap(([name, declared]) => (isRecords(declared) ? [] : name)),
    prefixes: entries.flatMap(([name, declared]) => (isRecords(declared) ? name : [])),
  };
});

/** Whether a `disk` declares a single record with this key. */
export const isFixed = (disk: object, key: string): boolean => namesOf(disk).fixed.includes(key);

/** The name of the `records` to which a key belongs; undefined for any other key. */
export function findRecordsName(disk: object, key: string): string | undefined {
  const slash = key.indexOf('/');
  if (slash < 0 || isFixed(disk, key)) return undefined;
  return namesOf(disk).prefixes.find((name) => name.length === slash && key.startsWith(name));
}

/**
 * Half a surrogate pair has no UTF-8 form, and controls such as NUL upset SQLite and terminals. The noncharacter U+FFFF
 * begins an escape.
 */
const unstorable = /[\p{Surrogate}\p{Control}\uFFFF]/gu;
const printableAscii = /^[ -~]*$/u;
const escapes = /\uFFFF([0-9a-f]{4})/gu;
const escapeOf = (unit: string): string => `\uFFFF${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** A computed key as every disk can hold it. Nearly all keys stay as they are. */
export function escapedKey(key: string): string {
  return printableAscii.test(key) ? key : key.replace(unstorable, escapeOf);
}

export function unescapedKey(key: string): string {
  if (!key.includes('\uFFFF')) return key;
  return key.replace(escapes, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
}

/** Entries with whole numbers as keys, of any size, in numeric order, and then the others. */
export function inKeyOrder<Item>(entries: readonly (readonly [string, Item])[]): ReadonlyMap<string, Item> {
  const { negative = [], natural = [], text = [] } = Object.groupBy(entries, ([key]) => classOf(key));
  negative.sort(([a], [b]) => compareDigits(b, a));
  natural.sort(([a], [b]) => compareDigits(a, b));
  text.sort(([a], [b]) => compareText(a, b));
  return new Map([...negative, ...natural, ...text]);
}

function classOf(key: string): 'negative' | 'natural' | 'text' {
  if (/^\d+$/u.test(key)) return 'natural';
  return /^-\d+$/u.test(key) ? 'negative' : 'text';
}

/** Numbers that are padded with zeros to one width keep their order too. */
const compareDigits = (a: string, b: string): number => a.length - b.length || compareText(a, b);
