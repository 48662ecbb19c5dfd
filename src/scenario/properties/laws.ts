/**
 * Finds the laws of a scenario's protocol (authoring/protocols/laws.ts), and collects what they need to know about the
 * scenario.
 */
import type { Disturbance, LawSetting, ProtocolLaws } from '../../authoring/protocols/laws.ts';
import { isOverAtOnce, selectionsOf } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { lateNodes } from '../../faults/members.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { makeNodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { lawOwner, vocabularyOf, type Registry } from '../registry.ts';
import { isLiveWorld, type ResolvedScenario } from '../resolved.ts';

/** The laws of a scenario. */
export interface ScenarioLaws {
  readonly laws: ProtocolLaws;
  readonly setting: LawSetting;
  /** The path of the key that holds the learned laws, as `--set` takes it. */
  readonly path: string;
  /** Whether a name refers to a law. It does not if one of the user's own expectations has the same name. */
  readonly isLaw: (name: string) => boolean;
}

/**
 * Which nodes a fault disturbs, and for how long. A fault that cuts connections counts twice its length, because a
 * reconnection backs off and may take as long again. A pause cuts no connection.
 */
function describeDisturbance({ effect }: Fault): Disturbance {
  const { forUs, restartAfterUs = 0 } = effect as { readonly forUs?: Micros; readonly restartAfterUs?: Micros };
  const lengthUs = isOverAtOnce(effect) ? restartAfterUs : (effect.kind === 'pause' ? 1 : 2) * (forUs ?? Infinity);
  return { lengthUs, groups: selectionsOf(effect).map((who) => (who.kind === 'nodes' ? who.nodes : [])) };
}

/** Undefined if no protocol of the scenario has laws. `sections` are the prepared ones, where a run has them. */
export function findLaws(
  scenario: ResolvedScenario,
  registry: Registry,
  sections: Readonly<Record<string, ValueMap>> = {},
): ScenarioLaws | undefined {
  const { protocols, properties, roles } = vocabularyOf(registry, Object.keys(scenario.nodes));
  const { laws, section } = [...protocols.values()].find((protocol) => protocol.laws !== undefined) ?? {};
  if (laws === undefined || section === undefined) return undefined;

  const isLaw = (name: string): boolean => properties.get(name)?.owner === lawOwner;
  const wrapped = new Set(scenario.wrap.flatMap(({ nodes }) => nodes));
  const late = new Set(lateNodes(scenario.faults));
  const listHonest = (role: string): string[] =>
    scenario.nodes[role]!.map((index) => makeNodeId(role, index)).filter(
      (node) => !wrapped.has(node) && !late.has(node),
    );
  const withTimers = [...roles.values()].filter(({ machine }) =>
    machine.events.some((type) => type.startsWith('xstate.after.')),
  );
  const setting: LawSetting = {
    section: { ...scenario.sections[section.key], ...sections[section.key] },
    honestNodes: new Map(Object.keys(scenario.nodes).map((role) => [role, listHonest(role)])),
    hasAdversaries: wrapped.size > 0,
    isLive: isLiveWorld(scenario.world),
    rolesWithTimers: new Set(withTimers.map(({ name }) => name)),
    disturbances: new Map(scenario.faults.map((fault) => [fault.id, describeDisturbance(fault)])),
    stated: new Set(scenario.expect.flatMap((line) => ('phrase' in line && isLaw(line.phrase) ? [line.phrase] : []))),
  };
  return { laws, setting, path: `${section.key}.${laws.key}`, isLaw };
}
