/** Per receiver and message kind, the occurrence counts and draw keys of one sender's incarnation. Implements both versions of draws. */
import type { Value } from '../kernel/codec.ts';
import { childKey, numberedKey } from '../kernel/draws.ts';
import type { DrawKey, DrawsVersion } from '../kernel/draws.ts';
import { parseNodeId } from '../kernel/ids.ts';
import type { NodeId } from '../kernel/ids.ts';
import { NameTable } from '../kernel/name-table.ts';
import { hashOfText } from '../kernel/short-hash.ts';
import type { DeclaredKey } from './frames.ts';
import { KeyCounts } from './occurrences.ts';
import type { SavedCounts } from './occurrences.ts';

/** The frames of one kind to one receiver. */
export interface Destination {
  readonly to: NodeId;
  readonly kind: string;
  readonly counts: KeyCounts;
  /** The receiver's index in its world, −1 where it has none; undefined until the world has been asked. */
  receiver: number | undefined;
  /** Whether the receiver checks this kind by the sender's definition. */
  checksAlike: boolean;
  /** Made when it is first needed under a root. */
  prefix: DrawKey | undefined;
}

interface Receivers {
  readonly byId: Map<NodeId, Destination>;
  /** Most nodes send a kind to the same receiver as the time before. */
  last: Destination | undefined;
}

/** A transport that accepts strangers gives each connection a new name. Their counts are dropped after this many new receivers. */
export const linksMax = 1_024;

export class Destinations {
  readonly #sender: NodeId;
  readonly #version: DrawsVersion;
  #root: DrawKey;
  #incarnation = -1;
  /** Version 2: the key of sender and incarnation. */
  #life: DrawKey | undefined;
  #byKind = new NameTable<Receivers>();

  constructor(sender: NodeId, root: DrawKey, version: DrawsVersion = 1) {
    this.#sender = sender;
    this.#root = root;
    this.#version = version;
  }

  /** A new incarnation has sent nothing yet. */
  begin(incarnation: number): void {
    this.#incarnation = incarnation;
    this.#life = undefined;
    this.#byKind = new NameTable();
  }

  /** Changes the root key for later frames; occurrence counts continue. */
  reseed(root: DrawKey): void {
    this.#root = root;
    this.#life = undefined;
    for (const { byId } of this.#byKind.values()) for (const destination of byId.values()) destination.prefix = undefined;
  }

  of(to: NodeId, kind: string): Destination {
    const receivers = this.#byKind.get(kind) ?? this.#byKind.add(kind, { byId: new Map(), last: undefined });
    if (receivers.last !== undefined && receivers.last.to === to) return receivers.last;
    let destination = receivers.byId.get(to);
    if (destination === undefined) {
      const { byId } = receivers;
      if (byId.size % linksMax === 0) for (const name of byId.keys()) if (parseNodeId(name) === undefined) byId.delete(name);
      destination = { to, kind, counts: new KeyCounts(), receiver: undefined, checksAlike: false, prefix: undefined };
      byId.set(to, destination);
    }
    return (receivers.last = destination);
  }

  /** The root key of the draws about one frame. */
  drawKeyOf(destination: Destination, key: DeclaredKey, occurrence: number): DrawKey {
    const prefix = (destination.prefix ??= this.#prefixOf(destination));
    if (key.text === '') return numberedKey(prefix, occurrence);
    return this.#version === 1 ? numberedKey(childKey(prefix, key.text), occurrence) : numberedKey(prefix, occurrence, key.number);
  }

  /** Keys use node names, not indices, so removing a node leaves the draws of the others unchanged. */
  #prefixOf({ to, kind }: Destination): DrawKey {
    if (this.#version === 1) return childKey(this.#root, `${this.#sender}#${this.#incarnation}>${to} ${kind}`);
    this.#life ??= numberedKey(this.#root, hashOfText(this.#sender), this.#incarnation);
    return numberedKey(this.#life, hashOfText(to), hashOfText(kind));
  }

  save(): Value {
    const all = this.#byKind.values().flatMap(({ byId }) => [...byId.values()]);
    return all.map(({ to, kind, counts }) => ({ to, kind, counts: counts.save() }));
  }

  load(incarnation: number, saved: Value): void {
    this.begin(incarnation);
    for (const { to, kind, counts } of saved as { to: NodeId; kind: string; counts: SavedCounts }[]) this.of(to, kind).counts.load(counts);
  }
}
