/**
 * Helps to tell whether a call has missed its `expect` through a bug, or only through the faults of a search.
 *
 * For example, a correct store returns nothing for a key whose `put` was lost in a crash. So the calls of a failed run
 * are made again without those faults, in *control runs*. If the expectation fails there too, the faults only changed
 * which calls took effect, and the miss is no bug.
 */
import {
  calledKind,
  endedKind,
  isFinalCall,
  lineOf,
  writtenTimeoutDefaultUs,
  type CallEnd,
  type WrittenCall,
} from '../../faults/calls/plan.ts';
import { writtenInput } from '../../faults/calls/written-values.ts';
import { present } from '../../kernel/assert.ts';
import { limits } from '../../kernel/limits.ts';
import { observing, type Observation } from '../../kernel/properties.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import { expectationOfCall } from '../../run/call-tally.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { earliestUs, isPermanent } from './fault-spans.ts';

/**
 * A call of a run. If its line in the scenario selects several nodes, one entry represents the calls at all of them.
 */
export interface LoggedCall {
  readonly line: string;
  /** The call as a line of `operate` would have it. */
  readonly written: Pick<WrittenCall, 'who' | 'name' | 'input'>;
  readonly fromUs: Micros;
  /** When the call ended; Infinity if it never did. */
  toUs: Micros;
  outcome: CallEnd['outcome'];
}

/** A call that the search postpones gives the system at least this much time to recover. */
const recoveryUsMin = 10 * microsPerSecond;
/**
 * For at most this many unanswered calls, further control runs omit the call alone, and then together with all later
 * unanswered calls.
 */
const singleOmissionsMax = 8;

const { isKind } = observing<WorldData>();

/** Notes when each call of a run began and ended. */
export class CallLog {
  /** By the id of the line. */
  readonly calls = new Map<string, LoggedCall>();

  observe(observation: Observation): void {
    if (isKind(observation, calledKind)) {
      const line = lineOf(observation.data.call);
      if (this.calls.has(line)) return;
      const { name, input } = observation.data;
      const written = { who: { kind: 'nodes', nodes: [observation.node] }, name, input: writtenInput(input) } as const;
      this.calls.set(line, { line, written, fromUs: observation.at, toUs: Infinity, outcome: 'unknown' });
    } else if (isKind(observation, endedKind)) {
      const call = present(this.calls.get(lineOf(observation.data.call)), 'the call that has ended');
      if (call.toUs === Infinity || call.outcome === 'answered') call.outcome = observation.data.outcome;
      call.toUs = observation.at;
    }
  }

  /** The call whose `expect` is judged as the property of this name, if any. */
  callOf(property: string): LoggedCall | undefined {
    return [...this.calls.values()].find(({ line }) => expectationOfCall(line) === property);
  }
}

/** Whether some call of a scenario has an `expect`. */
export function hasExpectedCalls({ calls }: ResolvedScenario): boolean {
  return [...(calls?.written ?? []), ...(calls?.ending?.verify ?? [])].some(({ expect }) => expect !== undefined);
}

const movedTo = (call: WrittenCall, atUs: Micros): WrittenCall => ({ ...call, trigger: { kind: 'time', atUs } });

/**
 * The scenario in which a call and all later calls are postponed until the system has recovered. Drawn faults that
 * would begin after the call's original time are removed.
 */
export function withCallPostponed(scenario: ResolvedScenario, { line, fromUs }: LoggedCall): ResolvedScenario {
  const calls = present(scenario.calls, 'the calls of the scenario');
  const postpone = (atUs: Micros): Micros => Math.min(limits.virtualTimeUsMax, atUs + Math.max(recoveryUsMin, fromUs));
  const written = calls.written.map((call) => {
    const { id, trigger } = call;
    if (id === line) return movedTo(call, postpone(fromUs));
    return trigger.kind === 'time' && trigger.atUs >= fromUs ? movedTo(call, postpone(trigger.atUs)) : call;
  });

  return {
    ...scenario,
    calls: { ...calls, written },
    faults: scenario.faults.filter((fault) => !fault.drawn || earliestUs(fault) < fromUs),
    virtualTimeMaxUs: postpone(scenario.virtualTimeMaxUs),
  };
}

/**
 * The control runs for a call that has missed its `expect`. In these runs, an earlier call that was answered takes
 * effect as late as it could have. An earlier call without an answer takes effect either never, or after all answered
 * calls.
 */
export function* controlsOf(scenario: ResolvedScenario, log: CallLog, missed: LoggedCall): Generator<ResolvedScenario> {
  const plan = present(scenario.calls, 'the calls of the scenario');
  const faults = scenario.faults.filter((fault) => !fault.drawn || isPermanent(fault));
  const earlierCalls = [...log.calls.values()].filter(
    ({ line, fromUs }) => fromUs < missed.fromUs && !isFinalCall(line),
  );
  const unanswered = earlierCalls.filter(({ outcome }) => outcome !== 'answered');
  const lastAnswerUs = earlierCalls.reduce(
    (last, call) => Math.max(last, call.outcome === 'answered' ? call.toUs : 0),
    0,
  );

  const timeOf = (call: LoggedCall): Micros => {
    if (call.fromUs >= missed.fromUs) return call.fromUs;
    return call.outcome === 'answered' ? call.toUs : Math.max(call.fromUs, lastAnswerUs + 1);
  };
  /**
   * The control run without the calls `omitted`. If `workloadCalls` are given, they replace the scenario's workloads.
   */
  const controlRunWithout = (
    omitted: readonly LoggedCall[],
    workloadCalls?: readonly WrittenCall[],
  ): ResolvedScenario => {
    const written = plan.written.flatMap((line) => {
      const call = log.calls.get(line.id);
      const isOmitted =
        call === undefined || omitted.includes(call) || (call !== missed && call.outcome === 'declined');
      return isOmitted ? [] : [movedTo(line, timeOf(call))];
    });
    const calls =
      workloadCalls === undefined ? { written } : { written: [...written, ...workloadCalls], workloads: [] };
    return { ...scenario, faults, calls: { ...plan, ...calls } };
  };

  const writtenLineIds = new Set(plan.written.map(({ id }) => id));
  const unansweredWritten = unanswered.filter(({ line }) => writtenLineIds.has(line));
  const callsInDoubt = unansweredWritten.filter(({ outcome }) => outcome === 'unknown');
  yield controlRunWithout(callsInDoubt);
  if (plan.workloads.length > 0 && unansweredWritten.length < unanswered.length) {
    const answered = earlierCalls.filter(({ line, outcome }) => outcome === 'answered' && !writtenLineIds.has(line));
    yield controlRunWithout(callsInDoubt, answered.map(writeOutAtItsEnd));
  }
  if (callsInDoubt.length > 0) yield controlRunWithout([]);
  if (callsInDoubt.length < 2) return;
  for (const call of callsInDoubt.slice(-singleOmissionsMax)) {
    const laterCalls = callsInDoubt.slice(callsInDoubt.indexOf(call));
    yield controlRunWithout([call]);
    if (laterCalls.length > 1 && laterCalls.length < callsInDoubt.length) yield controlRunWithout(laterCalls);
  }
}

function writeOutAtItsEnd({ line, written, toUs }: LoggedCall): WrittenCall {
  return { ...written, id: line, trigger: { kind: 'time', atUs: toUs }, timeoutUs: writtenTimeoutDefaultUs };
}
