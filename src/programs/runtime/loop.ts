/**
 * The event loop of a process: what libuv does for Node. A turn runs timers, the callbacks of input and output,
 * immediates, and the callbacks of closed handles (https://docs.libuv.org/en/v1.x/design.html#the-i-o-loop).
 */
import type { Micros } from '../../kernel/time.ts';
import { programLimits } from '../limits.ts';
import type { Machine } from '../machine/machine.ts';
import { asyncFrames } from './isolate.ts';
import type { Realm } from './realm.ts';

/** What Node's library does for the loop. */
export interface LoopCallbacks {
  /** Gives the time of the next timer in milliseconds, negative if it keeps nothing alive, and 0 if there is none. */
  processTimers(nowMs: number): number;
  processImmediate(): void;
  /** Runs ticks and microtasks, and reports rejected promises. */
  runNextTicks(): void;
  uncaught(error: unknown): void;
}

/** A callback with the stores of `AsyncLocalStorage` that it runs under. */
interface Task {
  readonly call: () => void;
  readonly frame: unknown;
}

/** The fields of `immediateInfo`. */
const immediates = { count: 0, referenced: 1, outstanding: 2 } as const;

export class Loop {
  /** Node's timers count here what keeps the process alive. */
  readonly immediateInfo: Uint32Array;
  readonly timeoutInfo: Int32Array;
  /** The handles and requests that keep the process alive. */
  readonly active = new Set<object>();
  /** The time of all runs in which the loop was blocked. */
  blockedUs: Micros = 0;
  /** Each is told the beginning and the end of such a run. */
  readonly blockListeners = new Set<(fromUs: Micros, toUs: Micros) => void>();
  readonly #machine: Machine;
  #callbacks: LoopCallbacks | undefined;
  #pending: Task[] = [];
  #closing: Task[] = [];
  #timersDueUs: Micros = Infinity;
  /** Whether a turn has stopped after its timers, so that it can poll for what arrived while they blocked. */
  #isBeforePoll = false;

  constructor(machine: Machine, { global }: Realm) {
    this.#machine = machine;
    this.immediateInfo = new global.Uint32Array(3);
    this.timeoutInfo = new global.Int32Array(1);
  }

  start(callbacks: LoopCallbacks): void {
    this.#callbacks = callbacks;
  }

  /** No callback runs after this. */
  stop(): void {
    this.#callbacks = undefined;
  }

  get nowMs(): number {
    return Math.floor(this.#machine.clock.monoUs / 1_000);
  }

  scheduleTimers(delayMs: number): void {
    this.#timersDueUs = (this.nowMs + delayMs) * 1_000;
  }

  /**
   * Runs `call` as a callback of input or output. `frame` is what `asyncFrames.current()` gave at its request, which
   * may be undefined. Without that argument, the request is made now.
   */
  post(call: () => void, ...frame: [unknown?]): void {
    this.#pending.push({ call, frame: frame.length > 0 ? frame[0] : asyncFrames.current() });
  }

  /** Runs `call` at the end of a turn. */
  postClose(call: () => void): void {
    this.#closing.push({ call, frame: asyncFrames.current() });
  }

  /** Runs a callback now, and then its ticks and microtasks. No other callback may be under way. */
  run(call: () => void, frame?: unknown): void {
    asyncFrames.set(frame);
    this.guarded(call);
    asyncFrames.set(undefined);
    while (!this.guarded(this.#runNextTicks));
  }

  readonly #runNextTicks = (): void => this.#callbacks!.runNextTicks();

  /** Returns false if `call` has thrown. */
  guarded(call: () => void): boolean {
    try {
      if (this.#callbacks !== undefined) call();
      return true;
    } catch (error) {
      this.#callbacks?.uncaught(error);
      return false;
    }
  }

  get isAlive(): boolean {
    const hasTimers = this.timeoutInfo[0]! > 0 || this.immediateInfo[immediates.referenced]! > 0;
    return hasTimers || this.active.size > 0 || this.#pending.length > 0 || this.#closing.length > 0;
  }

  get #isBusy(): boolean {
    if (this.#machine.isBusy) return true;
    if (this.#callbacks === undefined) return false;
    const hasTasks = this.#pending.length > 0 || this.#closing.length > 0;
    return (
      hasTasks || this.immediateInfo[immediates.referenced]! > 0 || this.#timersDueUs <= this.#machine.clock.monoUs
    );
  }

  /** Turns until nothing is left to do now. `idle` is called when nothing keeps the process alive. */
  turnUntilIdle(idle: () => void): Micros {
    for (let turns = 0; turns < programLimits.turnsPerStepMax; turns += 1) {
      this.#turn();
      if (this.#isBeforePoll) return this.#machine.clock.monoUs;
      if (this.#callbacks !== undefined && !this.isAlive) idle();
      if (!this.#isBusy) return this.#callbacks === undefined ? Infinity : this.#timersDueUs;
      if (this.#machine.isBlocked || this.#machine.drive.isBlocked) return this.#machine.clock.monoUs;
    }
    return this.#machine.clock.monoUs + programLimits.busyPauseUs;
  }

  /** Notes for `node:perf_hooks` that the loop has been blocked from a time until now. */
  recordBlock(fromUs: Micros): void {
    const toUs = this.#machine.clock.monoUs;
    this.blockedUs += toUs - fromUs;
    for (const listener of this.blockListeners) listener(fromUs, toUs);
  }

  #turn(): void {
    if (!this.#isBeforePoll && this.#timersDueUs <= this.#machine.clock.monoUs) this.#runTimers();
    this.#isBeforePoll = this.#machine.isBlocked;
    if (this.#isBeforePoll) return;

    this.#machine.poll();
    for (const { call, frame } of this.#pending.splice(0)) this.run(call, frame);
    if (this.immediateInfo[immediates.count]! > 0) this.#runImmediates();
    for (const { call, frame } of this.#closing.splice(0)) this.run(call, frame);
  }

  /** A timer that throws leaves the others for another call. */
  #runTimers(): void {
    const progress = { isDone: false };
    const runDue = (): void => {
      const nextMs = this.#callbacks!.processTimers(this.nowMs);
      this.#timersDueUs = nextMs === 0 ? Infinity : Math.max(Math.abs(nextMs), this.nowMs + 1) * 1_000;
      progress.isDone = true;
    };
    do this.run(runDue);
    while (!progress.isDone && this.#callbacks !== undefined);
  }

  #runImmediates(): void {
    do this.run(() => this.#callbacks!.processImmediate());
    while (this.immediateInfo[immediates.outstanding] === 1 && this.#callbacks !== undefined);
  }
}
