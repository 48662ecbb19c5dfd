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

/** An id decides a fault's draws and its order among simultaneous events, so a new one may lose the failure. */
export async function renameFaults(smallest: Smallest, drawn: ReadonlySet<string>): Promise<void> {
  const named = plainlyNamed(smallest.scenario.faults, drawn);
  if (await smallest.offerFaults(named)) return;
  for (const [place, fault] of named.entries()) {
    const { faults } = smallest.scenario;
    if (fault.id === faults[place]!.id) continue;
    const taken = new Set(faults.map(({ id }) => id));
    for (let tries = 0; tries < namesMax; tries += 1) {
      const id = freeId(plainName(fault.effect), taken);
      if (await smallest.offerFaults(faults.with(place, { ...fault, id }))) break;
      taken.add(id);
    }
  }
}

/**
 * Gives readable names to the faults in `drawn`, and to those of the kinds `frame` and `intrude`, which set
 * `fromStart`.
 */
function plainlyNamed(faults: readonly Fault[], drawn: ReadonlySet<string>): Fault[] {
  const renamed = ({ id, effect }: Fault): boolean => drawn.has(id) || faultKindOf(effect).fromStart === true;
  const taken = new Set(faults.filter((fault) => !renamed(fault)).map(({ id }) => id));
  return faults.map((fault) => {
    if (!renamed(fault)) return fault;
    const id = freeId(plainName(fault.effect), taken);
    taken.add(id);
    return { ...fault, id };
  });
}
