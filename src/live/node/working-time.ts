/**
 * Measures the time in which nodes could work, for the faults of a live run.
 *
 * On a busy machine, or while one long step blocks this process, nodes make no progress, and a disk that is
 * full for 300 ms might then affect no save. So the clock is sampled at short intervals, and each interval
 * counts only up to a limit: a fault that should last for some steps of a node does so on every machine.
 */
import { EventQueue } from '../../kernel/collections/queue.ts';
import type { Micros } from '../../kernel/time.ts';

const lookMs = 20;
/** Maximum time that one interval counts: timers of an idle machine are a few milliseconds late. */
const countedUsMax = 25_000;

/** Calls `action` once after the given working time. The returned function cancels it. */
export function afterWorkingTime(delayUs: Micros, now: () => Micros, action: () => void): () => void {
  let leftUs = delayUs;
  let lookedAt = now();
  let timer: ReturnType<typeof setTimeout>;
  const look = (): void => {
    const at = now();
    leftUs -= Math.min(at - lookedAt, countedUsMax);
    lookedAt = at;
    if (leftUs > 0) wait();
    else action();
  };
  const wait = (): void => {
    timer = setTimeout(look, Math.max(0, Math.min(lookMs, Math.ceil(leftUs / 1_000))));
  };
  wait();
  return () => clearTimeout(timer);
}

/** Actions of one moment keep the order in which they were scheduled. */
const sameKey = { low: 0, high: 0 };

/** Runs any number of actions in the order of their working times, with one timer. */
export class WorkingTimeline {
  readonly #realNow: () => Micros;
  readonly #queue = new EventQueue<() => void>(() => 0);
  #workedUs: Micros = 0;
  #lookedAt: Micros = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isRunning = false;

  constructor(realNow: () => Micros) {
    this.#realNow = realNow;
  }

  /** The working time since `begin`. */
  get now(): Micros {
    return this.#workedUs + (this.#isRunning ? Math.min(this.#realNow() - this.#lookedAt, countedUsMax) : 0);
  }

  begin(): void {
    this.#isRunning = true;
    this.#lookedAt = this.#realNow();
    this.#wait();
  }

  /** Calls `action` later, and not before the given time. */
  at(at: Micros, action: () => void): void {
    const isNext = at < (this.#queue.nextAt ?? Infinity);
    this.#queue.push(at, sameKey, action);
    if (isNext) this.#wait();
  }

  /** Runs an action after a delay. The returned function cancels the action. */
  after(delayUs: Micros, action: () => void): () => void {
    let isWanted = true;
    this.at(this.now + Math.max(0, delayUs), () => isWanted && action());
    return () => {
      isWanted = false;
    };
  }

  #wait(): void {
    clearTimeout(this.#timer);
    if (!this.#isRunning) return;
    const lookAt = Math.min(this.#queue.nextAt ?? Infinity, this.#workedUs + lookMs * 1_000);
    this.#timer = setTimeout(() => this.#look(), Math.max(0, Math.ceil((lookAt - this.now) / 1_000)));
  }

  #look(): void {
    this.#workedUs = this.now;
    this.#lookedAt = this.#realNow();
    while (this.#isRunning && (this.#queue.nextAt ?? Infinity) <= this.#workedUs) this.#queue.pop()?.();
    this.#wait();
  }

  /** Drops the actions that are still to come. */
  close(): void {
    this.#isRunning = false;
    clearTimeout(this.#timer);
  }
}
