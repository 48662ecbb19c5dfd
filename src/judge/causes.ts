/**
 * Keeps the causal links between events, for the failure report.
 *
 * The simulator notes every input with the step that caused it. A ring buffer keeps the newest inputs, so
 * that memory stays constant. The report omits ancestors that have left the ring.
 */
import { assertInteger, InvariantViolation } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';

/** One event in the causal chain of another. */
export interface Cause {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  /** Type of the event that the node received: a message kind, a timer, `restored`… */
  readonly event: string;
}

const defaultCapacity = 65_536;

/** Marks an event that no step caused: an initial start, a fault. */
const noCause = -1;

type SavedRing = [noted: number, latest: number, sequences: number[], times: Micros[], causes: number[], nodes: NodeId[], events: string[]];

export class CauseRing {
  readonly #capacity: number;
  // The lists grow up to the capacity, since most runs of a hunt fill a small part of it.
  #sequences: number[] = [];
  #times: Micros[] = [];
  #causes: number[] = [];
  /**
   * Runs have few ids and types, and most inputs share them: storing the strings themselves saves a look-up
   * for each.
   */
  #nodes: NodeId[] = [];
  #events: string[] = [];
  #noted = 0;
  #latest = -1;

  /** `capacity` is the number of inputs that are remembered; each costs 40 bytes. */
  constructor(capacity = defaultCapacity) {
    this.#capacity = assertInteger(capacity, 'capacity', 1, 1 << 24);
  }

  /**
   * Notes an input by its sequence number, which must grow. `cause` is the sequence number of the step that
   * sent the message, armed the timer or asked for the result; null when no step did.
   */
  note(sequence: number, at: Micros, node: NodeId, event: string, cause: number | null): void {
    if (sequence <= this.#latest) throw new InvariantViolation(`input ${sequence} was noted after input ${this.#latest}`);
    if (cause !== null && cause >= sequence) throw new InvariantViolation(`input ${sequence} cannot be caused by the later step ${cause}`);
    const place = this.#noted % this.#capacity;
    this.#sequences[place] = sequence;
    this.#times[place] = at;
    this.#causes[place] = cause ?? noCause;
    this.#nodes[place] = node;
    this.#events[place] = event;
    this.#noted += 1;
    this.#latest = sequence;
  }

  save(): Value {
    const lists = [this.#sequences, this.#times, this.#causes, this.#nodes, this.#events];
    return [this.#noted, this.#latest, ...lists.map((list) => list.slice())];
  }

  /** Goes on from what a ring of the same capacity saved. */
  load(saved: Value): void {
    const [noted, latest, sequences, times, causes, nodes, events] = saved as SavedRing;
    [this.#noted, this.#latest] = [noted, latest];
    [this.#sequences, this.#times, this.#causes] = [sequences.slice(), times.slice(), causes.slice()];
    [this.#nodes, this.#events] = [nodes.slice(), events.slice()];
  }

  /** The event itself and then its ancestors, at most `count` in all, nearest first. */
  ancestors(sequence: number, count: number): Cause[] {
    const chain: Cause[] = [];
    let wanted = sequence;
    while (chain.length < count && wanted !== noCause) {
      const place = this.#placeOf(wanted);
      if (place === undefined) break;
      chain.push({
        sequence: wanted,
        at: this.#times[place]!,
        node: this.#nodes[place]!,
        event: this.#events[place]!,
      });
      wanted = this.#causes[place]!;
    }
    return chain;
  }

  /** Position of a sequence number in the ring, found by bisection over the inputs that are still there. */
  #placeOf(sequence: number): number | undefined {
    let low = Math.max(0, this.#noted - this.#capacity);
    let high = this.#noted - 1;
    while (low <= high) {
      const middle = Math.floor((low + high) / 2);
      const found = this.#sequences[middle % this.#capacity]!;
      if (found === sequence) return middle % this.#capacity;
      if (found < sequence) low = middle + 1;
      else high = middle - 1;
    }
    return undefined;
  }
}
