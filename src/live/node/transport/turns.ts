/**
 * Limits how many actions run at once, and starts those of the lowest rank first.
 *
 * Handshakes need processor time. If fifty nodes all dialed each other at the same moment, all of them would
 * exceed their time limit, and each pair would do two handshakes. With a few at a time they succeed. Each
 * node begins with those that follow it in the roster, so that the others have connected to it before it
 * would dial them.
 */
export class Turns {
  #free: number;
  #waiting: { readonly rank: number; readonly begin: () => void }[] = [];
  #isDealing = false;

  constructor(count: number) {
    this.#free = count;
  }

  /** Resolves when the action may start; the caller must then call `end`. */
  begin(rank: number): Promise<void> {
    const turn = new Promise<void>((begin) => this.#waiting.push({ rank, begin }));
    this.#deal();
    return turn;
  }

  end(): void {
    this.#free += 1;
    this.#deal();
  }

  /** Requests of the same turn of the event loop are sorted together. */
  #deal(): void {
    if (this.#isDealing) return;
    this.#isDealing = true;
    setImmediate(() => {
      this.#isDealing = false;
      this.#waiting.sort((left, right) => left.rank - right.rank);
      for (const { begin } of this.#waiting.splice(0, this.#free)) {
        this.#free -= 1;
        begin();
      }
    });
  }
}
