/**
 * Makes a list of randomly drawn faults readable: in the order of time, and named for what happens to which nodes.
 *
 * `chaos-kill-03` becomes `kill-worker-03`, `kill-leader` or `kill-workers`. Names that the user wrote stay.
 */
import type { Fault } from '../../faults/faults.ts';
import { freeId, plainName } from '../../faults/naming.ts';
import { faultKindOf } from '../../faults/registry.ts';
import type { Smallest } from './smallest.ts';
import { earliestOf } from './spans.ts';

/** The names that are tried for one fault. */
const namesMax = 8;

/** Tries the faults in the order of their times. Does nothing if an observation triggers any of them. */
export async function sortFaults(smallest: Smallest): Promise<void> {
  const { faults } = smallest.scenario;
  if (faults.some(({ trigger }) => trigger.kind !== 'time')) return;
  await smallest.offerFaults(faults.toSorted((a, b) => earliestOf(a.trigger) - earliestOf(b.trigger)));
}

/**
 * Tries readable ids for the drawn faults. An id decides a fault's draws and its order among simultaneous events, so a
 * new id may make the failure disappear.
 */
export async function renameFaults(smallest: Smallest, drawn: ReadonlySet<string>): Promise<void> {
  const renamedFaults = plainlyNamed(smallest.scenario.faults, drawn);
  if (await smallest.offerFaults(renamedFaults)) return;
  for (const [place, fault] of renamedFaults.entries()) {
    const { faults } = smallest.scenario;
    if (fault.id === faults[place]!.id) continue;
    const takenIds = new Set(faults.map(({ id }) => id));
    for (let tries = 0; tries < namesMax; tries += 1) {
      const id = freeId(plainName(fault.effect), takenIds);
      if (await smallest.offerFaults(faults.with(place, { ...fault, id }))) break;
      takenIds.add(id);
    }
  }
}

/**
 * Gives readable names to the faults in `drawn`, and to those of the kinds `frame` and `intrude`, which set
 * `fromStart`.
 */
function plainlyNamed(faults: readonly Fault[], drawn: ReadonlySet<string>): Fault[] {
  const getsNewName = ({ id, effect }: Fault): boolean => drawn.has(id) || faultKindOf(effect).fromStart === true;
  const takenIds = new Set(faults.filter((fault) => !getsNewName(fault)).map(({ id }) => id));
  return faults.map((fault) => {
    if (!getsNewName(fault)) return fault;
    const id = freeId(plainName(fault.effect), takenIds);
    takenIds.add(id);
    return { ...fault, id };
  });
}
