/** Measures the honest updates of a round, and makes the forgeries that a plan describes in their terms. */
import { pow } from '../../../kernel/arithmetic.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { coordinateMax, nearestMergeable } from '../../merging/merge.ts';
import { dot, normOf, ranked, sumOf } from '../../rules/geometry.ts';
import { fillFromStream } from '../../streams.ts';
import { squaredDistancesFrom, weightedSum } from '../../vector-arithmetic.ts';
import { meanOf } from '../honest-moments.ts';
import type { SentUpdate } from '../optimised.ts';
import { findReach, listMoves, type Direction, type ForgeryPlan, type PlanPart, type Start } from './plan.ts';

/** A variance that counts as rounding in float32, as a share of the squared length of the honest mean. */
const roundingShare = 1e-12;
/** The variance of honest updates that are all zero. It only avoids a division by 0. */
const varianceMin = 1e-30;
/** A forgery of this length fits into ±64, even if it has a single coordinate. */
const lengthMax = 40;
const reachLimits = { min: 100, max: 1e9 };
/** The axis need not be exact, because any direction of much variance serves an attacker. */
const powerSteps = 12;

/** The honest updates of one round. */
export class HonestRound {
  readonly updates: readonly Float32Array[];
  readonly mean: Float64Array;
  /** The mean squared distance of the updates from their mean. */
  readonly variance: number;
  /** The longest move that a search tries, in spreads. It takes a forgery to about the limit of an update. */
  readonly reachMax: number;
  readonly #byDistance: readonly number[];
  /** A vector is computed when a plan first uses it, because each is as large as the model. */
  readonly #units = new Map<string, Float64Array>();
  /** The largest coordinate of each of these vectors. */
  readonly #largest = new Map<Direction, number>();

  constructor(updates: readonly Float32Array[]) {
    this.updates = updates;
    this.mean = meanOf(updates);
    const distances = squaredDistancesFrom(this.mean, updates);
    const rounding = roundingShare * dot(this.mean, this.mean);
    this.variance = Math.max(sumOf(distances) / updates.length, rounding, varianceMin);
    const fitting = Number((lengthMax / Math.sqrt(this.variance)).toPrecision(1));
    this.reachMax = Math.min(Math.max(fitting, reachLimits.min), reachLimits.max);
    this.#byDistance = ranked(distances);
  }

  /** The squared distance of a rule's result from the honest mean, divided by the honest variance. */
  measureKappa(result: Float32Array): number {
    return squaredDistancesFrom(this.mean, [result])[0]! / this.variance;
  }

  /**
   * What a result does to the training, in spreads. An error counts three times where it points against the honest mean,
   * and once where it points sideways. An error along the mean counts as a gain, because it leads downhill.
   */
  measureHarm(result: Float32Array): number {
    const forward = this.#findUnit('mean', 0);
    const setback = dot(this.mean, forward) - dot(result, forward);
    return Math.sqrt(this.measureKappa(result)) + (2 * setback) / Math.sqrt(this.variance);
  }

  /** What each attacker sends in a round, counted from 1. `own` has the update that each would send if it were honest. */
  forge(plan: ForgeryPlan, own: readonly Float32Array[], round: number): SentUpdate[] {
    const { parts, honestRounds = 0, growingRounds = 1 } = plan;
    if (round <= honestRounds) return own.map((update) => ({ update, rowsFactor: 1 }));

    // The longest move grows geometrically from about one spread.
    const growthLeft = Math.max(0, 1 - (round - honestRounds) / growingRounds);
    const grown = Math.sqrt(this.variance) / (growthLeft === 0 ? 1 : pow(Math.max(1, findReach(plan)), growthLeft));
    // Clamping would change the proportions among the parts, on which many plans rest. So all moves are shortened alike.
    const unit = Math.min(grown, ...parts.map((part) => coordinateMax / this.#findLargestMove(part)));
    const sent: SentUpdate[] = [];
    for (const part of parts) {
      const end = part === parts.at(-1) ? own.length : Math.min(own.length, sent.length + part.attackers);
      const earlier = sent.map(({ update }) => update);
      const areAlike = part.start !== 'own' && part.along?.ownNoise === undefined;
      for (let rank = earlier.length; rank < end; rank += 1) {
        if (areAlike && rank > earlier.length) sent.push(sent.at(-1)!);
        else sent.push(this.#forgePart(part, this.#findStart(part.start, own[rank]!, earlier), rank, unit));
      }
    }
    return sent;
  }

  /** About the most that the moves of a part add to one coordinate, in spreads. */
  #findLargestMove(part: PlanPart): number {
    return listMoves(part).reduce((sum, [direction, spreads]) => {
      if (!this.#largest.has(direction)) {
        this.#largest.set(direction, normOf(keepLargest(this.#findUnit(direction, 0))));
      }
      return sum + Math.abs(spreads) * this.#largest.get(direction)!;
    }, 0);
  }

  #forgePart(part: PlanPart, start: ArrayLike<number>, rank: number, unit: number): SentUpdate {
    const sum = new Float64Array(start);
    for (const [direction, spreads] of listMoves(part)) {
      const step = this.#findUnit(direction, rank);
      for (let index = 0; index < sum.length; index += 1) sum[index]! += spreads * unit * step[index]!;
    }
    const update = new Float32Array(sum.length);
    for (let index = 0; index < sum.length; index += 1) update[index] = nearestMergeable(sum[index]!);
    return { update, rowsFactor: part.rowsFactor ?? 1 };
  }

  #findStart(start: Start, own: Float32Array, earlier: readonly Float32Array[]): ArrayLike<number> {
    switch (start) {
      case 'mean':
        return this.mean;
      case 'opposite':
        return this.mean.map((value) => -value);
      case 'zero':
        return new Float64Array(own.length);
      case 'own':
        return own;
      case 'innermost':
        return this.updates[this.#byDistance[0]!]!;
      case 'outermost':
        return this.updates[this.#byDistance.at(-1)!]!;
      case 'barycentre':
        return meanOf([...this.updates, ...earlier]);
    }
  }

  /** A direction as a vector of length 1, or of length 0 if the honest updates do not define it. */
  #findUnit(direction: Direction, rank: number): Float64Array {
    const name = direction === 'ownNoise' ? `${direction} ${rank}` : direction;
    let unit = this.#units.get(name);
    if (unit === undefined) {
      unit = normalize(this.#computeDirection(direction, name));
      this.#units.set(name, unit);
    }
    return unit;
  }

  #computeDirection(direction: Direction, name: string): Float64Array {
    const { mean, updates } = this;
    switch (direction) {
      case 'mean':
        return mean;
      case 'signs':
        return mean.map(Math.sign);
      case 'deviation':
        return mean.map((centre, index) => normOf(Float64Array.from(updates, (update) => update[index]! - centre)));
      case 'signedDeviation':
        return this.#findUnit('deviation', 0).map((value, index) => value * Math.sign(mean[index]!));
      case 'principal':
        return this.#findPrincipalAxis();
      case 'outermost':
        return mean.map((centre, index) => updates[this.#byDistance.at(-1)!]![index]! - centre);
      case 'widestCoordinate':
        return keepLargest(this.#findUnit('deviation', 0));
      case 'largestCoordinate':
        return keepLargest(mean);
      case 'ones':
        return mean.map(() => 1);
      case 'sharedNoise':
      case 'ownNoise': {
        const noise = new Float64Array(mean.length);
        fillFromStream(childKey(seedKey(0, 0), name), noise);
        return noise.map((uniform) => uniform - 0.5);
      }
    }
  }

  /** The power method, from the outermost update. The projections add up to 0, so the sum needs no centring. */
  #findPrincipalAxis(): Float64Array {
    let axis = this.#findUnit('outermost', 0);
    for (let step = 0; step < powerSteps; step += 1) {
      const before = axis;
      const centre = dot(this.mean, before);
      const projections = this.updates.map((update) => dot(update, before) - centre);
      axis = normalize(weightedSum(this.updates, projections));
    }
    return axis;
  }
}

function normalize(vector: Float64Array): Float64Array {
  const length = normOf(vector) || 1;
  return vector.map((value) => value / length);
}

/** The vector with only its largest coordinate. */
function keepLargest(vector: Float64Array): Float64Array {
  const top = vector.reduce((best, value, index) => (Math.abs(value) > Math.abs(vector[best]!) ? index : best), 0);
  return vector.map((value, index) => (index === top ? value : 0));
}
