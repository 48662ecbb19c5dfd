/**
 * A node's two clocks.
 *
 * `mono` counts this incarnation's time with the clock's rate error; `wall` adds skew and jumps.
 * A change of rate starts a new stretch, so both stay continuous.
 */
import { assert } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import type { Stamp } from '../kernel/contract.ts';
import { drawUniform, purposes, type DrawKey } from '../kernel/draws.ts';
import { scaleByPpm, unboxed, unscaleByPpm, type Micros } from '../kernel/time.ts';
import type { ClockEnvironment } from './environment.ts';

interface Stretch {
  readonly since: Micros;
  readonly mono: Micros;
  readonly wall: Micros;
  readonly ratePpm: number;
  /** A fault has changed the clock, so it ignores recorded times from then on. */
  readonly isTurned?: true;
}

/** A clock with an offset and a rate error of its own, both drawn by `key`. */
export function drawnClock(key: DrawKey, { skewMaxUs, driftMaxPpm }: ClockEnvironment): NodeClock {
  const skewUs = Math.round((drawUniform(key, purposes.clock) * 2 - 1) * skewMaxUs);
  return new NodeClock(skewUs, Math.round((drawUniform(key, purposes.clock, 1) * 2 - 1) * driftMaxPpm));
}

export class NodeClock {
  #stretch: Stretch;

  constructor(skewUs: number, ratePpm: number) {
    assert(Math.abs(ratePpm) < 1_000_000, `a clock's rate error stays below ±1,000,000 ppm, got ${ratePpm}`);
    // A drawn −0 would make the engine box every time that the clock shows.
    this.#stretch = { since: 0, mono: 0, wall: unboxed(skewUs), ratePpm: unboxed(ratePpm) };
  }

  mono(now: Micros): Micros {
    const { since, mono, ratePpm } = this.#stretch;
    return mono + scaleByPpm(now - since, ratePpm);
  }

  wall(now: Micros): Micros {
    const { since, wall, ratePpm } = this.#stretch;
    return wall + scaleByPpm(now - since, ratePpm);
  }

  /** True time until this clock has counted `span` more. */
  untilCounted(span: Micros): Micros {
    return unscaleByPpm(span, this.#stretch.ratePpm);
  }

  /** A new incarnation counts from 0; the wall clock goes on. */
  restart(now: Micros): void {
    this.#stretch = { ...this.#stretch, since: now, mono: 0, wall: this.wall(now) };
  }

  get isTurned(): boolean {
    return this.#stretch.isTurned === true;
  }

  /** Shows what a recorded clock showed now, and goes on from there, unless a fault has turned this one. */
  set(now: Micros, { at, mono }: Pick<Stamp, 'at' | 'mono'>): void {
    if (!this.isTurned) this.#stretch = { since: now, mono, wall: at, ratePpm: this.#stretch.ratePpm };
  }

  jump(now: Micros, byUs: number): void {
    this.#stretch = { ...this.#stretch, since: now, mono: this.mono(now), wall: this.wall(now) + byUs, isTurned: true };
  }

  /** Adds `extraPpm` to the clock's rate error; the same amount with the other sign takes it back. */
  drift(now: Micros, extraPpm: number): void {
    const ratePpm = this.#stretch.ratePpm + extraPpm;
    assert(Math.abs(ratePpm) < 1_000_000, `a clock's rate error stays below ±1,000,000 ppm, got ${ratePpm}`);
    this.#stretch = { since: now, mono: this.mono(now), wall: this.wall(now), ratePpm, isTurned: true };
  }

  save(): Value {
    return { ...this.#stretch };
  }

  load(saved: Value): void {
    this.#stretch = saved as unknown as Stretch;
  }
}
