/** Draws synthetic rounds of small honest updates, on which a rule can be called thousands of times in a second. */
import { inverseNormal, pow } from '../../../kernel/arithmetic.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import type { WeightedUpdate } from '../../merging/merge.ts';
import { normOf } from '../../rules/geometry.ts';
import { streamOf } from '../../streams.ts';

/**
 * How the honest updates are distributed:
 *
 * - `cloud` models evenly split data.
 * - In `camps`, a minority of as many workers as there are attackers differs from the rest. This gives the least κ
 *   that any rule can have.
 * - In `halves`, the minority is just large enough to form a majority with the attackers, which is hardest for
 *   medians.
 * - `uneven` models skewed data late in a training: the mean is short, and the workers differ in their rows and in
 *   their distance from the mean.
 */
export const drawnShapes = ['cloud', 'camps', 'halves', 'uneven'] as const;

const drawnDimensions = 8;

/**
 * The number of coordinates of the shape `wide`, which is a cloud in which a few coordinates have most of the variance,
 * as in real updates. It exposes flaws that grow with the size of the model, such as a margin that attackers can use up
 * in each coordinate.
 */
const wideDimensions = 256;

/** The approximate spread of drawn updates. It is so small that a forgery of 10,000 spreads stays within ±64. */
const spread = 0.005;

/** What to draw. `tightness` multiplies the distances of the updates from their centre. */
export interface Drawing {
  readonly shape: (typeof drawnShapes)[number] | 'wide';
  readonly workers: number;
  readonly attackers: number;
  readonly rounds: number;
  readonly tightness: number;
}

/** The updates of each round. A worker keeps some of its offset from round to round, as it does with data of its own. */
export function drawRounds({ shape, workers, attackers, rounds, tightness }: Drawing): WeightedUpdate[][] {
  const random = streamOf(childKey(seedKey(0, 0), shape));
  const scales =
    shape === 'wide'
      ? new Float64Array(wideDimensions).map((_, index) => 1 / (1 + index))
      : new Float64Array(drawnDimensions).fill(1);
  const norm = normOf(scales);
  const drawVector = (length: number): Float64Array =>
    scales.map((scale) => (scale * length * inverseNormal(0.001 + 0.998 * random())) / norm);
  const centre = drawVector(shape === 'uneven' ? 0.5 * spread : 2 * spread);
  const otherCamp = drawVector(2.2 * spread);
  const minoritySize = {
    camps: attackers,
    halves: Math.floor(workers / 2) + 1 - attackers,
    cloud: 0,
    uneven: 0,
    wide: 0,
  }[shape];
  const members = Array.from({ length: workers }, (_, place) => {
    const radius = spread * { cloud: 0.7, wide: 0.7, camps: 0.04, halves: 0.04, uneven: 0.2 * pow(8, random()) }[shape];
    const isInMinority = place % 2 === 0 && place < 2 * minoritySize;
    return {
      worker: makeNodeId('worker', place),
      samples: shape === 'uneven' ? Math.round(60 * pow(3, random())) : 100,
      radius,
      offset: drawVector(radius).map((value, index) => value + (isInMinority ? otherCamp[index]! : 0)),
    };
  });
  return Array.from({ length: rounds }, () =>
    members.map(({ worker, samples, radius, offset }) => {
      const noise = drawVector(radius);
      const delta = Float32Array.from(centre, (value, index) => value + tightness * (offset[index]! + noise[index]!));
      return { worker, samples, delta };
    }),
  );
}
