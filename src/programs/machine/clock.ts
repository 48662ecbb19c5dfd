/** The clocks of a machine, and the alarms of its kernel. */
import type { Stamp } from '../../kernel/contract.ts';
import type { Micros } from '../../kernel/time.ts';

/** The wall clock at the start of a run: 2030-01-01T00:00:00Z. */
const epochUs = 1_893_456_000_000_000;

/** Busy time blocks the event loop once it adds up to this. A step for each shorter wait would slow every run. */
const blockUsMin = 1_000;

export interface Alarm {
  readonly dueUs: Micros;
  readonly ring: () => void;
}

export class Clock {
  /** The time since the machine started. It runs ahead of the stamps while a program is busy. */
  monoUs: Micros = 0;
  /** All the time that the process has spent. */
  busyUs: Micros = 0;
  readonly #block: () => void;
  /** The busy time for which the world has not yet been made to wait. */
  #aheadUs: Micros = 0;
  #wallOffsetUs = 0;
  /** The latest comes first. Of two with one time, the one that was set first rings first. */
  readonly #alarms: Alarm[] = [];

  /** `block` is called just before the clock moves on by busy time that the world must wait for. */
  constructor(block: () => void) {
    this.#block = block;
  }

  set({ at, mono }: Stamp, atLeastUs: Micros): void {
    this.#wallOffsetUs = at - mono;
    this.monoUs = Math.max(this.monoUs, mono, atLeastUs);
    this.#aheadUs = Math.min(this.#aheadUs, this.monoUs - mono);
  }

  /** Lets time pass in which the process does not return to its event loop. */
  spend(spanUs: Micros): void {
    this.#aheadUs += spanUs;
    if (this.#aheadUs >= blockUsMin) {
      this.#aheadUs = 0;
      this.#block();
    }
    this.monoUs += spanUs;
    this.busyUs += spanUs;
  }

  /** A reading takes a microsecond, so that a busy wait ends. */
  readMonoUs(): Micros {
    this.spend(1);
    return this.monoUs;
  }

  /** Microseconds since 1970. */
  readWallUs(): number {
    return epochUs + this.#wallOffsetUs + this.readMonoUs();
  }

  /** A new time stamp for a file, in microseconds since 1970. The kernel takes it, so it never blocks the process. */
  stampWallUs(): number {
    this.monoUs += 1;
    return epochUs + this.#wallOffsetUs + this.monoUs;
  }

  after(delayUs: Micros, ring: () => void): Alarm {
    const alarm = { dueUs: this.monoUs + delayUs, ring };
    this.#alarms.splice(this.#alarms.findLastIndex(({ dueUs }) => dueUs > alarm.dueUs) + 1, 0, alarm);
    return alarm;
  }

  cancel(alarm: Alarm | undefined): void {
    const index = alarm === undefined ? -1 : this.#alarms.lastIndexOf(alarm);
    if (index >= 0) this.#alarms.splice(index, 1);
  }

  get nextAlarmUs(): Micros {
    return this.#alarms.at(-1)?.dueUs ?? Infinity;
  }

  ringDue(): void {
    while (this.nextAlarmUs <= this.monoUs) this.#alarms.pop()!.ring();
  }
}
