/**
 * Builds the *story* of a failure, which is the timeline that `orrery why` prints: the faults, and the steps that
 * produced the disputed values.
 *
 * It needs no knowledge of a protocol. Which faults matter is tested (needed-faults.ts); which steps matter is inferred
 * from equal values and from rarity. The terms of this folder:
 *
 * - The *facts* are the steps that the finding names. A single fact's *counterpart* is the earlier step that observed
 *   most of the same values.
 * - A *disputed value* is a value that the facts observed, such as a lost key or the id of a second leader.
 * - A *move* is a step in which a node creates, stores or loses a disputed value.
 * - The *routine* counts what each node usually does, so that rare steps stand out.
 * - A fault has a *hit* whenever it affects a node or a message. A hit on a node is a *strike*. A fault's *impact*
 *   collects its hits up to the failure.
 * - A *remark* points out a likely mistake of a step, such as ignoring a value.
 * - A *moment* is one entry of the timeline.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Property } from '../../../kernel/properties.ts';
import type { Traffic } from '../../../programs/wire/traffic.ts';
import type { CallMoment } from '../call-watch.ts';
import type { CausalSlice } from '../causal-slice.ts';
import { isRecoveryFinding } from '../focus.ts';
import { payloadLettersMax } from '../step-words.ts';
import { chooseSteps, type Material } from './choose-steps.ts';
import { counterpartOf, Disputed, disputedValuesOf, type Evidence } from './disputed.ts';
import { findEarlySends } from './early-sends.ts';
import { collectFaultImpacts, rankFaults, type FaultSources } from './fault-impacts.ts';
import { fateOf, faultMoment, messageWords, type FaultImpact } from './fault-moments.ts';
import type { DisruptedMessage } from './fault-watch.ts';
import { findIgnoredArrivals } from './ignored-arrivals.ts';
import { rankOf, type Moment, type StepRemark } from './moments.ts';
import { movesOf, type Move } from './moves.ts';
import { withProgramMoments } from './program-moments.ts';
import type { FollowedPrograms } from './program-watch.ts';
import { Routine } from './routine.ts';
import { formatShortList, describeFullStep, describeSliceStep } from './step-moments.ts';

/** The timeline that `orrery why` prints for a failure. */
export interface Story {
  /** The disputed values, written as `"x"` or `id=4`. */
  readonly disputed: readonly string[];
  /** In the order of time. */
  readonly moments: readonly Moment[];
  /** Present if the run has programs: whether their promises and callbacks could be followed. */
  readonly programs?: 'followed' | 'unfollowed';
  /** Present if the system has described the steps in its own terms (narration.ts). */
  readonly isNarrated?: true;
}

/** What was recorded of the failing run. */
export interface Sources extends Evidence, FaultSources {
  /** The steps in the causal past of the failure that bear on it. */
  readonly cut: CausalSlice;
  readonly calls: readonly CallMoment[];
  /** Where the phases of `finally` ended. */
  readonly phases: readonly CallMoment[];
  /** Whether the failure is that something did not happen. Then no value is in dispute. */
  readonly isAbsence: boolean;
  /** Whether the system describes the steps itself. The story then shows the effects of all faults, needed or not. */
  readonly isNarrated?: boolean;
  /**
   * Nodes that only forward the messages of other nodes. Their steps appear in the story only if a fact occurred at one
   * of these nodes, or if the failure is an absence.
   */
  readonly carriers: ReadonlySet<NodeId>;
  readonly programs?: FollowedPrograms | undefined;
  /** What the programs sent, if the run has any. */
  readonly traffic?: Traffic | undefined;
  /** The property that has failed, if any. */
  readonly property?: Property | undefined;
}

const stepsMax = 300;

/** The segments without data (programs/protocol.ts), as TCP names them. */
const segmentNames: Readonly<Record<string, string>> = {
  Connect: 'TCP SYN',
  Accept: 'TCP SYN-ACK',
  Ack: 'TCP ACK',
  Probe: 'TCP probe',
  End: 'TCP FIN',
  Reset: 'TCP RST',
};

/** Selects the calls, steps, faults and lost messages that explain a failure. */
export function buildStory(sources: Sources): Story {
  const { steps, isAbsence, programs, carriers } = sources;

  // Follow the disputed values through the run, and keep the values that are closest to the failure.
  const hasValues = !isAbsence && !isRecoveryFinding(sources.finding);
  const counterpart = hasValues ? counterpartOf(sources) : [];
  const moves = hasValues ? followValues(sources, counterpart) : [];
  const disputed = selectMainValues(moves);
  const mainMoves = moves.filter(({ value }) => disputed.values.includes(value));

  // Rank each fault by whether it is needed, and by how directly it touched a disputed value.
  const messages = listDisruptedMessages(sources);
  const routine = new Routine([...steps.values()], findFirstHitUs(sources, messages));
  const impacts = collectFaultImpacts(sources, messages, mainMoves, routine);
  const faults = rankFaults(impacts, disputed, sources.isNarrated);

  // Choose the steps to show, and merge them with the calls and faults.
  const remarks = collectRemarks(sources, disputed, mainMoves, faults.main);
  const material = { ...sources, disputed, moves, routine, counterpart, remarks, mainFaults: faults.main };
  const stepMoments = describeSteps(material, mainMoves, messages);
  const showsCarriers = isAbsence || stepMoments.some(({ reason, node }) => reason === 'fact' && carriers.has(node));

  const moments = [
    ...sources.phases.map((end): Moment => ({ ...end, event: null, mark: ' ', reason: 'call', effects: [] })),
    ...sources.calls.map((call): Moment => ({ ...call, event: null, mark: '>', reason: 'call', effects: [] })),
    ...stepMoments.filter(({ node }) => showsCarriers || !carriers.has(node)),
    ...faults.main.map((impact) => faultMoment(impact, 'fault', disputed)),
    ...faults.relevant.map((impact) => faultMoment(impact, sources.isNarrated ? 'effect' : 'other fault', disputed)),
    ...faults.background.map((impact) => faultMoment(impact, 'background', disputed)),
    ...describeRandomLosses(messages, disputed, sources.cut),
  ].sort((a, b) => a.at - b.at);

  const story = {
    disputed: disputed.values.map(({ words }) => sources.traffic?.masker.maskText(words) ?? words),
    moments,
  };
  if (programs === undefined) return story;
  const allMoments = withProgramMoments(moments, { ...sources, programs, messages, impacts });
  return { ...story, moments: allMoments, programs: 'followed' };
}

/** The time at which a fault first hit a node or a message; 0 if no fault hit. */
function findFirstHitUs({ hits }: Sources, messages: readonly DisruptedMessage[]): number {
  const firstHits = [hits.strikes[0], messages.find(({ faults }) => faults.size > 0)];
  const timesUs = firstHits.flatMap((hit) => hit?.at ?? []);
  return timesUs.length === 0 ? 0 : Math.min(...timesUs);
}

/**
 * The messages that a fault or the network disrupted before the failure. A program's messages are named by their
 * content.
 */
function listDisruptedMessages({ hits, endAt, traffic, programNodes }: Sources): DisruptedMessage[] {
  return hits.messages
    .filter(({ at }) => at <= endAt)
    .map((message) => {
      const { from, span, kind } = message;
      const arrivals = message.arrivals.filter(({ at }) => at <= endAt);
      if (traffic === undefined || !programNodes.has(from)) return { ...message, arrivals };

      const content = span === undefined ? (segmentNames[kind] ?? kind) : traffic.describe(span, payloadLettersMax);
      return { ...message, arrivals, kind: content, fields: null };
    });
}

/** The steps at which a node gains or loses a value of the facts. The variables of a program cannot be seen. */
function followValues(sources: Sources, counterpart: readonly number[]): Move[] {
  const { facts, steps, log, programs } = sources;
  if (facts.every((fact) => programs?.nodes.has(log.step(fact)?.node ?? '') === true)) return [];

  const values = disputedValuesOf({ ...sources, facts: [...counterpart, ...facts] });
  return movesOf(steps.values(), new Disputed(values));
}

/** Selects, among the values that nodes gain or lose, the ones that are most closely related to the failure. */
function selectMainValues(moves: readonly Move[]): Disputed {
  const values = [...new Set(moves.map(({ value }) => value))];
  const leastRemoteness = Math.min(...values.map(({ remoteness }) => remoteness));
  return new Disputed(values.filter(({ remoteness }) => remoteness === leastRemoteness));
}

/** The ignored arrivals and the sends before a save, at the nodes that are not programs. */
function collectRemarks(
  sources: Sources,
  disputed: Disputed,
  moves: readonly Move[],
  mainFaults: readonly FaultImpact[],
): StepRemark[] {
  const { facts, log, programNodes } = sources;
  const steps = [...sources.steps.values()].filter(({ node }) => !programNodes.has(node));
  const history = { steps, disputed, moves, factNodes: new Set(facts.flatMap((fact) => log.step(fact)?.node ?? [])) };

  const restarts = steps.filter(({ isRestart }) => isRestart);
  const restartsAfterMainFaults = mainFaults
    .flatMap(({ strikes }) => strikes.filter(({ isDeath }) => isDeath))
    .flatMap(({ node, after }) => restarts.find((step) => step.node === node && step.sequence > after) ?? []);

  return [...findIgnoredArrivals(history), ...findEarlySends(history, new Set(restartsAfterMainFaults))];
}

/** The steps with the strongest reasons, as moments. */
function describeSteps(
  material: Material,
  mainMoves: readonly Move[],
  messages: readonly DisruptedMessage[],
): Moment[] {
  const { steps, cut: causalSlice, watches, mainFaults } = material;
  const movesByStep = Map.groupBy(mainMoves, ({ step }) => step);
  const sliceSteps = new Map(causalSlice.steps.map((sliceStep) => [sliceStep.step.sequence, sliceStep]));
  const messagesByArrival = new Map(messages.map((message) => [message.arrivals.at(-1)?.sequence, message]));

  const chosenSteps = [...chooseSteps(material)]
    .sort(([eventA, reasonA], [eventB, reasonB]) => rankOf(reasonA) - rankOf(reasonB) || eventB - eventA)
    .slice(0, stepsMax)
    .sort(([eventA], [eventB]) => eventA - eventB);

  return chosenSteps.map(([event, reason]) => {
    // A step before the window of full steps is known only from the causal slice.
    const step = steps.get(event);
    const { at, node } = step ?? sliceSteps.get(event)!.step;
    const { words: input, effects } =
      step === undefined
        ? describeSliceStep(sliceSteps.get(event)!, watches)
        : describeFullStep(step, movesByStep.get(step) ?? [], material);

    const message = messagesByArrival.get(event);
    const fate = message === undefined ? '' : describeFate(message, mainFaults);
    return { at, event, mark: reason === 'fact' ? '*' : ' ', node, reason, words: input + fate, effects };
  });
}

/** What happened to a message on its way. A mere delay is mentioned only if one of the main faults caused it. */
function describeFate(message: DisruptedMessage, mainFaults: readonly FaultImpact[]): string {
  const fate = fateOf(message);
  const mainFaultsText = formatShortList(mainFaults.flatMap(({ id }) => (message.faults.has(id) ? id : [])));
  if (fate === 'delayed' && mainFaultsText === '') return '';
  return ` (${fate} by ${mainFaultsText || formatShortList(message.faults) || 'the network'})`;
}

/**
 * Messages that the network lost without a fault, if they carried a disputed value or the causal slice lists them as
 * missing.
 */
function describeRandomLosses(
  messages: readonly DisruptedMessage[],
  disputed: Disputed,
  { missing }: CausalSlice,
): Moment[] {
  const missingKeys = new Set(missing.map(({ cause, to }) => `${cause} ${to}`));
  const lostMessages = messages.filter(
    ({ faults, arrivals, fields, cause, to }) =>
      faults.size === 0 && arrivals.length === 0 && (disputed.areIn(fields) || missingKeys.has(`${cause} ${to}`)),
  );

  const groups = Map.groupBy(lostMessages, ({ from, to, kind }) => `${from} ${to} ${kind}`);
  return Array.from(groups.values(), (group): Moment => {
    const { at, from, fates } = group[0]!;
    const words = `${messageWords(group, from, disputed)[0]!}${fates.has('lost') ? '' : ` (${formatShortList(fates)})`}`;
    return { at, event: null, mark: '-', node: from, reason: 'other fault', words, effects: [] };
  }).slice(-stepsMax);
}
