/** The key `carry` of a scenario: its schema, the rules that it means, and why they could not work. */
import * as Schema from 'effect/Schema';
import type { CarrierFigures } from '../actors/carrier.ts';
import { radioUseOf, type RoleDefinition } from '../actors/define.ts';
import type { SelectorSchemas } from '../faults/define.ts';
import type { SelectorWords } from '../faults/selector-words.ts';
import { inIdOrder, makeNodeId, parseNodeId, type NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { Ways, type CarryRule, type Machine } from '../kernel/machines.ts';
import { grouped } from '../kernel/plain-words.ts';
import { microsPerSecond } from '../kernel/time.ts';
import { listOf, SectionRefused } from '../protocols/define.ts';
import { described } from '../protocols/quantities.ts';
import type { CarriedCount, TimedTransfer } from '../protocols/timed-transfers.ts';
import { resolveMachines, type MachinesWords } from './machines.ts';
import { nearestWord } from './nearest-word.ts';
import type { KeyPath } from './problems.ts';
import { youngerKey, type Registry } from './registry.ts';
import { allNodes, reportUnknown, type ResolveContext } from './resolve-context.ts';
import type { ResolvedScenario } from './resolved.ts';
import { resolveSelector } from './selectors.ts';

const rulesMax = 64;

export const carryWords = (who: SelectorSchemas['who']) =>
  listOf(
    Schema.Struct({
      nodes: described(Schema.Union([who, Schema.String]), 'The passengers: a role, or a selector.'),
      over: described(Schema.String, 'The carrier: tunnels, mixnet or mesh.'),
    }),
    rulesMax,
  ).annotate({ description: 'Sends all messages between these nodes and other machines over a carrier.' });

type CarryWords = readonly { readonly nodes: SelectorWords | string; readonly over: string }[];

const roleOf = (node: NodeId, { vocabulary }: ResolveContext): RoleDefinition =>
  vocabulary.roles.get(parseNodeId(node)!.role)!;

/** Whether nodes of two roles have a protocol in which they can talk. */
export const sharesProtocol = (a: RoleDefinition, b: RoleDefinition): boolean =>
  a.protocols.some(({ name }) => b.protocols.some((other) => other.name === name));

/** What `machines` and `carry` say, each left out if it says nothing. */
export function resolvePlacing(
  words: Readonly<Record<string, unknown>>,
  registry: Registry,
  context: ResolveContext,
): Pick<ResolvedScenario, 'machines' | 'carry'> {
  const [machinesKey, carryKey] = [youngerKey('machines', registry), youngerKey('carry', registry)];
  if (words[machinesKey] === undefined && words[carryKey] === undefined) return {};
  const machines = resolveMachines((words[machinesKey] ?? []) as MachinesWords, machinesKey, context);
  const carry = resolveCarry((words[carryKey] ?? []) as CarryWords, carryKey, machines, context);
  return { ...(machines.length > 0 && { machines }), ...(carry.length > 0 && { carry }) };
}

/** The words of a file that mean the same. */
export function placingWordsOf({ machines, carry }: ResolvedScenario, registry: Registry): object {
  const rules = carry?.map(({ nodes, over }) => ({ nodes: { ids: nodes }, over }));
  return {
    ...(machines && { [youngerKey('machines', registry)]: machines }),
    ...(rules && { [youngerKey('carry', registry)]: rules }),
  };
}

function resolveCarry(
  words: CarryWords,
  key: string,
  machines: readonly Machine[],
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
  const rules = words.map(({ nodes: who, over }, index) => {
    const nodes = passengersOf(who, [key, index, 'nodes'], taken, checked);
    for (const node of nodes) taken.add(node);
    return { nodes, over, carriers: carriersOf(over, [key, index, 'over'], checked) };
  });
  const ways = new Ways({ machines, carry: rules });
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
function whyStranded({ nodes, over, carriers }: CarryRule, ways: Ways, context: ResolveContext): string | undefined {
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
const mayTalk = (a: RoleDefinition, b: RoleDefinition): boolean =>
  a === b ? a.knows.includes(a.name) : sharesProtocol(a, b);

const countsOf = ({ nodes }: ResolvedScenario): Record<string, number> =>
  Object.fromEntries(Object.entries(nodes).map(([role, { length }]) => [role, length]));

/** What the carrier of a rule can do in a scenario. */
export function figuresOf({ carriers }: CarryRule, scenario: ResolvedScenario, { roles }: Registry): CarrierFigures {
  const role = roles.get(parseNodeId(carriers[0]!)!.role)!;
  const { network, radio } = scenario.weather;
  const { bandwidthBitsPerSecond } = { ...network, ...(radioUseOf(role) && radio?.link) };
  return role.carrier!.figures(scenario.sections, { bandwidthBitsPerSecond, counts: countsOf(scenario) });
}

/** What a piece adds to its share of a message, about (host/carriage/pieces.ts). */
const pieceOverheadBytes = 130;

/** Throws `SectionRefused` if a time-out of the prepared sections cannot hold even at a carrier's best rate. */
export function refuseSlowCarriers(
  scenario: ResolvedScenario,
  registry: Registry,
  sections: ResolvedScenario['sections'],
): void {
  const ways = new Ways(scenario);
  const nodesOf = (role: string): NodeId[] => (scenario.nodes[role] ?? []).map((index) => makeNodeId(role, index));
  for (const rule of scenario.carry ?? []) {
    const figures = figuresOf(rule, scenario, registry);
    checkFigures(rule.over, figures);
    const carried: CarriedCount = (from, to) => {
      const [sender] = nodesOf(from);
      const all = sender === undefined ? [] : nodesOf(to).map((node) => ways.between(sender, node));
      return all.filter((way) => way.kind === 'carried' && way.over === rule.over).length;
    };
    for (const [key, section] of Object.entries(sections)) {
      const transfers = registry.sections.get(key)?.timedTransfers?.(section, countsOf(scenario), carried) ?? [];
      refuseIfLate(transfers, key, rule.over, figures);
    }
  }
}

/** A user's role may be a carrier. */
function checkFigures(over: string, figures: CarrierFigures): void {
  const least = { pieceBytesMax: 256, bytesPerSecond: 1, roundTripUs: 1, patienceUs: 4 * figures.roundTripUs };
  for (const [name, bound] of Object.entries(least)) {
    const value = figures[name as keyof CarrierFigures];
    if (value >= bound) continue;
    throw new SectionRefused(`the carrier ${over} has a ${name} of ${value}, and needs at least ${bound}`, ['carry']);
  }
}

const seconds = (us: number): string => `${Math.ceil(us / 100_000) / 10}s`;

/** Tells of the first transfer that is late in full, and of the time-outs that all of them need. */
function refuseIfLate(
  transfers: readonly TimedTransfer[],
  section: string,
  over: string,
  figures: CarrierFigures,
): void {
  const huge = transfers.find(({ largestBytes }) => largestBytes > limits.carriedBytesMax);
  if (huge !== undefined) {
    const limit = `a carried message has at most ${grouped(limits.carriedBytesMax)} bytes`;
    throw new SectionRefused(`${huge.what} cannot go over ${over}: ${limit}`, [section]);
  }
  const rate = Math.floor(figures.bytesPerSecond * (1 - pieceOverheadBytes / figures.pieceBytesMax));
  const neededUs = ({ bytes }: TimedTransfer): number => (bytes / rate) * microsPerSecond + figures.roundTripUs;
  const late = transfers.filter((one) => neededUs(one) > (one.withinUs ?? Infinity));
  const [first] = late;
  if (first === undefined) return;
  const need = `${first.what} need at least ${seconds(neededUs(first))} over ${over}`;
  const pace = `${grouped(rate)} bytes a second, with a round trip of ${seconds(figures.roundTripUs)}`;
  const raised = late.map((one) => `${section}.${one.key} to ${Math.ceil((2 * neededUs(one)) / microsPerSecond)}s`);
  const remedy = `raise ${raised.join(' and ')}, or take a smaller model`;
  throw new SectionRefused(`allows ${seconds(first.withinUs!)}, but ${need} (${pace}): ${remedy}`, [
    section,
    first.key,
  ]);
}
