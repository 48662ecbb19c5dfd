/** The draft of an object: a copy-on-write proxy, as draft.ts explains. */
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import { isList } from '../../../../kernel/collections/sparse-tree.ts';
import { escaped, statePart } from '../../../../kernel/values/rich-values.ts';
import { ValueDraft, addInspectHook, type DraftAccess, type SlotChanges } from './draft.ts';

/** The fields of a stored object, which is escaped if one of them looks like a tag. */
export function unescapeFields(stored: ValueMap): ValueMap {
  const entries = stored['$rich'] === undefined ? undefined : stored['entries'];
  return isList(entries) ? Object.fromEntries(entries.filter(isList)) : stored;
}

/** Whether a value is its own stored form. */
export const isScalar = (value: unknown): value is string | number | boolean | null =>
  typeof value === 'number' || typeof value === 'string' || typeof value === 'boolean' || value === null;

export const fieldDescriptorOf = (value: unknown): PropertyDescriptor => ({
  value,
  writable: true,
  enumerable: true,
  configurable: true,
});

/** The codec refuses this name, because an assignment to it changes the prototype. */
export function checkFieldName(name: string): void {
  if (name === '__proto__') throw new Error('an object cannot have the field "__proto__": use a Map for free keys');
}

const target = addInspectHook({}, (proxy: object) => ({ ...proxy }));

/** Stands in a field whose value is in `slotValues`. */
const placeholder: Value = {};

export class ObjectDraft extends ValueDraft<string, ValueMap> implements ProxyHandler<object> {
  readonly proxy: Record<string, unknown> = new Proxy(target, this);
  /** Scalars, which most steps change, are written here at once. */
  private fields: Record<string, Value>;
  private ownsFields = false;

  constructor(access: DraftAccess, stored: ValueMap) {
    super(access, stored);
    this.fields = unescapeFields(stored);
  }

  override fieldAt(slot?: string): string {
    return slot ?? super.fieldAt();
  }

  protected commitChanges(changes: SlotChanges<string>): ValueMap {
    for (const change of changes) this.ownFields()[change[0]] = change[1];
    if (!this.ownsFields) return this.lastStored;
    this.ownsFields = false;
    return escaped(this.fields);
  }

  protected copyFields(fields: ValueMap): Record<string, Value> {
    return { ...fields };
  }

  private ownFields(): Record<string, Value> {
    if (!this.ownsFields) this.fields = this.copyFields(this.fields);
    this.ownsFields = true;
    return this.fields;
  }

  get(_target: object, key: string | symbol): unknown {
    if (typeof key === 'symbol') return key === statePart ? this : undefined;
    const stored = this.fields[key];
    if (typeof stored !== 'object' || stored === null || stored === Object.prototype) return stored;
    return this.slotValues?.has(key) ? this.readSlotValue(key) : this.readStored(key, stored);
  }

  set(_target: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === 'symbol') throw new Error('a field of the state cannot be named by a symbol: use a string');
    checkFieldName(key);
    this.change();
    const fields = this.ownFields();
    if (isScalar(value)) {
      fields[key] = value;
      this.forget(key);
    } else {
      fields[key] = placeholder;
      this.assign(key, value);
    }
    return true;
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    if (typeof key === 'symbol') return true;
    this.change();
    this.forget(key);
    return delete this.ownFields()[key];
  }

  has(_target: object, key: string | symbol): boolean {
    return key in this.fields;
  }

  ownKeys(): string[] {
    return Object.keys(this.fields);
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    return Object.hasOwn(this.fields, key) ? fieldDescriptorOf(this.get(target, key)) : undefined;
  }
}
