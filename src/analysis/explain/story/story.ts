/**
 * The story of a failure: its faults, and the steps that made the disputed values, in the order of time.
 *
 * It needs no knowledge of a protocol. Which faults matter is tested (needed-faults.ts); which steps matter is inferred
 * from equal values and from rarity.
 */
import type { Fault } from '../../../faults/faults.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Property } from '../../../kernel/properties.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { CallMoment } from '../call-watch.ts';
import type { CausalSlice } from '../causal-slice.ts';
import type { Needs } from '../needed-faults.ts';
import { chooseSteps, type Material } from './choose-steps.ts';
import { counterpartOf, Disputed, disputedValuesOf, type Evidence } from './disputed.ts';
import { fateOf, faultMoment, messageWords, type Deeds } from './fault-moments.ts';
import type { FaultWatch, MetMessage, NodeStrike } from './fault-watch.ts';
import { rankOf, type Moment } from './moments.ts';
import { movesOf, type Move } from './moves.ts';
import { withProgramMoments } from './program-moments.ts';
import type { FollowedPrograms } from './program-watch.ts';
import { Routine } from './routine.ts';
import { fewOf, toldOf, toldOfSlice } from './step-moments.ts';
import type { FullStep } from './step-watch.ts';

export interface Story {
  /** The values that it follows, as `"x"` or `id=4`. */
  readonly disputed: readonly string[];
  /** In the order of time. */
  readonly moments: readonly Moment[];
  /** Present if the run has programs: whether their promises and callbacks could be followed. */
  readonly programs?: 'followed' | 'unfollowed';
}

export interface Sources extends Evidence {
  readonly cut: CausalSlice;
  readonly calls: readonly CallMoment[];
  readonly faults: readonly Fault[];
  readonly needs: Needs;
  readonly hits: FaultWatch;
  /** When the failure was complete. */
  readonly endAt: Micros;
  /** Whether the failure is that something did not happen. Then no value is in dispute. */
  readonly isAbsence: boolean;
  /** Nodes whose steps only carry the messages of others. They are told if a fact is at one of them. */
  readonly carriers: ReadonlySet<NodeId>;
  readonly programs?: FollowedPrograms | undefined;
  /** The property that has failed, if any. */
  readonly property?: Property | undefined;
}

const stepsMax = 300;
/** So many faults are told even if they are untested. Where more are needed, most of them only shift the timing. */
export const usualCulpritsMax = 12;
const culpritsMax = 50;

export function storyOf(sources: Sources): Story {
  const { steps, hits, endAt, isAbsence, programs } = sources;
  const counterpart = isAbsence ? [] : counterpartOf(sources);
  const hasValues =
    !isAbsence && sources.facts.some((fact) => programs?.nodes.has(sources.log.step(fact)?.node ?? '') !== true);
  const values = hasValues ? disputedValuesOf({ ...sources, facts: [...counterpart, ...sources.facts] }) : [];
  const moves = movesOf(steps.values(), new Disputed(values));
  const disputed = nearestOf(moves);
  const messages = hits.messages
    .filter(({ at }) => at <= endAt)
    .map((message) => ({ ...message, arrivals: message.arrivals.filter(({ at }) => at <= endAt) }));
  const firstHits = [hits.strikes[0], messages.find(({ faults }) => faults.size > 0)].flatMap((hit) => hit?.at ?? []);
  const routine = new Routine([...steps.values()], firstHits.length === 0 ? 0 : Math.min(...firstHits));
  const mainMoves = moves.filter(({ value }) => disputed.values.includes(value));
  const deeds = deedsOf(sources, messages, mainMoves, routine);
  const ties = new Map(deeds.map((one) => [one, tieOf(one, disputed)]));
  const suspects = deeds.filter(({ need, strikes, messages: met }) =>
    need === 'untested' ? strikes.length + met.length > 0 : need !== 'spare',
  );
  const proven = suspects.filter(({ need }) => need !== 'untested').length;
  const culprits = suspects
    .toSorted((a, b) => Number(b.need === 'needed') - Number(a.need === 'needed') || ties.get(b)! - ties.get(a)!)
    .slice(0, Math.min(culpritsMax, Math.max(usualCulpritsMax, proven)));
  const others = deeds.filter((one) => !culprits.includes(one) && (suspects.includes(one) || ties.get(one)! > 0));
  const ofSteps = stepMoments({ ...sources, disputed, moves, routine, counterpart, culprits }, messages);
  const tellsCarriers = isAbsence || ofSteps.some(({ mark, node }) => mark === '*' && sources.carriers.has(node));
  const moments = [
    ...sources.calls.map((call): Moment => ({ ...call, event: null, mark: '>', reason: 'call', effects: [] })),
    ...ofSteps.filter(({ node }) => tellsCarriers || !sources.carriers.has(node)),
    ...culprits.map((one) => faultMoment(one, 'fault', disputed)),
    ...others.map((one) => faultMoment(one, ties.get(one)! > 0 ? 'other fault' : 'background', disputed)),
    ...lostByChance(messages, disputed, sources.cut),
  ];
  const story = { disputed: disputed.values.map(({ words }) => words), moments: moments.sort((a, b) => a.at - b.at) };
  if (programs === undefined) return story;
  return { ...story, moments: withProgramMoments(moments, { ...sources, programs }), programs: 'followed' };
}

/** Of the values that move, those that the failure is most about. */
function nearestOf(moves: readonly Move[]): Disputed {
  const moving = [...new Set(moves.map(({ value }) => value))];
  const nearest = Math.min(...moving.map(({ remoteness }) => remoteness));
  return new Disputed(moving.filter(({ remoteness }) => remoteness === nearest));
}

function deedsOf(
  { needs, faults, hits, steps, endAt }: Sources,
  messages: readonly MetMessage[],
  moves: readonly Move[],
  routine: Routine,
): Deeds[] {
  const moving = new Set(moves.map(({ step }) => step));
  const isNotable = (step: FullStep): boolean => {
    if (step.input.kind === 'restored') return step.isRestart;
    const hasSaved = step.saves.some(({ after }) => after !== undefined);
    return hasSaved || step.observed.length > 0 || moving.has(step) || routine.hasRareChange(step);
  };
  const notable = Map.groupBy([...steps.values()].filter(isNotable), ({ node }) => node);
  const lastStepOf = ({ node, what, after, isDeath }: NodeStrike): FullStep | undefined =>
    (isDeath || what === 'pause') && steps.has(after)
      ? notable.get(node)?.findLast(({ sequence }) => sequence <= after)
      : undefined;
  const strikes = Map.groupBy(
    hits.strikes.filter(({ at }) => at <= endAt),
    ({ fault }) => fault,
  );
  const met = Map.groupBy(
    messages.flatMap((message) => Array.from(message.faults, (fault) => ({ fault, message }))),
    ({ fault }) => fault,
  );
  const byId = new Map(faults.map((fault) => [fault.id, fault]));
  return needs.faults.map((need) => ({
    ...need,
    fault: byId.get(need.id),
    strikes: (strikes.get(need.id) ?? []).map((strike, place) => ({
      ...strike,
      lastStep: place === 0 ? lastStepOf(strike) : undefined,
    })),
    messages: (met.get(need.id) ?? []).map(({ message }) => message),
    held: (strikes.get(need.id) ?? []).flatMap((strike) => (strike.isDeath ? heldAt(strike, moves) : [])),
    hasMore: hits.overflowing.has(need.id),
  }));
}

function heldAt({ node, after }: NodeStrike, moves: readonly Move[]): string[] {
  const earlier = moves.filter(
    ({ step, isWhole, fields }) => isWhole && fields.length > 0 && step.node === node && step.sequence <= after,
  );
  const latest = new Map(earlier.map(({ value, verb }) => [value.words, verb]));
  return [...latest].flatMap(([words, verb]) => (verb === 'creates' || verb === 'stores' ? words : []));
}

/** How closely a fault is tied to the disputed values: it stopped a node that had one, or met one in a message. */
function tieOf({ need, held, messages }: Deeds, disputed: Disputed): number {
  const hasMet = messages.some((one) => disputed.areIn(one.fields) && (need !== 'spare' || fateOf(one) !== 'delayed'));
  return (held.length > 0 ? 2 : 0) + (hasMet ? 1 : 0);
}

function stepMoments(material: Material, messages: readonly MetMessage[]): Moment[] {
  const { steps, cut, disputed, watches } = material;
  const moves = Map.groupBy(
    material.moves.filter(({ value }) => disputed.values.includes(value)),
    ({ step }) => step,
  );
  const ofSlice = new Map(cut.steps.map((one) => [one.step.sequence, one]));
  const arrivals = new Map(messages.map((message) => [message.arrivals.at(-1)?.sequence, message]));
  const strongest = [...chooseSteps(material)].sort(([a, left], [b, right]) => rankOf(left) - rankOf(right) || b - a);
  return strongest
    .slice(0, stepsMax)
    .sort(([a], [b]) => a - b)
    .map(([event, reason]) => {
      const step = steps.get(event);
      const { at, node } = step ?? ofSlice.get(event)!.step;
      const { words, effects } =
        step === undefined ? toldOfSlice(ofSlice.get(event)!, watches) : toldOf(step, moves.get(step) ?? [], material);
      const met = arrivals.get(event);
      const remark = met === undefined ? '' : remarkOn(met, material.culprits);
      return { at, event, mark: reason === 'fact' ? '*' : ' ', node, reason, words: words + remark, effects };
    });
}

/** What befell a message that arrived. A mere delay is told only if one of the main faults caused it. */
function remarkOn(message: MetMessage, culprits: readonly Deeds[]): string {
  const fate = fateOf(message);
  const main = fewOf(culprits.flatMap(({ id }) => (message.faults.has(id) ? id : [])));
  if (fate === 'delayed' && main === '') return '';
  return ` (${fate} by ${main || fewOf(message.faults) || 'the network'})`;
}

/** Messages that no fault has lost, if they had a disputed value or the causal slice misses them. */
function lostByChance(messages: readonly MetMessage[], disputed: Disputed, { missing }: CausalSlice): Moment[] {
  const missed = new Set(missing.map(({ cause, to }) => `${cause} ${to}`));
  const lost = messages.filter(
    ({ faults, arrivals, fields, cause, to }) =>
      faults.size === 0 && arrivals.length === 0 && (disputed.areIn(fields) || missed.has(`${cause} ${to}`)),
  );
  return Array.from(Map.groupBy(lost, ({ from, to, kind }) => `${from} ${to} ${kind}`).values(), (group): Moment => {
    const { at, from, fates } = group[0]!;
    const words = `${messageWords(group, from, disputed)[0]!}${fates.has('lost') ? '' : ` (${fewOf(fates)})`}`;
    return { at, event: null, mark: '-', node: from, reason: 'other fault', words, effects: [] };
  }).slice(-stepsMax);
}
