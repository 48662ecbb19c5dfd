/** Collects the history of calls from the observations of a world, and judges it. */
import type { Value } from '../../kernel/codec.ts';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import {
  irrelevant,
  observing,
  satisfied,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { isPrivateRef } from '../../kernel/vault.ts';
import { callsUpTo, HistoryRefused, type Call, type HistoryModel } from './calls.ts';
import { firstAnswerSteps } from './decide.ts';
import { describeMissingEvidence } from './evidence.ts';
import { endWords, outcomeOfViolation, type JudgedPart } from './explain.ts';
import { judgePart } from './judge-part.ts';
import { doubtsAbout } from './model-doubts.ts';

type History = {
  /** The calls that were answered or declined, in that order. */
  readonly ended: Call[];
  /** The other calls, by their ids. */
  readonly open: Record<string, Call>;
  count: number;
  /** About how many more bytes of results may be kept whole. */
  spareBytes: number;
  /** Why the history ends before the run does; empty if it is whole. */
  cut: string;
};

/** Later results are kept as tokens only, which makes a collection harder to judge. */
const keptResultBytesMax = 32 * 1024 * 1024;

const callKinds = ['world-operation-called', 'world-operation-ended'] as const;
type CallObservation = ObservationOfKind<unknown, (typeof callKinds)[number]>;

/**
 * The property that the calls are linearizable. A run is judged at its end, because knowing how each call ends saves
 * most of the search. The paths of the checker have no end, and are judged after each call.
 */
export function historyProperty(name: string, model: HistoryModel, judged: 'at the end' | 'after each call'): Property {
  const spareBytes = judged === 'at the end' && model.newCopy !== undefined ? keptResultBytesMax : 0;
  const property: Property<History> = observing<unknown>().property({
    name,
    kind: 'always',
    watches: judged === 'at the end' ? [...callKinds, 'world-run-ended'] : callKinds,
    start: () => ({ ended: [], open: {}, count: 0, spareBytes, cut: '' }),
    observe(history, observation) {
      if (observation.kind === 'world-run-ended') return judgeRun(model, history);
      try {
        if (history.cut === '') note(model, history, observation);
      } catch (error) {
        if (!(error instanceof HistoryRefused)) throw error;
        history.cut = error.message;
      }
      const isDue = judged === 'after each call' && observation.kind === 'world-operation-ended';
      return isDue ? judge(model, history) : irrelevant;
    },
  });
  const described: Property<History> = { ...property, stateText: historyText };
  return described;
}

const historyText = ({ ended, open }: History): string =>
  [...ended, ...Object.values(open)].map((call) => `${call.client} ${call.name} ${endWords(call)}`).join(', ');

function note(model: HistoryModel, history: History, { kind, data, node, at, sequence }: CallObservation): void {
  const { name } = data;
  const { ended, open } = history;
  const id = `call ${data.call}`;
  if (!model.names.includes(name)) return;
  if (kind === 'world-operation-called') {
    history.count += 1;
    if (history.count > limits.historyCallsMax) {
      throw new HistoryRefused(`only the first ${groupDigits(limits.historyCallsMax)} calls were judged: make fewer`);
    }
    const input = model.keptInput(name, data.input);
    open[id] = { client: data.client, node, name, input, at, begun: ended.length, end: null };
    return;
  }
  const call = open[id];
  if (call === undefined || data.outcome === 'unknown') return;
  const isDeclined = data.outcome === 'declined';
  const result = isDeclined ? null : model.keptResult(name, data.result ?? null);
  if (result === undefined) return;
  if (result !== null && holdsPrivate(data.result ?? null)) {
    throw new HistoryRefused(`${name} returns private content, which no expectation sees: list it under \`ignore\``);
  }
  delete open[id];
  const end = { rank: ended.length, at, sequence, isDeclined, result };
  const value = data.result ?? null;
  if (result !== null && history.spareBytes > 0) history.spareBytes -= bytesOf(value);
  ended.push({ ...call, end: result !== null && history.spareBytes > 0 ? { ...end, value } : end });
}

function bytesOf(value: Value): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return 8 + value.length;
  if (typeof value !== 'object' || value === null) return 8;
  return Object.values(value).reduce((sum: number, part) => sum + bytesOf(part), 8);
}

function holdsPrivate(value: Value): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false;
  return isPrivateRef(value) || Object.values(value).some(holdsPrivate);
}

const undecidedOutcome = (why: string): PropertyOutcome => ({
  applies: true,
  holds: false,
  isUndecided: true,
  because: `undecided: ${why}`,
  facts: [],
});

/** A whole run must also have had the chance to fail. */
function judgeRun(model: HistoryModel, history: History): PropertyOutcome {
  const outcome = judge(model, history);
  if (!outcome.holds) return outcome;
  if (!outcome.applies) return { ...irrelevant, because: 'no call was answered' };

  const because = describeMissingEvidence(model, history.ended);
  return because === undefined ? outcome : { ...irrelevant, isInconclusive: true, because };
}

function judge(model: HistoryModel, { ended, open, cut }: History): PropertyOutcome {
  const unended = Object.keys(open)
    .sort(compareText)
    .map((id) => open[id]!);
  const calls = [...ended, ...unended].sort((a, b) => a.begun - b.begun);
  try {
    const worst = worstPart(model, calls);
    if (worst !== undefined) return outcomeOfViolation(model, worst, doubtsAbout(model, calls, worst));
  } catch (error) {
    if (!(error instanceof HistoryRefused)) throw error;
    return undecidedOutcome(error.message);
  }
  if (cut !== '') return undecidedOutcome(cut);
  return ended.some(({ end }) => end?.isDeclined === false) ? satisfied : irrelevant;
}

/** The part with the earliest violation, or else the first that is undecided. */
function worstPart(model: HistoryModel, all: readonly Call[]): JudgedPart | undefined {
  let worst: JudgedPart | undefined;
  let hasGivenUp = false;
  let refusal: HistoryRefused | undefined;
  for (const [part, whole] of Map.groupBy(all, (call) => model.partOf(call))) {
    if (part === undefined) continue;
    const calls = worst?.violation.isProven === true ? callsUpTo(whole, worst.violation.last.end!.rank) : whole;
    let judged: JudgedPart | undefined;
    try {
      // Once the history cannot pass, the other parts get a short look.
      judged = judgePart(model, calls, hasGivenUp ? firstAnswerSteps : limits.orderStepsMax);
    } catch (error) {
      if (!(error instanceof HistoryRefused)) throw error;
      [refusal, hasGivenUp] = [error, true];
    }
    if (judged === undefined) continue;
    const { violation } = judged;
    if (!violation.isProven) hasGivenUp = true;
    if (violation.isProven || worst === undefined) worst = judged;
  }
  if (worst === undefined && refusal !== undefined) throw refusal;
  return worst;
}
