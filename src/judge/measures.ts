/**
 * Turns a bound on a measure, `accuracy: ">= 0.90" within 20 rounds`, into a property.
 *
 * A measure is a number in the data of some observation kind. Rounds count from 1, so "within 20 rounds"
 * means the rounds 1 to 20; a value of a later round, or of a later time, comes too late. The protocol
 * defines where the measure comes from, the scenario which bound it must meet.
 */
import { unreachable } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import { limits } from '../kernel/limits.ts';
import { deviceFailed } from '../kernel/node/tasks.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  unmet,
  violated,
  type Fact,
  type Observation,
  type PropertyOutcome,
  type Property,
  type PropertyKind,
  type Scorer,
} from '../kernel/properties.ts';
import { toSecondsText, type Micros } from '../kernel/time.ts';
import { toNearestNumber } from '../kernel/values/rich-values.ts';

export type MeasureComparison = '>=' | '>' | '<=' | '<' | '==' | '!=';

/** The observation kind and field that hold a measure. */
export interface MeasureSource {
  readonly name: string;
  readonly kind: string;
  readonly field: string;
  readonly entry?: string;
  readonly namedBeside?: string;
  readonly roundField?: string;
  readonly scorer?: Scorer;
}

/** The bounds on a measure; where both are given, both must hold. */
export interface MeasureBound {
  readonly kind: PropertyKind;
  readonly comparison: MeasureComparison;
  readonly bound: number;
  readonly withinRounds?: number;
  readonly withinUs?: Micros;
  /** Set for an `atEnd`: an `eventually` that only the final value can meet (end-bounds.ts). */
  readonly isAtEnd?: true;
  /** Makes the limit of an `atEnd` `value × factor + bound`. `value` comes from the baseline run (run/baseline.ts). */
  readonly baseline?: { readonly factor: number; readonly value?: number };
}

/** The judge makes this observation when a run is over, so that a bound in time can expire. */
export const runEndedKind = 'world-run-ended';

/** The last value seen within the bounds; null before the first. */
type MeasureState = { last: { value: number; round: number | null; fact: Fact & Value } | null };

/** Whether a measured value meets the bound; never for NaN, except that NaN differs from all numbers. */
export function compares(value: number, comparison: MeasureComparison, bound: number): boolean {
  switch (comparison) {
    case '>=':
      return value >= bound;
    case '>':
      return value > bound;
    case '<=':
      return value <= bound;
    case '<':
      return value < bound;
    case '==':
      return value === bound;
    case '!=':
      return value !== bound;
    default:
      return unreachable(comparison, 'comparison');
  }
}

/** The bound in words: `accuracy >= 0.9 within 20 rounds`. */
export function measureWords(measure: string, bound: MeasureBound): string {
  const rounds = bound.withinRounds === undefined ? '' : ` within ${bound.withinRounds} rounds`;
  const time = bound.withinUs === undefined ? '' : ` within ${toSecondsText(bound.withinUs)} s`;
  return `${bound.isAtEnd ? 'atEnd' : bound.kind} ${measure} ${comparisonWords(bound)}${rounds}${time}`;
}

/** The comparison as a scenario writes it: `>= 0.9`, or `>= baseline - 0.03`. */
export function comparisonWords({ comparison, bound, baseline }: MeasureBound): string {
  if (baseline === undefined) return `${comparison} ${bound}`;
  const factor = baseline.factor === 1 ? '' : ` * ${baseline.factor}`;
  const offset = bound === 0 ? '' : ` ${bound < 0 ? '-' : '+'} ${Math.abs(bound)}`;
  return `${comparison} baseline${factor}${offset}`;
}

/** The property of one bound on one measure. */
export function measureProperty(measure: MeasureSource, bound: MeasureBound): Property<MeasureState> {
  return {
    name: measureWords(measure.name, bound),
    kind: bound.kind,
    watches: bound.kind === 'eventually' ? [measure.kind, runEndedKind] : [measure.kind],
    start: () => ({ last: null }),
    observe: (state, observation) =>
      observation.kind === runEndedKind
        ? atTheEnd(state, observation, bound)
        : observeValue(state, observation, measure, bound),
  };
}

/** A task whose answers give a measure, and the observation kind that reports its failures with `task` and `reason`. */
export interface MeasuringTask {
  readonly task: string;
  readonly failed: string;
}

/** `measurer` is the role that has measured last. */
type AttemptsState = { measurer: string | null; refusal: (Fact & Value) | null };

/** Fails a run in which the task of a measure was refused, and not answered after that. */
export function measuredProperty({ kind }: MeasureSource, { task, failed }: MeasuringTask): Property<AttemptsState> {
  return {
    name: 'an evaluation succeeds',
    kind: 'always',
    watches: [kind, failed, runEndedKind],
    start: () => ({ measurer: null, refusal: null }),
    observe(state, observation) {
      const { data } = observation;
      if (observation.kind === kind) Object.assign(state, { measurer: observation.role, refusal: null });
      // The failure of a device is a fault that the scenario has asked for.
      const isRefusal = observation.kind === failed && data['task'] === task && data['reason'] !== deviceFailed;
      // Once there are figures, the refusal of a role that does not make them leaves them as they are.
      const isOfMeasurer = state.measurer === null || state.measurer === observation.role;
      if (isRefusal && isOfMeasurer) state.refusal = { ...factOf(observation, String(data['reason'])) };
      if (observation.kind !== runEndedKind) return irrelevant;
      const { measurer, refusal } = state;
      if (refusal === null || data['complete'] !== true) return satisfied;
      const failure =
        measurer !== null
          ? 'the last evaluation failed, so the figures are of an earlier model'
          : 'every evaluation failed';
      return violated(`${failure}: ${refusal.words}`, refusal);
    },
  };
}

/** By the last observation of a run, so that all its bounds share one computation. */
const scoresAtEnd = new WeakMap<Observation, Map<Scorer, ValueMap>>();

type ScoredState = { readonly kept: (Observation & Value)[] };

/** The property of a bound on a measure that has a scorer. It is judged once, when the run ends. */
export function scoredProperty(measure: MeasureSource, scorer: Scorer, bound: MeasureBound): Property<ScoredState> {
  return {
    name: measureWords(measure.name, bound),
    kind: bound.kind,
    watches: [...scorer.watches, runEndedKind],
    hearsAdversaries: true,
    start: () => ({ kept: [] }),
    observe({ kept }, observation) {
      if (observation.kind !== runEndedKind) {
        if (kept.length < limits.scoredObservationsMax) kept.push(observation as Observation & Value);
        return irrelevant;
      }
      const scores = scoresAtEnd.get(observation) ?? new Map<Scorer, ValueMap>();
      const data = scores.get(scorer) ?? scorer.score(kept);
      scoresAtEnd.set(observation, scores.set(scorer, data));
      const state: MeasureState = { last: null };
      const outcome = observeValue(state, { ...observation, data }, measure, bound);
      return outcome === unmet ? atTheEnd(state, observation, bound) : outcome;
    },
  };
}

function observeValue(
  state: MeasureState,
  observation: Observation,
  measure: MeasureSource,
  bound: MeasureBound,
): PropertyOutcome {
  const read = readMeasure(observation, measure);
  if (read === undefined) return irrelevant;
  const { value, round, words } = read;
  if (isTooLate(observation.at, round, bound)) {
    return bound.kind === 'eventually' ? expiredOutcomeOf(state) : irrelevant;
  }
  state.last = { value, round, fact: { ...factOf(observation, words) } };
  if (compares(value, bound.comparison, bound.bound)) return satisfied;
  if (bound.kind !== 'always') return unmet;
  return violated(`${words}, not ${bound.comparison} ${bound.bound}`, state.last.fact);
}

/** The value of a measure in an observation of its kind, with its round and in words; undefined if it has none. */
export function readMeasure(
  observation: Observation,
  measure: MeasureSource,
): { value: number; round: number | null; words: string } | undefined {
  const field = observation.data[measure.field];
  const value = toNearestNumber(measure.entry === undefined ? field : (field as ValueMap | undefined)?.[measure.entry]);
  if (typeof value !== 'number') return undefined;
  const round = roundOf(observation, measure);
  return { value, round, words: `${measure.name} was ${value}${round === null ? '' : ` in round ${round}`}` };
}

function roundOf(observation: Observation, measure: MeasureSource): number | null {
  const round = measure.roundField === undefined ? undefined : observation.data[measure.roundField];
  return typeof round === 'number' ? round : null;
}

function isTooLate(at: Micros, round: number | null, bound: MeasureBound): boolean {
  if (bound.withinUs !== undefined && at > bound.withinUs) return true;
  return bound.withinRounds !== undefined && round !== null && round > bound.withinRounds;
}

/**
 * At the end a bound has expired when its last round was measured, its time has passed or the work is finished; a
 * run that stopped earlier did not miss the bound.
 */
function atTheEnd(state: MeasureState, end: Observation, bound: MeasureBound): PropertyOutcome {
  const { last } = state;
  if (last === null) return irrelevant;
  const allRounds = bound.withinRounds !== undefined && last.round !== null && last.round >= bound.withinRounds;
  const allTime = bound.withinUs !== undefined && end.at >= bound.withinUs;
  const isOver = allRounds || allTime || end.data['finished'] === true;
  return isOver ? expiredOutcomeOf(state) : { ...unmet, because: last.fact.words, facts: [last.fact] };
}

function expiredOutcomeOf({ last }: MeasureState): PropertyOutcome {
  const because = last === null ? 'nothing was measured in time' : `last measurement: ${last.fact.words}`;
  return { applies: true, holds: false, expired: true, because, facts: last === null ? [] : [last.fact] };
}
