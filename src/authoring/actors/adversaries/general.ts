/** Which adversaries a scenario may name: those of the given systems, and those that can wrap any role. */
import type { SystemDefinition } from '../system.ts';
import type { AdversaryDefinition } from './define.ts';
import { twins } from './twins.ts';

const general: readonly AdversaryDefinition[] = [twins];

/** By name, in the order of names. */
export function collectAdversaries(systems: Iterable<SystemDefinition>): ReadonlyMap<string, AdversaryDefinition> {
  const all = [...general, ...Array.from(systems, ({ adversaries = [] }) => adversaries).flat()];
  return new Map(all.map((adversary) => [adversary.name, adversary] as const).sort(([a], [b]) => (a < b ? -1 : 1)));
}
