/**
 * The draft or view of an array (draft.ts). Most methods are those of Array itself, which work through the traps.
 *
 * Items are kept under *positions*, which are this draft's slots. An item's position is `start` plus its index. `shift`
 * only raises `start`, so it moves no item.
 */
import { isObject } from '../../../../kernel/user-code/user-calls.ts';
import { statePart, statePartOf } from '../../../../kernel/values/rich-values.ts';
import { DraftCursor, exhausted } from './cursor.ts';
import { ValueDraft, findValueDraft, addInspectHook, type DraftAccess, type SlotChanges } from './draft.ts';
import { fieldDescriptorOf } from './object-draft.ts';
import { editedList, elementAt, countListElements, type StoredList } from './stored-lists.ts';

const target = addInspectHook<unknown[]>([], (proxy: unknown[]) => [...proxy]);

const codeOfNine = '9'.charCodeAt(0);

/** The index that a key spells, or −1. The first character quickly rules out the names of methods. */
function indexIn(key: string | symbol): number {
  if (typeof key === 'symbol' || key.charCodeAt(0) > codeOfNine) return -1;
  const index = Number(key) >>> 0;
  return String(index) === key ? index : -1;
}

const integerOf = (given: unknown): number => Math.trunc(Number(given)) || 0;

/** An argument of `slice` as an index. */
function boundOf(given: unknown, length: number): number {
  const index = integerOf(given);
  return index < 0 ? Math.max(0, length + index) : Math.min(index, length);
}

export class ArrayDraft extends ValueDraft<number, StoredList> implements ProxyHandler<unknown[]> {
  readonly proxy: unknown[] = new Proxy<unknown[]>(target, this);
  /** The items lie at the positions in [start, end). */
  private start = 0;
  private end: number;
  /** The position of the first item of `lastStored`. It is below `start` if items were shifted since. */
  private storedStart = 0;
  /** From this position on, `lastStored` has no valid items, and all items are in `slotValues`. */
  private storedEnd: number;

  constructor(access: DraftAccess, stored: StoredList) {
    super(access, stored);
    this.end = this.storedEnd = countListElements(stored);
  }

  get length(): number {
    return this.end - this.start;
  }

  protected commitChanges(changes: SlotChanges<number>): StoredList {
    const { start, end, storedStart, storedEnd, lastStored } = this;
    for (let position = Math.max(start, storedEnd); position < end; position += 1) {
      if (this.slotValues?.has(position)) continue;
      throw new Error(`"${this.fieldAt()}" has a gap at index ${position - start}: fill it with null, or use a Map`);
    }
    if (changes.length === 0 && end - start === countListElements(lastStored)) return lastStored;
    this.storedStart = start;
    this.storedEnd = end;
    const byIndex = start === 0 ? changes : changes.map(([position, item]) => [position - start, item] as const);
    return editedList(lastStored, start - storedStart, storedEnd - storedStart, byIndex);
  }

  item(index: number): unknown {
    if (index < 0) return undefined;
    const position = this.start + index;
    if (this.slotValues?.has(position)) return this.readSlotValue(position);
    if (position >= this.storedEnd) return undefined;
    return this.readStored(position, elementAt(this.lastStored, position - this.storedStart));
  }

  slice(from: number, to: number): unknown[] {
    const items: unknown[] = [];
    for (let index = from; index < to; index += 1) items.push(this.item(index));
    return items;
  }

  write(index: number, item: unknown): void {
    this.change();
    this.assign(this.start + index, item);
    this.end = Math.max(this.end, this.start + index + 1);
  }

  splice(from: number, count: number, items: readonly unknown[]): unknown[] {
    this.change();
    const removed = this.slice(from, from + count);
    let written = items;
    if (from === 0 && items.length <= count) {
      this.forgetRange(this.start, this.start + count);
      this.start += count - items.length;
    } else if (items.length !== count) {
      written = [...items, ...this.slice(from + count, this.length)];
      this.resize(from);
    }
    written.forEach((item, offset) => this.write(from + offset, item));
    return removed;
  }

  /**
   * What `includes` and `indexOf` must look for. Items are read as proxies, so an object from a message or from
   * `node.state` is replaced by the item that was opened from it. Any other value stays as it is.
   */
  standInFor(wanted: unknown): unknown {
    const { scope } = this.access;
    if (scope === undefined || !isObject(wanted)) return wanted;
    // The step has put `wanted` itself into this array.
    for (const [position, item] of this.slotValues ?? []) {
      if (item === wanted || findValueDraft(item)?.origin === wanted) return this.readSlotValue(position);
    }
    // Otherwise an item matches if it comes from the same stored value as `wanted`.
    const draft = findValueDraft(wanted);
    const stored = draft?.storedAtOpen ?? statePartOf(wanted)?.stored() ?? wanted;
    for (let index = 0; index < this.length; index += 1) {
      const item = this.item(index);
      if (!this.wasStoredAs(this.start + index, stored)) continue;
      if (draft?.access !== this.access) return item;
      // `wanted` is a draft of this step, and so equals only itself. If the item is another draft of the same stored
      // value, plain JavaScript would have found it, and aliases.ts warns of the difference.
      scope.noteRelianceOnIdentity(draft.storedAtOpen, draft);
    }
    return wanted;
  }

  private resize(length: number): void {
    if (length !== length >>> 0) throw new RangeError('Invalid array length');
    this.change();
    this.forgetRange(this.start + length, this.end);
    this.end = this.start + length;
    this.storedEnd = Math.min(this.storedEnd, this.end);
  }

  private forgetRange(from: number, to: number): void {
    if (this.slotValues === undefined) return;
    if (to - from < this.slotValues.size) {
      for (let position = from; position < to; position += 1) this.forget(position);
    } else {
      for (const position of this.slotValues.keys()) if (position >= from && position < to) this.forget(position);
    }
  }

  get(_target: object, key: string | symbol): unknown {
    if (key === 'length') return this.length;
    if (key === statePart) return this;
    const index = indexIn(key);
    return index < 0 ? Reflect.get(methods, key) : this.item(index);
  }

  set(_target: object, key: string | symbol, value: unknown): boolean {
    const index = indexIn(key);
    if (key === 'length') this.resize(Number(value));
    else if (index >= 0) this.write(index, value);
    else throw new Error(`"${this.fieldAt()}" is an array, and "${String(key)}" is no index: use an object or a Map`);
    return true;
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    if (this.hasIndex(key)) this.write(indexIn(key), undefined);
    return key !== 'length';
  }

  private hasIndex(key: string | symbol): boolean {
    const index = indexIn(key);
    return index >= 0 && index < this.length;
  }

  has(_target: object, key: string | symbol): boolean {
    return this.hasIndex(key) || key in Array.prototype;
  }

  ownKeys(): string[] {
    return [...Array.from({ length: this.length }, (_, index) => String(index)), 'length'];
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    if (key === 'length') return { value: this.length, writable: true };
    return this.hasIndex(key) ? fieldDescriptorOf(this.item(indexIn(key))) : undefined;
  }
}

type Drafted = unknown[] & { readonly [statePart]: ArrayDraft };

const createSearchMethod = (name: 'includes' | 'indexOf' | 'lastIndexOf') =>
  function search(this: Drafted, wanted: unknown, ...from: unknown[]): unknown {
    return Reflect.apply(Array.prototype[name], this, [this[statePart].standInFor(wanted), ...from]);
  };

/** The frequent methods, which skip the traps, and those that would move every item. */
const methods = {
  __proto__: Array.prototype,
  includes: createSearchMethod('includes'),
  indexOf: createSearchMethod('indexOf'),
  lastIndexOf: createSearchMethod('lastIndexOf'),
  at(this: Drafted, given: unknown): unknown {
    const draft = this[statePart];
    const index = integerOf(given);
    return draft.item(index < 0 ? draft.length + index : index);
  },
  push(this: Drafted, ...items: unknown[]): number {
    const draft = this[statePart];
    for (const item of items) draft.write(draft.length, item);
    return draft.length;
  },
  shift(this: Drafted): unknown {
    return this.splice(0, 1)[0];
  },
  slice(this: Drafted, from: unknown, to: unknown = Infinity): unknown[] {
    const draft = this[statePart];
    return draft.slice(boundOf(from, draft.length), boundOf(to, draft.length));
  },
  splice(this: Drafted, ...given: unknown[]): unknown[] {
    const draft = this[statePart];
    const from = boundOf(given[0], draft.length);
    const count = given.length === 1 ? Infinity : Math.max(0, integerOf(given[1]));
    return draft.splice(from, Math.min(count, draft.length - from), given.slice(2));
  },
  [Symbol.iterator](this: Drafted): Iterator<unknown> {
    const draft = this[statePart];
    let index = 0;
    return new DraftCursor(() => (index < draft.length ? draft.item(index++) : exhausted));
  },
};
