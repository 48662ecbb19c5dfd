/**
 * Links: how long a frame takes from one node to another.
 *
 * A frame queues at its sender's egress and at its pair, travels for the latency, then queues at its receiver's ingress.
 * Transmission delay and latency are separate: frames overlap in flight but not on a wire.
 *
 * As on live nodes, blobs travel in chunks on their own streams. A frame's message (`words`) is sent between two chunks and waits
 * only for other messages. Its transmission time delays the blobs queued after the current one.
 */
import type { Latency, NetworkEnvironment } from '../faults/environment.ts';
import type { Frame } from '../host/frames.ts';
import type { Value } from '../kernel/codec.ts';
import { childKey, drawUniform, drawWord, exponential, logNormal, purposes } from '../kernel/draws.ts';
import type { DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { Chance } from './chance.ts';
import type { Proxying } from './proxying.ts';

/** Time that a frame occupies a wire. */
export function wireTime(sizeBytes: number, bitsPerSecond: number): Micros {
  return Math.ceil((sizeBytes * 8_000_000) / bitsPerSecond);
}

type Wire = {
  /** When it has sent all queued messages. */
  words: Micros;
  /** When it becomes idle. */
  free: Micros;
};

/** The finish time or duration of a frame's two parts on a wire. */
export interface Carriage {
  readonly words: Micros;
  /** No earlier than the message; equal if the frame has no blob. */
  readonly whole: Micros;
}

/** Bytes of a frame for a wire. */
export interface Load {
  readonly wordBytes: number;
  /** Of blobs that this link has yet to carry. */
  readonly blobBytes: number;
}

/** Puts a frame on a wire that can begin with it at `from`, and is through with it at `now` at the earliest. */
function carry(wire: Wire, { wordBytes, blobBytes }: Load, bitsPerSecond: number, now: Micros, from: Micros): Carriage {
  const wordsUs = wireTime(wordBytes, bitsPerSecond);
  const blobsUs = blobBytes === 0 ? 0 : wireTime(blobBytes, bitsPerSecond);
  wire.words = Math.max(now, Math.max(from, wire.words) + wordsUs);
  wire.free = Math.max(from, wire.free) + wordsUs + blobsUs;
  if (blobBytes === 0) return { words: wire.words, whole: wire.words };
  wire.free = Math.max(now, wire.free);
  return { words: wire.words, whole: Math.max(wire.words, wire.free) };
}

const idleWire = (): Wire => ({ words: 0, free: 0 });
const copyOf = ({ words, free }: Wire): Wire => ({ words, free });

function wireOf(wires: Map<string, Wire>, name: string): Wire {
  let wire = wires.get(name);
  if (wire === undefined) wires.set(name, (wire = idleWire()));
  return wire;
}

export class Links {
  readonly #environment: NetworkEnvironment;
  readonly #chance: Chance;
  readonly #proxying: Proxying | undefined;
  /** By the index of their node. */
  #egress: Wire[];
  #ingress: Wire[];
  /** Pairs whose bandwidth a fault has narrowed, by `from>to`. */
  readonly #pairs = new Map<string, Wire>();
  readonly #regions = new Map<NodeId, number>();

  constructor(environment: NetworkEnvironment, chance: Chance, nodes: number, proxying?: Proxying) {
    this.#proxying = proxying;
    this.#egress = Array.from({ length: nodes }, idleWire);
    this.#ingress = Array.from({ length: nodes }, idleWire);
    this.#environment = environment;
    this.#chance = chance;
  }

  readonly #region = (node: NodeId): number => {
    let region = this.#regions.get(node);
    if (region === undefined) {
      region = regionOf(this.#environment.latency, regionKey(this.#chance.standingRoot, node));
      this.#regions.set(node, region);
    }
    return region;
  };

  latency(key: DrawKey, from: NodeId, to: NodeId): Micros {
    if (this.#proxying?.carries(from, to) !== true) return drawLatency(this.#environment.latency, key, this.#region, from, to);
    const { node } = this.#proxying;
    return this.latency(key, from, node) + this.latency(childKey(key, 'second leg'), node, to);
  }

  /**
   * Queues a frame at its sender's egress, and at its pair where that is narrower; returns when its
   * last bits have left.
   */
  leave({ from, to, sender }: Frame, load: Load, now: Micros, pairBitsPerSecond: number): Carriage {
    const { bandwidthBitsPerSecond } = this.#environment;
    const left = carry(this.#egress[sender!]!, load, bandwidthBitsPerSecond, now, now);
    // A pair with the bandwidth of the egress never makes a frame wait longer than the egress did.
    if (pairBitsPerSecond >= bandwidthBitsPerSecond) return left;
    const crossed = carry(wireOf(this.#pairs, `${from}>${to}`), load, pairBitsPerSecond, now, now);
    return { words: Math.max(left.words, crossed.words), whole: Math.max(left.whole, crossed.whole) };
  }

  /** How long a frame that arrives at a node now waits for those that its ingress is still receiving. */
  ingressWait(node: number, now: Micros): Micros {
    const { words, free } = this.#ingress[node]!;
    return Math.max(0, words - now, free - now);
  }

  /** A process died: its send queue is discarded, which frees the wire. */
  clearEgress(node: number): void {
    this.#egress[node] = idleWire();
  }

  /** How much longer than its travel a frame must wait for the receiver's ingress. */
  enter({ receiver }: Frame, load: Load, now: Micros): Micros {
    return carry(this.#ingress[receiver!]!, load, this.#environment.bandwidthBitsPerSecond, now, 0).whole - now;
  }

  /** Puts hostile bytes on the wires of a node. */
  occupy(node: number, inBytes: number, outBytes: number, now: Micros): void {
    const { bandwidthBitsPerSecond } = this.#environment;
    carry(this.#ingress[node]!, { wordBytes: inBytes, blobBytes: 0 }, bandwidthBitsPerSecond, now, now);
    carry(this.#egress[node]!, { wordBytes: outBytes, blobBytes: 0 }, bandwidthBitsPerSecond, now, now);
  }

  /** How long the busier wire of a node needs for what waits. */
  backlogOf(node: number, now: Micros): Micros {
    return Math.max(this.ingressWait(node, now), this.#egress[node]!.free - now);
  }

  save(): Value {
    const pairs = [...this.#pairs].map(([name, wire]) => [name, copyOf(wire)]);
    return { egress: this.#egress.map(copyOf), ingress: this.#ingress.map(copyOf), pairs };
  }

  load(saved: Value): void {
    const { egress, ingress, pairs } = saved as { egress: Wire[]; ingress: Wire[]; pairs: [string, Wire][] };
    this.#egress = egress.map(copyOf);
    this.#ingress = ingress.map(copyOf);
    this.#pairs.clear();
    for (const [name, wire] of pairs) this.#pairs.set(name, copyOf(wire));
  }
}

// One-way latency of a frame, from one uniform.

/** Draws the latency of what `key` identifies, at least 1 µs. */
export function drawLatency(latency: Latency, key: DrawKey, region: (node: NodeId) => number, from: NodeId, to: NodeId): Micros {
  const u = drawUniform(key, purposes.latency);
  return Math.max(1, Math.round(sample(latency, u, region, from, to)));
}

function sample(latency: Latency, u: number, region: (node: NodeId) => number, from: NodeId, to: NodeId): number {
  switch (latency.kind) {
    case 'constant':
      return latency.valueUs;
    case 'uniform':
      return latency.minUs + u * (latency.maxUs - latency.minUs);
    case 'exponential':
      return latency.minUs + exponential(u, latency.meanUs - latency.minUs);
    case 'logNormal':
      return logNormal(u, latency.medianUs, latency.sigma);
    case 'regions':
      return logNormal(u, latency.medianUs[region(from)]![region(to)]!, latency.sigma);
  }
}

/** Where the draw of a node's region begins; `root` is the key of the run's seed and first salt. */
export function regionKey(root: DrawKey, node: NodeId): DrawKey {
  return childKey(root, `${node} region`);
}

/** A node's region: drawn from its own name, so that removing another node moves none. */
export function regionOf(latency: Latency, standing: DrawKey): number {
  return latency.kind === 'regions' ? drawWord(standing, purposes.rank) % latency.regions.length : 0;
}
