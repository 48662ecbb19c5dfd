/**
 * The event queue: a 4-ary heap ordered by (at, tie, identity, sequence).
 *
 * `tie` is a keyed draw, so that seeds explore both orders of two events at one moment; the identity's key decides
 * between equal draws, and the sequence number between equal identities. Few events meet at one moment, so `tie` is
 * drawn only when two of them do.
 *
 * Times are in a typed array, in the order of the heap, so that most comparisons read no object;
 * the other data of an event stays in its slot while the heap moves numbers. Every slot knows its
 * place, by which an event can be taken out before its time.
 */
import { InvariantViolation } from '../assert.ts';
import type { DrawKey } from '../draws.ts';
import { unboxed, type Micros } from '../time.ts';

/** An event as a checkpoint has it. */
export interface QueuedEvent<T> {
  readonly at: Micros;
  readonly key: DrawKey;
  readonly sequence: number;
  readonly value: T;
}

const firstCapacity = 64;

/** Marks a tie that was not drawn yet. */
const undrawn = -1;

export class EventQueue<T> {
  readonly #drawTie: (key: DrawKey) => number;
  #size = 0;
  #sequence = 0;
  // By heap position. Free slots follow the used ones.
  #times = new Float64Array(firstCapacity);
  #slots = new Int32Array(firstCapacity);
  // By slot.
  #places = new Int32Array(firstCapacity);
  #ties = new Float64Array(firstCapacity);
  #sequences = new Float64Array(firstCapacity);
  #keys: (DrawKey | undefined)[] = [];
  #values: (T | undefined)[] = [];

  /** `drawTie` gives the tie of an identity, a number from 0 on, the same whenever it is asked. */
  constructor(drawTie: (key: DrawKey) => number) {
    this.#drawTie = drawTie;
    this.#numberSlots(0);
  }

  #numberSlots(from: number): void {
    for (let slot = from; slot < this.#slots.length; slot += 1) this.#slots[slot] = slot;
  }

  get size(): number {
    return this.#size;
  }

  /** The time of the next event; undefined when there is none. */
  get nextAt(): Micros | undefined {
    return this.#size === 0 ? undefined : unboxed(this.#times[0]!);
  }

  /** The identity of the next event; undefined when there is none. */
  get nextKey(): DrawKey | undefined {
    return this.#size === 0 ? undefined : this.#keys[this.#slots[0]!];
  }

  /** The next event, left where it is. */
  peek(): T | undefined {
    return this.#size === 0 ? undefined : this.#values[this.#slots[0]!];
  }

  /** Returns the event's slot, which is its own until it is taken out. */
  push(at: Micros, key: DrawKey, value: T): number {
    if (!Number.isSafeInteger(at) || at < 0) {
      throw new InvariantViolation(`an event's time is whole microseconds, got ${at}`);
    }
    this.#sequence += 1;
    return this.#insert(at, key, this.#sequence, value);
  }

  #insert(at: Micros, key: DrawKey, sequence: number, value: T): number {
    if (this.#size === this.#times.length) this.#grow();
    const place = this.#size;
    const slot = this.#slots[place]!;
    this.#size += 1;
    this.#ties[slot] = undrawn;
    this.#sequences[slot] = sequence;
    this.#keys[slot] = key;
    this.#values[slot] = value;
    this.#rise(place, at, slot);
    return slot;
  }

  #grow(): void {
    const from = this.#times.length;
    this.#times = longer(this.#times, new Float64Array(from * 2));
    this.#slots = longer(this.#slots, new Int32Array(from * 2));
    this.#places = longer(this.#places, new Int32Array(from * 2));
    this.#ties = longer(this.#ties, new Float64Array(from * 2));
    this.#sequences = longer(this.#sequences, new Float64Array(from * 2));
    this.#numberSlots(from);
  }

  /** Takes the next event out. */
  pop(): T | undefined {
    return this.#size === 0 ? undefined : this.take(this.#slots[0]!);
  }

  /** Takes the event in a slot out, whenever it is due. */
  take(slot: number): T {
    const value = this.#values[slot];
    const place = this.#places[slot]!;
    if (value === undefined || this.#slots[place] !== slot) {
      throw new InvariantViolation(`there is no event in slot ${slot}`);
    }
    this.#values[slot] = undefined;
    this.#keys[slot] = undefined;
    const last = this.#size - 1;
    this.#size = last;
    const moved = this.#slots[last]!;
    this.#slots[last] = slot;
    if (place < last) this.#settle(place, this.#times[last]!, moved);
    return value;
  }

  /** Sifts an event up or down from an empty position. */
  #settle(place: number, at: Micros, slot: number): void {
    const parent = (place - 1) >> 2;
    if (place > 0 && this.#comesBefore(at, slot, parent)) this.#rise(place, at, slot);
    else this.#sink(place, at, slot);
  }

  /** Whether an event comes before the one at a place of the heap. */
  #comesBefore(at: Micros, slot: number, place: number): boolean {
    const other = this.#times[place]!;
    return at !== other ? at < other : this.#winsTie(slot, this.#slots[place]!);
  }

  #winsTie(slot: number, otherSlot: number): boolean {
    const tie = this.#tieOf(slot);
    const otherTie = this.#tieOf(otherSlot);
    if (tie !== otherTie) return tie < otherTie;
    const key = this.#keys[slot]!;
    const otherKey = this.#keys[otherSlot]!;
    // Compared as unsigned words, since the order of equal draws is part of every trace.
    if (key.high !== otherKey.high) return key.high >>> 0 < otherKey.high >>> 0;
    if (key.low !== otherKey.low) return key.low >>> 0 < otherKey.low >>> 0;
    return this.#sequences[slot]! < this.#sequences[otherSlot]!;
  }

  #tieOf(slot: number): number {
    const tie = this.#ties[slot]!;
    return tie === undrawn ? (this.#ties[slot] = this.#drawTie(this.#keys[slot]!)) : tie;
  }

  #put(place: number, at: Micros, slot: number): void {
    this.#times[place] = at;
    this.#slots[place] = slot;
    this.#places[slot] = place;
  }

  #rise(from: number, at: Micros, slot: number): void {
    const times = this.#times;
    const slots = this.#slots;
    let place = from;
    while (place > 0) {
      const parent = (place - 1) >> 2;
      const above = times[parent]!;
      if (at > above || (at === above && !this.#winsTie(slot, slots[parent]!))) break;
      this.#put(place, above, slots[parent]!);
      place = parent;
    }
    this.#put(place, at, slot);
  }

  #sink(from: number, at: Micros, slot: number): void {
    const size = this.#size;
    const times = this.#times;
    const slots = this.#slots;
    let place = from;
    for (let first = place * 4 + 1; first < size; first = place * 4 + 1) {
      let least = -1;
      if (first + 3 < size) {
        // The earliest child is unpredictable, so it is found without a branch, which saves 2 % in the ring benchmark.
        const a = times[first]!,
          b = times[first + 1]!,
          c = times[first + 2]!,
          d = times[first + 3]!;
        const left = first + +(b < a);
        const right = first + 2 + +(d < c);
        const leftTime = times[left]!,
          rightTime = times[right]!;
        if (a !== b && c !== d && leftTime !== rightTime) {
          least = left + ((right - left) & (0 - +(rightTime < leftTime)));
        }
      }
      if (least < 0) least = this.#firstAmong(first, Math.min(first + 4, size));
      const earliest = times[least]!;
      if (at < earliest || (at === earliest && this.#winsTie(slot, slots[least]!))) break;
      this.#put(place, earliest, slots[least]!);
      place = least;
    }
    this.#put(place, at, slot);
  }

  #firstAmong(from: number, end: number): number {
    const times = this.#times;
    let least = from;
    for (let place = from + 1; place < end; place += 1) if (times[place]! < times[least]!) least = place;
    for (let place = least + 1; place < end; place += 1) {
      if (times[place] === times[least] && this.#winsTie(this.#slots[place]!, this.#slots[least]!)) least = place;
    }
    return least;
  }

  /** Everything that waits, in order, without taking it out. */
  entries(): QueuedEvent<T>[] {
    const places = Array.from({ length: this.#size }, (_, place) => place);
    places.sort((a, b) => (this.#comesBefore(this.#times[a]!, this.#slots[a]!, b) ? -1 : 1));
    return places.map((place) => {
      const slot = this.#slots[place]!;
      return {
        at: unboxed(this.#times[place]!),
        key: this.#keys[slot]!,
        sequence: this.#sequences[slot]!,
        value: this.#values[slot]!,
      };
    });
  }

  get sequence(): number {
    return this.#sequence;
  }

  /** All waiting events with their slots, in no order. */
  *waiting(): Generator<readonly [slot: number, value: T]> {
    for (let place = 0; place < this.#size; place += 1) yield [this.#slots[place]!, this.#values[this.#slots[place]!]!];
  }

  /** Puts the entries of a checkpoint back. */
  restore(entries: readonly QueuedEvent<T>[], sequence: number): void {
    this.#size = 0;
    this.#keys = [];
    this.#values = [];
    for (const { at, key, sequence: own, value } of entries) this.#insert(at, key, own, value);
    this.#sequence = sequence;
  }
}

function longer<Numbers extends Float64Array | Int32Array>(from: Numbers, into: Numbers): Numbers {
  into.set(from);
  return into;
}
