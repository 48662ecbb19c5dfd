/**
 * The timers of a connection whose link is down: when it asks for its peer, and when it gives up.
 *
 * The world's links notice silence within seconds. TCP must not, so an idle connection only asks quietly: an answer
 * lets it go on, and a reset or silence tells its program nothing. It insists once it has bytes to deliver or its
 * keep-alive is due. While the link is up, keep-alive costs no step.
 */
import type { Micros } from '../../kernel/time.ts';
import type { Alarm, Clock } from './clock.ts';

export interface KeepAlive {
  readonly idleUs: Micros;
  readonly intervalUs: Micros;
  readonly probes: number;
}

/** What an outage needs of its connection. */
export interface Interrupted {
  readonly isConnecting: boolean;
  readonly isClosed: boolean;
  readonly keepAlive: KeepAlive | undefined;
  /** When the peer was last heard, or keep-alive was set. */
  readonly idleSinceUs: Micros;
  probe(): void;
  fail(error: string): void;
}

/** Linux's defaults: `tcp_retries2`, `tcp_syn_retries`, and the bounds of the retransmission time-out. */
const deliveryUsMax = 925_000_000;
const connectUsMax = 127_000_000;
const retryUsMin = 200_000;
const retryUsMax = 120_000_000;

export class Outage {
  /** Whether the peer has been asked. */
  hasProbed = false;
  readonly #clock: Clock;
  readonly #connection: Interrupted;
  readonly #sinceUs: Micros;
  #insistsSinceUs: Micros | undefined;
  /** The peer has answered a quiet probe with a reset. */
  #isForgotten = false;
  #alarm: Alarm | undefined;

  constructor(clock: Clock, connection: Interrupted, sinceUs: Micros, insists: boolean) {
    this.#clock = clock;
    this.#connection = connection;
    this.#sinceUs = sinceUs;
    this.#insistsSinceUs = insists ? sinceUs : undefined;
  }

  /** Whether the program would have learnt nothing by now on a real network. */
  get isQuiet(): boolean {
    return this.#insistsSinceUs === undefined && this.#clock.monoUs < this.#keepAliveUs;
  }

  get isForgotten(): boolean {
    return this.#isForgotten;
  }

  forgotten(): void {
    this.#isForgotten = true;
    this.plan();
  }

  /** The program has written. */
  insist(): void {
    if (this.#insistsSinceUs !== undefined) return;
    this.#insistsSinceUs = this.#clock.monoUs;
    this.retry();
  }

  /** The time of the first probe of keep-alive that the outage hits. */
  get #keepAliveUs(): Micros {
    const { keepAlive, idleSinceUs } = this.#connection;
    if (keepAlive === undefined) return Infinity;
    const answered = Math.floor(Math.max(0, this.#sinceUs - idleSinceUs) / keepAlive.idleUs);
    return idleSinceUs + (answered + 1) * keepAlive.idleUs;
  }

  get #deadlineUs(): Micros {
    const { keepAlive, isConnecting, isClosed } = this.#connection;
    if (isConnecting) return this.#sinceUs + connectUsMax;
    if (this.#insistsSinceUs !== undefined || isClosed) return (this.#insistsSinceUs ?? this.#sinceUs) + deliveryUsMax;
    return keepAlive === undefined ? Infinity : this.#keepAliveUs + keepAlive.intervalUs * keepAlive.probes;
  }

  get #nextProbeUs(): Micros {
    const nowUs = this.#clock.monoUs;
    const elapsedUs = nowUs - (this.#insistsSinceUs ?? this.#sinceUs);
    const backOffUs = nowUs + Math.min(Math.max(elapsedUs, retryUsMin), retryUsMax);
    if (this.#insistsSinceUs !== undefined) return backOffUs;
    if (!this.isQuiet) return nowUs + this.#connection.keepAlive!.intervalUs;
    const isOver = this.#isForgotten || elapsedUs > deliveryUsMax;
    return Math.min(isOver ? Infinity : backOffUs, this.#keepAliveUs);
  }

  retry(): void {
    if (this.#clock.monoUs >= this.#deadlineUs) return this.#connection.fail('ETIMEDOUT');
    this.hasProbed = true;
    this.#connection.probe();
    this.plan();
  }

  plan(): void {
    this.end();
    const delayUs = Math.min(this.#nextProbeUs, this.#deadlineUs) - this.#clock.monoUs;
    if (delayUs < Infinity) this.#alarm = this.#clock.after(Math.max(0, delayUs), () => this.retry());
  }

  end(): void {
    this.#clock.cancel(this.#alarm);
    this.#alarm = undefined;
  }
}
