/**
 * Makes the read-only values that a handler finds in `node.state`.
 *
 * A snapshot *stores* state as plain data, in which a Map, for example, is a tagged object
 * (kernel/values/rich-values.ts). The
 * *view* of a stored value is what the handler sees of it:
 *
 * - A Map, a Set or a long array is a proxy, so a step pays only for what it reads.
 * - A typed array cannot be frozen, so each step borrows a copy (loans.ts). All other views are *shared* by steps.
 * - An object or a short array is frozen in place. It is copied only if the view of a part differs from that part.
 */
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import { isList } from '../../../../kernel/collections/sparse-tree.ts';
import { fromPlain, isRecord, statePart, type StatePart } from '../../../../kernel/values/rich-values.ts';
import { ArrayDraft } from './array-draft.ts';
import type { DraftAccess } from './draft.ts';
import { isStoredTypedArray, openedLeaf, type Loans } from './loans.ts';
import { unescapeFields } from './object-draft.ts';
import { flatItemsMax, isStoredList } from './stored-lists.ts';
import { isStoredTable } from './stored-tables.ts';
import { TableDraft } from './table-draft.ts';
import { cacheView, findCachedView } from './view-cache.ts';

/** A draft without a scope refuses changes, and so serves as a view. */
const readOnly: DraftAccess = { scope: undefined, open: viewOf };

let currentStep: { readonly loans: Loans } | undefined;

/** Names the step that borrows the typed arrays of all views. Outside of a step, each read gets a new copy. */
export function lendTo(step: typeof currentStep): void {
  currentStep = step;
}

/** A whole state with its view. */
export interface ViewedState {
  readonly state: ValueMap;
  readonly view: object;
  /** The arrays, objects and nulls in the state's fields, and the view of each. */
  readonly parts: readonly Value[];
  readonly partViews: readonly unknown[];
}

/** Makes the view of a whole state. An `earlier` one saves looking up the parts that are unchanged. */
export function viewState(state: ValueMap, earlier: ViewedState | undefined): ViewedState {
  if (earlier?.state === state) return earlier;

  const fields = unescapeFields(state);
  const view: Record<string, unknown> = { ...fields };
  const parts: Value[] = [];
  const partViews: unknown[] = [];

  for (const key in fields) {
    const part = fields[key];
    if (typeof part !== 'object') continue;

    const partView = part === null ? null : viewOfPart(part, parts.length, earlier);

    // A typed array has no shared view. The next state will find only the parts before it.
    const isTypedArray = partView === undefined;
    if (isTypedArray) return { state, view: freezeWithViews(state, fields, Object.keys(fields)), parts, partViews };
    if (partView !== part) view[key] = partView;
    parts.push(part);
    partViews.push(partView);
  }
  return { state, view: Object.freeze(view), parts, partViews };
}

/** The shared view of a state's part with this index, taken from the earlier state if the part is unchanged. */
function viewOfPart(part: Value & object, index: number, earlier: ViewedState | undefined): unknown {
  const earlierPart = earlier?.parts[index];
  const earlierView = earlier?.partViews[index];
  if (part === earlierPart) return earlierView;

  const wasOwnView = earlierPart === earlierView;
  return sharedViewOf(part, wasOwnView ? earlierPart : undefined);
}

function viewOf(stored: Value): unknown {
  if (typeof stored !== 'object' || stored === null) return stored;
  return sharedViewOf(stored) ?? borrowTypedArray(stored);
}

function borrowTypedArray(stored: Value): unknown {
  return currentStep === undefined ? openedLeaf(stored) : currentStep.loans.lend(stored);
}

/**
 * The view that all steps share, which is made at its first use; undefined for a typed array.
 * `predecessor` is a value that is its own view, and may have the same items.
 */
function sharedViewOf(stored: Value & object, predecessor?: Value): unknown {
  const cached = findCachedView(stored);
  if (cached !== undefined) return cached;
  if (isStoredTypedArray(stored)) return undefined;

  const view = holdsOnlyOwnViews(stored, predecessor) ? Object.freeze(stored) : createView(stored);
  cacheView(stored, view);
  return view;
}

/** Whether a value is an untagged object or a short array, each of whose parts is its own view. Most values are. */
function holdsOnlyOwnViews(stored: Value, predecessor: Value | undefined): boolean {
  if (isList(stored)) {
    if (stored.length > flatItemsMax) return false;
    const known = isList(predecessor) ? predecessor : [];
    for (let index = 0; index < stored.length; index += 1) {
      const item = stored[index]!;
      if ((index >= known.length || item !== known[index]) && !isItsOwnView(item)) return false;
    }
    return true;
  }
  if (!isRecord(stored) || stored['$rich'] !== undefined) return false;
  for (const key in stored) if (!isItsOwnView(stored[key]!)) return false;
  return true;
}

const isItsOwnView = (part: Value): boolean => typeof part !== 'object' || part === null || sharedViewOf(part) === part;

function createView(stored: Value & object): unknown {
  if (isList(stored) && stored.length <= flatItemsMax) return freezeWithViews(stored, stored, stored.keys());
  if (isStoredList(stored)) return new ArrayDraft(readOnly, stored).proxy;
  if (isStoredTable(stored)) return new TableDraft(readOnly, stored).proxy;
  if (!isRecord(stored) || stored['$rich'] === 'BigInt') return fromPlain(stored);

  const fields = unescapeFields(stored);
  return freezeWithViews(stored, fields, Object.keys(fields));
}

/**
 * Makes a frozen array or object that holds the view of each part.
 * `parts` is `stored` itself, or the new object that `unescapeFields` has made of an escaped one.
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
