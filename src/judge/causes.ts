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
  /** At a program, whose author knows no such types: what happened, as `an fsync ended`. */
  readonly happening?: string;
}

const defaultCapacity = 65_536;

/** Marks an event that no step caused: an initial start, a fault. */
const noCause = -1;

/** Sequence number, time, cause, node and event of each of `chunkInputs` inputs. */
type Chunk = (number | string)[];
const chunkInputs = 256;
const fields = 5;
const emptyChunk: Readonly<Chunk> = Array.from({ length: chunkInputs * fields }, () => '');

const withOwnLast = (chunks: readonly Chunk[]): Chunk[] =>
  chunks.map((chunk) => (chunk === chunks.at(-1) ? chunk.slice() : chunk));

export class CauseRing {
  readonly #capacity: number;
  /** Oldest first. Saved rings share full chunks, and no list is ever copied in order to grow. */
  #chunks: Chunk[] = [];
  #open: Chunk = [];
  #isShared = false;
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
    if (sequence <= this.#latest) {
      throw new InvariantViolation(`input ${sequence} was noted after input ${this.#latest}`);
    }
    if (cause !== null && cause >= sequence) {
      throw new InvariantViolation(`input ${sequence} cannot be caused by the later step ${cause}`);
    }
    const place = (this.#noted % chunkInputs) * fields;
    if (place === 0) this.#openChunk();
    const chunk = this.#open;
    chunk[place] = sequence;
    chunk[place + 1] = at;
    chunk[place + 2] = cause ?? noCause;
    chunk[place + 3] = node;
    chunk[place + 4] = event;
    this.#noted += 1;
    this.#latest = sequence;
  }

  /** The number of the latest input; 0 before there is one. */
  get latest(): number {
    return Math.max(0, this.#latest);
  }

  #openChunk(): void {
    const isFull = (this.#chunks.length - 1) * chunkInputs >= this.#capacity;
    const oldest = isFull ? this.#chunks.shift() : undefined;
    this.#chunks.push((this.#open = oldest !== undefined && !this.#isShared ? oldest : emptyChunk.slice()));
  }

  save(): Value {
    this.#isShared = true;
    return [this.#noted, this.#latest, withOwnLast(this.#chunks)];
  }

  /** Goes on from what a ring of the same capacity saved. */
  load(saved: Value): void {
    const [noted, latest, chunks] = saved as [number, number, Chunk[]];
    [this.#noted, this.#latest, this.#chunks, this.#isShared] = [noted, latest, withOwnLast(chunks), true];
    this.#open = this.#chunks.at(-1) ?? [];
  }

  /** The input that has `count` inputs before it. It must still be stored. */
  #inputAt(count: number): [sequence: number, at: Micros, cause: number, node: NodeId, event: string] {
    const chunk = this.#chunks.at(Math.floor(count / chunkInputs) - Math.ceil(this.#noted / chunkInputs))!;
    const place = (count % chunkInputs) * fields;
    return chunk.slice(place, place + fields) as [number, Micros, number, NodeId, string];
  }

  /** The event itself and then its ancestors, at most `count` in all, nearest first. */
  ancestors(sequence: number, count: number): Cause[] {
    const chain: Cause[] = [];
    let wanted = sequence;
    while (chain.length < count && wanted !== noCause) {
      const place = this.#placeOf(wanted);
      if (place === undefined) break;
      const [, at, cause, node, event] = this.#inputAt(place);
      chain.push({ sequence: wanted, at, node, event });
      wanted = cause;
    }
    return chain;
  }

  /** Position of a sequence number in the ring, found by bisection over the inputs that are still there. */
  #placeOf(sequence: number): number | undefined {
    let low = Math.max(0, this.#noted - this.#capacity);
    let high = this.#noted - 1;
    while (low <= high) {
      const middle = Math.floor((low + high) / 2);
      const [found] = this.#inputAt(middle);
      if (found === sequence) return middle;
      if (found < sequence) low = middle + 1;
      else high = middle - 1;
    }
    return undefined;
  }
}
