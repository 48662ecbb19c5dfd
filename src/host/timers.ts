/**
 * The timers of one node: (id) → (generation, due time on the node's monotonic clock).
 *
 * Arming an id again replaces it and raises its generation; a firing of an old generation is
 * dropped. Timers are not part of xstate's snapshot, so they are saved beside it.
 */
import { assert } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import { NameTable } from '../kernel/collections/name-table.ts';
import type { InputEvent } from '../kernel/contract.ts';
import { limits } from '../kernel/limits.ts';
import { computedTimerOf, generationKeyOf, isComputedTimer } from '../kernel/node/timer-names.ts';
import type { Micros } from '../kernel/time.ts';

export interface Timer {
  readonly id: string;
  readonly generation: number;
  readonly dueMono: Micros;
  /** The event type that the chart awaits. */
  readonly event: string;
}

/** The state of one timer id. It outlives the timer, so that generations keep counting. */
interface Entry {
  generation: number;
  /** Undefined while none is armed. */
  timer: Timer | undefined;
  /** The timer's position in the order of arming. */
  place: number;
}

const tooMany = `more than ${limits.timersPerNodeMax} timers are armed`;

export class TimerTable {
  #entries = new NameTable<Entry>();
  /** The armed timers with computed names, by id. Only their generations are in `#entries`. */
  #computed: Map<string, Timer> | undefined;
  #armings = 0;
  #armedCount = 0;

  arm(id: string, dueMono: Micros, event: string): Timer {
    const key = id === event ? id : generationKeyOf({ id, event });
    const entry = this.#entries.get(key) ?? this.#entries.add(key, { generation: 0, timer: undefined, place: 0 });
    const generation = entry.generation + 1;
    const timer = { id, generation, dueMono, event };
    entry.generation = generation;
    this.#set(entry, timer);
    assert(this.#armedCount <= limits.timersPerNodeMax, tooMany);
    return timer;
  }

  /** A timer that replaces another one keeps its place. */
  #set(entry: Entry, timer: Timer): void {
    if (isComputedTimer(timer)) {
      this.#computed ??= new Map();
      this.#computed.set(timer.id, timer);
      return;
    }

    if (entry.timer === undefined) {
      this.#armings += 1;
      this.#armedCount += 1;
      entry.place = this.#armings;
    }
    entry.timer = timer;
  }

  #unset(entry: Entry): void {
    if (entry.timer === undefined) return;
    entry.timer = undefined;
    this.#armedCount -= 1;
  }

  cancel(id: string): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) this.#computed?.delete(id);
    else this.#unset(entry);
  }

  /** Takes the timer out if this firing is current; undefined for a stale one. */
  fire(id: string, generation: number): Timer | undefined {
    const entry = this.#entries.get(id);
    const timer = entry?.timer ?? this.#computed?.get(id);
    if (timer?.generation !== generation) return undefined;
    if (entry === undefined) this.#computed?.delete(id);
    else this.#unset(entry);
    return timer;
  }

  /** The armed timer whose firing an input would be. */
  firedBy(event: InputEvent): Timer | undefined {
    const id = computedTimerOf(event);
    return id === undefined ? this.#fixed().find((timer) => timer.event === event.type) : this.#computed?.get(id);
  }

  /** Armed timers in order of arming, those with computed names last. */
  armed(): Timer[] {
    return [...this.#fixed(), ...(this.#computed?.values() ?? [])];
  }

  #fixed(): Timer[] {
    const entries = this.#entries.values().filter(({ timer }) => timer !== undefined);
    return entries.sort((a, b) => a.place - b.place).map(({ timer }) => timer!);
  }

  clear(): void {
    this.#computed = undefined;
    for (const entry of this.#entries.values()) this.#unset(entry);
  }

  save(): Value {
    return {
      armed: this.armed().map(({ id, generation, dueMono, event }) => ({ id, generation, dueMono, event })),
      generations: this.#entries.entries().map(([id, { generation }]) => ({ id, generation })),
    };
  }

  load(saved: Value): void {
    const { armed, generations } = saved as unknown as {
      armed: Timer[];
      generations: { id: string; generation: number }[];
    };
    this.#entries = new NameTable();
    this.#computed = undefined;
    this.#armedCount = 0;
    for (const { id, generation } of generations) this.#entries.add(id, { generation, timer: undefined, place: 0 });
    for (const timer of armed) this.#set(this.#entries.get(generationKeyOf(timer))!, timer);
  }
}
