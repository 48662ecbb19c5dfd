/**
 * Lets a scenario's sections choose defaults that depend on the keys `machines` and `carry`, and add *stand-ins*: nodes
 * that only a simulation has, for what lies outside Orrery (authoring/protocols/sections/placed-sections.ts).
 */
import { radioUseOf } from '../../authoring/actors/define.ts';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import type { PlacedInput, StandIns } from '../../authoring/protocols/sections/placed-sections.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { compareText, makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes } from '../../kernel/network/machines.ts';
import type { ReportProblem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { figuresOf } from './carry.ts';

function inputOf(scenario: ResolvedScenario, registry: Registry): PlacedInput {
  const { nodes, carry = [], weather } = scenario;
  const ways = new MachineRoutes(scenario);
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

/** Calls `place` of each section, if the scenario has `machines` or `carry`. */
export function withPlacedSections(
  scenario: ResolvedScenario,
  registry: Registry,
  report: ReportProblem,
): ResolvedScenario {
  if (scenario.machines === undefined && scenario.carry === undefined) return scenario;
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

type Nodes = ResolvedScenario['nodes'];

/** The nodes and sections of a scenario, with and without its stand-ins. */
export interface Cast {
  readonly inRun: Pick<ResolvedScenario, 'nodes' | 'sections'>;
  readonly deployed: Pick<ResolvedScenario, 'nodes' | 'sections'>;
  readonly notes: readonly string[];
}

/** Asks the written sections for their stand-ins. The result has only the sections that have some. */
export function castStandIns(
  words: Readonly<Record<string, unknown>>,
  nodes: Nodes,
  registry: Registry,
  report: ReportProblem,
): Cast {
  const bySection: [string, StandIns][] = [];
  for (const [key, definition] of registry.sections) {
    if (words[key] === undefined) continue;
    try {
      const standIns = definition.castStandIns?.(words[key] as ValueMap, nodes);
      if (standIns !== undefined) bySection.push([key, standIns]);
    } catch (error) {
      if (!(error instanceof SectionRefused)) throw error;
      report([key, ...error.path], error.message);
    }
  }

  const ids = bySection.flatMap(([, standIns]) => standIns.nodes);
  const sectionsOf = (use: 'inRun' | 'deployed'): ResolvedScenario['sections'] =>
    Object.fromEntries(bySection.map(([key, standIns]) => [key, standIns[use]]));
  return {
    inRun: { nodes: ids.reduce(withNode, nodes), sections: sectionsOf('inRun') },
    deployed: { nodes: ids.reduce(withoutNode, nodes), sections: sectionsOf('deployed') },
    notes: bySection.flatMap(([, { notes }]) => notes),
  };
}

/** Roles and indices stay sorted. */
function withNode(nodes: Nodes, id: NodeId): Nodes {
  const { role, index } = parseNodeId(id)!;
  const indices = [...new Set([...(nodes[role] ?? []), index])].sort((a, b) => a - b);
  return Object.fromEntries(Object.entries({ ...nodes, [role]: indices }).sort(([a], [b]) => compareText(a, b)));
}

function withoutNode(nodes: Nodes, id: NodeId): Nodes {
  const { role, index } = parseNodeId(id)!;
  return nodes[role] === undefined ? nodes : { ...nodes, [role]: nodes[role].filter((other) => other !== index) };
}
