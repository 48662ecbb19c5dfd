/**
 * The draft (draft.ts) or read-only view (views.ts) of a Map or a Set.
 *
 * It has the entries of its first stored value that were not removed, and then those that were added. Storing it
 * changes neither, so an iterator sees additions and removals exactly as that of a real Map does.
 */
import { statePart } from '../../../../kernel/values/rich-values.ts';
import { DraftCursor, exhausted } from './cursor.ts';
import { ValueDraft, addInspectHook, type DraftAccess, type SlotChanges } from './draft.ts';
import {
  checkTableKey,
  editedTable,
  keyAt,
  kindOf,
  nextEntry,
  findKeyPosition,
  countTableEntries,
  makeStoredTable,
  tableValueAt,
  type StoredTable,
  type TableKind,
} from './stored-tables.ts';

const targets: Readonly<Record<TableKind, object>> = {
  Map: addInspectHook(Object.create(Map.prototype), (proxy: Map<unknown, unknown>) => new Map(proxy)),
  Set: addInspectHook(Object.create(Set.prototype), (proxy: Set<unknown>) => new Set(proxy)),
};

export class TableDraft extends ValueDraft<unknown, StoredTable> implements ProxyHandler<object> {
  readonly proxy: object;
  private readonly kind: TableKind;
  private base: StoredTable;
  /** All entries of `base` before this position are removed, as they are when a Map serves as a queue. */
  private firstPosition = 0;
  private removed: Set<unknown> | undefined;
  private added: Set<unknown> | undefined;
  private removedSinceStored: Set<unknown> | undefined;

  constructor(access: DraftAccess, stored: StoredTable) {
    super(access, stored);
    this.base = stored;
    this.kind = kindOf(stored);
    this.proxy = new Proxy(targets[this.kind], this);
  }

  protected commitChanges(changes: SlotChanges<unknown>): StoredTable {
    const removed = this.removedSinceStored;
    this.removedSinceStored = undefined;
    return changes.length === 0 && removed === undefined
      ? this.lastStored
      : editedTable(this.lastStored, removed, changes);
  }

  private positionInBase(key: unknown): number {
    return this.removed?.has(key) ? -1 : findKeyPosition(this.base, key);
  }

  hasKey(key: unknown): boolean {
    return this.slotValues?.has(key) || this.positionInBase(key) >= 0;
  }

  read(key: unknown, knownPosition?: number): unknown {
    if (this.kind === 'Set') return key;
    if (this.slotValues?.has(key)) return this.readSlotValue(key);
    const position = knownPosition ?? this.positionInBase(key);
    return position < 0 ? undefined : this.readStored(key, tableValueAt(this.base, position));
  }

  write(given: unknown, value: unknown): void {
    this.change();
    const key = checkTableKey(given);
    if (!this.hasKey(key)) (this.added ??= new Set()).add(key);
    this.assign(key, value);
  }

  remove(key: unknown): boolean {
    this.change();
    if (!this.hasKey(key)) return false;
    if (!this.added?.delete(key)) (this.removed ??= new Set()).add(key);
    (this.removedSinceStored ??= new Set()).add(key);
    this.forget(key);
    return true;
  }

  clear(): void {
    this.change();
    for (const key of this.slotValues?.keys() ?? []) this.forget(key);
    this.base = this.lastStored = makeStoredTable(this.kind, []);
    this.removed = this.removedSinceStored = undefined;
    this.added?.clear();
  }

  /** Iterates over what `itemOf` makes of each key, and of its position in `base` if it has one. */
  cursor(itemOf: (key: unknown, position?: number) => unknown): DraftCursor {
    let from = this.firstPosition;
    let addedKeys: Iterator<unknown> | undefined;
    return new DraftCursor(() => {
      for (let position = nextEntry(this.base, from); position >= 0; position = nextEntry(this.base, from)) {
        const key = keyAt(this.base, position);
        const isFirst = from === this.firstPosition;
        from = position + 1;
        if (!this.removed?.has(key)) return itemOf(key, position);
        if (isFirst) this.firstPosition = from;
      }
      const next = (addedKeys ??= this.added?.values())?.next();
      return next === undefined || next.done ? exhausted : itemOf(next.value);
    });
  }

  get(_target: object, key: string | symbol): unknown {
    if (key === statePart) return this;
    if (key === 'size') return countTableEntries(this.base) - (this.removed?.size ?? 0) + (this.added?.size ?? 0);
    return Reflect.get(this.kind === 'Map' ? mapMethods : setMethods, key);
  }

  set(_target: object, key: string | symbol): never {
    throw new Error(`a ${this.kind} has no field "${String(key)}": use its methods, on node.draft`);
  }

  deleteProperty(target: object, key: string | symbol): never {
    return this.set(target, key);
  }

  ownKeys(): string[] {
    return [];
  }
}

type Drafted = Iterable<unknown> & { readonly [statePart]: TableDraft };

const sharedMethods = {
  has(this: Drafted, key: unknown): boolean {
    return this[statePart].hasKey(key);
  },
  delete(this: Drafted, key: unknown): boolean {
    return this[statePart].remove(key);
  },
  clear(this: Drafted): void {
    this[statePart].clear();
  },
  keys(this: Drafted): DraftCursor {
    return this[statePart].cursor((key) => key);
  },
  values(this: Drafted): DraftCursor {
    const draft = this[statePart];
    return draft.cursor((key, position) => draft.read(key, position));
  },
  entries(this: Drafted): DraftCursor {
    const draft = this[statePart];
    return draft.cursor((key, position) => [key, draft.read(key, position)]);
  },
  forEach(this: Drafted, visit: (value: unknown, key: unknown, table: unknown) => void, receiver?: unknown): void {
    const draft = this[statePart];
    for (const key of draft.cursor((next) => next)) visit.call(receiver, draft.read(key), key, this);
  },
};

const mapMethods = {
  __proto__: Map.prototype,
  ...sharedMethods,
  [Symbol.iterator]: sharedMethods.entries,
  get(this: Drafted, key: unknown): unknown {
    return this[statePart].read(key);
  },
  set(this: Drafted, key: unknown, value: unknown): Drafted {
    this[statePart].write(key, value);
    return this;
  },
  getOrInsert(this: Map<unknown, unknown>, key: unknown, value: unknown): unknown {
    if (!this.has(key)) this.set(key, value);
    return this.get(key);
  },
  getOrInsertComputed(this: Map<unknown, unknown>, key: unknown, make: (key: unknown) => unknown): unknown {
    if (!this.has(key)) this.set(key, make(key));
    return this.get(key);
  },
};

/** These two are written with the other methods, so they serve any Map. */
export const insertingMethods = {
  getOrInsert: mapMethods.getOrInsert,
  getOrInsertComputed: mapMethods.getOrInsertComputed,
};

/** The engine's own methods need a real Set, so they get a copy. */
const algebra = [
  'union',
  'intersection',
  'difference',
  'symmetricDifference',
  'isSubsetOf',
  'isSupersetOf',
  'isDisjointFrom',
]
  .filter((name) => name in Set.prototype)
  .map((name) => [
    name,
    function onCopy(this: Drafted, other: unknown): unknown {
      return Reflect.apply(Reflect.get(Set.prototype, name), new Set(this), [other]);
    },
  ]);

const setMethods: object = {
  __proto__: Set.prototype,
  ...sharedMethods,
  ...Object.fromEntries(algebra),
  [Symbol.iterator]: sharedMethods.keys,
  add(this: Drafted, item: unknown): Drafted {
    this[statePart].write(item, null);
    return this;
  },
};
