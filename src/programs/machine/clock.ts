/** The clocks of a machine, and the alarms of its kernel. */
import type { Stamp } from '../../kernel/contract.ts';
import type { Micros } from '../../kernel/time.ts';

/** The wall clock at the start of a run: 2030-01-01T00:00:00Z. */
const epochUs = 1_893_456_000_000_000;

export interface Alarm {
  readonly dueUs: Micros;
  readonly ring: () => void;
}

export class Clock {
  /** The time since the machine started. It runs ahead of the stamps while a program reads it. */
  monoUs: Micros = 0;
  #wallOffsetUs = 0;
  /** The latest comes first. Of two with one time, the one that was set first rings first. */
  readonly #alarms: Alarm[] = [];

  set({ at, mono }: Stamp, atLeastUs: Micros): void {
    this.#wallOffsetUs = at - mono;
    this.monoUs = Math.max(this.monoUs, mono, atLeastUs);
  }

  /** A reading takes a microsecond, so that a busy wait ends. */
  readMonoUs(): Micros {
    return (this.monoUs += 1);
  }

  /** Microseconds since 1970. */
  readWallUs(): number {
    return epochUs + this.#wallOffsetUs + this.readMonoUs();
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
