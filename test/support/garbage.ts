/** Whether something still keeps an object alive. */
import { setImmediate } from 'node:timers/promises';
import { collectGarbage } from '../../src/platform/memory.ts';

/** How many of the objects outlive a full collection. A weak reference holds its object until the current task ends. */
export async function survivors(references: readonly WeakRef<object>[]): Promise<number> {
  await setImmediate();
  collectGarbage();
  return references.filter((reference) => reference.deref() !== undefined).length;
}
