/** Chooses the steps of a story, each with its strongest reason (moments.ts). */
import type { Value } from '../../../kernel/codec.ts';
import type { Micros } from '../../../kernel/time.ts';
import { causalPast, directCauses } from '../causal-past.ts';
import type { CausalSlice } from '../causal-slice.ts';
import { isRecoveryFinding } from '../focus.ts';
import type { Disputed, Evidence } from './disputed.ts';
import type { FaultImpact } from './fault-moments.ts';
import { rankOf, type Reason, type StepRemark } from './moments.ts';
import { isMajor, type Move } from './moves.ts';
import type { Routine } from './routine.ts';
import { leavesOf } from './sketches.ts';
import { hasEffect, type FullStep } from './step-watch.ts';

export interface Material extends Evidence {
  readonly cut: CausalSlice;
  /** The disputed values that are closest to the failure. */
  readonly disputed: Disputed;
  /** The moves of all values of the facts. */
  readonly moves: readonly Move[];
  readonly routine: Routine;
  readonly remarks: readonly StepRemark[];
  /** See `counterpartOf`. */
  readonly counterpart: readonly number[];
  /** The faults that the story describes in full. */
  readonly mainFaults: readonly FaultImpact[];
}

/**
 * If a node gains and loses a value repeatedly, the story shows only this many of its latest moves before each fact.
 */
const movesPerFact = 3;
/** If a value reaches more nodes than this, the nodes without a fact or a fault count as background. */
const fewNodes = 5;
/** How many struck nodes, and how many late messages, are followed for each fault. */
const hitsFollowed = 3;
const alikeStepsMax = 3;

type Choice = readonly [sequence: number, reason: Reason];

/** Returns the strongest reason for each chosen step, by the step's sequence number. */
export function chooseSteps(material: Material): Map<number, Reason> {
  const chosen = new Map<number, Reason>();
  const take = (choices: Iterable<Choice>): void => {
    for (const [sequence, reason] of choices) {
      if (rankOf(reason) <= rankOf(chosen.get(sequence) ?? reason)) chosen.set(sequence, reason);
    }
  };
  take(material.facts.map((fact) => [fact, 'fact']));
  take(material.counterpart.map((sequence) => [sequence, 'value']));
  take(effectsOfFaults(material));
  take(stepsOfValues(material));
  take(material.remarks.map(({ sequence, reason }) => [sequence, reason]));
  const main = [...chosen].flatMap(([sequence, reason]) =>
    reason === 'related' ? [] : (material.steps.get(sequence) ?? []),
  );
  const hits = material.mainFaults.flatMap(({ strikes, messages }) => strikes[0] ?? messages[0] ?? []);
  const begin = [...main, ...hits].reduce((first, { at }) => Math.min(first, at), Infinity);
  take(causesOf([...chosen], material));
  take(repeatedRequests(material));
  if (isRecoveryFinding(material.finding)) take(findLastChanges(material));
  take(stepsOfSlice(material));
  take(rareSteps(material, begin));
  return chosen;
}

function* effectsOfFaults({ mainFaults, steps, routine, disputed }: Material): Generator<Choice> {
  const restarts = [...steps.values()].filter(({ isRestart }) => isRestart);
  const isNotable = (step: FullStep): boolean =>
    routine.hasRareChange(step) || (hasEffect(step) && disputed.areIn(step.input.fields));
  for (const { strikes, messages } of mainFaults) {
    for (const { node, after, isDeath, lastStep } of strikes.slice(0, hitsFollowed)) {
      if (lastStep !== undefined && strikes.length === 1) yield [lastStep.sequence, 'effect'];
      const restart = isDeath ? restarts.find((step) => step.node === node && step.sequence > after) : undefined;
      if (restart !== undefined) yield [restart.sequence, 'effect'];
    }
    const arrivals = messages.flatMap((message) => steps.get(message.arrivals.at(-1)?.sequence ?? -1) ?? []);
    const shownArrivals = arrivals.length === 1 ? arrivals : arrivals.filter(isNotable).slice(0, hitsFollowed);
    for (const [place, { sequence }] of shownArrivals.entries()) yield [sequence, place === 0 ? 'effect' : 'related'];
  }
}

function* stepsOfValues({ moves, disputed, facts, cut, mainFaults }: Material): Generator<Choice> {
  const nearNodes = new Set(
    [...cut.steps.map(({ step }) => step), ...mainFaults.flatMap(({ strikes }) => strikes)].map(({ node }) => node),
  );
  const isCrowd = new Set(moves.map(({ step }) => step.node)).size > fewNodes;
  for (const alike of Map.groupBy(moves, (move) => `${move.step.node} ${move.value.words} ${isMajor(move)}`).values()) {
    const latest = facts.flatMap((fact) => alike.filter(({ step }) => step.sequence <= fact).slice(-movesPerFact));
    for (const move of latest) {
      const isFar = isCrowd && !nearNodes.has(move.step.node) && move.verb !== 'creates';
      const score = Number(disputed.values.includes(move.value)) + Number(isMajor(move)) - Number(isFar);
      if (score > 0) yield [move.step.sequence, score === 2 ? 'value' : 'related'];
    }
  }
}

/** The steps whose messages, saves or tasks led to the main steps, unless they are routine. */
function* causesOf(chosen: readonly Choice[], { log, steps, routine }: Material): Generator<Choice> {
  for (const [sequence, reason] of chosen) {
    let effect = log.step(sequence);
    if (effect === undefined || rankOf(reason) > rankOf('value')) continue;
    // A fact always comes with the step that handled its request.
    let seeksAnswer = reason === 'fact';
    for (const [distance, cause] of [...directCauses(log, effect, 3)].entries()) {
      const step = steps.get(cause.sequence);
      if (step === undefined || !['message', 'save', 'task'].includes(effect.causedBy)) break;
      const isAnswer: boolean = seeksAnswer && step.from !== null;
      if (isAnswer) seeksAnswer = false;
      const isRare = routine.hasRareChange(step) || (step.from !== null && routine.hasRareInput(step));
      const isItsSave: boolean = distance === 0 && effect.causedBy === 'save';
      if (isAnswer || isItsSave || isRare) yield [cause.sequence, isAnswer || distance === 0 ? 'cause' : 'related'];
      effect = cause;
    }
  }
}

const pairsOf = (fields: Value): string[] => leavesOf(fields).map(({ name, value }) => `${name}=${String(value)}`);

/**
 * The steps in which a fact's node acted twice on the same message, if all facts name two of the message's fields. A
 * request that takes effect twice looks routine each time, and may be long before the facts.
 */
function* repeatedRequests({ steps, facts, watches }: Material): Generator<Choice> {
  const factSteps = facts.flatMap((fact) => steps.get(fact) ?? []);
  const last = factSteps.at(-1);
  if (last === undefined || factSteps.length < 2) return;
  const pairsByFact = factSteps.map(
    ({ observed }) =>
      new Set(observed.filter(({ kind }) => watches.has(kind)).flatMap(({ fields }) => pairsOf(fields))),
  );
  const isNamed = (pair: string): boolean => pairsByFact.every((pairs) => pairs.has(pair));
  const requests = [...steps.values()]
    .filter(({ node, sequence }) => node === last.node && sequence <= last.sequence)
    .filter(({ from, saves }) => from !== null && saves.length > 0)
    .filter(({ input }) => pairsOf(input.fields).filter(isNamed).length >= 2);
  for (const alike of Map.groupBy(requests, ({ input }) => `${input.kind} ${pairsOf(input.fields)}`).values()) {
    if (alike.length > 1) for (const { sequence } of alike.slice(-2)) yield [sequence, 'value'];
  }
}

/**
 * The steps that last changed each field of a node that does not recover. They explain the state in which it is stuck.
 */
function* findLastChanges({ steps, facts }: Material): Generator<Choice> {
  const nodes = new Set(facts.map((fact) => steps.get(fact)?.node));
  const lastByField = new Map<string, number>();
  for (const { node, sequence, changes, input, isRestart } of steps.values()) {
    if (!nodes.has(node) || (input.kind === 'restored' && !isRestart)) continue;
    for (const { path } of changes) lastByField.set(`${node} ${path[0]}`, sequence);
  }

  for (const sequence of lastByField.values()) yield [sequence, 'cause'];
}

/**
 * Chooses steps of the causal slice. Among steps with the same node and kind of input, only the latest few are chosen.
 */
function* stepsOfSlice({ cut, steps }: Material): Generator<Choice> {
  const alike = Map.groupBy(cut.steps, ({ step }) => `${step.node} ${step.event}`);
  const latest = [...alike.values()].flatMap((group) => group.slice(-alikeStepsMax));
  for (const {
    step: { sequence },
    reason,
    detail,
  } of latest) {
    const step = steps.get(sequence);
    const hasSomethingToTell = step === undefined ? detail !== null : hasEffect(step);
    if (!hasSomethingToTell) continue;
    if (step?.input.kind === 'restored' && !step.isRestart) continue;
    if (step === undefined && reason === 'life') yield [sequence, 'milestone'];
    yield [sequence, reason === 'chain' || reason === 'led to state' ? 'background' : 'related'];
  }
}

/**
 * Rare observations and changes that the facts may depend on. Before `begin`, only the last observation of each rare
 * kind is chosen.
 */
function* rareSteps({ steps, routine, log, facts, cut, watches, moves }: Material, begin: Micros): Generator<Choice> {
  const { lastSteps } = causalPast(log, facts);
  const nearNodes = new Set(lastSteps.size > fewNodes ? cut.steps.map(({ step }) => step.node) : lastSteps.keys());
  const past = [...steps.values()].filter(
    ({ node, sequence }) => nearNodes.has(node) && sequence <= (lastSteps.get(node) ?? -1),
  );
  // Roles observe what their authors find important, so state fields with the same names count as important too.
  const observedNames = past.flatMap(({ observed }) =>
    observed.flatMap(({ fields }) => leavesOf(fields).map(({ name }) => name)),
  );
  const mainFields = new Set([...observedNames, ...moves.flatMap(({ fields }) => fields)]);
  const lastEarlyStepByKind = new Map<string, number>();
  for (const step of past) {
    const { sequence, at, observed, input, changes } = step;
    // Kinds that the property watches are not milestones, because it has seen them without a violation.
    const news = observed.filter(({ kind }) => !watches.has(kind) && !kind.startsWith('world-'));
    const isNews = routine.hasRareObservation({ ...step, observed: news });
    if (isNews && at < begin) lastEarlyStepByKind.set(news[0]!.kind, sequence);
    if (at < begin || input.kind === 'restored') continue;
    const isTurn = changes.some(
      (change) =>
        mainFields.has(String(change.path[0])) && (change.after === undefined || routine.isRareChange(step, change)),
    );
    if (isNews || (isTurn && routine.isUnusual(step))) yield [sequence, 'milestone'];
    else if (routine.hasRareChange(step)) yield [sequence, isTurn ? 'related' : 'background'];
  }
  const earlyObservations = [...steps.values()].filter(({ at }) => at < begin).flatMap(({ observed }) => observed);
  for (const [kind, sequence] of lastEarlyStepByKind) {
    if (earlyObservations.filter((observation) => observation.kind === kind).length <= fewNodes) {
      yield [sequence, 'milestone'];
    }
  }
}
