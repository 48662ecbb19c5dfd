/** Counts how the calls of each operation ended before, during and after the faults of a run, in any world. */
import { calledKind, endedKind, retriedKind } from '../faults/calls/plan.ts';
import type { BasicEffect } from '../faults/define.ts';
import { isOverAtOnce } from '../faults/effects.ts';
import type { Fault } from '../faults/faults.ts';
import { faultKindOf } from '../faults/registry.ts';
import { compareText, type NodeId } from '../kernel/ids.ts';
import { observing, type Observation } from '../kernel/properties.ts';
import { groupDigits } from '../kernel/text/plain-words.ts';
import type { Micros } from '../kernel/time.ts';
import type { WorldData } from '../kernel/verdicts/world-kinds.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

/** A call is `during` the faults if it overlaps the time from the start of the first to the end of the last. */
export const faultPhases = ['before', 'during', 'after'] as const;
/** The ways in which a call ends. The outcome of an `open` call is unknown. */
export const callOutcomes = ['answered', 'declined', 'open'] as const;

type FaultPhase = (typeof faultPhases)[number];
type CallOutcome = (typeof callOutcomes)[number];

/** `retried` counts those of the calls that were made again after an attempt that may have taken effect. */
type OutcomeCounts = Record<CallOutcome, number> & { retried?: number };

/** The calls of one operation. In a run in which no fault took effect, all are `before`. */
export type PhaseCounts = Record<FaultPhase, OutcomeCounts>;
/** For each operation that was called, how its calls ended before, during and after the faults. */
export type OperationCounts = Readonly<Record<string, PhaseCounts>>;

interface TimedCall {
  readonly name: string;
  readonly calledAtUs: Micros;
  endedAtUs: Micros;
  outcome: CallOutcome;
  wasRetried?: true;
}

const { isKind } = observing<WorldData>();

/** Follows the calls and faults of one run. Faults that hit nothing do not count. */
export class CallOutcomeCounter {
  readonly #faults: ReadonlyMap<string, Fault>;
  readonly #calls = new Map<string, TimedCall>();
  readonly #hitFaults = new Set<string>();
  /** The nodes that faults have stopped, each with whether it is to restart. */
  readonly #stoppedNodes = new Map<NodeId, boolean>();
  /** False for a live run, whose clock also counts the time that its nodes took to start. */
  readonly #hasScenarioClock: boolean;
  #faultsBeginUs: Micros = Infinity;
  #plannedEndUs: Micros = 0;
  /** The time of the latest hit or restart. */
  #lastEffectUs: Micros = 0;
  #healedAtUs: Micros = Infinity;

  constructor({ faults, world, recording }: Pick<ResolvedScenario, 'faults' | 'world' | 'recording'>) {
    this.#hasScenarioClock = world === 'sim' && recording === undefined;
    this.#faults = new Map(faults.map((fault) => [fault.id, fault]));
  }

  /** Takes the next observation of the run. */
  observe(observation: Observation): void {
    const { kind, at, node } = observation;
    if (kind === 'world-healed') this.#healedAtUs = at;
    else if (kind === 'world-restored' && this.#stoppedNodes.delete(node)) this.#lastEffectUs = at;
    else if (isKind(observation, 'world-fault-hit')) this.#noteHit(observation.data.fault, node, at);
    else if (isKind(observation, calledKind)) {
      const { call, name } = observation.data;
      this.#calls.set(call, { name, calledAtUs: at, endedAtUs: Infinity, outcome: 'open' });
    } else if (isKind(observation, retriedKind)) {
      const call = this.#calls.get(observation.data.call);
      if (call !== undefined && observation.data.outcome === 'unknown') call.wasRetried = true;
    } else if (isKind(observation, endedKind)) {
      const call = this.#calls.get(observation.data.call);
      if (call === undefined) return;
      // A live run reports the calls that a kill ends a moment earlier than the kill, but they are not before it.
      if (observation.data.reason !== 'nodeStopped') call.endedAtUs = at;
      call.outcome = observation.data.outcome === 'unknown' ? 'open' : observation.data.outcome;
    }
  }

  #noteHit(id: string, node: NodeId, atUs: Micros): void {
    const fault = this.#faults.get(id);
    if (fault === undefined) return; // Adversaries act throughout the run.
    const { trigger, effect } = fault;
    const { forUs = Infinity, restartAfterUs }: BasicEffect = effect;
    const { endsLives = false, fromStart = false } = faultKindOf(effect);
    this.#lastEffectUs = atUs;
    if (endsLives) this.#stoppedNodes.set(node, restartAfterUs !== undefined);
    if (this.#hitFaults.has(id)) return;
    this.#hitFaults.add(id);

    // A fault whose time is not known beforehand is taken to begin with its first hit.
    const waits = fromStart || 'inWrite' in effect;
    const beginUs = trigger.kind === 'time' && this.#hasScenarioClock && !waits ? trigger.atUs : atUs;
    const lengthUs = fromStart || isOverAtOnce(effect) ? 0 : forUs;
    this.#faultsBeginUs = Math.min(this.#faultsBeginUs, beginUs);
    this.#plannedEndUs = Math.max(this.#plannedEndUs, beginUs + lengthUs);
  }

  /** The counts so far, in the order of the operations' names. */
  count(): OperationCounts {
    const isRestartDue = [...this.#stoppedNodes.values()].includes(true);
    const plannedEndUs = Math.min(isRestartDue ? Infinity : this.#plannedEndUs, this.#healedAtUs);
    const faultsEndUs = Math.max(this.#lastEffectUs, plannedEndUs);

    const operations = new Map<string, PhaseCounts>();
    for (const { name, calledAtUs, endedAtUs, outcome, wasRetried } of this.#calls.values()) {
      const isBefore = this.#hitFaults.size === 0 || endedAtUs < this.#faultsBeginUs;
      const counts = operations.get(name) ?? createPhaseCounts();
      const phaseCounts = counts[isBefore ? 'before' : calledAtUs > faultsEndUs ? 'after' : 'during'];
      phaseCounts[outcome] += 1;
      if (wasRetried) phaseCounts.retried = (phaseCounts.retried ?? 0) + 1;
      operations.set(name, counts);
    }
    return Object.fromEntries([...operations].sort(([a], [b]) => compareText(a, b)));
  }
}

/** The counts of an operation that has not been called. */
export function createPhaseCounts(): PhaseCounts {
  const none = { answered: 0, declined: 0, open: 0 };
  return { before: { ...none }, during: { ...none }, after: { ...none } };
}

/** The calls of one phase, with any outcome. */
export function countCalls({ answered, declined, open }: PhaseCounts[FaultPhase]): number {
  return answered + declined + open;
}

/** The operations of which no call was answered, and the others that were called after the faults, but in vain. */
export function findUnanswered(operations: OperationCounts): { ever: string[]; afterFaults: string[] } {
  const ever: string[] = [];
  const afterFaults: string[] = [];
  for (const [name, counts] of Object.entries(operations)) {
    if (faultPhases.every((phase) => counts[phase].answered === 0)) ever.push(name);
    else if (counts.after.answered === 0 && countCalls(counts.after) > 0) afterFaults.push(name);
  }
  return { ever, afterFaults };
}

/** A line for each operation: `put  before faults: 3 answered; during: 1 answered, 2 open; after: no call`. */
export function describeOperations(operations: OperationCounts): string[] {
  const hasPhases = Object.values(operations).some(({ during, after }) => countCalls(during) + countCalls(after) > 0);
  const width = Math.max(...Object.keys(operations).map(({ length }) => length));
  return Object.entries(operations).map(([name, counts]) => {
    const [before, during, after] = faultPhases.map((phase) => describePhase(counts[phase]));
    const outcomes = hasPhases ? `before faults: ${before}; during: ${during}; after: ${after}` : before;
    return `${name.padEnd(width)}  ${outcomes}`;
  });
}

function describePhase(counts: PhaseCounts[FaultPhase]): string {
  const seen = callOutcomes.filter((outcome) => counts[outcome] > 0);
  const outcomes = seen.map((outcome) => `${groupDigits(counts[outcome])} ${outcome}`).join(', ') || 'no call';
  return counts.retried === undefined ? outcomes : `${outcomes} (${groupDigits(counts.retried)} retried)`;
}

/** The outcomes of calls as a table, with a row for each operation and phase that had calls. */
export function tabulateOperations(operations: OperationCounts): { columns: string[]; rows: (string | number)[][] } {
  const rows = Object.entries(operations).flatMap(([name, counts]) =>
    faultPhases
      .filter((phase) => countCalls(counts[phase]) > 0)
      .map((phase) => [name, phaseTitles[phase], ...callOutcomes.map((outcome) => counts[phase][outcome])]),
  );
  return { columns: ['operation', 'when', ...callOutcomes], rows };
}

const phaseTitles = { before: 'before any fault', during: 'during the faults', after: 'after the faults' } as const;
