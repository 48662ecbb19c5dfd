/** Scores of peers and the choice of the nearest ones, with the constants of the go-p2p network. */
import { buildKdTree, nearestIn, type Neighbour } from './kd-tree.ts';

/** Latency is measured, and null before the first measurement. The owner sets hops and distance. */
export type Rating = {
  readonly score: number;
  readonly latencyMs: number | null;
  readonly hops: number;
  readonly km: number;
};

export const unrated: Rating = { score: 50, latencyMs: null, hops: 0, km: 0 };

const scoreMax = 100;
const scoreSteps = { success: 1, failure: -5, timeout: -3 } as const;
export type RequestOutcome = keyof typeof scoreSteps;

/** Assumed for a peer that never answered, so that it does not count as the fastest. */
const unmeasuredLatencyMs = 5_000;

/** Returns the rating after a request with this outcome. The score stays between 0 and `scoreMax`. */
export function scored(rating: Rating, outcome: RequestOutcome): Rating {
  return { ...rating, score: Math.max(0, Math.min(scoreMax, rating.score + scoreSteps[outcome])) };
}

/** The peers nearest to an ideal one, which has no latency, hops or distance, and the highest score. */
export function nearestPeers(
  ratings: readonly (readonly [peer: string, rating: Rating])[],
  count: number,
): Neighbour[] {
  const points = ratings.map(([name, { latencyMs, hops, km, score }]) => ({
    name,
    point: [latencyMs ?? unmeasuredLatencyMs, 0.7 * hops, 0.2 * km, 1.2 * (scoreMax - score)],
  }));
  return nearestIn(buildKdTree(points), [0, 0, 0, 0], count);
}
