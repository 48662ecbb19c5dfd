/**
 * Warns where a draft differs from plain JavaScript: an object that one step puts in two places is two objects in the
 * next step.
 *
 * That is harmless until one of them changes while the other is still there. It cannot be an error, because a
 * checkpoint does not record what is shared, and a branch must end as its run does.
 */
import type { Value } from '../../../../kernel/codec.ts';
import { isObject, warnOnce } from '../../../../kernel/user-code/user-calls.ts';

const shared = new WeakSet<object>();

/** The objects that one search visits, and that all searches of this thread still may. A hunt must stay quick. */
const visitsPerSearchMax = 10_000;
let visitsLeft = 1_000_000;

/** Notes a stored value that has a second place. */
export function noteShared(stored: Value): void {
  if (visitsLeft > 0 && isObject(stored)) shared.add(stored);
}

export const isAliased = (stored: unknown): boolean => visitsLeft > 0 && isObject(stored) && shared.has(stored);

/** `changed` has values that a step has changed or looked for, each with the name of its field. */
export function warnOfSplit(owner: string, state: object, changed: ReadonlyMap<unknown, string>): void {
  if (![...changed.keys()].some(isAliased)) return;
  const queue = [state];
  for (const holder of queue) {
    visitsLeft -= 1;
    const field = changed.get(holder);
    if (field !== undefined && shared.has(holder)) {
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
