/**
 * Detects a stalled run: nothing new has happened for a configured time.
 *
 * Stuck nodes keep sending heartbeats, requests and replies, so a stalled run is never quiet, but it repeats itself.
 * Two things count as progress in any system. One is an observation that its node has not made with the same data. The
 * other is an input of a kind that is new to its node, such as another state's time-out or the result of another kind
 * of save or task. The sender and contents of a message are ignored, since heartbeats have payloads.
 *
 * A run is not stalled while something that takes the configured time is pending (a frame on a slow link, a task, a
 * long time-out), or while a fault or start is scheduled.
 *
 * User-defined roles may work for longer than that in short, similar steps without observations, so each new state of
 * their nodes also counts as progress.
 *
 * A role may hide a long wait behind short timers. With `stalledAfter: certain`, the roles therefore state the limit.
 */
import { isAwaited as isAwaitedNode } from '../../faults/calls/plan.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import { hashOfText, ShortHash } from '../../kernel/hashing/short-hash.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldExtension } from '../extension.ts';
import type { SimEvent, Timeline } from '../timeline.ts';
import type { SimWorldOptions } from '../world-options.ts';

/** Checks per configured period; an event queued between two checks counts as queued at the later one. */
const checksPerLimit = 16;
/** Maximum number of remembered observations; past it the set is cleared. */
const observationsMax = 4_096;
const kindsPerNodeMax = 1_024;
/** The least time without progress after which the roles are asked. Connections have timed out by then. */
const certainLimitUs: Micros = 300_000_000;

/** These events always count as progress, however soon they are due. */
const changesOfTheWorld: ReadonlySet<SimEvent['kind']> = new Set([
  'faultBegin',
  'faultEnd',
  'start',
  'reseed',
  'call',
] as const);

/** Hashes of observations in a table with open addressing, at most half full; a Set would keep each as an object. */
class SeenHashes {
  /** Each hash plus 1, so that 0 is a free slot. */
  readonly #slots = new Float64Array(2 * observationsMax);
  #size = 0;

  /** False where it was there before. */
  add(hash: number): boolean {
    const slots = this.#slots;
    const mask = 2 * observationsMax - 1;
    let slot = hash & mask;
    for (; slots[slot] !== 0; slot = (slot + 1) & mask) if (slots[slot] === hash + 1) return false;
    if (this.#size === observationsMax) {
      this.load([hash]);
    } else {
      slots[slot] = hash + 1;
      this.#size += 1;
    }
    return true;
  }

  save(): number[] {
    return Array.from(this.#slots.filter((slot) => slot !== 0).sort(), (slot) => slot - 1);
  }

  load(hashes: readonly number[]): void {
    this.#slots.fill(0);
    this.#size = 0;
    for (const hash of hashes) this.add(hash);
  }
}

/**
 * The first 64 types of input that occur are numbered, and each node has one bit in `#seenTypes` for each number. A set
 * bit means that the node has had that type, which saves a look-up in `#inputs`.
 */
const typesWithBitsMax = 64;

const kindHash = new ShortHash();

/** The name of a save or task often counts tries, as the payload of a heartbeat does, so its digits are left out. */
function kindOfAnswer(type: string, key: string): number {
  kindHash.begin().text(type);
  for (let index = 0; index < key.length; index += 1) {
    const code = key.charCodeAt(index);
    if (code < 0x30 || code > 0x39) kindHash.word(code);
  }
  return kindHash.end();
}

export type OwnStates = () => Iterable<readonly [node: NodeId, state: ValueMap]>;

/** The time without progress after which the roles are sure of a stall now; Infinity while they may go on. */
export type LimitOfRoles = () => Micros;

export class StallDetector implements WorldExtension {
  readonly name = 'standstill';
  readonly #ownStates: OwnStates;
  readonly #limitOfRoles: LimitOfRoles | undefined;
  readonly #timeline: Timeline;
  readonly #limitUs: Micros;
  readonly #endUs: Micros;
  readonly #observations = new SeenHashes();
  /** Kinds of inputs, by the index of their node. */
  #inputs: Set<string | number>[] = [];
  readonly #typeNumbers = new NameTable<number>();
  /** Two words of bits for each node. */
  #seenTypes: number[] = [];
  /** The time of the last progress; in the future if an awaited event is due then. */
  #progressAt: Micros = 0;
  #nextCheckAt: Micros = 0;
  /**
   * How many events had been queued at each recent check, oldest first. This tells roughly when an event was queued.
   */
  #queueSamples: { readonly at: Micros; readonly sequence: number }[] = [];

  /** `ownStates` gives the present states of nodes of the scenario's own roles. */
  constructor(
    timeline: Timeline,
    limitUs: Micros,
    endUs: Micros,
    ownStates: OwnStates = () => [],
    limitOfRoles?: LimitOfRoles,
  ) {
    this.#limitOfRoles = limitOfRoles;
    this.#ownStates = ownStates;
    this.#timeline = timeline;
    this.#limitUs = limitUs;
    this.#endUs = endUs;
  }

  /** Only a run that waits for nodes to finish can stall; a recording has its own end. */
  static of(
    options: SimWorldOptions,
    timeline: Timeline,
    ownStates: OwnStates,
    limitOfRoles?: LimitOfRoles,
  ): StallDetector | undefined {
    const { stalledAfterUs = null, recording, virtualTimeMaxUs, nodes, calls } = options;
    const awaitsNodes = nodes.some((node) => isAwaitedNode(node, calls !== undefined));
    if (recording !== undefined || !awaitsNodes) return undefined;
    if (options.stallsWhenCertain === true) {
      return new StallDetector(timeline, certainLimitUs, virtualTimeMaxUs, ownStates, limitOfRoles);
    }
    return stalledAfterUs === null
      ? undefined
      : new StallDetector(timeline, stalledAfterUs, virtualTimeMaxUs, ownStates);
  }

  /** When the run last made progress. */
  get lastProgressAt(): Micros {
    return Math.min(this.#progressAt, this.#timeline.now);
  }

  /** A node is given an input. */
  noteInput(node: number, event: InputEvent): void {
    const { type, key } = event;
    if (typeof key === 'string' && !('from' in event)) this.#noteKind(node, kindOfAnswer(type, key));
    else this.noteInputOfType(node, type);
  }

  /** Notes an input that answers no save or task, by its type alone. */
  noteInputOfType(node: number, type: string): void {
    const numbers = this.#typeNumbers;
    const number = numbers.get(type) ?? (numbers.size < typesWithBitsMax ? numbers.add(type, numbers.size) : undefined);
    if (number === undefined) return this.#noteKind(node, type);
    const word = 2 * node + (number >> 5);
    if (word < this.#seenTypes.length && (this.#seenTypes[word]! & (1 << number)) !== 0) return;
    this.#noteKind(node, type);
    this.#seenTypes[word]! |= 1 << number;
  }

  #noteKind(node: number, kind: string | number): void {
    while (this.#inputs.length <= node) this.#inputs.push(new Set());
    while (this.#seenTypes.length <= 2 * node) this.#seenTypes.push(0, 0);
    const seen = this.#inputs[node]!;
    if (seen.has(kind)) return;
    if (seen.size >= kindsPerNodeMax) {
      seen.clear();
      this.#seenTypes.fill(0, 2 * node, 2 * node + 2);
    }
    seen.add(kind);
    this.#noteProgress();
  }

  /** A node has observed something; `hash` is that of node, kind and data. */
  noteObservation(hash: number): void {
    if (this.#observations.add(hash)) this.#noteProgress();
  }

  #noteProgress(): void {
    this.#progressAt = Math.max(this.#progressAt, this.#timeline.now);
  }

  /** Whether the run has stalled by the time of its next event, `at`. */
  isStalledAt(at: Micros): boolean {
    return at >= this.#nextCheckAt && this.#check(at);
  }

  #check(at: Micros): boolean {
    for (const [node, state] of this.#ownStates()) this.noteObservation(hashOfText(`${node} ${JSON.stringify(state)}`));
    const { now, sequence } = this.#timeline;
    this.#queueSamples = [
      ...this.#queueSamples.filter((sample) => now - sample.at <= this.#limitUs),
      { at: now, sequence },
    ];
    const idleUs = at - this.#progressAt;
    if (idleUs >= this.#limitUs && idleUs >= (this.#limitOfRoles?.() ?? 0)) {
      const awaited = this.#nextAwaitedAt();
      if (awaited === undefined) return true;
      this.#progressAt = awaited;
    }
    this.#nextCheckAt = at + Math.ceil(this.#limitUs / checksPerLimit);
    return false;
  }

  /** When the next event comes that a run may be waiting for; undefined where there is none. */
  #nextAwaitedAt(): Micros | undefined {
    const longUs = this.#limitUs * (1 - 1 / checksPerLimit);
    const isAwaited = ({ at, sequence, value }: ReturnType<Timeline['entries']>[number]): boolean => {
      // `isThrottled` marks the end of a task that heat has delayed. It was queued again, so its wait may look short.
      if (changesOfTheWorld.has(value.kind) || 'isThrottled' in value) return true;
      const queued = this.#queueSamples.find((sample) => sample.sequence >= sequence)!;
      return at - queued.at >= longUs;
    };
    // In the order of time, so that what lies behind the end of the run ends the search.
    for (const entry of this.#timeline.entries()) {
      if (entry.at > this.#endUs) return undefined;
      if (isAwaited(entry)) return entry.at;
    }
    return undefined;
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    const inputs = this.#inputs.map((kinds) => [...kinds]);
    return {
      inputs,
      observations: this.#observations.save(),
      newsAt: this.#progressAt,
      lookAt: this.#nextCheckAt,
      marks: this.#queueSamples,
    };
  }

  load(saved: Value): void {
    const { inputs, observations, newsAt, lookAt, marks } = saved as unknown as {
      inputs: (string | number)[][];
      observations: number[];
      newsAt: Micros;
      lookAt: Micros;
      marks: { at: Micros; sequence: number }[];
    };
    this.#inputs = inputs.map((kinds) => new Set(kinds));
    this.#seenTypes = [];
    this.#observations.load(observations);
    this.#progressAt = newsAt;
    this.#nextCheckAt = lookAt;
    this.#queueSamples = marks;
  }
}
