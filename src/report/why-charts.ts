/**
 * Draws an explanation: the space-time diagram of the causal slice, and the curve of certainty.
 *
 * This file makes the tables from the causal slice and the curve; the specifications are
 * reports/charts/why.json and inevitable.json. The slice has only relevant steps; this file omits lanes where
 * there are too many.
 */
import type { CausalSlice, SliceEdge, SliceStep } from '../analysis/explain/causal-slice.ts';
import { eventWords } from '../analysis/explain/certainty-words.ts';
import type { Inevitability } from '../analysis/explain/inevitable.ts';
import { givenWords, observationWords } from '../analysis/explain/step-words.ts';
import type { BasicEffect } from '../faults/define.ts';
import type { Fault } from '../faults/faults.ts';
import { faultKindOf } from '../faults/registry.ts';
import { compareNodeIds, type NodeId } from '../kernel/ids.ts';
import { abridged } from '../kernel/text/plain-words.ts';
import { tableOf } from '../kernel/text/table.ts';
import { microsPerSecond, type Micros } from '../kernel/time.ts';
import { drawSvg, readChart, withParameters, type ChartTables } from './chart.ts';

/** Maximum number of lanes in one picture. */
const lanesMax = 14;
const labelLettersMax = 34;
/** The weight of a lane with a fact, in steps. */
const factWeight = 1_000;

const seconds = (at: Micros): number => at / microsPerSecond;

/** The space-time diagram as an SVG document. */
export async function drawWhy(cut: CausalSlice, faults: readonly Fault[]): Promise<string> {
  const times = cut.steps.map(({ step }) => step.at);
  const first = Math.min(...times);
  const last = Math.max(...times);
  const margin = Math.max(1_000, (last - first) * 0.04);
  const parameters = { begin_s: seconds(first - 4 * margin), end_s: seconds(last + margin) };
  const chart = withParameters(await readChart('why'), parameters);
  return drawSvg(chart, whyTables(cut, faults));
}

/** The tables of the space-time diagram. */
export function whyTables(cut: CausalSlice, faults: readonly Fault[]): ChartTables {
  const lanes = lanesOf(cut.steps);
  /** The rows whose lanes are drawn, with the position of each lane. */
  const ordered = <Row extends { readonly lane: NodeId }>(rows: readonly Row[]) =>
    rows.filter(({ lane }) => lanes.includes(lane)).map((row) => ({ ...row, order: lanes.indexOf(row.lane) }));
  const steps = cut.steps.filter(({ step }) => lanes.includes(step.node));
  const arrows = arrowsOf({ ...cut, steps }, lanes);
  const heads = arrows.filter(({ end, kind }) => end === 1 && (kind === 'message' || kind === 'never came'));
  return {
    shades: tableOf(['begin_s', 'until_s', 'lane', 'order', 'fault'], ordered(shadesOf(cut, faults))),
    arrows: tableOf(['arrow', 'end', 'time_s', 'lane', 'order', 'kind'], ordered(arrows)),
    heads: tableOf(['time_s', 'lane', 'order', 'kind'], ordered(heads)),
    steps: tableOf(['time_s', 'lane', 'order', 'reason', 'label', 'row', 'words'], ordered(rowsOf(steps).map(pointOf))),
  };
}

function pointOf([one, row]: readonly [SliceStep, number]) {
  const {
    step: { at, node },
    reason,
  } = one;
  return { time_s: seconds(at), lane: node, reason, label: labelOf(one), row, words: givenWords(one) };
}

type ArrowEnd = {
  readonly arrow: number;
  /** 0 at its beginning, 1 at its end. */
  readonly end: number;
  readonly time_s: number;
  readonly lane: NodeId;
  readonly kind: string;
};

/** Both ends of each arrow: for edges between drawn steps, and for frames that never arrived. */
function arrowsOf(
  { steps, edges, missing }: Pick<CausalSlice, 'steps' | 'edges' | 'missing'>,
  lanes: readonly NodeId[],
): ArrowEnd[] {
  const bySequence = new Map(steps.map(({ step }) => [step.sequence, step]));
  const ends: ArrowEnd[][] = [];
  for (const edge of edges) {
    const from = bySequence.get(edge.from);
    const to = bySequence.get(edge.to);
    if (from === undefined || to === undefined) continue;
    ends.push(
      [from, to].map(({ at, node }, end) => ({
        arrow: ends.length,
        end,
        time_s: seconds(at),
        lane: node,
        kind: kindOf(edge),
      })),
    );
  }
  for (const { from, to, at } of missing) {
    if (!lanes.includes(from) || !lanes.includes(to)) continue;
    ends.push(
      [from, to].map((lane, end) => ({ arrow: ends.length, end, time_s: seconds(at), lane, kind: 'never came' })),
    );
  }
  return ends.flat();
}

/** Nodes in id order; where there are too many, those with facts first and then those with the most steps. */
function lanesOf(steps: readonly SliceStep[]): NodeId[] {
  const weights = new Map<NodeId, number>();
  for (const {
    step: { node },
    reason,
  } of steps) {
    weights.set(node, (weights.get(node) ?? 0) + (reason === 'fact' ? factWeight : 1));
  }
  const heaviest = [...weights]
    .sort(([a, left], [b, right]) => right - left || compareNodeIds(a, b))
    .slice(0, lanesMax);
  return heaviest.map(([node]) => node).sort(compareNodeIds);
}

function kindOf({ kind }: SliceEdge): string {
  if (kind === 'message') return 'message';
  return kind === 'order' || kind === 'life' ? 'earlier on this node' : 'timer or own answer';
}

/** A short label for the effect of a step; empty for a step that only connects others. */
function labelOf({ step, detail, reason }: SliceStep): string {
  if (step.event === 'start') return ''; // The restored records follow at once and are more informative.
  const record = detail?.records.find(({ kind }) => !kind.startsWith('world-'));
  if (record !== undefined) return short(observationWords(record.kind, record.data));
  if (detail === null || (detail.saves.length === 0 && reason !== 'life' && reason !== 'fact')) return '';
  return short(detail.saves.length > 0 ? `saves ${detail.saves[0]}` : detail.given);
}

/** Number of rows beside a lane for labels, and the share of the picture's width that a letter takes. */
const labelRows = 3;
const noRow = -1;
const letterShare = 0.0065;

/**
 * The row of each step's label: the first free one beside its lane; steps for which all rows are taken have
 * no label.
 */
function rowsOf(steps: readonly SliceStep[]): [SliceStep, number][] {
  const span = (steps.at(-1)?.step.at ?? 0) - (steps[0]?.step.at ?? 0);
  const taken = new Map<string, Micros>();
  return steps.map((one) => {
    const { node, at } = one.step;
    const label = labelOf(one);
    if (label === '') return [one, noRow];
    // Labels end at their steps, so a label covers the space before its step.
    const begin = at - label.length * letterShare * span;
    const rows = Array.from({ length: labelRows }, (_, row) => row);
    const isFree = (row: number): boolean => begin >= (taken.get(`${node} ${row}`) ?? -Infinity);
    const row = rows.find(isFree);
    if (row === undefined) return [one, noRow];
    taken.set(`${node} ${row}`, at);
    return [one, row];
  });
}

const short = (text: string): string => abridged(text, labelLettersMax);

type Shade = {
  readonly begin_s: number;
  readonly until_s: number;
  readonly lane: NodeId;
  readonly fault: string;
};

/**
 * When faults affected a lane: from the effect until the end in the scenario, or over the time of the frames
 * that they affected.
 */
function shadesOf({ steps, edges, missing, strikes }: CausalSlice, faults: readonly Fault[]): Shade[] {
  const end = Math.max(...steps.map(({ step }) => step.at));
  const struck = strikes.map(({ at, node, fault }): Shade => {
    const until = Math.min(end, at + durationOf(faults.find(({ id }) => id === fault)));
    return { begin_s: seconds(at), until_s: seconds(until), lane: node, fault };
  });
  const hits = [...missing, ...edges.flatMap(({ troubles }) => troubles)].flatMap(({ from, to, at, fault }) =>
    fault === null
      ? []
      : [
          { lane: from, at, fault },
          { lane: to, at, fault },
        ],
  );
  const over = [...Map.groupBy(hits, ({ lane, fault }) => `${lane} ${fault}`).values()].map((group): Shade => {
    const times = group.map(({ at }) => at);
    const { lane, fault } = group[0]!;
    return { begin_s: seconds(Math.min(...times)), until_s: seconds(Math.max(...times)), lane, fault };
  });
  return [...struck, ...over];
}

function durationOf(fault: Fault | undefined): Micros {
  const effect = fault?.effect;
  if (effect === undefined) return 0;
  if ('forUs' in effect && effect.forUs !== undefined && !('inWrite' in effect)) return effect.forUs;
  if (faultKindOf(effect).lasts !== 'restart') return 0;
  const { restartAfterUs = Infinity }: BasicEffect = effect;
  return restartAfterUs;
}

/** The curve of certainty as an SVG document. */
export async function drawInevitable(certainty: Inevitability): Promise<string> {
  const last = certainty.curve.at(-1)?.at ?? 0;
  const chart = withParameters(await readChart('inevitable'), { end_s: seconds(last) * 1.02 });
  return drawSvg(chart, inevitableTables(certainty));
}

/** The tables of the curve. */
export function inevitableTables({ curve, certainAfter, jump }: Inevitability): ChartTables {
  const rise = jump?.events.at(-1) ?? null;
  const events = [];
  if (certainAfter !== null) {
    events.push({ time_s: seconds(certainAfter.at), label: `certain after ${eventWords(certainAfter)}`, height: 0.12 });
  }
  if (rise !== null && rise !== certainAfter) {
    events.push({ time_s: seconds(rise.at), label: `largest rise with ${eventWords(rise)}`, height: 0.24 });
  }
  const course = curve.map(({ at, estimate: { mean, low, high, n }, after }) => ({
    time_s: seconds(at),
    share: mean,
    low,
    high,
    runs: n,
    after: after === null ? 'the start' : eventWords(after),
  }));
  return {
    course: tableOf(['time_s', 'share', 'low', 'high', 'runs', 'after'], course),
    events: tableOf(['time_s', 'label', 'height'], events),
  };
}
