/**
 * The effects of one step, carried out in order once the step is over.
 *
 * All effects wait until the host has processed the input, so that the journal has the input before anything is
 * sent. A fault may wait for an observation: then all later effects are held until the fault injector has
 * handled it, because the node may have to die first.
 */
export type Delivery = () => void;

export class Outbox {
  #waiting: (Delivery | Promise<void>)[] = [];

  /** Adds an effect, which follows all earlier ones. */
  add(delivery: Delivery): void {
    this.#waiting.push(delivery);
  }

  /** Holds all later effects until a promise has settled. */
  hold(until: Promise<void>): void {
    this.#waiting.push(until);
  }

  /** Drops the waiting effects: the node is dead. */
  clear(): void {
    this.#waiting = [];
  }

  /** Carries out all effects; returns a promise only where something was held. */
  release(): void | Promise<void> {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const [index, one] of waiting.entries()) {
      if (one instanceof Promise) {
        // `clear` must also drop the rest, so it goes back into the outbox during the wait.
        this.#waiting = waiting.slice(index + 1);
        return one.then(() => this.release());
      }
      one();
    }
  }
}
