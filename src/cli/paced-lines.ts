/** Lines of progress on standard error: one at once, then at most one a second, and the last one always. */
import type { Terminal } from '../terminal/terminal.ts';

/** Minimum time between two lines. */
const intervalMs = 1_000;

export class PacedLines {
  readonly #terminal: Terminal;
  readonly #quiet: boolean;
  #shownAtMs: number | undefined;

  /** With `isOftenShort`, a task that ends within a second shows no line at all. */
  constructor(terminal: Terminal, quiet: boolean, isOftenShort = false) {
    this.#terminal = terminal;
    this.#quiet = quiet;
    if (isOftenShort) this.#shownAtMs = terminal.nowMs();
  }

  /** Shows a line, unless one was shown less than a second ago and this is not the last one. */
  show(line: () => string, isLast: boolean): void {
    if (this.#quiet) return;
    const now = this.#terminal.nowMs();
    if (!isLast && this.#shownAtMs !== undefined && now - this.#shownAtMs < intervalMs) return;
    this.#shownAtMs = now;
    this.#terminal.words(line());
  }
}

/** `9.80 runs/s`, or `410 runs/s`. */
export function formatPace(runs: number, wallSeconds: number): string {
  const pace = runs / wallSeconds;
  return `${pace.toFixed(pace < 10 ? 2 : 0)} runs/s`;
}

/**
 * Progress lines for a command that reads the trace of a stored run twice, each time from its beginning:
 * `exported 34 % of the run · 12.5 s`.
 */
export function readingLines(terminal: Terminal, readings: readonly [string, string]): (share: number) => void {
  const lines = new PacedLines(terminal, false, true);
  const fromMs = terminal.nowMs();
  let reading = 0;
  let latest = 0;
  return (share) => {
    // The share decreases only when the second reading begins.
    if (share < latest) reading = 1;
    latest = share;
    const seconds = ((terminal.nowMs() - fromMs) / 1_000).toFixed(1);
    lines.show(() => `${readings[reading]} ${Math.floor(share * 100)} % of the run · ${seconds} s`, false);
  };
}
