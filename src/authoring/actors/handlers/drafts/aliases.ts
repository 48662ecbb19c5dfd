/**
 * Warns where a draft differs from plain JavaScript: an object that one step puts in two places is two objects in the
 * next step.
 *
 * That is harmless until one of them changes while the other is still there. It cannot be an error, because a
 * checkpoint does not record what is shared, and a branch must end as its run does.
 */
import type { Value } from '../../../../kernel/codec.ts';
import { isObject, warnOnce } from '../../../../kernel/user-code/user-calls.ts';

const sharedObjects = new WeakSet<object>();

/**
 * The most objects that one search visits. `visitsLeft` bounds all searches of this thread, so that a hunt stays quick.
 */
const visitsPerSearchMax = 10_000;
let visitsLeft = 1_000_000;

/** Notes a stored value that the state holds in a second place. */
export function noteShared(stored: Value): void {
  if (visitsLeft > 0 && isObject(stored)) sharedObjects.add(stored);
}

export const isAliased = (stored: unknown): boolean => visitsLeft > 0 && isObject(stored) && sharedObjects.has(stored);

/**
 * Warns if the state still holds a shared object that a step has changed or looked for. `changed` maps such values to
 * the name of their field.
 */
export function warnOfSplit(owner: string, state: object, changed: ReadonlyMap<unknown, string>): void {
  if (![...changed.keys()].some(isAliased)) return;
  const queue = [state];
  for (const holder of queue) {
    visitsLeft -= 1;
    const field = changed.get(holder);
    if (field !== undefined && sharedObjects.has(holder)) {
      warnOnce(
        `${owner} changes or looks for an object in "${field}" that was put in two places of its state. Each ` +
          'place has its own copy: keep the object in one and its id in the other, or store a copy if you mean one',
      );
      return;
    }
    if (queue.length > visitsPerSearchMax || ArrayBuffer.isView(holder)) continue;
    for (const part of Object.values(holder)) if (isObject(part)) queue.push(part);
  }
}
