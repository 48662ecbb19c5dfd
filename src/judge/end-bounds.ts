/**
 * Judges measures by their final values, which the summary of a run shows: `atEnd: { accuracy: ">= 0.9" }`.
 *
 * `eventually` is decided by the first value that meets its bound, so it passes a model that is ruined later.
 */
import type { Value } from '../kernel/codec.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  type Fact,
  type PropertyOutcome,
  type Property,
} from '../kernel/properties.ts';
import { compares, measureWords, readMeasure, type MeasureBound, type MeasureSource } from './measures.ts';

/** The judge gives this observation to properties at the end of a complete run. It is not part of the trace. */
export const finalMeasuresKind = 'world-measures-final';

/** The data of that observation. */
export type FinalMeasures = {
  readonly values: Readonly<Record<string, number>>;
  /** Why an observed measure has no final value, and what to do. */
  readonly whyOmitted?: Readonly<Record<string, string>>;
  /** The round of the delivered model; null where the scenario has no rounds. */
  readonly round: number | null;
  /** Whether the run waits for no more node. It does not wait for nodes that are gone for good. */
  readonly awaitsNoNode: boolean;
  /** The awaited nodes, if all of them have died for good or left before any had finished. */
  readonly abandoned?: readonly string[];
};

const { isKind } = observing<{ [finalMeasuresKind]: FinalMeasures }>();

/** The latest observation that carried the measure, and its round. */
type Measurement = { readonly fact: Fact & Value; readonly round: number | null };
type EndState = { last: Measurement | null };

/** The property of an `atEnd`. A measure that `isOfModel` must come from the round of the delivered model. */
export function endProperty(measure: MeasureSource, bound: MeasureBound, isOfModel: boolean): Property<EndState> {
  return {
    name: measureWords(measure.name, bound),
    kind: 'eventually',
    watches: [measure.kind, finalMeasuresKind],
    start: () => ({ last: null }),
    observe(state, observation) {
      if (isKind(observation, finalMeasuresKind)) {
        const outcome = judgeFinalValue(measure.name, bound, observation.data, isOfModel ? state.last : null);
        return { ...outcome, facts: state.last === null ? [] : [state.last.fact] };
      }
      const read = readMeasure(observation, measure);
      if (read !== undefined) state.last = { round: read.round, fact: { ...factOf(observation, read.words) } };
      return irrelevant;
    },
  };
}

function judgeFinalValue(
  name: string,
  bound: MeasureBound,
  end: FinalMeasures,
  ofModel: Measurement | null,
): PropertyOutcome {
  const [gone, ...others] = end.abandoned ?? [];
  if (gone !== undefined) {
    // No protocol can finish once the faults have removed these nodes, so the run neither meets the bound nor fails.
    const who = others.length === 0 ? gone : `${gone} and ${others.length} more`;
    const because = `the work has no final ${name}, because no node that concludes it finished: ${who} stayed dead or left`;
    return { ...irrelevant, isInconclusive: true, because };
  }

  const value = end.values[name];
  if (value === undefined) return { ...unmet, because: end.whyOmitted?.[name] ?? `${name} was never measured` };
  if (!end.awaitsNoNode) return { ...unmet, because: `the work was unfinished, with ${name} at ${rounded(value)}` };
  if ((ofModel?.round ?? Infinity) < (end.round ?? 0)) {
    return { ...unmet, because: `the delivered model, of round ${end.round}, was not evaluated` };
  }

  const limit = limitOf(bound);
  if (limit === undefined) {
    const remedy = 'run the scenario without its faults and adversaries to see why';
    return { ...unmet, because: `the baseline run did not finish with a value of ${name}; ${remedy}` };
  }
  if (compares(value, bound.comparison, limit)) return satisfied;
  const baseline = bound.baseline?.value;
  const origin = baseline === undefined ? '' : `; the baseline is ${rounded(baseline)}`;
  const because = `${name} ended at ${rounded(value)}, not ${bound.comparison} ${rounded(limit)}${origin}`;
  return { ...unmet, expired: true, because };
}

/** The number with which the final value is compared; undefined if it needs a baseline that is unknown. */
export function limitOf({ bound, baseline }: MeasureBound): number | undefined {
  if (baseline === undefined) return bound;
  if (baseline.value === undefined) return undefined;
  const limit = baseline.value * baseline.factor + bound;
  // A decimal limit must not carry the rounding error of binary fractions: 0.8 - 0.1 is 0.7.
  return limit === baseline.value ? limit : Number(limit.toPrecision(15));
}

/** Says what became of a measure whose `eventually` was met; undefined if its final value still meets the bound. */
export function describeLapse(name: string, bound: MeasureBound, value: number | undefined): string | undefined {
  if (value === undefined || compares(value, bound.comparison, bound.bound)) return undefined;
  return `${name} ended at ${rounded(value)}`;
}

const rounded = (value: number): number => Number(value.toPrecision(6));
