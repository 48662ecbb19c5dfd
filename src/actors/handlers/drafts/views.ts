/**
 * Makes the read-only values that a handler finds in `node.state`.
 *
 * A snapshot *stores* state as plain data, in which a Map, for example, is a tagged object (kernel/rich-values.ts). The
 * *view* of a stored value is what the handler sees of it:
 *
 * - A Map, a Set or a long array is a proxy, so a step pays only for what it reads.
 * - A typed array cannot be frozen, so each step borrows a copy (loans.ts). All other views are *shared* by steps.
 * - An object or a short array is frozen in place. It is copied only if the view of a part differs from that part.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { fromPlain, isRecord, statePart, statePartOf, type StatePart } from '../../../kernel/rich-values.ts';
import { isList } from '../../../kernel/sparse-tree.ts';
import { ArrayDraft } from './array-draft.ts';
import type { Access } from './draft.ts';
import { isStoredTypedArray, openedLeaf, type Loans } from './loans.ts';
import { fieldsOf } from './object-draft.ts';
import { flatItemsMax, isStoredList } from './stored-lists.ts';
import { isStoredTable } from './stored-tables.ts';
import { TableDraft } from './table-draft.ts';
import { cacheView, findCachedView } from './view-cache.ts';

/** A draft without a scope refuses changes, and so serves as a view. */
const readOnly: Access = { scope: undefined, open: viewOf };

let currentStep: { readonly loans: Loans } | undefined;

/** Names the step that borrows the typed arrays of all views. Outside of a step, each read gets a new copy. */
export function lendTo(step: typeof currentStep): void {
  currentStep = step;
}

/** A whole state with its view. It seldom outlives its step, so it is not cached. */
export interface ViewedState {
  readonly state: ValueMap;
  readonly view: object;
}

/** Makes the view of a whole state. `earlier`, from the same step, saves looking up the fields that are unchanged. */
export function viewState(state: ValueMap, earlier: ViewedState | undefined): ViewedState {
  if (earlier?.state === state) return earlier;

  // A view that `freezeWithViews` has marked may have getters, and reading one would copy a typed array.
  const reusable = earlier !== undefined && statePartOf(earlier.view) === undefined ? earlier : undefined;
  const fields = fieldsOf(state);
  const view: Record<string, unknown> = { ...fields };

  for (const key in fields) {
    const part = fields[key];
    if (typeof part !== 'object' || part === null) continue;

    const partView: unknown = reusable?.state[key] === part ? Reflect.get(reusable.view, key) : sharedViewOf(part);
    const isTypedArray = partView === undefined;
    if (isTypedArray) return { state, view: freezeWithViews(state, fields, Object.keys(fields)) };
    view[key] = partView;
  }
  return { state, view: Object.freeze(view) };
}

function viewOf(stored: Value): unknown {
  if (typeof stored !== 'object' || stored === null) return stored;
  return sharedViewOf(stored) ?? borrowTypedArray(stored);
}

function borrowTypedArray(stored: Value): unknown {
  return currentStep === undefined ? openedLeaf(stored) : currentStep.loans.lend(stored);
}

/** The view that all steps share, which is made at its first use; undefined for a typed array. */
function sharedViewOf(stored: Value & object): unknown {
  const cached = findCachedView(stored);
  if (cached !== undefined) return cached;
  if (isStoredTypedArray(stored)) return undefined;

  const view = createView(stored);
  cacheView(stored, view);
  return view;
}

function createView(stored: Value & object): unknown {
  if (isList(stored) && stored.length <= flatItemsMax) return freezeWithViews(stored, stored, stored.keys());
  if (isStoredList(stored)) return new ArrayDraft(readOnly, stored).proxy;
  if (isStoredTable(stored)) return new TableDraft(readOnly, stored).proxy;
  if (!isRecord(stored) || stored['$rich'] === 'BigInt') return fromPlain(stored);

  const fields = fieldsOf(stored);
  return freezeWithViews(stored, fields, Object.keys(fields));
}

/**
 * Makes a frozen array or object that holds the view of each part.
 * `parts` is `stored` itself, or the new object that `fieldsOf` has made of an escaped one.
 */
function freezeWithViews<Key extends string | number>(
  stored: Value,
  parts: Readonly<Record<Key, Value>>,
  keys: Iterable<Key>,
): object {
  let copy: Record<Key, unknown> | undefined = Object.is(parts, stored) ? undefined : parts;

  for (const key of keys) {
    const part: Value = parts[key];
    if (typeof part !== 'object' || part === null) continue;

    const partView = sharedViewOf(part);
    if (partView === part) continue;

    copy ??= shallowCopyOf(parts);
    // A typed array is behind a getter, so that only a step that reads it pays for its copy.
    if (partView === undefined) Object.defineProperty(copy, key, { get: () => borrowTypedArray(part) });
    else copy[key] = partView;
  }
  if (copy === undefined) return Object.freeze(parts);

  // The mark leads back to `stored`. A view that a handler passes to `set` thereby keeps its identity, for `===`.
  Object.defineProperty(copy, statePart, { value: { stored: () => stored } satisfies StatePart });
  return Object.freeze(copy);
}

function shallowCopyOf<Parts extends object>(parts: Parts): Parts;
function shallowCopyOf(parts: object): object {
  return Array.isArray(parts) ? [...parts] : { ...parts };
}
