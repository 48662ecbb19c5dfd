/**
 * A semaphore that limits how many actions run at once, and starts the actions of the lowest rank first.
 *
 * Handshakes need processor time. If fifty nodes all dialed each other at the same moment, all of them would exceed
 * their time limit, and each pair would do two handshakes. A few handshakes at a time succeed. Each node first dials
 * the nodes that follow it in the roster, so that the remaining nodes have connected to it before it would dial them.
 */
export class Turns {
  #freeCount: number;
  #waiting: { readonly rank: number; readonly begin: () => void }[] = [];
  #isScheduled = false;

  constructor(count: number) {
    this.#freeCount = count;
  }

  /** Resolves when the action may start; the caller must then call `end`. */
  begin(rank: number): Promise<void> {
    const turn = new Promise<void>((begin) => this.#waiting.push({ rank, begin }));
    this.#scheduleStarts();
    return turn;
  }

  end(): void {
    this.#freeCount += 1;
    this.#scheduleStarts();
  }

  /** Starts waiting actions after this turn of the event loop, so that all requests of the turn are sorted together. */
  #scheduleStarts(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#waiting.sort((left, right) => left.rank - right.rank);
      for (const { begin } of this.#waiting.splice(0, this.#freeCount)) {
        this.#freeCount -= 1;
        begin();
      }
    });
  }
}
