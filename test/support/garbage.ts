/** Whether something still keeps an object alive. */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** How many of the objects outlive a full collection. A weak reference holds its object until the current task ends. */
export async function survivors(references: readonly WeakRef<object>[]): Promise<number> {
  await setImmediate();
  collect();
  return references.filter((reference) => reference.deref() !== undefined).length;
}
