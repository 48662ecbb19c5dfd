/**
 * Fires the timers of a live node when they are due on its own monotonic clock.
 *
 * The host has the table of timers and drops stale firings; this file sets the machine's alarms for it. When
 * a clock changes its rate, every alarm is set again. After a busy period several timers may be due at once;
 * they fire in the order of their due times, which `setTimeout` does not guarantee.
 */
import type { NodeClock } from '../../../faults/clocks.ts';
import type { HostedNode } from '../../../host/node.ts';
import type { Timer } from '../../../host/timers.ts';
import { EventQueue } from '../../../kernel/collections/queue.ts';
import type { InputEvent } from '../../../kernel/contract.ts';
import { firingOf } from '../../../kernel/node/timer-names.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { StepName } from './journal-entry.ts';
import type { PendingTimer } from './pending.ts';

/** The longest delay that the platform's timers support, in ms: an alarm for later is set again when it fires. */
const alarmMsMax = 2 ** 31 - 1;

/** With one identity for all, the queue keeps equal due times in the order of their arming. */
const sameIdentity = { low: 0, high: 0 };

interface Alarm {
  /** Its place in the queue. */
  readonly slot: number;
  readonly timer: Timer;
  readonly cause: StepName | null;
  wait: ReturnType<typeof setTimeout>;
}

export class NodeTimers {
  readonly #clock: NodeClock;
  readonly #now: () => Micros;
  readonly #ring: (timer: PendingTimer) => void;
  /** The ids of the alarms, by due time. */
  readonly #queue = new EventQueue<string>(() => 0);
  readonly #alarms = new Map<string, Alarm>();

  constructor(clock: NodeClock, now: () => Micros, ring: (timer: PendingTimer) => void) {
    this.#clock = clock;
    this.#now = now;
    this.#ring = ring;
  }

  /** Sets the alarm of a timer, and cancels the earlier one of the same id. */
  arm(timer: Timer, cause: StepName | null): void {
    this.cancel(timer.id);
    const wait = (): ReturnType<typeof setTimeout> => {
      const leftUs = Math.max(0, timer.dueMono - this.#clock.mono(this.#now()));
      return setTimeout(ring, Math.min(alarmMsMax, Math.ceil(this.#clock.untilCounted(leftUs) / 1_000)));
    };
    const ring = (): void => {
      this.#ringDue();
      // `setTimeout` counts from the start of the event loop iteration, so it fires early after a long iteration.
      if (this.#alarms.get(timer.id) === alarm) alarm.wait = wait();
    };
    const dueMono = Math.min(Math.max(0, Math.floor(timer.dueMono)), Number.MAX_SAFE_INTEGER);
    const slot = this.#queue.push(dueMono, sameIdentity, timer.id);
    const alarm: Alarm = { slot, timer, cause, wait: wait() };
    this.#alarms.set(timer.id, alarm);
  }

  #ringDue(): void {
    const mono = this.#clock.mono(this.#now());
    while ((this.#queue.nextAt ?? Infinity) <= mono) {
      const id = this.#queue.peek()!;
      const { timer, cause } = this.#alarms.get(id)!;
      this.cancel(id);
      this.#ring({ kind: 'timer', id, generation: timer.generation, cause });
    }
  }

  cancel(id: string): void {
    const alarm = this.#alarms.get(id);
    if (alarm === undefined) return;
    clearTimeout(alarm.wait);
    this.#queue.take(alarm.slot);
    this.#alarms.delete(id);
  }

  /** The event of a timer that fired, if the timer is still armed. */
  fire(hosted: HostedNode, { id, generation }: PendingTimer): InputEvent | undefined {
    const timer = hosted.timers.fire(id, generation);
    return timer === undefined ? undefined : firingOf(timer);
  }

  /** Changes the wall clock or the rate of the clock; then every alarm is set again. */
  turnClock(hosted: HostedNode, jumpUs: number, driftPpm: number): void {
    if (jumpUs !== 0) this.#clock.jump(this.#now(), jumpUs);
    if (driftPpm === 0) return;
    this.#clock.drift(this.#now(), driftPpm);
    for (const timer of hosted.timers.armed()) {
      const ringing = this.#alarms.get(timer.id);
      // A timer without an alarm has fired and waits in the mailbox.
      if (ringing !== undefined) this.arm(timer, ringing.cause);
    }
  }

  close(): void {
    for (const id of this.#alarms.keys()) this.cancel(id);
  }
}
