/**
 * Refuses deployments in which nodes could not join. For example, a network with `carry` cannot be open to strangers,
 * because a carrier knows only the scenario's nodes. A network with phones cannot have invitations, because a node with
 * only a radio would not learn of changes to the roster.
 */
import { radioUseOf } from '../../authoring/actors/define.ts';
import type { NetworkOpening } from '../../authoring/protocols/define.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Loaded } from '../load.ts';
import type { Problem } from '../problems.ts';
import { countsOf } from './carry.ts';

type LoadedScenario = Pick<Extract<Loaded, { kind: 'loaded' }>, 'scenario' | 'registry' | 'place'>;

/** Set if a section opens the deployed network to nodes outside its roster. */
export function openingOf({ scenario, registry }: LoadedScenario): NetworkOpening | undefined {
  const sections = Object.entries(scenario.sections);
  return sections.flatMap(([key, section]) => registry.sections.get(key)?.opening?.(section) ?? [])[0];
}

/** What a section with `whatNeedsPlainNetwork` has against invitations and shared machines. */
function listPlainNetworkProblems({ scenario, registry, place }: LoadedScenario, isRosterSigned: boolean): Problem[] {
  const used = [
    isRosterSigned && 'invitations',
    scenario.carry !== undefined && 'carry',
    scenario.machines !== undefined && 'machines',
  ].find((feature) => feature !== false);
  return Object.entries(scenario.sections).flatMap(([key, section]) => {
    const subject = used && registry.sections.get(key)?.whatNeedsPlainNetwork?.(section);
    if (subject === undefined) return [];
    const message = `${subject} need a fixed roster, and a process for each node: deploy without ${used}`;
    return [{ ...place([key]), message }];
  });
}

/** The problems of a deployment that admits strangers or invited nodes, but whose scenario needs a fixed roster. */
export function fixedRosterProblems(
  loaded: LoadedScenario,
  { isRosterSigned }: { readonly isRosterSigned: boolean },
): Problem[] {
  const { scenario, registry, place } = loaded;
  const plainNetworkProblems = listPlainNetworkProblems(loaded, isRosterSigned);
  if (plainNetworkProblems.length > 0) return plainNetworkProblems;
  if (scenario.carry !== undefined && openingOf(loaded) !== undefined) {
    const message =
      'cannot be used in a network that is open to strangers, because a carrier knows only the nodes of the scenario: choose one of the two';
    return [{ ...place(['carry']), message }];
  }
  if (!isRosterSigned) return [];
  const message =
    'needs a fixed roster, because a node with only a radio would not learn of its changes: deploy without invitations';
  return Object.entries(scenario.nodes)
    .filter(([role, { length }]) => length > 0 && radioUseOf(registry.roles.get(role)!) !== undefined)
    .map(([role]) => ({ ...place(['nodes', role]), message }));
}

/** What the sections have against invitations for these nodes, a sentence each. */
export function listObjectionsToInviting(
  { scenario, registry }: Omit<LoadedScenario, 'place'>,
  nodes: readonly NodeId[],
): string[] {
  return Object.entries(scenario.sections).flatMap(
    ([key, section]) => registry.sections.get(key)?.whyNotInvited?.(section, countsOf(scenario), nodes) ?? [],
  );
}
