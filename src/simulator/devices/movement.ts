/**
 * Where the devices of a radio are. Each waits, walks in a straight line to its next goal, and waits again: the random
 * waypoint model (D. Johnson and D. Maltz, "Dynamic source routing in ad hoc wireless networks", 1996), with goals
 * anywhere or around given places.
 */
import type { RadioEnvironment } from '../../faults/environment.ts';
import { drawUniform, exponential, purposes, type DrawKey } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';

/** In metres. */
export type Coordinates = { readonly x: number; readonly y: number };

/** One wait and the walk after it. */
export type Leg = {
  readonly number: number;
  readonly from: Coordinates;
  readonly to: Coordinates;
  readonly leaveAt: Micros;
  readonly arriveAt: Micros;
};

/** What each uniform of a key decides. Points in a disc take all from `point` on. */
const draws = { stays: 0, pause: 1, speed: 2, strays: 3, place: 4, point: 5 } as const;
const never = Number.MAX_SAFE_INTEGER;

const draw = (key: DrawKey, index: number): number => drawUniform(key, purposes.selection, index);

export const squaredDistance = (a: Coordinates, b: Coordinates): number =>
  (a.x - b.x) * (a.x - b.x) + (a.y - b.y) * (a.y - b.y);

function drawPoint({ widthMeters, heightMeters, places, strays }: RadioEnvironment, key: DrawKey): Coordinates {
  if (places.length === 0 || draw(key, draws.strays) < strays) {
    return { x: draw(key, draws.point) * widthMeters, y: draw(key, draws.point + 1) * heightMeters };
  }
  const { x, y, radius } = places[Math.floor(draw(key, draws.place) * places.length)]!;
  for (let index: number = draws.point; ; index += 2) {
    const across = 2 * draw(key, index) - 1;
    const up = 2 * draw(key, index + 1) - 1;
    if (across * across + up * up <= 1) return { x: x + across * radius, y: y + up * radius };
  }
}

/** Puts a device at its first point. The leg is over at once, or never if the device stays there. */
export function firstLeg(radio: RadioEnvironment, key: DrawKey): Leg {
  const point = drawPoint(radio, key);
  const end = radio.walk === null || draw(key, draws.stays) >= radio.walk.share ? never : 0;
  return { number: 0, from: point, to: point, leaveAt: end, arriveAt: end };
}

/** Draws a device's next pause, goal and speed. */
export function nextLeg(radio: RadioEnvironment, { number, to: from, arriveAt }: Leg, key: DrawKey): Leg {
  const { pauseUs, slowestMetersPerSecond: slowest, fastestMetersPerSecond: fastest } = radio.walk!;
  const to = drawPoint(radio, key);
  const leaveAt = arriveAt + Math.round(exponential(draw(key, draws.pause), pauseUs));
  const walkUs =
    (1_000_000 * Math.sqrt(squaredDistance(from, to))) / (slowest + draw(key, draws.speed) * (fastest - slowest));
  // A leg lasts at least a step, so that the work of a step is bounded.
  return { number: number + 1, from, to, leaveAt, arriveAt: leaveAt + Math.max(radio.stepUs, Math.round(walkUs)) };
}

/** The position at a time before the leg's end. */
export function positionOn({ from, to, leaveAt, arriveAt }: Leg, at: Micros): Coordinates {
  if (at <= leaveAt) return from;
  const done = (at - leaveAt) / (arriveAt - leaveAt);
  return { x: from.x + (to.x - from.x) * done, y: from.y + (to.y - from.y) * done };
}

/** Finds the points within a range of a point, by square cells of that width. */
export class SpatialGrid {
  readonly #points: readonly Coordinates[];
  readonly #range: number;
  readonly #cells = new Map<number, number[]>();

  constructor(points: readonly Coordinates[], range: number) {
    this.#points = points;
    this.#range = range;
    points.forEach((point, index) => {
      const cell = this.#cellOf(point, 0, 0);
      if (this.#cells.get(cell)?.push(index) === undefined) this.#cells.set(cell, [index]);
    });
  }

  #cellOf({ x, y }: Coordinates, across: number, up: number): number {
    return (Math.floor(x / this.#range) + across) * 0x100_0000 + Math.floor(y / this.#range) + up;
  }

  /** The indexes of the other points in range, in an order that depends on the positions alone. */
  near(index: number): number[] {
    const point = this.#points[index]!;
    const found: number[] = [];
    for (let cell = 0; cell < 9; cell += 1) {
      for (const other of this.#cells.get(this.#cellOf(point, (cell % 3) - 1, Math.floor(cell / 3) - 1)) ?? []) {
        if (other !== index && squaredDistance(point, this.#points[other]!) <= this.#range * this.#range) {
          found.push(other);
        }
      }
    }
    return found;
  }
}
