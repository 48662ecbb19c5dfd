/**
 * Judges measures by their final values, which the summary of a run shows: `atEnd: { accuracy: ">= 0.9" }`.
 *
 * `eventually` is decided by the first value that meets its bound, so it passes a model that is ruined later.
 */
import type { Value } from '../kernel/codec.ts';
import { compareNodeIds, type NodeId } from '../kernel/ids.ts';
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

/** An observation that carried the measure. */
type Measurement = { readonly fact: Fact & Value; readonly round: number | null; readonly value: number };

/**
 * The measurements from which a final value may come. It is usually the last one. But where each node has a model of
 * its own, it is that of the node whose model is delivered, and some measures are summarised by their largest value.
 */
type EndState = { last: Measurement | null; largest?: Measurement; lastOfNodes?: Record<NodeId, Measurement> };

/** The property of an `atEnd`. A measure that `isOfModel` must come from the round of the delivered model. */
export function endProperty(measure: MeasureSource, bound: MeasureBound, isOfModel: boolean): Property<EndState> {
  return {
    name: measureWords(measure.name, bound),
    kind: 'eventually',
    watches: [measure.kind, finalMeasuresKind],
    start: () => ({ last: null }),
    observe(state, observation) {
      if (isKind(observation, finalMeasuresKind)) {
        const source = findSource(state, measure.name, observation.data.values[measure.name]);
        const outcome = judgeFinalValue(
          measure.name,
          bound,
          observation.data,
          isOfModel ? highestRoundOf(state) : null,
        );
        return { ...outcome, facts: source === null ? [] : [source.fact] };
      }

      const read = readMeasure(observation, measure);
      if (read === undefined) return irrelevant;
      const measurement = { value: read.value, round: read.round, fact: { ...factOf(observation, read.words) } };
      state.last = measurement;
      state.lastOfNodes ??= {};
      state.lastOfNodes[observation.node] = measurement;
      if (read.value >= (state.largest?.value ?? -Infinity)) state.largest = measurement;
      return irrelevant;
    },
  };
}

/**
 * The property of any bound on a measure that the run withholds. It is never met, and its finding quotes no value. A
 * run that has finished its work fails, as it does with a value that misses the bound.
 */
export function withheldProperty(measure: MeasureSource, bound: MeasureBound, because: string): Property<null> {
  return {
    name: measureWords(measure.name, bound),
    kind: 'eventually',
    watches: [finalMeasuresKind],
    start: () => null,
    observe(_, observation) {
      if (!isKind(observation, finalMeasuresKind)) return irrelevant;
      const { awaitsNoNode, abandoned = [] } = observation.data;
      return { ...unmet, expired: awaitsNoNode && abandoned.length === 0, because };
    },
  };
}

/** Orders as the delivered model is chosen: by the highest round, then by node id. Without rounds, the latest wins. */
function compareSources(a: Measurement, b: Measurement): number {
  if (a.round === null || b.round === null) return b.fact.sequence - a.fact.sequence;
  return b.round - a.round || compareNodeIds(a.fact.node, b.fact.node);
}

/** The measurement that gave a measure its final value; null if nothing was measured. */
function findSource(
  { last, largest, lastOfNodes = {} }: EndState,
  name: string,
  value: number | undefined,
): Measurement | null {
  if (last === null || value === undefined) return last;

  const candidates = [last, ...Object.values(lastOfNodes), largest ?? last];
  const [source] = candidates.filter((candidate) => Object.is(candidate.value, value)).sort(compareSources);
  if (source !== undefined) return source;

  // The result has computed the value, for example by pooling the scores of sites.
  const words = `${name} was measured for the last time, and the result of the run gives it as ${value}`;
  const fact: Fact = last.fact;
  return { ...last, fact: { ...fact, words } };
}

/** The highest round that was measured. A slow node may measure an earlier round after it. */
function highestRoundOf({ last, lastOfNodes = {} }: EndState): number | null {
  if (last === null || last.round === null) return null;
  return Object.values(lastOfNodes).reduce((highest, { round }) => Math.max(highest, round ?? 0), last.round);
}

function judgeFinalValue(
  name: string,
  bound: MeasureBound,
  end: FinalMeasures,
  evaluatedRound: number | null,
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
  if (!end.awaitsNoNode) return { ...unmet, because: `the work was unfinished, with ${name} at ${roundFigure(value)}` };
  if ((evaluatedRound ?? Infinity) < (end.round ?? 0)) {
    return { ...unmet, because: `the delivered model, of round ${end.round}, was not evaluated` };
  }

  const limit = limitOf(bound);
  if (limit === undefined) {
    const remedy = 'run the scenario without its faults and adversaries to see why';
    return { ...unmet, because: `the baseline run did not finish with a value of ${name}; ${remedy}` };
  }
  if (compares(value, bound.comparison, limit)) return satisfied;
  const baseline = bound.baseline?.value;
  const origin = baseline === undefined ? '' : `; the baseline is ${roundFigure(baseline)}`;
  const because = `${name} ended at ${roundFigure(value)}, not ${bound.comparison} ${roundFigure(limit)}${origin}`;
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
  return `${name} ended at ${roundFigure(value)}`;
}

const roundFigure = (value: number): number => Number(value.toPrecision(6));
