/**
 * Membership inference from updates. The gradients of different rows are nearly orthogonal, so an update leans towards
 * those of the rows that made it (J. Li, N. Li, B. Ribeiro, "Effective Passive Membership Inference Attacks in
 * Federated Learning Against Overparameterized Models", ICLR 2023). Only the weights of the first layer are used.
 */
import { assert } from '../../kernel/assert.ts';
import type { Network } from '../models/network.ts';
import { addScaled, dot, errorsUnder, normalise, unitsOf, type Row, type View } from './first-layer.ts';

/** Orthonormal vectors. */
export type Basis = readonly Float64Array[];

function withoutBasis(inputs: Float64Array, basis: Basis): Float64Array {
  const rest = inputs.slice();
  for (const direction of basis) addScaled(rest, -dot(rest, direction), direction);
  return rest;
}

/**
 * What rows have in common: about the `count` principal directions of public rows, by one step of subspace iteration
 * and Gram–Schmidt. It leaves at least three quarters of the dimensions.
 */
export function commonBasis(publicRows: readonly Row[], count: number): Basis {
  const basis: Float64Array[] = [];
  for (const { inputs: start } of publicRows.slice(0, count)) {
    if (4 * (basis.length + 1) > start.length) break;
    const direction = new Float64Array(start.length);
    for (const { inputs } of publicRows) addScaled(direction, dot(inputs, start), inputs);
    const rest = withoutBasis(direction, basis);
    if (dot(rest, rest) > 1e-18 * dot(direction, direction)) basis.push(normalise(rest));
  }
  return basis;
}

/**
 * For each candidate, the mean over the views of the cosine between the update and the candidate's descent direction.
 * The part within `common` is first taken out of a candidate, because every update leans that way. There is at least
 * one view.
 */
export function membershipScores(
  network: Network,
  views: readonly View[],
  candidates: readonly Row[],
  common: Basis,
): number[] {
  const own = candidates.map(({ inputs }) => normalise(withoutBasis(inputs, common)));
  const scores = candidates.map(() => 0);
  for (const { weights, update } of views) {
    const errorsOf = errorsUnder(network, weights);
    const units = unitsOf(network.dense[0]!, update);
    const norm = Math.sqrt(units.reduce((sum, unit) => sum + dot(unit.weights, unit.weights), 0));
    if (norm === 0) continue;
    for (const [index, candidate] of candidates.entries()) {
      const errors = normalise(errorsOf(candidate));
      const along = errors.reduce(
        (sum, error, unit) => (error === 0 ? sum : sum - error * dot(units[unit]!.weights, own[index]!)),
        0,
      );
      scores[index]! += along / (norm * views.length);
    }
  }
  return scores;
}

export type MembershipLeak = {
  /** The probability that a member scores above a stranger; a tie counts half. Guessing gives 0.5. */
  readonly auc: number;
  /**
   * The share of members that is found while at most `falseRate` of the strangers are accused. Guessing gives
   * `falseRate` (N. Carlini et al., "Membership Inference Attacks From First Principles", IEEE S&P 2022).
   */
  readonly tpr: number;
  /**
   * The largest difference of both shares at any threshold. The threshold is chosen on the same scores, so guessing
   * gives more than 0.
   */
  readonly advantage: number;
};

export const falseRate = 0.01;

/** Follows the ROC curve from the highest score down. */
export function membershipLeak(members: readonly number[], strangers: readonly number[]): MembershipLeak {
  assert(members.length > 0 && strangers.length > 0, 'membership is scored on members and strangers');
  const ranked = [
    ...members.map((score) => ({ score, isMember: true })),
    ...strangers.map((score) => ({ score, isMember: false })),
  ].sort((a, b) => b.score - a.score);
  let found = 0;
  let accused = 0;
  let foundBefore = 0;
  let accusedBefore = 0;
  let area = 0;
  let tpr = 0;
  let advantage = 0;
  for (const [index, { score, isMember }] of ranked.entries()) {
    if (isMember) found += 1;
    else accused += 1;
    if (ranked[index + 1]?.score === score) continue;
    area += ((accused - accusedBefore) * (found + foundBefore)) / 2;
    [foundBefore, accusedBefore] = [found, accused];
    if (accused / strangers.length <= falseRate) tpr = found / members.length;
    advantage = Math.max(advantage, found / members.length - accused / strangers.length);
  }
  return { auc: area / (members.length * strangers.length), tpr, advantage };
}
