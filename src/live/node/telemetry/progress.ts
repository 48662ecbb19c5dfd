/** Detects a stuck node: inputs wait although no step ends. */

/** The time after which such a node counts as stuck. */
const stuckAfterMs = 30_000;

export class Progress {
  /** The number of steps, and the time in ms, when inputs were first seen to wait without progress. */
  #since: { readonly steps: number; readonly ms: number } | undefined;

  /** How long inputs have waited while no step was taken; `steps` is the number of steps so far. */
  stuckMs(waiting: number, steps: number, nowMs: number): number {
    if (waiting === 0) this.#since = undefined;
    else if (this.#since?.steps !== steps) this.#since = { steps, ms: nowMs };
    return this.#since === undefined ? 0 : nowMs - this.#since.ms;
  }

  static isStuck(stuckMs: number): boolean {
    return stuckMs >= stuckAfterMs;
  }
}
