/** Learns from all runs so far which steps of a protocol are common, and how long its time-outs are. */
import type { Micros } from '../../kernel/time.ts';
import { tuning } from './tuning.ts';

const slots = 0x1_0000;

/** Tells rare things from common ones, by their hashes. */
export class Frequencies {
  readonly #counts = new Float64Array(slots);
  #total = 0;

  /** Counts one occurrence of a hash. Returns 1 if the hash is rare, and less the more common it is. */
  rarityOf(hash: number): number {
    this.#total += 1;
    return Math.min(1, (tuning.rareShare * this.#total) / (this.#counts[hash & (slots - 1)]! += 1));
  }
}

const timersMax = 64;

/** Estimates how long the protocol takes to notice a fault, from the timers that its nodes set. */
export class Timeouts {
  readonly #untilUs: Micros;
  readonly #timers = new Map<string, { count: number; sumUs: Micros }>();

  constructor(untilUs: Micros) {
    this.#untilUs = untilUs;
  }

  armed(event: string, delayUs: Micros): void {
    const timer = this.#timers.get(event);
    if (timer !== undefined) {
      timer.count += 1;
      timer.sumUs += delayUs;
    } else if (this.#timers.size < timersMax) this.#timers.set(event, { count: 1, sumUs: delayUs });
  }

  /**
   * The protocol's usual time-out: the longest mean delay of a timer that fits five times into the fault window. If all
   * timers have similar delays, the role may count their ticks to time out, so the estimate gets a higher minimum.
   */
  get usualUs(): Micros {
    const means = [...this.#timers.values()].map(({ count, sumUs }) => sumUs / count);
    const longestUs = Math.max(0, ...means.filter((meanUs) => meanUs < this.#untilUs / 5));
    const isTick = means.every((meanUs) => longestUs < 3 * meanUs);
    return Math.ceil(Math.max(longestUs, this.#untilUs / (isTick ? 30 : 100)));
  }
}
