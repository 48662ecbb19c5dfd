/**
 * Lists the settings of a scenario that a live world cannot apply, so that it is refused instead of run without them.
 */
import type { AdversaryDefinition } from '../authoring/actors/adversaries/define.ts';
import { radioUseOf, type RoleDefinition } from '../authoring/actors/define.ts';
import type { FaultEffect } from '../faults/faults.ts';
import { faultWords } from '../faults/naming.ts';
import { faultKindOf } from '../faults/registry.ts';
import type { NodeId } from '../kernel/ids.ts';
import { isModulePath } from '../kernel/user-code/modules.ts';
import { isWindows, wslRemedy } from '../platform/user-shell.ts';
import type { Loaded } from './load.ts';
import { listObjectionsToInviting } from './machines/joining-refusals.ts';
import { hasFixedLinks } from './machines/radio.ts';
import type { Problem } from './problems.ts';
import type { ResolvedScenario } from './resolved.ts';

/** Why this operating system cannot inject a fault into a node's process; undefined if it can. */
export function describeMissingSignal(effect: FaultEffect): string | undefined {
  const { nodeState, needsOwnProcess } = faultKindOf(effect);
  const stopsProcess = nodeState === 'paused' || needsOwnProcess === true;
  return stopsProcess && isWindows() ? `Windows has no signal that suspends a process, so ${wslRemedy}` : undefined;
}

/** The reasons why a scenario cannot run in its live world, one sentence each; none where it can. */
export function liveRefusals(
  { world, faults, reseed, wrap, nodes: cast, weather, sections }: ResolvedScenario,
  adversaries: ReadonlyMap<string, AdversaryDefinition>,
  roles: ReadonlyMap<string, RoleDefinition> = new Map(),
): string[] {
  const refusals = faults.flatMap((fault) => {
    const missingSignal = world === 'tcp' ? describeMissingSignal(fault.effect) : undefined;
    const why = faultKindOf(fault.effect).liveRefusal?.(fault.effect, world) ?? missingSignal;
    const advice = fault.drawn ? '. This fault was drawn by chaos: list only other kinds in chaos.kinds' : '';
    return why === undefined ? [] : [`faults.${fault.id} (${faultWords(fault)}): ${why}${advice}`];
  });
  if (reseed.length > 0) refusals.push('reseed: randomness comes from the operating system here, and has no salt');
  const onRadio = [...roles.values()].filter((role) => radioUseOf(role) && (cast[role.name]?.length ?? 0) > 0);
  const unlinked = onRadio.find(({ protocols }) => !protocols.some((one) => hasFixedLinks(one, sections)));
  if (unlinked !== undefined) {
    refusals.push(`radio: live nodes have no positions, so set ${radioUseOf(unlinked)!.fixedBy} to link them`);
  } else if (weather.radio !== undefined && onRadio.length === 0) {
    refusals.push('radio: live nodes have no positions, radio links or batteries');
  }
  for (const { name, protocols } of onRadio) {
    if (protocols.length > 1) refusals.push(`nodes.${name}: a live node with a radio speaks one protocol`);
  }
  for (const { id, as, nodes } of wrap) {
    if (nodes.length === 0 || adversaries.get(as)?.tap === 'own') continue;
    const reason = isModulePath(as)
      ? 'is an attack from a file, which live nodes do not run'
      : 'overhears what others send, and a live network encrypts every connection';
    refusals.push(`${id}: ${as} ${reason}`);
  }
  for (const { name, proxies } of roles.values()) {
    if (proxies !== undefined && (cast[name]?.length ?? 0) > 0) {
      refusals.push(`nodes.${name}: live nodes use a real proxy, set by --proxy`);
    }
  }
  for (const { name, whyNotLive } of roles.values()) {
    if (whyNotLive !== undefined && (cast[name]?.length ?? 0) > 0) refusals.unshift(`nodes.${name}: ${whyNotLive}`);
  }
  return refusals.map((refusal) => `${refusal}. The world sim can do it.`);
}

/**
 * The settings that no live world can apply, and the sections that `orrery run` accepts in every world, but that are
 * unsafe on a real network. Faults are no obstacle, because a deployed node has no fault injector.
 */
export function deploymentProblems({ scenario, registry, place }: Extract<Loaded, { kind: 'loaded' }>): Problem[] {
  const counts = Object.fromEntries(Object.entries(scenario.nodes).map(([role, { length }]) => [role, length]));
  const unsafe = Object.entries(scenario.sections).flatMap(([key, section]) => {
    const message = registry.sections.get(key)?.undeployable?.(section, counts);
    return message === undefined ? [] : [{ ...place([key]), message }];
  });
  const refusals = liveRefusals({ ...scenario, world: 'tcp', faults: [] }, registry.adversaries, registry.roles);
  const at = { file: place([]).at.file };
  return [...refusals.map((message) => ({ at, path: '', message })), ...unsafe];
}

/**
 * Why `orrery deploy` refuses a network whose nodes would start, but could not do their work. Nodes do not check this,
 * so that a deployment that exists keeps starting.
 */
export function deploymentRefusals(loaded: Extract<Loaded, { kind: 'loaded' }>, invited: readonly NodeId[]): Problem[] {
  const { scenario, registry, place } = loaded;
  const carriers = scenario.carry?.map(({ over }) => over) ?? [];
  const ofSections = Object.entries(scenario.sections).flatMap(([key, section]) => {
    const message = registry.sections.get(key)?.deploymentRefusal?.(section, carriers);
    return message === undefined ? [] : [{ ...place([key]), message }];
  });
  const ofInvitations = listObjectionsToInviting(loaded, invited).map((message) => ({ ...place(['nodes']), message }));
  return [...ofSections, ...ofInvitations];
}

/** What only a run does, in a deployment that works all the same. */
export function deploymentWarnings({ scenario, registry, place }: Extract<Loaded, { kind: 'loaded' }>): Problem[] {
  return Object.entries(scenario.sections).flatMap(([key, section]) => {
    const message = registry.sections.get(key)?.deploymentWarning?.(section);
    return message === undefined ? [] : [{ ...place([key]), message }];
  });
}
