/**
 * Waits and retries while a database is unavailable.
 *
 * Distinguishes transient errors (a server restart, a network failure) from permanent ones (an invalid statement, a
 * missing privilege). Every statement of the queue is safe to repeat, so one whose response was lost is simply retried.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { backOff } from '../../kernel/time.ts';

/** Codes of Node's sockets and resolver (errno(3), getaddrinfo(3)); ENOENT: the socket's file is gone. */
const networkCodes = new Set(
  'ECONNREFUSED ECONNRESET ECONNABORTED EPIPE ETIMEDOUT ENOTFOUND EAI_AGAIN EHOSTUNREACH ENETUNREACH ENOENT'.split(' '),
);

/**
 * Transient SQLSTATE codes of PostgreSQL (its documentation, appendix A): class 08 connection exceptions, 53
 * insufficient resources, 57P01 to 57P05 shutting down, starting up or dropped, 40001 and 40P01 serialization failure
 * and deadlock, 25006 a standby that is still read-only.
 */
const passingStates = /^(?:08...|53...|57P0[1-5]|40001|40P01|25006)$/u;

/** Messages of pg and pg-pool, which give these errors no code. */
const drivingWords = /terminated|timeout|timed out|not queryable|connection error|closed the connection/iu;

/** Whether an error says that the database is temporarily unavailable. */
export function isAway(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  if (typeof code === 'string') return networkCodes.has(code) || passingStates.test(code);
  return drivingWords.test(error.message);
}

/** First and longest wait between two tries. */
const waitMsMin = 250;
const waitMsMax = 10_000;

/** Wait before try number `tries + 1`, in milliseconds: twice the one before, up to a bound. */
export function waitMs(tries: number): number {
  return Math.min(waitMsMax, backOff(waitMsMin, tries));
}

export interface PatienceOptions {
  /** Stops the retries; the operation then fails with its last error. */
  readonly signal: AbortSignal;
  /** Called once when the database becomes unavailable, and once when it is back. */
  readonly tell: (words: string) => void;
  /** Formats an error without secrets. */
  readonly inWords: (error: unknown) => string;
  /** The database's address for display. */
  readonly shown: string;
  /** What is safe meanwhile, as the end of the sentence that reports an outage. */
  readonly meanwhile: string;
}

/** Retries work until the database answers. Several callers may share an instance, which reports each outage once. */
export class Patience {
  readonly #options: PatienceOptions;
  #awaySinceMs: number | undefined;

  constructor(options: PatienceOptions) {
    this.#options = options;
  }

  /** The result of `work`, retried during outages. Throws permanent errors. */
  async through<T>(work: () => Promise<T>): Promise<T> {
    const { signal } = this.#options;
    for (let tries = 0; ; tries += 1) {
      try {
        const answer = await work();
        this.#back();
        return answer;
      } catch (error) {
        if (!isAway(error) || signal.aborted) throw error;
        this.#away(error);
      }
      // An abort ends the wait at once; the next failure is then thrown.
      await sleep(waitMs(tries), undefined, { signal }).catch(() => {});
    }
  }

  #away(error: unknown): void {
    if (this.#awaySinceMs !== undefined) return;
    this.#awaySinceMs = performance.now();
    const { tell, inWords, shown, meanwhile } = this.#options;
    tell(
      `The queue at ${shown} is unreachable (${inWords(error)}); ${meanwhile}, and it is tried again until it is back.`,
    );
  }

  #back(): void {
    if (this.#awaySinceMs === undefined) return;
    const seconds = (performance.now() - this.#awaySinceMs) / 1_000;
    this.#awaySinceMs = undefined;
    this.#options.tell(`The queue at ${this.#options.shown} is back after ${seconds.toFixed(1)} s.`);
  }
}
