/**
 * Gives a submitted training the keys `machines` and `carry` of the network that runs it, because the training's
 * default time-outs depend on them.
 */
import { placingUnder } from '../../../authoring/protocols/roster/placing.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { routeOf } from '../../../scenario/machines/route-scenario.ts';
import type { Participant } from './participant.ts';
import { indicesByRole } from './submission.ts';

/**
 * The scenario keys to add to a training of these nodes. The result is empty if none of the nodes sends over a carrier,
 * and undefined if the network has no carrier. Its `nodes` lists only the nodes of the carrier's roles.
 */
export function placingWordsFor(ids: readonly NodeId[], { deployed, membership }: Participant): ValueMap | undefined {
  const route = deployed && routeOf(deployed, new Map());
  if (route === undefined) return undefined;

  const placing = placingUnder(membership.roster, route);
  const { over, carriers } = placing.carry[0]!;
  const passengers = placing.carry.flatMap(({ nodes }) => nodes).filter((node) => ids.includes(node));
  if (passengers.length === 0) return {};

  const machines = placing.machines
    .map((machine) => machine.filter((node) => ids.includes(node) || carriers.includes(node)))
    .filter(({ length }) => length > 1);
  const nodes = { ...indicesByRole(machines.flat().filter((node) => carriers.includes(node))), ...route.nodes };
  return { nodes, machines, carry: [{ nodes: { ids: passengers }, over }], [over]: route.section };
}
