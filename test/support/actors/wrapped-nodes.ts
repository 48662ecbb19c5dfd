/** Adversaries in a simulation that is given as data, as `wrap` makes them in a scenario. */
import type { OptionValues } from '../../../src/authoring/actors/adversaries/options.ts';
import { parseNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { adversaryOf } from '../learning/stepped-liar.ts';
import { ids } from '../learning/training-stories.ts';
import type { Simulation } from '../simulations/simulate.ts';

/** Some nodes of one role that lie in one way; `counts` says how many nodes of that role there are. */
export function wrapped(
  as: string,
  liars: readonly NodeId[],
  counts: Simulation['counts'],
  options: OptionValues = {},
): NonNullable<Simulation['wrap']> {
  const definition = adversaryOf(as);
  const { role } = parseNodeId(liars[0]!)!;
  const honest = ids(role, counts[role] ?? 0).filter((id) => !liars.includes(id));
  const wrapping = { id: `wrap.${role}`, definition, options: { ...definition.reads, ...options }, liars, honest };
  return Object.fromEntries(liars.map((id) => [id, wrapping]));
}
