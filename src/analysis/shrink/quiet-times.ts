/**
 * Keeps shrinking from shortening the *quiet time* before a call: the time since earlier calls and faults.
 *
 * For example, a read at 9 s after writes until 3 s gives replicas six seconds to agree. Directly after a write or a
 * fault, correct code would fail that read too. No run shows how much of the time is needed, so all of it is kept.
 */
import { clientOf, clientsOf, type MadeCall } from '../../faults/calls/plan.ts';
import type { Fault } from '../../faults/faults.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { RunNotes } from './run-notes.ts';
import { familyOf, lengthOf, startOf } from './spans.ts';

/** When a fault began and ended in a run. For one without a duration, both are its start. */
export interface FaultSpan {
  readonly family: string;
  readonly fromUs: Micros;
  readonly toUs: Micros;
}

/** What the failing run had before a moment that the scenario's author chose. */
interface QuietTime {
  readonly atUs: Micros;
  /** By operation, the time since its last call. */
  readonly afterCallsUs: ReadonlyMap<string, Micros>;
  /** The time since the last end of a fault; undefined if none had ended. */
  readonly afterFaultsUs: Micros | undefined;
  /** The families of the faults that were in effect, and so may be again. */
  readonly activeFamilies: ReadonlySet<string>;
  /** Whether no fault began later. */
  readonly followsAllFaults: boolean;
}

/** An operation, and the time of its last call. */
type LastCall = readonly [name: string, atUs: Micros];

/** The quiet times of a failing run, against which the runs of smaller scenarios are checked. */
export class QuietTimes {
  /** By the id of a call. */
  readonly #byCall = new Map<string, QuietTime>();
  /** When each call of the failing run was made. */
  readonly #calledAtUs: ReadonlyMap<string, Micros>;

  constructor({ calls: plan, faults }: ResolvedScenario, notes: RunNotes) {
    const { workloads = [] } = plan ?? {};
    const spans = listFaultSpans(faults, notes);
    const startsUs = new Map(clientsOf(workloads).map(({ name, workload }) => [name, workloads[workload]!.fromUs]));
    this.#calledAtUs = new Map(notes.calls.map(({ id, atUs }) => [id, atUs]));

    // The author chose the time of a written line, but of a workload only the start. Its pauses are drawn.
    const byChosenTime = Map.groupBy(notes.calls, ({ id, atUs }) =>
      clientOf(id) === id ? atUs : (startsUs.get(clientOf(id)) ?? 0),
    );
    byChosenTime.delete(0);
    const findLastCalls = this.#sweepCalls(notes.calls);
    for (const [atUs, calls] of [...byChosenTime].sort(([a], [b]) => a - b)) {
      const quiet = measureQuietTime(atUs, findLastCalls(atUs), spans);
      for (const { id } of calls) this.#byCall.set(id, quiet);
    }
  }

  /** Whether each remaining call comes at least as long after faults and other calls as in the failing run. */
  areKept({ faults, calls }: ResolvedScenario, notes: RunNotes): boolean {
    const spans = listFaultSpans(faults, notes);
    const byQuietTime = Map.groupBy(notes.calls, ({ id }) => this.#byCall.get(id));

    // A call that waits for an observation has its delay in its trigger, which shrinking leaves as it is.
    const waiting = new Set(calls?.written.filter(({ trigger }) => trigger.kind !== 'time').map(({ id }) => id));
    // Workloads that are not written out draw other times in each run.
    const timed = calls?.workloads.length === 0 ? notes.calls : notes.calls.filter(({ id }) => clientOf(id) === id);

    const findLastCalls = this.#sweepCalls(timed);
    const quietTimes = [...byQuietTime.keys()].filter((quiet) => quiet !== undefined).sort((a, b) => a.atUs - b.atUs);
    return quietTimes.every((quiet) => {
      const { id, atUs } = byQuietTime.get(quiet)![0]!;
      const isLongAgo = ([name, lastUs]: LastCall): boolean => atUs - lastUs >= (quiet.afterCallsUs.get(name) ?? 0);
      return isClearOfFaults(atUs, quiet, spans) && (waiting.has(id) || findLastCalls(quiet.atUs).every(isLongAgo));
    });
  }

  /**
   * Returns a function that finds each operation's last call, among those that the failing run made before a moment.
   * The moments must ascend, so that each call is looked at once.
   */
  #sweepCalls(calls: readonly MadeCall[]): (beforeUs: Micros) => LastCall[] {
    const originalUs = ({ id }: MadeCall): Micros => this.#calledAtUs.get(id) ?? Number.MAX_SAFE_INTEGER;
    const latestFirst = calls.toSorted((a, b) => originalUs(b) - originalUs(a));
    const lastUs = new Map<string, Micros>();

    return (beforeUs) => {
      while (latestFirst.length > 0 && originalUs(latestFirst.at(-1)!) < beforeUs) {
        const { name, atUs } = latestFirst.pop()!;
        lastUs.set(name, Math.max(atUs, lastUs.get(name) ?? 0));
      }
      return [...lastUs];
    };
  }
}

/** The spans of a run's faults. A fault that waits for an observation or a frame counts from its first hit. */
export function listFaultSpans(faults: readonly Fault[], { firstHits }: RunNotes): FaultSpan[] {
  return faults.flatMap((fault) => {
    const fromUs = startOf(fault) ?? firstHits.get(fault.id);
    const lengthUs = fault.effect.kind === 'frame' ? fault.effect.delayUs : lengthOf(fault);
    return fromUs === undefined ? [] : [{ family: familyOf(fault), fromUs, toUs: fromUs + (lengthUs ?? 0) }];
  });
}

function measureQuietTime(atUs: Micros, lastCalls: readonly LastCall[], spans: readonly FaultSpan[]): QuietTime {
  const begun = spans.filter(({ fromUs }) => fromUs < atUs);
  const endsUs = begun.map(({ toUs }) => toUs).filter((toUs) => toUs <= atUs);

  return {
    atUs,
    afterCallsUs: new Map(lastCalls.map(([name, lastUs]) => [name, atUs - lastUs])),
    afterFaultsUs: endsUs.length === 0 ? undefined : atUs - Math.max(...endsUs),
    activeFamilies: new Set(begun.filter(({ toUs }) => toUs > atUs).map(({ family }) => family)),
    followsAllFaults: begun.length === spans.length,
  };
}

function isClearOfFaults(atUs: Micros, quiet: QuietTime, spans: readonly FaultSpan[]): boolean {
  const { afterFaultsUs, activeFamilies, followsAllFaults } = quiet;
  if (afterFaultsUs === undefined) return true;

  return spans
    .filter(({ family, fromUs }) => !activeFamilies.has(family) && (followsAllFaults || fromUs < atUs))
    .every(({ toUs }) => atUs - toUs >= afterFaultsUs);
}
