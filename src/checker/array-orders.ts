/** Undoes a `sort` or `reverse` of a state's arrays, so that the function which did it has worked on a copy. */
import { isObject } from '../kernel/user-code/user-calls.ts';

/** Arrays, each with the items that it had. */
export type ArrayOrders = ReadonlyMap<unknown[], readonly unknown[]>;

/** Records the present order of the items of every array that is reachable from a state. */
export function ordersIn(state: unknown): ArrayOrders {
  const orders = new Map<unknown[], unknown[]>();
  const parts = new Set([state]);
  for (const part of parts) {
    if (!isObject(part) || ArrayBuffer.isView(part)) continue;
    if (Array.isArray(part)) orders.set(part, [...part]);
    for (const inner of Object.values(part)) if (isObject(inner)) parts.add(inner);
  }
  return orders;
}

function isReordered(now: readonly unknown[], before: readonly unknown[]): boolean {
  if (now.length !== before.length || now.every((item, at) => item === before[at])) return false;
  const left = Map.groupBy(before, (item) => item);
  return now.every((item) => left.get(item)?.splice(-1).length === 1);
}

/** The value with copies of these arrays. Parts that hold none of them keep their identity. */
function detached<Given>(value: Given, arrays: ArrayOrders): Given;
function detached(value: unknown, arrays: ArrayOrders): unknown {
  if (!isObject(value) || ArrayBuffer.isView(value)) return value;
  if (value instanceof Map) return new Map(detached([...value], arrays));
  if (value instanceof Set) return new Set(detached([...value], arrays));
  const entries = Object.entries(value).map(([key, part]) => [key, detached(part, arrays)] as const);
  const isSame = entries.every(([key, part]) => part === value[key]);
  if (Array.isArray(value)) return isSame && !arrays.has(value) ? value : entries.map(([, part]) => part);
  return isSame ? value : Object.setPrototypeOf(Object.fromEntries(entries), Object.getPrototypeOf(value));
}

/** Puts reordered arrays back, and returns the function's answer with the order that the function gave them. */
export function restoreOrders<Answer>(orders: ArrayOrders, answer: Answer): Answer {
  const reordered = new Map([...orders].filter(([now, before]) => isReordered(now, before)));
  if (reordered.size === 0) return answer;
  const own = detached(answer, reordered);
  for (const [array, before] of reordered) Object.assign(array, before);
  return own;
}
