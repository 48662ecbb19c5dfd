/** The simulator's virtual clock, its queue of future events, and the kinds of those events. */
import type { Frame } from '../host/frames.ts';
import { InvariantViolation } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import { EventQueue, type QueuedEvent } from '../kernel/collections/queue.ts';
import type { ComputeCommand, InputEvent } from '../kernel/contract.ts';
import { drawWord, purposes, type DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';

const drawTie = (key: DrawKey): number => drawWord(key, purposes.tie);

export class Timeline {
  #now: Micros = 0;
  readonly #queue = new EventQueue<SimEvent>(drawTie);

  get now(): Micros {
    return this.#now;
  }

  get nextAt(): Micros | undefined {
    return this.#queue.nextAt;
  }

  /** How many events are yet to happen. */
  get size(): number {
    return this.#queue.size;
  }

  /** The next event, left where it is. */
  peek(): SimEvent | undefined {
    return this.#queue.peek();
  }

  /**
   * Queues an event, and returns its slot in the queue. A draw with `key` orders events that are due at the same time.
   */
  push(at: Micros, key: DrawKey, event: SimEvent): number {
    if (at < this.#now) {
      throw new InvariantViolation(`an event is queued for ${at} µs, which is before ${this.#now} µs`);
    }
    return this.#queue.push(at, key, event);
  }

  /** Removes the event in this slot from the queue. */
  take(slot: number): void {
    this.#queue.take(slot);
  }

  /** Takes out the events that are due now and match. Returns whether there were any. */
  cancelDue(matches: (event: SimEvent) => boolean): boolean {
    const due = this.entries().filter(({ at, value }) => at === this.now && matches(value));
    const slots = [...this.waiting()].filter(([, event]) => due.some(({ value }) => value === event));
    for (const [slot] of slots) this.take(slot);
    return slots.length > 0;
  }

  /** All events that are yet to happen, with their slots. */
  waiting(): Generator<readonly [slot: number, event: SimEvent]> {
    return this.#queue.waiting();
  }

  /** All that is yet to happen, in order. */
  entries(): QueuedEvent<SimEvent>[] {
    return this.#queue.entries();
  }

  /** How many events were ever queued. */
  get sequence(): number {
    return this.#queue.sequence;
  }

  /** The draw key with which the next event was queued. */
  get nextKey(): DrawKey | undefined {
    return this.#queue.nextKey;
  }

  /** Takes the next event and moves the clock to it. */
  next(): SimEvent | undefined {
    this.#now = this.#queue.nextAt ?? this.#now;
    return this.#queue.pop();
  }

  /** Moves the clock on when nothing more will happen before `at`. */
  skipTo(at: Micros): void {
    this.#now = Math.max(this.#now, at);
  }

  /** The messages and inputs in the queue. The world keeps the blobs that they name. */
  *values(): Generator<Value> {
    for (const [, value] of this.#queue.waiting()) {
      if (value.kind === 'frame') yield value.frame.message;
      else if (value.kind === 'overheard' || value.kind === 'told') yield value.event;
    }
  }

  save(): Value {
    const entries = this.#queue.entries();
    return { now: this.#now, sequence: this.#queue.sequence, entries: entries as unknown as Value };
  }

  load(saved: Value): void {
    const { now, sequence, entries } = saved as unknown as {
      now: Micros;
      sequence: number;
      entries: QueuedEvent<SimEvent>[];
    };
    this.#now = now;
    this.#queue.restore(entries, sequence);
  }
}

// The events are plain data, so that a checkpoint can hold them. `SimWorld` hands each kind to its part.

export interface FrameEvent {
  readonly kind: 'frame';
  readonly frame: Frame;
  /** The connection that carries it; −1 for a datagram or a node's message to itself, −2 for a recorded delivery. */
  readonly connection: number;
  /** Its place among the frames of this direction of the connection. */
  readonly order: number;
  /** Bytes of blobs that it brings; others that it names were carried before. */
  readonly blobBytes: number;
  /** When the last bit of what it names has left the sender. */
  readonly left: Micros;
  /** Whether the receiver's ingress has already been charged. */
  readonly admitted: boolean;
}

export interface TimerEvent {
  readonly kind: 'timer';
  /** The node's index. */
  readonly node: number;
  readonly id: string;
  readonly generation: number;
  readonly cause: number;
}

export interface SavedEvent {
  readonly kind: 'saved';
  readonly node: NodeId;
  readonly incarnation: number;
  readonly revision: number;
  readonly key: string;
  readonly ticket: string;
  /** Why the save failed; empty when it did not. */
  readonly failed: string;
}

/** An end of a connection learns that it is gone. */
export interface ViewDownEvent {
  readonly kind: 'viewDown';
  readonly node: NodeId;
  readonly peer: NodeId;
  readonly connection: number;
  readonly reason: string;
  /** Whether the news comes over the network, which a partition stops, or from the node's own host. */
  readonly remote: boolean;
  /** Whether it has waited behind the frames before it at the receiver's ingress. */
  readonly admitted: boolean;
}

/**
 * An event of a carriage (network/carriage.ts). `sending` and `receiving` call the carrier's next operation, after the
 * carriage has taken the received pieces in `contents`. The others are timers of one pair of nodes.
 */
export type CarriageTurn =
  | { readonly what: 'sending' | 'receiving'; readonly contents: readonly Uint8Array[] }
  | { readonly what: 'wake'; readonly node: NodeId; readonly peer: NodeId }
  | { readonly what: 'boarding'; readonly node: NodeId; readonly peer: NodeId }
  /** A fault has broken a frame for which there was no link yet. */
  | { readonly what: 'breaking'; readonly node: NodeId; readonly peer: NodeId }
  /** The frames up to this serial number that have not arrived are lost. */
  | { readonly what: 'losing'; readonly node: NodeId; readonly peer: NodeId; readonly serial: number };

export type SimEvent =
  | FrameEvent
  /** Opens the incarnation of that number, unless something else has opened it before. */
  | { readonly kind: 'start'; readonly node: NodeId; readonly incarnation: number }
  /** The back-off of a program ends. If it `isAwaited`, the run neither settles nor ends by itself before that. */
  | { readonly kind: 'restart'; readonly node: NodeId; readonly incarnation: number; readonly isAwaited: boolean }
  | TimerEvent
  | {
      readonly kind: 'computed';
      readonly node: NodeId;
      readonly incarnation: number;
      readonly task: string;
      readonly key: string;
      /** Set once heat has made the task take longer. */
      readonly isThrottled?: true;
    }
  | SavedEvent
  | {
      readonly kind: 'connect';
      readonly a: NodeId;
      readonly b: NodeId;
      readonly attempt: number;
      readonly last: boolean;
    }
  | ViewDownEvent
  /** What stalled in a partition on its way between the two is retransmitted. */
  | { readonly kind: 'resume'; readonly from: NodeId; readonly to: NodeId; readonly connection: number }
  /** A sender has retransmitted one frame for as long as a stream may stall. */
  | {
      readonly kind: 'giveUp';
      readonly from: NodeId;
      readonly to: NodeId;
      readonly connection: number;
      readonly order: number;
    }
  | {
      readonly kind: 'keepAlive';
      readonly node: NodeId;
      readonly peer: NodeId;
      readonly connection: number;
      readonly cutSince: number;
    }
  | { readonly kind: 'leaving'; readonly node: NodeId; readonly incarnation: number; readonly since: Micros }
  | { readonly kind: 'roster'; readonly node: NodeId }
  | { readonly kind: 'faultBegin'; readonly fault: string }
  | { readonly kind: 'faultEnd'; readonly fault: string }
  | { readonly kind: 'attacker'; readonly fault: string }
  /** A call of an operation begins, or its time is over (faults/calls). */
  | { readonly kind: 'call'; readonly moment: string }
  | { readonly kind: 'carriage'; readonly carrier: NodeId; readonly incarnation: number; readonly turn: CarriageTurn }
  | {
      readonly kind: 'supervisor';
      readonly node: NodeId;
      readonly incarnation: number;
      readonly order?: ComputeCommand;
    }
  | { readonly kind: 'radio' }
  | { readonly kind: 'devices' }
  | { readonly kind: 'floods' }
  | { readonly kind: 'reseed'; readonly salt: number }
  | { readonly kind: 'wake'; readonly node: number; readonly incarnation: number }
  /** What the node's own host told it in the recording of a live run. */
  | { readonly kind: 'told'; readonly node: NodeId; readonly incarnation: number; readonly event: InputEvent }
  /** An adversary's tap has heard a frame. */
  | { readonly kind: 'overheard'; readonly node: NodeId; readonly event: InputEvent };

/** An input that a node has yet to handle. */
export type PendingInput =
  | { readonly kind: 'message'; readonly frame: Frame }
  | {
      readonly kind: 'timer';
      readonly id: string;
      readonly generation: number;
      readonly drawKey: DrawKey;
      readonly cause: number;
    }
  | { readonly kind: 'host'; readonly event: InputEvent; readonly drawKey: DrawKey };
