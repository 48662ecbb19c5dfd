/** Lets sections adapt to the keys `machines` and `carry`. */
import { radioUseOf } from '../actors/define.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../kernel/ids.ts';
import { Ways } from '../kernel/machines.ts';
import { SectionRefused } from '../protocols/define.ts';
import type { PlacedInput } from '../protocols/placed-sections.ts';
import { figuresOf } from './carry.ts';
import type { ReportProblem } from './problems.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';

function inputOf(scenario: ResolvedScenario, registry: Registry): PlacedInput {
  const { nodes, carry = [], weather } = scenario;
  const ways = new Ways(scenario);
  const hasRadio = (node: NodeId): boolean => radioUseOf(registry.roles.get(parseNodeId(node)!.role)!) !== undefined;
  return {
    nodesOf: (role) => (nodes[role] ?? []).map((index) => makeNodeId(role, index)),
    paceBetween(from, to) {
      const way = ways.between(from, to);
      const rule = carry.find(({ over }) => way.kind === 'carried' && way.over === over);
      return rule && figuresOf(rule, scenario, registry);
    },
    batteryKeyOf(node) {
      const device = weather.devices?.find((group) => group.nodes.includes(node));
      if (device !== undefined) return device.model.batteryJoules === null ? undefined : 'devices';
      return weather.radio?.battery && ways.machineOf(node).some(hasRadio) ? 'radio.battery' : undefined;
    },
  };
}

export function withPlacedSections(
  scenario: ResolvedScenario,
  registry: Registry,
  report: ReportProblem,
): ResolvedScenario {
  if ((scenario.machines ?? scenario.carry) === undefined) return scenario;
  const input = inputOf(scenario, registry);
  const sections: Record<string, ValueMap> = { ...scenario.sections };
  for (const [key, section] of Object.entries(scenario.sections)) {
    try {
      sections[key] = registry.sections.get(key)?.place?.(section, input) ?? section;
    } catch (error) {
      if (!(error instanceof SectionRefused)) throw error;
      report([key, ...error.path], error.message);
    }
  }
  return { ...scenario, sections };
}
