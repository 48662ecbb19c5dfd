/**
 * Builds a scenario without some of its nodes, or with fewer adversaries.
 *
 * Nodes are removed by id, and the remaining nodes keep their ids, so that every draw that is keyed by a name stays the
 * same. References to a removed node are removed, and so are the parts that concerned only removed nodes. Running the
 * remaining scenario and writing it as a file show whether it is still valid.
 */
import type { OptionValues } from '../../authoring/actors/adversaries/options.ts';
import { findMeasure } from '../../authoring/protocols/named-measures.ts';
import {
  finalCallId,
  generatorsOf,
  hasOrdinaryCalls,
  type CallPlan,
  type EndingPlan,
} from '../../faults/calls/plan.ts';
import type { Selection } from '../../faults/faults.ts';
import { aroundCarrierPhrase } from '../../judge/around-carrier.ts';
import { compareNodeIds, makeNodeId, type NodeId } from '../../kernel/ids.ts';
import { readTitle } from '../../kernel/user-code/modules.ts';
import { kindOfPhrase } from '../../scenario/properties/expectations.ts';
import { modelFilesOf } from '../../scenario/properties/linearizable.ts';
import { vocabularyOf, type Registry } from '../../scenario/registry.ts';
import type { Expectation, ResolvedScenario, Wrap } from '../../scenario/resolved.ts';
import { namesRole } from '../../scenario/roles/role-files.ts';
import { nodesOf } from '../time-travel/branch.ts';
import { effectWithout, selectionWithout } from './selections.ts';

/** The scenario with only the nodes in `kept`. */
export function withNodes(scenario: ResolvedScenario, kept: readonly NodeId[], registry: Registry): ResolvedScenario {
  const keptNodes = new Set(kept);
  const removed = new Set(nodesOf(scenario).filter((node) => !keptNodes.has(node)));
  const nodes = Object.fromEntries(
    Object.entries(scenario.nodes)
      .map(([role, indices]): [string, readonly number[]] => [
        role,
        indices.filter((index) => keptNodes.has(makeNodeId(role, index))),
      ])
      .filter(([, indices]) => indices.length > 0),
  );
  const roles = new Set(Object.keys(nodes));
  const vocabulary = vocabularyOf(registry, roles);
  const faults = scenario.faults.flatMap((fault) => {
    const effect = effectWithout(fault.effect, removed, roles);
    return effect === undefined ? [] : [{ ...fault, effect }];
  });
  const pairs = adversariesOf(scenario).filter(({ node }) => keptNodes.has(node));
  const wrap = withAdversaries(scenario, pairs).wrap.map((entry) => ({
    ...entry,
    options: optionsWithout(entry.options, removed),
  }));
  const stillCalling = <Caller extends { readonly who: Selection }>(callers: readonly Caller[] = []): Caller[] =>
    callers
      .map((caller) => ({ ...caller, who: selectionWithout(caller.who, removed, roles) }))
      .filter(({ who }) => who.kind === 'state' || who.nodes.length > 0);
  const called = withCalls(scenario, stillCalling(scenario.calls?.written), stillCalling(scenario.calls?.workloads));
  const verified = withEnding(called, ({ verify, ...rest }) => ({
    ...rest,
    ...(verify && { verify: stillCalling(verify).map((call, index) => ({ ...call, id: finalCallId(index) })) }),
  }));
  const placed = placedWithout(verified, removed);
  // A file of properties may name a role that has no nodes left.
  const mayBeRead = (name: string): boolean => scenario.properties !== undefined && readTitle(name) === undefined;
  const isSteward = (name: string): boolean => registry.stewardship?.roles.includes(name) === true;
  const isIdle = (expectation: Expectation): boolean =>
    placed.carry === undefined && 'phrase' in expectation && expectation.phrase === aroundCarrierPhrase;
  return {
    ...placed,
    nodes,
    faults,
    wrap,
    roles: keysKept(called.roles, {
      has: (name) => roles.has(readTitle(name)?.name ?? name) || !namesRole(name) || mayBeRead(name) || isSteward(name),
    }),
    sections: keysKept(scenario.sections, vocabulary.sections),
    expect: scenario.expect.filter((expectation) => isInVocabulary(expectation, vocabulary) && !isIdle(expectation)),
  };
}

/** One scenario for each carrier, without that carrier. The nodes that it carried then talk directly. */
export function withoutEachCarrier(scenario: ResolvedScenario, registry: Registry): ResolvedScenario[] {
  return (scenario.carry ?? []).map(({ carriers }) => {
    const kept = nodesOf(scenario).filter((node) => !carriers.includes(node));
    return withNodes(scenario, kept, registry);
  });
}

function placedWithout(scenario: ResolvedScenario, removed: ReadonlySet<NodeId>): ResolvedScenario {
  const { machines: before = [], carry: rules = [], ...rest } = scenario;
  const withoutRemoved = (nodes: readonly NodeId[]): NodeId[] => nodes.filter((node) => !removed.has(node));
  const machines = before.map(withoutRemoved).filter(({ length }) => length > 1);
  const carry = rules
    .map(({ nodes, over, carriers }) => ({ nodes: withoutRemoved(nodes), over, carriers: withoutRemoved(carriers) }))
    .filter(({ nodes, carriers }) => nodes.length > 0 && carriers.length > 0);
  machines.sort((a, b) => compareNodeIds(a[0]!, b[0]!));
  return { ...rest, ...(machines.length > 0 && { machines }), ...(carry.length > 0 && { carry }) };
}

/** The scenario with these calls and workloads. The generators of the dropped workloads are removed. */
export function withCalls(
  scenario: ResolvedScenario,
  written: CallPlan['written'],
  workloads: CallPlan['workloads'],
): ResolvedScenario {
  const { calls: before, ...rest } = scenario;
  if (before === undefined) return scenario;
  const calls = { ...before, written, workloads };
  const used = new Set([...generatorsOf(calls), ...modelFilesOf(scenario)]);
  const roles = keysKept(scenario.roles, {
    has: (name) => used.has(name) || !generatorsOf(before).includes(name),
  });
  return { ...rest, roles, ...((hasOrdinaryCalls(calls) || calls.ending !== undefined) && { calls }) };
}

/** The scenario with a change to its `finally`, if it has one. */
export function withEnding(scenario: ResolvedScenario, change: (ending: EndingPlan) => EndingPlan): ResolvedScenario {
  const { calls } = scenario;
  return calls?.ending === undefined ? scenario : { ...scenario, calls: { ...calls, ending: change(calls.ending) } };
}

function keysKept<Item>(
  table: Readonly<Record<string, Item>>,
  kept: { has(key: string): boolean },
): Record<string, Item> {
  return Object.fromEntries(Object.entries(table).filter(([key]) => kept.has(key)));
}

function isInVocabulary(expectation: Expectation, vocabulary: Registry): boolean {
  if ('phrase' in expectation) return kindOfPhrase(vocabulary, expectation.phrase, expectation.kind) !== undefined;
  return findMeasure(vocabulary.measures, expectation.measure) !== undefined;
}

/** Removes nodes from an adversary's option `sides`. */
function optionsWithout(options: OptionValues, removed: ReadonlySet<NodeId>): OptionValues {
  const { sides } = options;
  if (sides === undefined || sides === null) return options;
  return { ...options, sides: sides.map((side) => side.filter((node) => !removed.has(node))) };
}

/** An adversary, and the index of its `wrap` entry. */
export interface Adversary {
  readonly wrapping: number;
  readonly node: NodeId;
}

/** Each node under `wrap`, with the index of its entry there. */
export function adversariesOf({ wrap }: ResolvedScenario): Adversary[] {
  return wrap.flatMap(({ nodes }, wrapping) => nodes.map((node) => ({ wrapping, node })));
}

/**
 * The scenario in which only these nodes are adversaries. The `wrap` entries are renumbered as a file would number
 * them.
 */
export function withAdversaries(scenario: ResolvedScenario, adversaries: readonly Adversary[]): ResolvedScenario {
  const remaining = scenario.wrap
    .map((entry, wrapping) => ({
      ...entry,
      nodes: adversaries.filter((adversary) => adversary.wrapping === wrapping).map(({ node }) => node),
    }))
    .filter(({ nodes, measure }) => nodes.length > 0 || measure !== undefined);
  const counts = new Map<string, number>();
  const wrap = remaining.map((entry): Wrap => {
    const count = (counts.get(entry.role) ?? 0) + 1;
    counts.set(entry.role, count);
    return { ...entry, id: count === 1 ? `wrap.${entry.role}` : `wrap.${entry.role}.${count}` };
  });
  return { ...scenario, wrap };
}
