/**
 * Explains a violation of linearizability. It shows the few calls that matter, and what the call that fits no order
 * could have returned.
 */
import type { Fact, PropertyOutcome } from '../../kernel/properties.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import type { CallTimeline, TimelineCall } from '../../kernel/verdicts/call-timeline.ts';
import type { Call, HistoryModel, Machine } from './calls.ts';
import { firstAnswerSteps, operationsOf, relaxed, stepsFor, type Violation } from './decide.ts';
import { OrderSearch, type Operation } from './search.ts';
import { tokenWords } from './tokens.ts';

const shownCallsMax = 8;
const shownResultsMax = 4;
/** The most search steps that are spent on shortening one explanation. */
const explainingSteps = 200_000;

/** One part of a history, with its violation. */
export interface JudgedPart {
  readonly machine: Machine;
  readonly calls: readonly Call[];
  readonly violation: Violation;
  /** Whether the calls have been reduced to the calls on a few items (few-items.ts). */
  readonly isNarrowed?: boolean;
}

/** The property's outcome for a violation. `doubts` about the model are appended to the reason. */
export function outcomeOfViolation(model: HistoryModel, part: JudgedPart, doubts: string): PropertyOutcome {
  const { unexplained, last, isProven } = part.violation;
  const wordsOf = (call: Call): string => `${call.name}(${abridged(model.argumentWords(call), 60)})`;
  const possible = isProven ? possibleResults(part) : [];
  const sources = [unexplained.result, ...possible.slice(0, 1)].flatMap((result) => sourceOf(part, result) ?? []);
  const relevantCalls = [...new Set([last, unexplained.call, ...sources, ...neededCalls(part)])];
  const shown = relevantCalls.slice(0, shownCallsMax).sort((a, b) => a.begun - b.begun || a.at - b.at);
  const answer = `${wordsOf(unexplained.call)} ${endWords(unexplained.call)}`;
  const once = last === unexplained.call ? '' : ` once ${wordsOf(last)} ${endWords(last)}`;
  const instead = possible.length === 0 ? '' : `; it could have returned ${possible.map(tokenWords).join(' or ')}`;
  const scope = part.isNarrowed === true ? ' (items that do not matter are left out)' : '';
  const factOf = (call: Call): Fact => {
    const { sequence, at } = call.end!;
    return { sequence, at, node: call.node, words: `${wordsOf(call)} ${endWords(call)}` };
  };
  const ended = shown.filter(({ end }) => end !== null && end.rank <= last.end!.rank);
  return {
    applies: true,
    holds: false,
    because: isProven
      ? `${answer}, which no order of the calls explains${once}${instead}${scope}${doubts}`
      : `undecided: ${answer}, and the search gave up before it found an order that explains this; ${model.remedy}`,
    facts: ended.sort((a, b) => a.end!.rank - b.end!.rank).map(factOf),
    failedAt: factOf(last),
    timeline: { calls: timelineCalls(shown, unexplained.call, wordsOf), omitted: relevantCalls.length - shown.length },
    ...(isProven ? {} : { isUndecided: true }),
  };
}

export function endWords({ end }: Call): string {
  if (end === null) return 'is open';
  if (end.isDeclined) return 'was declined';
  return end.result === null ? 'was answered' : `returned ${tokenWords(end.result)}`;
}

/**
 * Some results that the unexplained call could have returned without making the history non-linearizable up to that
 * call.
 */
function possibleResults({ machine, calls, violation: { unexplained, otherResults } }: JudgedPart): string[] {
  const { call, ended } = unexplained;
  const otherCalls = calls.filter((other) => other.begun <= ended && other !== call);
  const possible: string[] = [];
  let steps = 0;
  for (const result of otherResults) {
    if (possible.length === shownResultsMax || (possible.length > 0 && steps > explainingSteps)) break;
    const operations = operationsOf(machine, [...otherCalls, { ...call, end: { ...call.end!, result } }]);
    const search = new OrderSearch(machine.start, operations, ended);
    if (search.run(explainingSteps, stepsFor(otherCalls.length, firstAnswerSteps)) === 'ordered') possible.push(result);
    steps += search.steps;
  }
  return possible;
}

/** The latest write that, by itself, would make the unexplained call return `result`. It may be a declined call. */
function sourceOf({ machine, calls, violation: { unexplained } }: JudgedPart, result: string | null): Call | undefined {
  const earlier = calls.filter((call) => call.begun <= unexplained.ended && call !== unexplained.call);
  const behaviours = machine.behavioursOf(earlier);
  const isInitial = unexplained.apply(machine.start).result === result;
  const isSource = (index: number): boolean => {
    const { effect, apply } = behaviours[index]!;
    if (effect === 'reads' || (effect === 'changes' && isInitial)) return false;
    return unexplained.apply(apply(machine.start).state).result === result;
  };
  const effective = earlier.findLast(({ end }, index) => end?.isDeclined !== true && isSource(index));
  if (effective !== undefined || isInitial) return effective;
  return earlier.findLast(({ end }, index) => end?.isDeclined === true && isSource(index));
}

/**
 * The answered calls that the conflict needs, latest first. Calls are waived in halves while the conflict provably
 * remains.
 */
function neededCalls({ machine, violation: { unexplained, operations, isProven } }: JudgedPart): Call[] {
  const demands = operations
    .filter(({ ended, isOptional }) => ended < unexplained.ended && !isOptional)
    .sort((a, b) => a.ended - b.ended);
  let waived = new Set<Operation>();
  let stepsLeft = isProven ? explainingSteps : 0;
  const waive = (candidates: readonly Operation[]): void => {
    if (candidates.length === 0 || stepsLeft <= 0) return;
    const extended = new Set([...waived, ...candidates]);
    const relaxedOperations = relaxed(operations, (operation) => extended.has(operation));
    const search = new OrderSearch(machine.start, relaxedOperations, unexplained.ended);
    const end = search.run(firstAnswerSteps, firstAnswerSteps);
    stepsLeft -= search.steps + operations.length;
    if (end === 'impossible') waived = extended;
    else if (candidates.length > 1) {
      waive(candidates.slice(0, candidates.length >> 1));
      waive(candidates.slice(candidates.length >> 1));
    }
  };
  waive(demands.filter(({ effect }) => effect === 'reads'));
  waive(demands.filter(({ effect }) => effect !== 'reads'));
  const needed = demands.filter((operation) => !waived.has(operation)).toReversed();
  // If no subset of the calls gives the result, no call is needed. The latest write then shows what was to be expected.
  const shown = needed.length > 0 ? needed : demands.filter(({ effect }) => effect !== 'reads').slice(-1);
  return shown.map(({ call }) => call);
}

function timelineCalls(calls: readonly Call[], wrong: Call, wordsOf: (call: Call) => string): CallTimeline['calls'] {
  const moments = calls.flatMap(({ begun, end }) => (end === null ? [begun - 0.5] : [begun - 0.5, end.rank]));
  const columns = [...new Set(moments)].sort((a, b) => a - b);
  return calls.map((call): TimelineCall => {
    const { client, node, at, begun, end } = call;
    const answer = typeof end?.result === 'string' ? ` → ${tokenWords(end.result)}` : '';
    const outcome = end === null ? 'open' : end.isDeclined ? 'declined' : 'answered';
    return {
      client,
      node,
      words: wordsOf(call) + answer,
      outcome: call === wrong ? 'unexplained' : outcome,
      calledAt: at,
      endedAt: end?.at ?? null,
      from: columns.indexOf(begun - 0.5),
      to: end === null ? columns.length : columns.indexOf(end.rank),
    };
  });
}
