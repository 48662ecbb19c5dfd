/**
 * Counts the frames that one incarnation has sent, by receiver and kind, and derives the key of each frame's random
 * draws.
 */
import { memoizeByText } from '../authoring/protocols/remembered.ts';
import type { Value } from '../kernel/codec.ts';
import { NameTable } from '../kernel/collections/name-table.ts';
import { numberedKey, type DrawKey } from '../kernel/draws.ts';
import { hashOfText } from '../kernel/hashing/short-hash.ts';
import { isStrangerId, parseNodeId, type NodeId } from '../kernel/ids.ts';
import type { DeclaredKey } from './frames.ts';
import { KeyCounts, type SavedCounts } from './occurrences.ts';

/** The frames of one kind to one receiver. Counts and key share one object, to spare a large network cache misses. */
export class Destination extends KeyCounts {
  readonly to: NodeId;
  readonly kind: string;
  /** The next entry in the list of all kinds that go to this receiver. */
  other: Destination | undefined;
  /** The receiver's index in its world, −1 where it has none; undefined until the world has been asked. */
  receiver: number | undefined;
  /** Whether the receiver checks this kind by the sender's definition. */
  checksAlike = false;
  /**
   * `low` and `high` cache the common prefix of the frames' draw keys. They are valid while this is the run's root key.
   */
  root: DrawKey | undefined;
  low = 0;
  high = 0;

  constructor(to: NodeId, kind: string) {
    super();
    this.to = to;
    this.kind = kind;
  }
}

const hashOfKind = memoizeByText(1_024, hashOfText);

/**
 * A transport that accepts strangers gives each connection a new name. Their counts are dropped after this many new
 * receivers.
 */
export const linksMax = 1_024;

export class Destinations {
  readonly #sender: NodeId;
  #root: DrawKey;
  #incarnation = -1;
  #sweepAt = linksMax;
  /** The cached key of the sender and its incarnation. */
  #life: DrawKey | undefined;
  #byReceiver = new NameTable<Destination>();

  constructor(sender: NodeId, root: DrawKey) {
    this.#sender = sender;
    this.#root = root;
  }

  /** A new incarnation has sent nothing yet. */
  begin(incarnation: number): void {
    this.#incarnation = incarnation;
    this.#life = undefined;
    this.#byReceiver = new NameTable();
    this.#sweepAt = linksMax;
  }

  /** Changes the root key for later frames; occurrence counts continue. */
  reseed(root: DrawKey): void {
    this.#root = root;
    this.#life = undefined;
  }

  of(to: NodeId, kind: string): Destination {
    let destination = this.#byReceiver.get(to) ?? this.#addReceiver(to, kind);
    while (destination.kind !== kind) destination = destination.other ??= new Destination(to, kind);
    return destination;
  }

  #addReceiver(to: NodeId, kind: string): Destination {
    if (this.#byReceiver.size >= this.#sweepAt) {
      const kept = this.#byReceiver
        .entries()
        .filter(([name]) => parseNodeId(name) !== undefined && !isStrangerId(name));
      this.#byReceiver = new NameTable();
      for (const [name, destination] of kept) this.#byReceiver.add(name, destination);
      this.#sweepAt = kept.length + linksMax;
    }
    return this.#byReceiver.add(to, new Destination(to, kind));
  }

  /** The root key of the draws about one frame. */
  drawKeyOf(destination: Destination, key: DeclaredKey, occurrence: number): DrawKey {
    if (destination.root !== this.#root) {
      ({ low: destination.low, high: destination.high } = this.#prefixOf(destination));
      destination.root = this.#root;
    }
    return numberedKey({ low: destination.low, high: destination.high }, occurrence, key.number);
  }

  /** Keys use node names, not indices, so removing a node leaves the draws of the others unchanged. */
  #prefixOf({ to, kind }: Destination): DrawKey {
    this.#life ??= numberedKey(this.#root, hashOfText(this.#sender), this.#incarnation);
    return numberedKey(this.#life, hashOfText(to), hashOfKind(kind));
  }

  save(): Value {
    const saveChain = (one: Destination | undefined): Value[] =>
      one === undefined ? [] : [{ to: one.to, kind: one.kind, counts: one.save() }, ...saveChain(one.other)];
    return this.#byReceiver.values().flatMap(saveChain);
  }

  load(incarnation: number, saved: Value): void {
    this.begin(incarnation);
    for (const { to, kind, counts } of saved as { to: NodeId; kind: string; counts: SavedCounts }[]) {
      this.of(to, kind).load(counts);
    }
  }
}
