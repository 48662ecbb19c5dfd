/**
 * What the drafts of objects, arrays, Maps and Sets share.
 *
 * A draft is the handler of a copy-on-write proxy, as in Immer. It reads from a *stored* value (views.ts), which never
 * changes. To *open* a part of that value is to make a draft of the part. A draft holds what the step has assigned or
 * opened, and `stored()` folds that into a new value, at a cost that follows the changes and not the size. A *slot* is
 * a field, a position or a key.
 *
 * An object that a handler assigns stays that very object, as in plain JavaScript. Nothing reports a change to it, so
 * its slot stays pending, and each `stored` looks at it again.
 */
import type { Value } from '../../../../kernel/codec.ts';
import { isObject } from '../../../../kernel/user-code/user-calls.ts';
import { checkDepth, statePartOf, type StatePart } from '../../../../kernel/values/rich-values.ts';
import { isSameValue } from './same-value.ts';

/** What the drafts of one step share. Read-only views are drafts without a scope. */
export interface Scope {
  readonly isOpen: boolean;
  /**
   * Rises when `store` or `isUnchanged` meets a value that could change unnoticed. That value's slot must then stay
   * pending.
   */
  readonly mutablesSeen: number;
  /** The stored form of a handler's value. `field` names it in errors. */
  store(value: unknown, field: string): Value;
  /** True only if a mutable value still has this stored form. It is quicker than `store`. */
  isUnchanged(value: unknown, stored: Value): boolean;
  /** The stored form of a value that is read-only in depth; undefined for any other value. */
  storeIfReadOnly(value: object, field: string): Value | undefined;
  /** Notes that a handler changes or looks for an object, to warn if the state holds that object twice (aliases.ts). */
  noteRelianceOnIdentity(stored: Value, draft: ValueDraft): void;
}

/** How a draft treats its parts. */
export interface DraftAccess {
  readonly scope: Scope | undefined;
  /** What a handler gets for a stored value. */
  open(stored: Value): unknown;
}

export type SlotChanges<Slot> = (readonly [Slot, Value])[];

export function findValueDraft(value: unknown): ValueDraft | undefined {
  const part = isObject(value) ? statePartOf(value) : undefined;
  return part instanceof ValueDraft ? part : undefined;
}

/** Gives the target of proxies a form for `console.log`, which calls no trap. */
export function addInspectHook<Target extends object>(target: Target, copyOf: (proxy: never) => unknown): Target {
  return Object.defineProperty(target, Symbol.for('nodejs.util.inspect.custom'), {
    configurable: true,
    value(this: never): unknown {
      return statePartOf(this) === undefined ? this : copyOf(this);
    },
  });
}

export abstract class ValueDraft<Slot = unknown, Stored extends Value = Value> implements StatePart {
  abstract readonly proxy: object;
  /** The read-only value of which this draft is a copy, if such a value was assigned. */
  origin: object | undefined;
  readonly access: DraftAccess;
  /** The stored value from which this draft was opened. */
  readonly storedAtOpen: Stored;
  /** The result of the last `stored`. */
  protected lastStored: Stored;
  /** For each slot, the value that was assigned to it or opened from it. */
  protected slotValues: Map<Slot, unknown> | undefined;
  /** The slots that may differ from `lastStored`, with their stored form if no change is known since. */
  private pending: Map<Slot, Value | undefined> | undefined;
  private parent: ValueDraft | undefined;
  private slot: unknown;
  /** The part that was opened last. Comparing with its proxy is quicker than `findValueDraft`, which goes through a trap. */
  private lastChild: ValueDraft | undefined;
  private isDirty = false;
  private isStoring = false;

  constructor(access: DraftAccess, stored: Stored) {
    this.access = access;
    this.storedAtOpen = this.lastStored = stored;
  }

  /**
   * Returns the next `lastStored`: it has these changes of slots, and the other changes that the subclass has noted.
   */
  protected abstract commitChanges(changes: SlotChanges<Slot>): Stored;
  abstract set(target: object, key: string | symbol, value: unknown): boolean;

  /** The nearest field that leads here, for messages. */
  fieldAt(_slot?: Slot): string {
    return this.parent?.fieldAt(this.slot) ?? 'state';
  }

  /** Whether the slot from which this draft was opened still holds it. */
  get isInPlace(): boolean {
    return (
      this.parent === undefined || (this.parent.slotValues?.get(this.slot) === this.proxy && this.parent.isInPlace)
    );
  }

  stored(): Stored {
    if (!this.isDirty) return this.lastStored;
    if (this.isStoring) checkDepth(Infinity);
    this.isStoring = true;
    const changes: SlotChanges<Slot> = [];
    this.pending?.forEach((before, slot) => {
      const stored = this.storeSlot(slot, before);
      if (stored !== before) changes.push([slot, stored]);
    });
    this.lastStored = this.commitChanges(changes);
    this.isDirty = this.pending !== undefined && this.pending.size > 0;
    this.isStoring = false;
    return this.lastStored;
  }

  /** Returns `before` itself if the slot has not changed. */
  private storeSlot(slot: Slot, before: Value | undefined): Value {
    const scope = this.access.scope!;
    const value = this.slotValues!.get(slot);
    const child = value === this.lastChild?.proxy ? this.lastChild : findValueDraft(value);
    const isOwnChild = child !== undefined && child.parent === this && child.slot === slot;
    const seenBefore = scope.mutablesSeen;
    if (!isOwnChild && before !== undefined && scope.isUnchanged(value, before)) return before;
    let stored = isOwnChild ? child.stored() : scope.store(value, this.fieldAt(slot));
    // At the end of the step, an object with two places keeps one stored form for both (aliases.ts).
    const mayReuse = child === undefined && (scope.isOpen || ArrayBuffer.isView(value));
    if (mayReuse && before !== undefined && isSameValue(before, stored)) stored = before;
    if (before !== undefined && stored !== before && ArrayBuffer.isView(value)) this.reportChange(scope);
    if (scope.mutablesSeen === seenBefore) this.pending!.delete(slot);
    else this.pending!.set(slot, stored);
    return stored;
  }

  /** Reads a slot of `slotValues`. A read-only value, such as a part of a message, is replaced by a draft of it. */
  protected readSlotValue(slot: Slot): unknown {
    const value = this.slotValues!.get(slot);
    if (!isObject(value) || value === this.lastChild?.proxy) return value;
    const stored = this.access.scope!.storeIfReadOnly(value, this.fieldAt(slot));
    return stored === undefined ? value : this.readStored(slot, stored, value);
  }

  protected readStored(slot: Slot, stored: Value, origin?: object): unknown {
    if (typeof stored !== 'object' || stored === null) return stored;
    const value = this.access.open(stored);
    if (this.access.scope === undefined) return value;
    (this.slotValues ??= new Map()).set(slot, value);
    const child = findValueDraft(value);
    if (child !== undefined) {
      this.lastChild = child;
      child.parent = this;
      child.slot = slot;
      child.origin = origin;
    } else if (ArrayBuffer.isView(value) && !this.pending?.has(slot)) {
      this.watch(slot, stored);
    }
    return value;
  }

  /** Must be called before every change. */
  protected change(): void {
    const { scope } = this.access;
    if (scope === undefined) throw new TypeError('this part of node.state is read-only');
    if (!scope.isOpen) throw new Error('a draft lasts for one step: read node.draft again in each handler');
    this.reportChange(scope);
    this.markDirty();
  }

  /** Reports this draft and its ancestors as changed, because the state may hold any of them twice (aliases.ts). */
  private reportChange(scope: Scope): void {
    if (this.parent === undefined) return;
    scope.noteRelianceOnIdentity(this.storedAtOpen, this);
    this.parent.reportChange(scope);
  }

  /** Whether the value of a slot of `slotValues` had this stored form when it was opened, or last stored. */
  protected wasStoredAs(slot: Slot, stored: unknown): boolean {
    const child = findValueDraft(this.slotValues?.get(slot));
    if (child === undefined) return this.pending?.get(slot) === stored;
    return child.storedAtOpen === stored || child.lastStored === stored;
  }

  protected assign(slot: Slot, value: unknown): void {
    (this.slotValues ??= new Map()).set(slot, value);
    this.watch(slot, undefined);
  }

  protected forget(slot: Slot): void {
    this.slotValues?.delete(slot);
    this.pending?.delete(slot);
  }

  private watch(slot: Slot, stored: Value | undefined): void {
    (this.pending ??= new Map()).set(slot, stored);
    this.markDirty();
  }

  private markDirty(): void {
    if (this.isDirty) return;
    this.isDirty = true;
    const { parent, slot } = this;
    if (parent?.slotValues?.get(slot) === this.proxy && !parent.pending?.has(slot)) parent.watch(slot, this.lastStored);
  }

  defineProperty(target: object, key: string | symbol, descriptor: PropertyDescriptor): boolean {
    if (!('value' in descriptor)) throw new Error('the state cannot hold a getter or a setter: assign a value');
    return this.set(target, key, descriptor.value);
  }

  preventExtensions(): never {
    throw new Error('a draft or a collection of the state cannot be frozen: what node.state gives never changes');
  }

  setPrototypeOf(): never {
    throw new Error('the state cannot hold an instance of a class: use plain objects');
  }
}
