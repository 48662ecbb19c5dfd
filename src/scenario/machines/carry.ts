/**
 * The scenario key `carry`, which sends the messages of some nodes (*passengers*) over a *carrier*: tunnels, the mixnet
 * or the mesh. This file has its schema, resolves its rules, and reports those that cannot work.
 */
import * as Schema from 'effect/Schema';
import type { CarrierFigures } from '../../authoring/actors/carrier.ts';
import { radioUseOf, type RoleDefinition } from '../../authoring/actors/define.ts';
import { listOf } from '../../authoring/protocols/message-definitions.ts';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { SelectorSchemas } from '../../faults/define.ts';
import type { SelectorWords } from '../../faults/selector-words.ts';
import { inIdOrder, makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes, type CarryRule, type MachineNodes, type Placing } from '../../kernel/network/machines.ts';
import { resolveSelector } from '../faults/selectors.ts';
import { nearestWord } from '../nearest-word.ts';
import type { KeyPath } from '../problems.ts';
import type { Registry } from '../registry.ts';
import { allNodes, reportUnknown, type ResolveContext } from '../resolve-context.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { youngerKey } from '../top-level-keys.ts';
import { resolveMachines, type DecodedMachines } from './machines.ts';

const rulesMax = 64;
const keptTimeoutsMax = 256;

/** The schema of the key `carry`, for a scenario's schema of selectors. */
export const carryWords = (who: SelectorSchemas['who']) =>
  listOf(
    Schema.Struct({
      nodes: described(Schema.Union([who, Schema.String]), 'The passengers: a role, or a selector.'),
      over: described(Schema.String, 'The carrier: tunnels, mixnet or mesh.'),
      keepTimeouts: described(
        Schema.optionalKey(listOf(Schema.String, keptTimeoutsMax)),
        'The time-outs that are not raised for this carrier, such as swarm.slack; by default those that the file states.',
      ),
    }),
    rulesMax,
  ).annotate({ description: 'Sends all messages between these nodes and other machines over a carrier.' });

type CarryWords = readonly {
  readonly nodes: SelectorWords | string;
  readonly over: string;
  readonly keepTimeouts?: readonly string[];
}[];

const roleOf = (node: NodeId, { vocabulary }: ResolveContext): RoleDefinition =>
  vocabulary.roles.get(parseNodeId(node)!.role)!;

/** Whether nodes of two roles have a protocol in which they can talk. */
export const sharesProtocol = (a: RoleDefinition, b: RoleDefinition): boolean =>
  a.protocols.some(({ name }) => b.protocols.some((other) => other.name === name));

/** The paths of all time-outs of these sections that may follow from a carrier. */
export function timeoutPathsOf(sections: ResolvedScenario['sections'], registry: Registry): string[] {
  const pathsOf = (section: string): string[] =>
    (registry.sections.get(section)?.timeouts ?? []).map(({ key }) => `${section}.${key}`);
  return [...new Set(Object.keys(sections).flatMap(pathsOf))].sort();
}

/** What `machines` and `carry` say, each left out if it says nothing. */
export function resolvePlacing(
  words: Readonly<Record<string, unknown>>,
  registry: Registry,
  context: ResolveContext,
  isWritten: (path: KeyPath) => boolean,
): Pick<ResolvedScenario, 'machines' | 'carry'> {
  const machinesKey = youngerKey('machines', registry);
  const carryKey = youngerKey('carry', registry);
  if (words[machinesKey] === undefined && words[carryKey] === undefined) return {};
  const machines = resolveMachines((words[machinesKey] ?? []) as DecodedMachines, machinesKey, context);

  const stated = timeoutPathsOf(context.sections, registry).filter((path) => isWritten(path.split('.')));
  const rules = ((words[carryKey] ?? []) as CarryWords).map((rule) => ({ keepTimeouts: stated, ...rule }));
  const carry = resolveCarry(rules, carryKey, machines, context);
  return { ...(machines.length > 0 && { machines }), ...(carry.length > 0 && { carry }) };
}

/** The words of a file that mean the same. */
export function placingWordsOf({ machines, carry, sections }: ResolvedScenario, registry: Registry): object {
  const known = timeoutPathsOf(sections, registry);
  const rules = carry?.map(({ nodes, over, keepTimeouts = [] }) => ({
    nodes: { ids: nodes },
    over,
    // A run's own file states every default, so it must say which of them the user stated.
    ...(known.length > 0 && { keepTimeouts: keepTimeouts.filter((path) => known.includes(path)) }),
  }));
  return {
    ...(machines && { [youngerKey('machines', registry)]: machines }),
    ...(rules && { [youngerKey('carry', registry)]: rules }),
  };
}

function resolveCarry(
  words: CarryWords,
  key: string,
  machines: readonly MachineNodes[],
  context: ResolveContext,
): CarryRule[] {
  let isSound = true;
  const checked: ResolveContext = {
    ...context,
    report: (...problem) => {
      isSound = false;
      context.report(...problem);
    },
  };
  const taken = new Set<NodeId>();
  const timeouts = timeoutPathsOf(context.sections, context.vocabulary);
  const rules = words.map(({ nodes: who, over, keepTimeouts = [] }, index) => {
    const unknown = keepTimeouts.find((path) => !timeouts.includes(path));
    if (unknown !== undefined) reportUnknown(checked, [key, index, 'keepTimeouts'], 'time-out', unknown, timeouts);

    const nodes = passengersOf(who, [key, index, 'nodes'], taken, checked);
    for (const node of nodes) taken.add(node);
    return { nodes, over, carriers: carriersOf(over, [key, index, 'over'], checked), keepTimeouts };
  });
  const ways = new MachineRoutes({ machines, carry: rules });
  for (const [index, rule] of rules.entries()) {
    const problem =
      isSound && (whyUnfit(rule, context) ?? whyCircular(rule, rules, context) ?? whyStranded(rule, ways, context));
    if (typeof problem === 'string') context.report([key, index], problem);
  }
  return rules;
}

function passengersOf(
  who: CarryWords[number]['nodes'],
  path: KeyPath,
  taken: ReadonlySet<NodeId>,
  context: ResolveContext,
): readonly NodeId[] {
  const isRole = typeof who === 'string' && who !== 'all' && who !== 'rest';
  if (isRole && !context.nodes.has(who)) {
    reportUnknown(context, path, 'role', who, context.nodes.keys());
    return [];
  }
  const place = { path, drawName: path.join(' '), taken };
  const selector = (isRole ? { [who]: 'all' } : who) as SelectorWords;
  const selection = resolveSelector(selector, place, { ...context, key: context.startKey });
  if (selection.kind === 'state') {
    context.report(path, 'selects by state, but passengers are fixed: name a role or ids');
  }
  const nodes = selection.kind === 'state' ? [] : inIdOrder(selection.nodes);
  const twice = nodes.find((node) => taken.has(node));
  if (twice !== undefined) context.report(path, `names ${twice} again: a node has one carrier`);
  return nodes;
}

function carriersOf(over: string, path: KeyPath, context: ResolveContext): NodeId[] {
  const carriers = allNodes(context).filter((node) => roleOf(node, context).carrier?.name === over);
  if (carriers.length > 0) return inIdOrder(carriers);
  const present = [...context.vocabulary.roles.values()].flatMap(({ carrier }) => carrier?.name ?? []);
  const known = 'tunnels needs tunnel-client and tunnel-server, mixnet needs mix-client, and mesh needs phone';
  const nearest = nearestWord(over, [...present, 'tunnels', 'mixnet', 'mesh']);
  context.report(
    path,
    `no node of this scenario is a carrier "${over}": ${known}`,
    nearest === over ? undefined : nearest,
  );
  return [];
}

function whyUnfit({ carriers }: CarryRule, context: ResolveContext): string | undefined {
  const counts = Object.fromEntries([...context.nodes].map(([role, { length }]) => [role, length]));
  return roleOf(carriers[0]!, context).carrier!.whyUnfit?.(context.sections, counts);
}

/** A carrier may itself be carried, but not by its own passengers. */
function whyCircular({ over }: CarryRule, rules: readonly CarryRule[], context: ResolveContext): string | undefined {
  const rolesOf = (nodes: readonly NodeId[]): RoleDefinition[] => [
    ...new Set(nodes.map((one) => roleOf(one, context))),
  ];
  const needed = new Set([over]);
  for (const name of needed) {
    const carriers = rolesOf(rules.find((rule) => rule.over === name)!.carriers);
    for (const rule of rules) {
      const role = rolesOf(rule.nodes).find((one) => carriers.some((carrier) => sharesProtocol(one, carrier)));
      if (role === undefined) continue;
      if (rule.over === over) return `${over} needs the messages of ${role.name} to work, so it cannot carry them`;
      needed.add(rule.over);
    }
  }
  return undefined;
}

/** Every node that a passenger may talk to needs the carrier on its machine. */
function whyStranded(
  { nodes, over, carriers }: CarryRule,
  ways: MachineRoutes,
  context: ResolveContext,
): string | undefined {
  const second = carriers.find((node) => ways.carrierBeside(node, over) !== node);
  if (second !== undefined) {
    return `${second} and ${ways.carrierBeside(second, over)} are on one machine, which can have one carrier ${over}`;
  }
  const remedy = `put it on one with a ${roleOf(carriers[0]!, context).name}, under machines`;
  const without = nodes.find((node) => ways.carrierBeside(node, over) === undefined);
  if (without !== undefined) return `${without} has no carrier ${over} on its machine: ${remedy}`;
  for (const [role, passengers] of Map.groupBy(nodes, (node) => roleOf(node, context))) {
    for (const peer of allNodes(context).filter((node) => mayTalk(role, roleOf(node, context)))) {
      const passenger = passengers.find((node) => !ways.areTogether(node, peer));
      if (passenger === undefined || ways.between(passenger, peer).kind !== 'none') continue;
      const other = ways.carrierOver(peer) ?? over;
      if (other !== over) return `${passenger} may talk to ${peer}, which goes over ${other}: give both one carrier`;
      return `${passenger} may talk to ${peer}, which has no carrier ${over} on its machine: ${remedy}`;
    }
  }
  return undefined;
}

/** Nodes of one role are taken to talk only if the role knows itself. */
export const mayTalk = (a: RoleDefinition, b: RoleDefinition): boolean =>
  a === b ? a.knows.includes(a.name) : sharesProtocol(a, b);

/**
 * Whether a deployed machine lasts until this member has finished. A carrier is waited for only if it may relay
 * between nodes of two other machines.
 */
export function keepsMachine(member: NodeId, placing: Placing, { roles }: Pick<Registry, 'roles'>): boolean {
  const definitionOf = (node: NodeId): RoleDefinition => roles.get(parseNodeId(node)!.role)!;
  const rules = placing.carry?.filter(({ carriers }) => carriers.includes(member)) ?? [];
  if (rules.length === 0) return true;
  const { name, carrier } = definitionOf(member);
  if (carrier?.leaves?.includes(name) === true) return false;

  const ways = new MachineRoutes(placing);
  const isElsewhere = (node: NodeId): boolean => !ways.areTogether(node, member);
  const passengers = rules.flatMap(({ nodes }) => nodes).filter(isElsewhere);
  const others = ways.withMates(rules[0]!.carriers).filter(isElsewhere);
  return [...Map.groupBy(passengers, definitionOf)].some(([role, senders]) => {
    const receivers = others.filter((node) => mayTalk(role, definitionOf(node)));
    return senders.some((from) => receivers.some((to) => ways.between(from, to).kind === 'carried'));
  });
}

/** The nodes of a role, with those that join later. */
export const nodesOf = ({ nodes }: ResolvedScenario, role: string): NodeId[] =>
  (nodes[role] ?? []).map((index) => makeNodeId(role, index));

/** The number of nodes of each role, with those that join later. */
export const countsOf = ({ nodes }: ResolvedScenario): Record<string, number> =>
  Object.fromEntries(Object.entries(nodes).map(([role, { length }]) => [role, length]));

/** What the carrier of a rule can do in a scenario. */
export function figuresOf({ carriers }: CarryRule, scenario: ResolvedScenario, { roles }: Registry): CarrierFigures {
  const role = roles.get(parseNodeId(carriers[0]!)!.role)!;
  const { network, radio } = scenario.weather;
  const { bandwidthBitsPerSecond } = { ...network, ...(radioUseOf(role) && radio?.link) };
  const scanEveryUs = radio && radio.scanOnUs + radio.scanOffUs;
  return role.carrier!.figures(scenario.sections, {
    bandwidthBitsPerSecond,
    scanEveryUs,
    counts: countsOf(scenario),
  });
}
