/** Tracks through which callbacks and promises the running code was reached, as an asynchronous stack would. */
import type { Activity, Wait, Write } from './activity.ts';
import type { Origin } from './origin.ts';

/** A longer chain is cut, so that an endless loop does not keep all of its stacks. */
const depthMax = 1_000;
/** This many of the promises that an answer settles are kept. */
const settledMax = 32;

/** Makes the waits of one run. */
export class Waits {
  /** What led to the running code, the most direct first. */
  #earlier: readonly Wait[] = [];
  #count = 0;
  /** Counts callbacks and reactions. */
  #turn = 0;
  /** The write whose answer, or whose error, the program has read last in this step. */
  #answered: Write | undefined;

  make(activity: Activity, origin: Origin): Wait {
    const depth = (Math.max(0, ...this.#earlier.map((wait) => wait.depth)) + 1) % depthMax;
    this.#count += 1;
    return { activity, origin, order: this.#count, depth, earlier: depth === 0 ? [] : this.#earlier };
  }

  /** A callback or a reaction begins. */
  resume(...earlier: readonly (Wait | undefined)[]): void {
    this.#earlier = earlier.filter((wait) => wait !== undefined);
    this.#turn += 1;
  }

  /** A step begins, or a socket is read. The line that made a socket says nothing about what arrives on it. */
  restart(answered?: Write): void {
    this.resume();
    this.#answered = answered;
  }

  /** A promise is settled, which was made at `made`. */
  settle(made: Wait): void {
    const { wait, settled = [] } = this.#answered ?? {};
    const isOlder = wait !== undefined && made.order < wait.order;
    if (isOlder && settled.length < settledMax) settled.push({ made, turn: this.#turn });
  }
}
