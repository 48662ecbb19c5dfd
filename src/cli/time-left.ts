/** Estimates how long the remaining runs of a hunt or study take. */

interface Progress {
  readonly done: number;
  readonly all: number;
  /** Runs that came from the ledger, and took no time. */
  readonly known: number;
  readonly wallSeconds: number;
}

/** The least basis for an estimate, counted from the first result. */
const basis = { runs: 5, seconds: 5 };

/** The time before the first result is left out: processes start and compile their code in it. */
export class TimeLeft {
  #first: { readonly made: number; readonly wallSeconds: number } | undefined;

  /** Takes every report of progress, and returns whole seconds; undefined while there is no basis. */
  update({ done, all, known, wallSeconds }: Progress): number | undefined {
    const made = done - known;
    if (made === 0 || done === all) return undefined;
    this.#first ??= { made, wallSeconds };
    const runs = made - this.#first.made;
    const seconds = wallSeconds - this.#first.wallSeconds;
    // Parallel jobs finish their first runs together, which says nothing about the pace.
    if (runs < basis.runs || seconds < Math.max(basis.seconds, this.#first.wallSeconds)) return undefined;
    return Math.ceil(((all - done) * seconds) / runs);
  }
}
