/** Notices when a live node has waited for the same nodes for some time. */
import type { Micros } from '../../../kernel/time.ts';

const sampleEveryUs: Micros = 1_000_000;
/** Shorter waits are a part of normal work. */
const reportAfterUs: Micros = 5_000_000;

/** Samples what a role's `describeWait` says. Reports a wait once it has lasted, and null when that wait is over. */
export class LastingWait {
  readonly #report: (waiting: string | null) => void;
  #sampledAtUs: Micros = -Infinity;
  #current: { readonly text: string; readonly sinceUs: Micros; isReported: boolean } | undefined;

  constructor(report: (waiting: string | null) => void) {
    this.#report = report;
  }

  /** To be called after each step. It calls `describe` at most once a second. */
  sample(nowUs: Micros, describe: () => string | undefined): void {
    if (nowUs - this.#sampledAtUs < sampleEveryUs) return;
    this.#sampledAtUs = nowUs;

    const text = describe();
    const current = this.#current;
    if (text !== current?.text) {
      if (current?.isReported === true) this.#report(null);
      this.#current = text === undefined ? undefined : { text, sinceUs: nowUs, isReported: false };
    } else if (current?.isReported === false && nowUs - current.sinceUs >= reportAfterUs) {
      current.isReported = true;
      this.#report(current.text);
    }
  }
}
