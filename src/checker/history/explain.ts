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
/** The search steps that go into making one explanation short. */
const explainingSteps = 200_000;

/** One part of a history, with what is wrong with it. */
export interface JudgedPart {
  readonly machine: Machine;
  readonly calls: readonly Call[];
  readonly violation: Violation;
  /** Whether the calls are those of a few items only (few-items.ts). */
  readonly isNarrowed?: boolean;
}

/** `doubts` about the model end the reason. */
export function outcomeOfViolation(model: HistoryModel, part: JudgedPart, doubts: string): PropertyOutcome {
  const { unexplained, last, isProven } = part.violation;
  const wordsOf = (call: Call): string => `${call.name}(${abridged(model.argumentWords(call), 60)})`;
  const possible = isProven ? possibleResults(part) : [];
  const sources = [unexplained.result, ...possible.slice(0, 1)].flatMap((result) => sourceOf(part, result) ?? []);
  const mattering = [...new Set([last, unexplained.call, ...sources, ...neededCalls(part)])];
  const shown = mattering.slice(0, shownCallsMax).sort((a, b) => a.begun - b.begun || a.at - b.at);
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
    timeline: { calls: timelineCalls(shown, unexplained.call, wordsOf), omitted: mattering.length - shown.length },
    ...(isProven ? {} : { isUndecided: true }),
  };
}

export function endWords({ end }: Call): string {
  if (end === null) return 'is open';
  if (end.isDeclined) return 'was declined';
  return end.result === null ? 'was answered' : `returned ${tokenWords(end.result)}`;
}

/** Some results with which the history up to the unexplained answer has an order. */
function possibleResults({ machine, calls, violation: { unexplained, otherResults } }: JudgedPart): string[] {
  const { call, ended } = unexplained;
  const others = calls.filter((other) => other.begun <= ended && other !== call);
  const possible: string[] = [];
  let steps = 0;
  for (const result of otherResults) {
    if (possible.length === shownResultsMax || (possible.length > 0 && steps > explainingSteps)) break;
    const operations = operationsOf(machine, [...others, { ...call, end: { ...call.end!, result } }]);
    const search = new OrderSearch(machine.start, operations, ended);
    if (search.run(explainingSteps, stepsFor(others.length, firstAnswerSteps)) === 'ordered') possible.push(result);
    steps += search.steps;
  }
  return possible;
}

/** The latest write that makes the unexplained call give a result all by itself, even if it was declined. */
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

/** The answered calls without which the conflict is not known to remain, latest first. */
function neededCalls({ machine, violation: { unexplained, operations, isProven } }: JudgedPart): Call[] {
  const demands = operations
    .filter(({ ended, isOptional }) => ended < unexplained.ended && !isOptional)
    .sort((a, b) => a.ended - b.ended);
  let waived = new Set<Operation>();
  let stepsLeft = isProven ? explainingSteps : 0;
  const waive = (some: readonly Operation[]): void => {
    if (some.length === 0 || stepsLeft <= 0) return;
    const more = new Set([...waived, ...some]);
    const rest = relaxed(operations, (operation) => more.has(operation));
    const search = new OrderSearch(machine.start, rest, unexplained.ended);
    const end = search.run(firstAnswerSteps, firstAnswerSteps);
    stepsLeft -= search.steps + operations.length;
    if (end === 'impossible') waived = more;
    else if (some.length > 1) {
      waive(some.slice(0, some.length >> 1));
      waive(some.slice(some.length >> 1));
    }
  };
  waive(demands.filter(({ effect }) => effect === 'reads'));
  waive(demands.filter(({ effect }) => effect !== 'reads'));
  const needed = demands.filter((operation) => !waived.has(operation)).toReversed();
  // A result that no subset of the calls gives needs none of them. The latest write shows what was to be expected.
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
