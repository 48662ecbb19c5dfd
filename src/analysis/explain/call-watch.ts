/**
 * Records the calls of operations in a run, with their retries and ends, for the explanation of its failure. Like
 * faults, they come from outside the nodes and happen between steps.
 */
import { calledKind, callOfAttempt, endedKind, isFinalCall, retriedKind } from '../../faults/calls/plan.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Input } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { StepLog } from './step-log.ts';
import { observationWords } from './step-words.ts';

/** The beginning of a call, a retry, or its end without an answer. */
export type CallMoment = { readonly at: Micros; readonly node: NodeId; readonly words: string };

type WatchedCall = CallMoment & {
  readonly isFinal: boolean;
  /** The step in which the called node received the call. */
  step?: number;
  readonly retries: CallMoment[];
  end?: CallMoment & { readonly isAnswer: boolean };
};

/** The most calls that are recorded. Later calls are not kept. */
const callsMax = 100_000;
/** If at most this many calls precede a failure, as after shrinking, all of them are shown. */
const fewCalls = 8;

const phaseWords: ReadonlyMap<string, string> = new Map([
  ['world-healed', 'all faults have ended'],
  ['world-settled', 'the time to settle is over'],
]);

export class CallWatch {
  /** Where the phases of `finally` ended. */
  readonly phases: CallMoment[] = [];
  readonly #calls = new Map<string, WatchedCall>();

  input(step: number, { event }: Input): void {
    const call = event.type === 'operation' ? this.#calls.get(callOfAttempt(String(event['id']))) : undefined;
    if (call !== undefined) call.step = step;
  }

  observed({ at, node, kind, data }: Observation): void {
    if (phaseWords.has(kind)) this.phases.push({ at, node, words: phaseWords.get(kind)! });
    if (kind === calledKind && this.#calls.size < callsMax) {
      const id = String(data['call']);
      this.#calls.set(id, { at, node, isFinal: isFinalCall(id), retries: [], words: observationWords(kind, data) });
    }
    if (kind === retriedKind) {
      this.#calls.get(String(data['call']))?.retries.push({ at, node, words: observationWords(kind, data) });
    }
    const call = kind === endedKind ? this.#calls.get(String(data['call'])) : undefined;
    if (call === undefined) return;
    const isAnswer = data['outcome'] === 'answered';
    call.end = { at, node, isAnswer, words: isAnswer ? '' : observationWords(kind, data) };
  }

  /**
   * Moves each fact about a failed call to the step in which the node received the call, because a time-out has no
   * step.
   */
  anchorFailedCalls(finding: Finding, log: StepLog): Finding {
    if (finding.timeline !== undefined) return finding;

    const failed = [...this.#calls.values()].filter(({ end }) => end?.isAnswer === false);
    const facts = finding.facts.map((fact) => {
      const step = failed.find(({ node, end }) => node === fact.node && end?.at === fact.at)?.step;
      const hasOwnStep = log.lastUpTo(fact.sequence, fact.node)?.at === fact.at;
      return step === undefined || hasOwnStep ? fact : { ...fact, sequence: step };
    });
    return { ...finding, facts };
  }

  /** The calls that a finding names, and all ordinary calls before the finding if they are few. */
  before({ at: failedAt, facts, timeline }: Finding): CallMoment[] {
    const namedPlaces = [...facts, ...(timeline?.calls ?? []).map(({ node, calledAt }) => ({ node, at: calledAt }))];
    const isNamed = (call: WatchedCall): boolean =>
      namedPlaces.some(({ node, at }) => node === call.node && (at === call.at || at === call.end?.at));
    const earlierCalls = [...this.#calls.values()].filter(({ at }) => at <= failedAt);
    const areFew = earlierCalls.filter(({ isFinal }) => !isFinal).length <= fewCalls;
    const shownCalls = areFew
      ? earlierCalls.filter((call) => !call.isFinal || isNamed(call))
      : earlierCalls.filter(isNamed).slice(-fewCalls);
    return shownCalls
      .flatMap((call) => [call, ...call.retries.slice(-fewCalls), ...(call.end?.isAnswer === false ? [call.end] : [])])
      .filter(({ at }) => at <= failedAt)
      .map(({ at, node, words }) => ({ at, node, words }));
  }
}
