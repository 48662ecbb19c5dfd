/**
 * Finds when a failure became certain, by estimating its probability over the course of a run.
 *
 * For a given time, the run is repeated several times with all later draws reseeded. The fraction of these runs that
 * fail in the same way estimates how likely the failure was by then. Some sample times lie just after events of the
 * causal path; the others are equally spaced. Bisection narrows two places to a single event: the first time from which
 * every redraw fails, and the largest rise. Both assume that the probability changes once between two sampled times.
 * Nothing is executed here.
 */
import { assert } from '../../kernel/assert.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Estimate } from '../study/statistics.ts';

/** An event of the causal path, after which random draws may be reseeded. */
export interface PathEvent {
  /** Sequence number of a step; null for a fault. */
  readonly sequence: number | null;
  readonly at: Micros;
  readonly node: NodeId;
  readonly words: string;
}

/** The estimate at one moment: draws for everything created from `at` on were reseeded. */
export interface CurvePoint {
  readonly at: Micros;
  readonly estimate: Estimate;
  /** The last event of the path before the moment; null where there is none. */
  readonly after: PathEvent | null;
}

export interface Inevitability {
  /** In the order of time. */
  readonly curve: readonly CurvePoint[];
  /** The earliest sampled time from which all redraws fail; null if some do not fail even at the last sampled time. */
  readonly certainFrom: Micros | null;
  /** The event after which all redraws fail; also null if they all fail before the first event of the path. */
  readonly certainAfter: PathEvent | null;
  /** The largest rise between neighbouring moments, and the events between them. */
  readonly jump: { readonly from: CurvePoint; readonly to: CurvePoint; readonly events: readonly PathEvent[] } | null;
}

/** Reseeds at each of these moments and gives the share of failures; `undefined` when it was interrupted. */
export type Probe = (moments: readonly Micros[]) => Promise<readonly Estimate[] | undefined>;

export interface InevitableRequest {
  /** In the order of time. */
  readonly path: readonly PathEvent[];
  /** When the failure showed. */
  readonly failedAt: Micros;
  readonly moments: number;
  readonly probe: Probe;
}

/** The time just after an event: all events of the same microsecond keep their draws. */
const after = ({ at }: PathEvent): Micros => at + 1;

/** Half of the moments after events of the path, the other half equally spaced; each once, in order. */
export function chooseMoments(path: readonly PathEvent[], failedAt: Micros, count: number): Micros[] {
  const ofEvents = Math.min(path.length, Math.ceil(count / 2));
  const spaced = count - ofEvents;
  const moments = new Set<Micros>();
  for (let index = 0; index < ofEvents; index += 1) {
    // The last event is always among them: without it nothing would be known of the end.
    moments.add(after(path[path.length - 1 - Math.floor((index * path.length) / ofEvents)]!));
  }
  for (let index = 0; index < spaced; index += 1) moments.add(Math.floor((index * failedAt) / spaced));
  return [...moments].filter((at) => at <= failedAt + 1).sort((a, b) => a - b);
}

/** Estimates the curve, then narrows the point of certainty and the largest rise; undefined if interrupted. */
export async function inevitability(request: InevitableRequest): Promise<Inevitability | undefined> {
  const course = new Course(request);
  const { path, failedAt, moments } = request;
  assert(moments >= 1, 'the course of a probability has at least one moment');
  if (!(await course.measure(chooseMoments(path, failedAt, moments)))) return undefined;
  const certain = await course.narrowCertainty();
  if (certain === 'interrupted' || !(await course.narrowJump())) return undefined;
  return {
    curve: course.points(),
    certainFrom: certain?.at ?? null,
    certainAfter: certain?.after ?? null,
    jump: course.jump(),
  };
}

class Course {
  readonly #request: InevitableRequest;
  readonly #estimates = new Map<Micros, Estimate>();

  constructor(request: InevitableRequest) {
    this.#request = request;
  }

  /** Measures moments that are not known yet; false when it was interrupted. */
  async measure(moments: readonly Micros[]): Promise<boolean> {
    const unknown = moments.filter((at) => !this.#estimates.has(at));
    if (unknown.length === 0) return true;
    const estimates = await this.#request.probe(unknown);
    if (estimates === undefined) return false;
    for (const [index, at] of unknown.entries()) this.#estimates.set(at, estimates[index]!);
    return true;
  }

  points(): CurvePoint[] {
    return [...this.#estimates]
      .sort(([a], [b]) => a - b)
      .map(([at, estimate]) => ({
        at,
        estimate,
        after: this.#request.path.findLast((event) => event.at < at) ?? null,
      }));
  }

  /** The index of the first point from which every redraw failed. */
  #certainFrom(points: readonly CurvePoint[]): number {
    let from = points.length;
    while (from > 0 && points[from - 1]!.estimate.mean === 1) from -= 1;
    return from;
  }

  /** The first point from which every redraw failed, narrowed to an event; null where there is none. */
  async narrowCertainty(): Promise<CurvePoint | null | 'interrupted'> {
    for (;;) {
      const points = this.points();
      const from = this.#certainFrom(points);
      const point = points[from];
      if (point === undefined) return null;
      const middle = this.#between(points[from - 1]?.at ?? -1, point.at);
      if (middle === undefined) return point;
      if (!(await this.measure([middle]))) return 'interrupted';
    }
  }

  /** The median of the times just after events that lie strictly between `low` and `high`. */
  #between(low: Micros, high: Micros): Micros | undefined {
    const inside = [...new Set(this.#request.path.map(after))].filter((at) => at > low && at < high);
    return inside[Math.floor(inside.length / 2)];
  }

  async narrowJump(): Promise<boolean> {
    for (;;) {
      const jump = this.jump();
      const middle = jump === null ? undefined : this.#between(jump.from.at, jump.to.at);
      if (middle === undefined) return true;
      if (!(await this.measure([middle]))) return false;
    }
  }

  /**
   * The largest rise (the first on a tie); null if the probability never rises. Times at which all runs were lost are
   * ignored.
   */
  jump(): Inevitability['jump'] {
    const points = this.points().filter(({ estimate }) => estimate.n > 0);
    let best: Inevitability['jump'] = null;
    let highest = 0;
    for (const [index, to] of points.entries()) {
      const from = points[index - 1];
      const rise = from === undefined ? 0 : (to.estimate.mean ?? 0) - (from.estimate.mean ?? 0);
      if (from === undefined || rise <= highest) continue;
      highest = rise;
      best = {
        from,
        to,
        events: this.#request.path.filter((event) => after(event) > from.at && after(event) <= to.at),
      };
    }
    return best;
  }
}
