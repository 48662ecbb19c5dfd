/**
 * Selection by utility (Lai, Zhu, Madhyastha and Chowdhury, "Oort: Efficient Federated Learning via Guided Participant
 * Selection", OSDI 2021): prefer workers whose data the model fits badly and that answer in time, and keep trying new
 * ones.
 */
import { quantileIndex } from 'd3-array';
import { log, pow } from '../../kernel/arithmetic.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';
import { sampleWorkers } from './sampling.ts';

/** The last round in which a worker was selected. Its utility is samples × the root mean square of their losses. */
export type Trial = readonly [worker: NodeId, round: number, utility: number, tookUs: number];

export type OortHistory = {
  /** In id order. */
  readonly trials: readonly Trial[];
  /** The percentile of all durations beyond which a worker is a straggler. The pacer moves it. */
  readonly percentile: number;
  /** Sums of the rounds' mean utilities, in the pacer's present window and in the one before. */
  readonly gained: number;
  readonly gainedBefore: number;
};

export const firstHistory: OortHistory = { trials: [], percentile: 30, gained: 0, gainedBefore: 0 };

/** The share of a selection that goes to untried workers. */
const exploration = { first: 0.9, decay: 0.98, least: 0.3 } as const;
/**
 * At this interval of rounds the percentile rises by a step if utility changed by at most `flat`, and falls if by at
 * least `sharp`.
 */
const pacer = { rounds: 20, step: 5, flat: 0.1, sharp: 5 } as const;
const clippingPercentile = 90;
const stalenessWeight = 0.1;
/** Workers that reach this fraction of the cut-off score are candidates too. */
const cutOff = 0.95;
/** Keeps weights and divisors positive. */
const tiny = 1e-12;

/** One of the values, never a point between two, so that the greatest value has no part in a lower percentile. */
function percentileOf(values: readonly number[], percentile: number): number {
  return values[quantileIndex(values, percentile / 100)] ?? 0;
}

/**
 * The score of each tried worker. Utilities are scaled after clipping, so that one huge claim cannot flatten the
 * others.
 */
export function oortScores(
  { trials, percentile }: OortHistory,
  round: number,
  penalty: number,
): ReadonlyMap<NodeId, number> {
  const utilities = trials.map(([, , utility]) => utility).filter((utility) => utility > 0);
  const lowest = percentileOf(utilities, 0);
  const highest = percentileOf(utilities, clippingPercentile);
  const preferredUs = Math.max(
    1,
    percentileOf(
      trials.map(([, , , tookUs]) => tookUs),
      percentile,
    ),
  );
  return new Map(
    trials.map(([worker, last, utility, tookUs]) => {
      const statistical = Math.max(0, Math.min(utility, highest) - lowest) / Math.max(tiny, highest - lowest);
      const staleness = Math.sqrt((stalenessWeight * log(round)) / last);
      const speed = tookUs > preferredUs ? pow(preferredUs / tookUs, penalty) : 1;
      return [worker, Math.max(tiny, (statistical + staleness) * speed)];
    }),
  );
}

/**
 * Up to `count` of the candidates. `penalty` is the paper's α. `weightOf` multiplies a score, or an untried worker's
 * chance.
 */
export function selectByUtility(
  candidates: readonly NodeId[],
  count: number,
  key: DrawKey,
  history: OortHistory,
  round: number,
  penalty: number,
  weightOf: (worker: NodeId) => number = () => 1,
): NodeId[] {
  const scores = oortScores(history, round, penalty);
  const scoreOf = (worker: NodeId): number => scores.get(worker)! * weightOf(worker);
  const tried = candidates.filter((worker) => scores.has(worker));
  const share = Math.max(exploration.least, exploration.first * pow(exploration.decay, round));
  const untried = candidates.filter((worker) => !scores.has(worker));
  const explored = sampleWorkers(untried, Math.max(Math.ceil(share * count), count - tried.length), key, weightOf);
  const places = count - explored.length;
  const threshold = cutOff * (tried.map(scoreOf).sort((a, b) => b - a)[places] ?? 0);
  return [
    ...explored,
    ...sampleWorkers(
      tried.filter((worker) => scoreOf(worker) >= threshold),
      places,
      key,
      scoreOf,
    ),
  ];
}

/** The history after a round with these trials. */
export function historyAfter(history: OortHistory, round: number, fresh: readonly Trial[]): OortHistory {
  const newest = new Map([...history.trials, ...fresh].map((trial) => [trial[0], trial]));
  const trials = [...newest.values()].sort(([a], [b]) => compareNodeIds(a, b));
  const gained = history.gained + fresh.reduce((sum, [, , utility]) => sum + utility, 0) / Math.max(1, fresh.length);
  if (round % pacer.rounds !== 0) return { ...history, trials, gained };
  return { trials, percentile: adjustPercentile(history, gained), gained: 0, gainedBefore: gained };
}

function adjustPercentile({ percentile, gainedBefore }: OortHistory, gained: number): number {
  if (gainedBefore === 0) return percentile;
  const change = Math.abs(gained - gainedBefore) / gainedBefore;
  if (change <= pacer.flat) return Math.min(100, percentile + pacer.step);
  return change >= pacer.sharp ? Math.max(pacer.step, percentile - pacer.step) : percentile;
}
