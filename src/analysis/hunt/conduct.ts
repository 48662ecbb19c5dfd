/**
 * The settings, the clock and the stopping rule of hunts, both over given seeds and guided by coverage.
 *
 * seed-runs.ts makes the runs of given seeds under a `HuntControl`, and guided/scenario-search.ts those of a search.
 *
 * Seeds are independent, so any process can run one, and a lost process is replaced. A lane of a search chooses its
 * runs from what its process remembers, so a lost lane stays lost.
 */

/** What hunts of both kinds are given. */
export interface HuntSettings {
  /** The number of processes on this machine. */
  readonly jobs: number;
  readonly dataFolder: string | undefined;
  /** Wall time after which a run counts as hung. */
  readonly timeMsMax: number;
  /** Wall time after which no further run is begun; Infinity for no limit. */
  readonly timeMsBudget: number;
  /** Begins no further run once one has failed, even one of an earlier hunt. */
  readonly stopsAtFailure?: boolean;
  /** Relies on nothing that earlier hunts have stored: repeats and compares the ledger's runs, or ignores the corpus. */
  readonly again: boolean;
  /** Interrupts the hunt. */
  readonly signal: AbortSignal;
}

/** Why a hunt begins no further run, although some are left. */
export type HuntStop = 'interrupted' | 'first' | 'time';

/** The clock and the end of one hunt. Its time counts from its construction. */
export class HuntControl {
  readonly #settings: HuntSettings;
  readonly #fromMs = performance.now();
  #isStoppedByFailure = false;

  constructor(settings: HuntSettings) {
    this.#settings = settings;
  }

  get wallSeconds(): number {
    return (performance.now() - this.#fromMs) / 1_000;
  }

  get timeMsLeft(): number {
    return this.#fromMs + this.#settings.timeMsBudget - performance.now();
  }

  /** Undefined while further runs may begin. */
  get stop(): HuntStop | undefined {
    if (this.#settings.signal.aborted) return 'interrupted';
    if (this.#isStoppedByFailure) return 'first';
    return this.timeMsLeft <= 0 ? 'time' : undefined;
  }

  /** A failure ends the hunt if the settings say so, or if it `isFatal`. */
  noteFailure({ isFatal = false } = {}): void {
    this.#isStoppedByFailure ||= isFatal || this.#settings.stopsAtFailure === true;
  }
}
