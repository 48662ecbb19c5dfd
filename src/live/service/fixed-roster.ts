/** Changes of a roster, submitted trainings and strangers all come over connections, which passengers and phones lack. */
import { radioUseOf } from '../../actors/define.ts';
import type { Problem } from '../../scenario/problems.ts';
import type { LoadedScenario } from './node-needs.ts';
import { openingOf } from './open-node.ts';

export function fixedRosterProblems(loaded: LoadedScenario, isRosterSigned: boolean): Problem[] {
  const { scenario, registry, place } = loaded;
  if (scenario.carry !== undefined && openingOf(loaded) !== undefined) {
    const message = 'cannot be used in a network that is open to strangers: choose one of the two';
    return [{ ...place(['carry']), message }];
  }
  if (!isRosterSigned) return [];
  const needs = (who: string): string =>
    `needs a fixed roster, because ${who} would not learn of its changes: deploy without invitations`;
  if (scenario.carry !== undefined) return [{ ...place(['carry']), message: needs('passengers') }];
  return Object.entries(scenario.nodes)
    .filter(([role, { length }]) => length > 0 && radioUseOf(registry.roles.get(role)!) !== undefined)
    .map(([role]) => ({ ...place(['nodes', role]), message: needs('a node with only a radio') }));
}
