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

/** A call of a run. If its line selects several nodes, it stands for all of those calls. */
export interface LoggedCall {
  readonly line: string;
  /** The call as a line of `operate` would have it. */
  readonly written: Pick<WrittenCall, 'who' | 'name' | 'input'>;
  readonly fromUs: Micros;
  /** Infinity if it never ended. */
  toUs: Micros;
  outcome: CallEnd['outcome'];
}

/** A call that the search postpones gives the system at least this much time to recover. */
const recoveryUsMin = 10 * microsPerSecond;
/**
 * For at most this many unanswered calls, further control runs omit the call alone, and the call with all later ones.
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

  /** The call whose `expect` has this name as a property, if any. */
  callOf(property: string): LoggedCall | undefined {
    return [...this.calls.values()].find(({ line }) => expectationOfCall(line) === property);
  }
}

/** Whether some call of a scenario has an `expect`. */
export function hasExpectedCalls({ calls }: ResolvedScenario): boolean {
  return [...(calls?.written ?? []), ...(calls?.ending?.verify ?? [])].some(({ expect }) => expect !== undefined);
}

const movedTo = (call: WrittenCall, atUs: Micros): WrittenCall => ({ ...call, trigger: { kind: 'time', atUs } });

/** The scenario in which a call and all later ones wait for the system to recover, and meet no further drawn fault. */
export function withCallPostponed(scenario: ResolvedScenario, { line, fromUs }: LoggedCall): ResolvedScenario {
  const calls = present(scenario.calls, 'the calls of the scenario');
  const later = (atUs: Micros): Micros => Math.min(limits.virtualTimeUsMax, atUs + Math.max(recoveryUsMin, fromUs));
  const written = calls.written.map((call) => {
    const { id, trigger } = call;
    if (id === line) return movedTo(call, later(fromUs));
    return trigger.kind === 'time' && trigger.atUs >= fromUs ? movedTo(call, later(trigger.atUs)) : call;
  });

  return {
    ...scenario,
    calls: { ...calls, written },
    faults: scenario.faults.filter((fault) => !fault.drawn || earliestUs(fault) < fromUs),
    virtualTimeMaxUs: later(scenario.virtualTimeMaxUs),
  };
}

/**
 * The control runs for a call that has missed its `expect`. In them, an earlier call that was answered takes effect as
 * late as it could have. One without an answer takes effect never, or after all others.
 */
export function* controlsOf(scenario: ResolvedScenario, log: CallLog, missed: LoggedCall): Generator<ResolvedScenario> {
  const plan = present(scenario.calls, 'the calls of the scenario');
  const faults = scenario.faults.filter((fault) => !fault.drawn || isPermanent(fault));
  const earlier = [...log.calls.values()].filter(({ line, fromUs }) => fromUs < missed.fromUs && !isFinalCall(line));
  const unanswered = earlier.filter(({ outcome }) => outcome !== 'answered');
  const lastAnswerUs = earlier.reduce((last, call) => Math.max(last, call.outcome === 'answered' ? call.toUs : 0), 0);

  const timeOf = (call: LoggedCall): Micros => {
    if (call.fromUs >= missed.fromUs) return call.fromUs;
    return call.outcome === 'answered' ? call.toUs : Math.max(call.fromUs, lastAnswerUs + 1);
  };
  /** `drawn` are written calls that take the place of the workloads. */
  const without = (omitted: readonly LoggedCall[], drawn?: readonly WrittenCall[]): ResolvedScenario => {
    const written = plan.written.flatMap((line) => {
      const call = log.calls.get(line.id);
      const isOmitted =
        call === undefined || omitted.includes(call) || (call !== missed && call.outcome === 'declined');
      return isOmitted ? [] : [movedTo(line, timeOf(call))];
    });
    const calls = drawn === undefined ? { written } : { written: [...written, ...drawn], workloads: [] };
    return { ...scenario, faults, calls: { ...plan, ...calls } };
  };

  const lines = new Set(plan.written.map(({ id }) => id));
  const unansweredOfLines = unanswered.filter(({ line }) => lines.has(line));
  const open = unansweredOfLines.filter(({ outcome }) => outcome === 'unknown');
  yield without(open);
  if (plan.workloads.length > 0 && unansweredOfLines.length < unanswered.length) {
    const answered = earlier.filter(({ line, outcome }) => outcome === 'answered' && !lines.has(line));
    yield without(open, answered.map(writeOutAtItsEnd));
  }
  if (open.length > 0) yield without([]);
  if (open.length < 2) return;
  for (const call of open.slice(-singleOmissionsMax)) {
    const rest = open.slice(open.indexOf(call));
    yield without([call]);
    if (rest.length > 1 && rest.length < open.length) yield without(rest);
  }
}

function writeOutAtItsEnd({ line, written, toUs }: LoggedCall): WrittenCall {
  return { ...written, id: line, trigger: { kind: 'time', atUs: toUs }, timeoutUs: writtenTimeoutDefaultUs };
}
