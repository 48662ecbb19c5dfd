/** Remembers the view (views.ts) of each stored value. Stored values never change, so all steps share their views. */
import type { Value } from '../../../../kernel/codec.ts';
import { Adopting } from '../../../../kernel/values/late-fields.ts';

/** Values that serve as their own views. */
const ownViews = new WeakSet<object>();
/** The views of values that are frozen, and so take no further field. */
const viewsOfFrozen = new WeakMap<object, unknown>();

/**
 * Keeps a view in a private field of its value. A view refers to its value, so in a WeakMap both would stay until a
 * full garbage collection.
 */
class ViewField extends Adopting {
  #view: unknown;

  static write(stored: object, view: unknown): void {
    // The constructor of `Adopting` returns its argument, so `stored` itself gets the field.
    new ViewField(stored).#view = view;
  }

  static read(stored: object): unknown {
    return #view in stored ? stored.#view : undefined;
  }
}

/** Caches the view of a value that has none yet. */
export function cacheView(stored: object, view: unknown): void {
  if (view === stored) ownViews.add(stored);
  else if (Object.isExtensible(stored)) ViewField.write(stored, view);
  else viewsOfFrozen.set(stored, view);
}

/** The view that `cacheView` was given, or undefined. */
export function findCachedView(stored: object): unknown {
  if (ownViews.has(stored)) return stored;
  return ViewField.read(stored) ?? viewsOfFrozen.get(stored);
}

/** Whether an object is known to be plain, frozen in depth and free of bytes. */
export function isOwnView(value: object): value is object & Value {
  return ownViews.has(value);
}
