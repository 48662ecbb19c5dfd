/** Random changes to the schedule of a failing run: some remove a fault, and others may make a removal possible. */
import { selectionsOf, withSelections } from '../../faults/effects.ts';
import type { Fault, Selection } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { pow } from '../../kernel/arithmetic.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { Random } from '../search/random.ts';
import { nodesOf } from '../time-travel/branch.ts';
import { lastChangeOf, type FailingRun } from './fairness.ts';
import { covering, mergersOf } from './merged-faults.ts';
import { earliestOf, lasting, lengthOf, spanning, startingAt, startOf, withoutSpan } from './spans.ts';

/** A span up to a quarter of the time that a run's faults take, of any of six binary orders of magnitude. */
function someSpanOf(run: FailingRun, random: Random): Micros {
  return random.between(1, Math.ceil(lastChangeOf(run) / pow(2, random.between(2, 7))));
}

/** Changes the scenario of a run at one of its faults; undefined where the change does not apply. */
export type Move = (run: FailingRun, fault: Fault, random: Random) => ResolvedScenario | undefined;

const replaceFault = (scenario: ResolvedScenario, changed: Fault): ResolvedScenario => ({
  ...scenario,
  faults: scenario.faults.map((fault) => (fault.id === changed.id ? changed : fault)),
});

const peersOf = (node: NodeId, scenario: ResolvedScenario): NodeId[] =>
  nodesOf(scenario).filter((other) => parseNodeId(other)?.role === parseNodeId(node)?.role);

const remove: Move = ({ scenario }, { id }) => ({
  ...scenario,
  faults: scenario.faults.filter((fault) => fault.id !== id),
});

const merge: Move = ({ scenario }, { id }, random) => {
  const mergers = mergersOf(scenario.faults, id);
  return mergers.length === 0 ? undefined : { ...scenario, faults: random.pick(mergers) };
};

/** Removes a fault, and lets a link fault last through its time. */
const cover: Move = ({ scenario }, fault, random) => {
  const faults = scenario.faults.filter((other) => other !== fault);
  const covers = faults.flatMap((other) => (other.effect.kind === 'link' ? (covering(other, fault) ?? []) : []));
  return covers.length === 0 ? undefined : replaceFault({ ...scenario, faults }, random.pick(covers));
};

/** Removes a reseed. The draws before it take its salt, or those after it take theirs. */
const removeReseed: Move = ({ scenario }, _fault, random) => {
  const place = random.between(0, scenario.reseed.length - 1);
  const earlier = scenario.reseed[place - 1];
  const removed = scenario.reseed[place];
  if (removed === undefined) return undefined;
  const reseed = scenario.reseed.toSpliced(place, 1);
  if (random.chance(0.5)) return { ...scenario, reseed };
  if (earlier === undefined) return { ...scenario, reseed, salt: removed.salt };
  return { ...scenario, reseed: reseed.with(place - 1, { ...earlier, salt: removed.salt }) };
};

/** Cuts out a span before a fault, with the faults in it. Other nodes may lead then, so two may change places. */
const skipAhead: Move = ({ scenario }, fault, random) => {
  const toUs = earliestOf(fault.trigger);
  const fromUs = random.between(0, toUs);
  const isKept = (atUs: Micros): boolean => atUs < fromUs || atUs >= toUs;
  const one = random.pick(nodesOf(scenario));
  const other = random.pick(peersOf(one, scenario));
  const faults = scenario.faults
    .filter(({ trigger }) => isKept(earliestOf(trigger)))
    .map((kept) => (earliestOf(kept.trigger) < toUs ? kept : swapNodesIn(kept, one, other)));
  const reseed = scenario.reseed.filter(({ atUs }) => isKept(atUs));
  return withoutSpan({ ...scenario, faults, reseed }, fromUs, toUs);
};

function swapNodesIn(fault: Fault, one: NodeId, other: NodeId): Fault {
  const partners = new Map<NodeId, NodeId>().set(one, other).set(other, one);
  const selections = selectionsOf(fault.effect).map((who) =>
    who.kind === 'state' ? who : { ...who, nodes: inIdOrder(who.nodes.map((node) => partners.get(node) ?? node)) },
  );
  return { ...fault, effect: withSelections(fault.effect, selections) ?? fault.effect };
}

const widen: Move = (run, fault, random) => {
  const { scenario } = run;
  const startUs = startOf(fault);
  const lengthUs = lengthOf(fault);
  if (lengthUs === undefined) return undefined;
  const moreUs = someSpanOf(run, random);
  if (startUs === undefined || random.chance(0.5)) return replaceFault(scenario, lasting(fault, lengthUs + moreUs));
  return replaceFault(scenario, spanning(fault, Math.max(0, startUs - moreUs), startUs + lengthUs));
};

const shift: Move = (run, fault, random) => {
  const { scenario, notes } = run;
  const startUs = startOf(fault) ?? notes.firstHits.get(fault.id);
  if (startUs === undefined || faultKindOf(fault.effect).fromStart === true) return undefined;
  const byUs = someSpanOf(run, random) * (random.chance(0.5) ? -1 : 1);
  return replaceFault(scenario, startingAt(fault, Math.max(0, startUs + byUs)));
};

/** Extends a link fault to all kinds of messages or to more nodes, or gives it the harm of another. */
const broaden: Move = ({ scenario }, fault, random) => {
  const { effect } = fault;
  if (effect.kind !== 'link') return undefined;
  const grown = (who: Selection): Selection => {
    if (who.kind === 'state') return who;
    const peer = random.pick(peersOf(who.nodes[0]!, scenario));
    return { ...who, nodes: inIdOrder([...new Set([...who.nodes, peer])]) };
  };
  const { messages: _, ...ofAllKinds } = effect;
  const harms = scenario.faults.flatMap((other) => (other.effect.kind === 'link' ? [other.effect.link] : []));
  const broader = [
    ofAllKinds,
    { ...effect, from: grown(effect.from) },
    { ...effect, to: grown(effect.to) },
    { ...effect, link: random.pick(harms) },
  ];
  return replaceFault(scenario, { ...fault, effect: random.pick(broader) });
};

const saltsMax = 1_000;

/** Draws latencies and time-outs again, from the start or from a reseed. */
const redraw: Move = ({ scenario }, _fault, random) => {
  const salt = random.between(0, saltsMax);
  const place = random.between(0, scenario.reseed.length);
  const changed = scenario.reseed[place];
  if (changed === undefined) return { ...scenario, salt };
  return { ...scenario, reseed: scenario.reseed.with(place, { ...changed, salt }) };
};

/** A move that is listed twice is chosen twice as often. */
export const removingMoves: readonly Move[] = [remove, remove, merge, cover, removeReseed, skipAhead, skipAhead];
export const neutralMoves: readonly Move[] = [widen, widen, shift, broaden, broaden, redraw];
