/**
 * The draft of a role's whole state, for one step. It opens stored values as drafts (draft.ts), and *stores* a
 * handler's values: it converts them to the plain form of a snapshot. To *place* an object is to remember its stored
 * form, so that a second reference to that object in the state is noticed (aliases.ts).
 */
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import { isList } from '../../../../kernel/collections/sparse-tree.ts';
import { isObject, warnOnce } from '../../../../kernel/user-code/user-calls.ts';
import { holdsRich, describeNotPlain } from '../../../../kernel/values/plain-values.ts';
import { freezeRich } from '../../../../kernel/values/read-only.ts';
import {
  checkDepth,
  escaped,
  isPlainMap,
  isRecord,
  isSet,
  isTypedArray,
  statePartOf,
  toPlain,
} from '../../../../kernel/values/rich-values.ts';
import { unknownName } from '../mistakes.ts';
import { isAliased, noteShared, warnOfSplit } from './aliases.ts';
import { ArrayDraft } from './array-draft.ts';
import { ValueDraft, findValueDraft, type DraftAccess, type Scope } from './draft.ts';
import { openedLeaf, storedTypedArray, type Loans } from './loans.ts';
import { endMirror, startMirror, type RealTable } from './mirrors.ts';
import { checkFieldName, isScalar, ObjectDraft } from './object-draft.ts';
import { isSameValue } from './same-value.ts';
import { flatItemsMax, isStoredList, makeStoredList } from './stored-lists.ts';
import { checkTableKey, isStoredTable, makeStoredTable } from './stored-tables.ts';
import { TableDraft } from './table-draft.ts';
import { isOwnView } from './view-cache.ts';

/** What a draft needs of its step. */
export interface DraftStep {
  /** `the role "NAME"`. */
  readonly owner: string;
  readonly loans: Loans;
}

/** A step gets advice once it has converted this many parts, in at least this many reads of `node.state`. */
const partsBeforeAdvice = 2_000_000;
const readsBeforeAdvice = 16;
/** The bytes that take about as long to copy and compare as one part takes to convert. */
const bytesPerPart = 256;

/** The state has the fields that the role declares, and no others. */
class RootDraft extends ObjectDraft {
  owner = '';

  override set(target: object, key: string | symbol, value: unknown): boolean {
    if (!this.has(target, key)) throw unknownName(`the state of ${this.owner} has no field`, key, this.ownKeys());
    return super.set(target, key, value);
  }

  /**
   * Repeats the parent's spread on purpose. V8 keeps type feedback for each spread, and copies several times faster at
   * one that has met few shapes and no frozen object.
   */
  protected override copyFields(fields: ValueMap): Record<string, Value> {
    return fields === this.storedAtOpen && Object.isFrozen(fields) ? super.copyFields(fields) : { ...fields };
  }

  override deleteProperty(_target: object, key: string | symbol): never {
    throw new Error(`the field "${String(key)}" of the state cannot be deleted: set it to null`);
  }
}

export class StateDraft implements Scope, DraftAccess {
  readonly scope: Scope = this;
  readonly root: RootDraft;
  isOpen = true;
  mutablesSeen = 0;
  readonly #step: DraftStep;
  #reads = 0;
  #partsStored = 0;
  #mirrors: Map<RealTable, TableDraft> | undefined;
  /** At the end of the step, the stored form of each mutable object, to find those that have two places. */
  #placed: Map<object, Value> | undefined;
  /** Like `#placed`, but for read-only objects, and kept throughout the step. */
  #placedReadOnly: Map<object, Value> | undefined;
  #changedShared: Map<Value, string> | undefined;

  constructor(step: DraftStep, state: ValueMap) {
    this.#step = step;
    this.root = new RootDraft(this, state);
    this.root.owner = step.owner;
  }

  /** The state as it is now. */
  snapshot(): ValueMap {
    this.#reads += 1;
    if (this.#partsStored > partsBeforeAdvice && this.#reads > readsBeforeAdvice) {
      this.#partsStored = 0;
      warnOnce(
        `${this.#step.owner} reads node.state in a long loop, and each read copies the new objects of node.draft again: ` +
          'read node.draft in that loop',
      );
    }
    return this.root.stored();
  }

  /** Ends the draft, and returns the state after the step. */
  close(): ValueMap {
    this.isOpen = false;
    this.#mirrors?.forEach((_, table) => endMirror(table));
    const state = this.root.stored();
    if (this.#changedShared !== undefined) warnOfSplit(this.#step.owner, state, this.#changedShared);
    return state;
  }

  /** Assigns a field for `node.set`, which freezes what it is given. A value with drafts in it stays as it is. */
  setField(field: string, value: unknown): void {
    if (!this.#holdsDraft(value, field, 0)) freezeRich(value, (array) => this.#step.loans.take(array));
    this.root.set(this.root.proxy, field, value);
  }

  #holdsDraft(value: unknown, field: string, depth: number): boolean {
    if (isScalar(value) || typeof value === 'bigint' || isTypedArray(value)) return false;
    if (!isContainer(value)) throw new Error(describeNotPlain(field, value));
    if (statePartOf(value) !== undefined) return findValueDraft(value)?.access === this;
    if (Object.isFrozen(value)) return false;
    checkDepth(depth);
    if (isRecord(value)) return Object.keys(value).some((key) => this.#holdsDraft(value[key], key, depth + 1));
    return [...value.values()].some((part) => this.#holdsDraft(part, field, depth + 1));
  }

  open(stored: Value): unknown {
    if (isRecord(stored) && (stored['$rich'] ?? 'Object') === 'Object') return new ObjectDraft(this, stored).proxy;
    if (isStoredList(stored)) return new ArrayDraft(this, stored).proxy;
    return isStoredTable(stored) ? new TableDraft(this, stored).proxy : openedLeaf(stored);
  }

  noteRelianceOnIdentity(stored: Value, draft: ValueDraft): void {
    // The second place of a value that this step has assigned may show only at its end.
    if (draft.origin !== undefined || isAliased(stored)) {
      (this.#changedShared ??= new Map()).set(stored, draft.fieldAt());
    }
  }

  isUnchanged(value: unknown, stored: Value): boolean {
    // At the end of the step `store` has to see each object, to find those that have two places.
    if (!this.isOpen && !(value instanceof Uint8Array)) return false;
    this.mutablesSeen += 1;
    return this.#matches(value, stored);
  }

  /** Covers the frequent values, and answers false for the others. */
  #matches(value: unknown, stored: Value | undefined): boolean {
    this.#partsStored += 1;
    if (!isObject(value)) return Object.is(value, stored);
    if (value === stored) return true;
    if (typeof stored !== 'object' || stored === null) return false;
    const part = statePartOf(value);
    if (part !== undefined) return part.stored() === stored;
    if (value instanceof Uint8Array) {
      if (this.#step.loans.sourceOf(value) === stored) return true;
      this.#partsStored += Math.floor(value.length / bytesPerPart);
      return isSameValue(value, stored);
    }
    if (isList(stored)) {
      if (!Array.isArray(value) || value.length !== stored.length) return false;
      for (let index = 0; index < stored.length; index += 1) {
        if (!this.#matches(value[index], stored[index])) return false;
      }
      return true;
    }
    if (!isRecord(stored)) return false;
    const tag = stored['$rich'];
    if (tag === undefined) return isRecord(value) && this.#matchesFields(value, stored);
    if (tag === 'Map') return isPlainMap(value) && this.#matchesEntries(value, stored['entries']);
    return tag === 'Set' && isSet(value) && this.#matches([...value], stored['items']);
  }

  #matchesFields(value: Readonly<Record<string, unknown>>, stored: ValueMap): boolean {
    const storedKeys = Object.keys(stored);
    let index = 0;
    for (const key in value) if (key !== storedKeys[index++] || !this.#matches(value[key], stored[key])) return false;
    return index === storedKeys.length;
  }

  #matchesEntries(map: ReadonlyMap<unknown, unknown>, entries: Value | undefined): boolean {
    if (!isList(entries) || entries.length !== map.size) return false;
    let index = 0;
    for (const pair of map) {
      const entry = entries[index++];
      if (!isList(entry) || !this.#matches(pair[0], entry[0]) || !this.#matches(pair[1], entry[1])) return false;
    }
    return true;
  }

  storeIfReadOnly(value: object, field: string): Value | undefined {
    const part = statePartOf(value);
    if (part !== undefined) return part instanceof ValueDraft && part.access === this ? undefined : part.stored();
    if (ArrayBuffer.isView(value)) return this.#step.loans.sourceOf(value);
    if (!Object.isFrozen(value)) return undefined;
    const seenBefore = this.mutablesSeen;
    const stored = this.store(value, field);
    return this.mutablesSeen === seenBefore ? stored : undefined;
  }

  /** `isInFrozen` says that the value's holder is frozen, as a message is. Its typed arrays count as read-only too. */
  store(value: unknown, field: string, depth = 0, isInFrozen = false): Value {
    this.#partsStored += 1;
    if (isScalar(value)) return value;
    if (typeof value === 'bigint') return toPlain(value);
    if (isTypedArray(value)) return this.#storeTypedArray(value, isInFrozen);
    const part = isObject(value) ? statePartOf(value) : undefined;
    if (part instanceof ValueDraft && part.access === this) return this.#storeMoved(part);
    if (part !== undefined) return part.stored();
    if (!isContainer(value)) throw new Error(describeNotPlain(field, value));
    checkDepth(depth);
    // `Object.freeze` alone does not stop the methods of a Map or Set.
    const isImmutable = isPlainMap(value) || isSet(value) ? holdsRich(value) : Object.isFrozen(value);
    if (isImmutable) {
      return isInFrozen ? this.#storeFrozen(value, field, depth) : this.#placeFrozen(value, field, depth);
    }
    this.mutablesSeen += 1;
    return this.#placedBefore(value) ?? this.#place(value, this.#storeParts(value, field, depth + 1, false));
  }

  #storeFrozen(value: Container, field: string, depth: number): Value {
    return isStoredAsItIs(value, depth) ? value : this.#storeParts(value, field, depth + 1, true);
  }

  #placeFrozen(value: Container, field: string, depth: number): Value {
    const known = this.#placedReadOnly?.get(value);
    if (known !== undefined) {
      noteShared(known);
      return known;
    }
    // A part of `node.state` is meant as a copy.
    if (isOwnView(value)) return value;
    const seenBefore = this.mutablesSeen;
    const stored = this.#storeFrozen(value, field, depth);
    if (this.mutablesSeen === seenBefore) (this.#placedReadOnly ??= new Map()).set(value, stored);
    return stored;
  }

  #storeTypedArray(array: ArrayBufferView, isInFrozen: boolean): Value {
    const source = this.#step.loans.sourceOf(array);
    if (source !== undefined) return source;
    if (!isInFrozen) this.mutablesSeen += 1;
    this.#partsStored += Math.floor(array.byteLength / bytesPerPart);
    return storedTypedArray(array);
  }

  /** Stores a draft that was assigned to another slot. It reports no changes to that slot, so it counts as mutable. */
  #storeMoved(draft: ValueDraft): Value {
    this.mutablesSeen += 1;
    const stored = this.#placedBefore(draft) ?? this.#place(draft, draft.stored());
    if (!this.isOpen && draft.isInPlace) noteShared(stored);
    return stored;
  }

  #placedBefore(value: object): Value | undefined {
    const stored = this.#placed?.get(value);
    if (stored !== undefined) noteShared(stored);
    return stored;
  }

  #place(value: object, stored: Value): Value {
    if (!this.isOpen) (this.#placed ??= new Map()).set(value, stored);
    return stored;
  }

  #storeParts(value: Container, field: string, depth: number, isFrozen: boolean): Value {
    if (Array.isArray(value)) return makeStoredList([...value].map((item) => this.store(item, field, depth, isFrozen)));
    if (isRecord(value)) {
      const fields: Record<string, Value> = {};
      for (const key of Object.keys(value)) {
        checkFieldName(key);
        fields[key] = this.store(value[key], key, depth, isFrozen);
      }
      return escaped(fields);
    }
    const mirror = isFrozen ? undefined : this.#mirrorOf(value);
    if (mirror !== undefined) return mirror.stored();
    const kind = isPlainMap(value) ? 'Map' : 'Set';
    const entries: Value[][] = [];
    value.forEach((item, key) => {
      entries.push([toPlain(checkTableKey(key)), kind === 'Map' ? this.store(item, field, depth, isFrozen) : null]);
    });
    return makeStoredTable(kind, entries);
  }

  #mirrorOf(table: RealTable): TableDraft | undefined {
    const isWorthIt = this.isOpen && this.#reads > 1 && table.size > flatItemsMax && Object.isExtensible(table);
    if (isWorthIt && !this.#mirrors?.has(table)) (this.#mirrors ??= new Map()).set(table, startMirror(this, table));
    return this.#mirrors?.get(table);
  }
}

/** Whether a value is plain, frozen in depth and without bytes or long arrays, as most parts of messages are. */
function isStoredAsItIs(value: unknown, depth: number): value is Value {
  if (!isObject(value)) return isScalar(value);
  if (isOwnView(value)) return true;
  if (statePartOf(value) !== undefined || !Object.isFrozen(value)) return false;
  checkDepth(depth);
  if (Array.isArray(value)) {
    if (value.length > flatItemsMax) return false;
    for (let index = 0; index < value.length; index += 1) if (!isStoredAsItIs(value[index], depth + 1)) return false;
    return true;
  }
  if (!isRecord(value) || value['$rich'] !== undefined) return false;
  for (const key in value) if (!isStoredAsItIs(value[key], depth + 1)) return false;
  return true;
}

type Container = unknown[] | Readonly<Record<string, unknown>> | RealTable;

const isContainer = (value: unknown): value is Container =>
  Array.isArray(value) || isRecord(value) || isPlainMap(value) || isSet(value);
