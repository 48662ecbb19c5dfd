/**
 * Links: how long a frame takes from one node to another.
 *
 * A frame queues at its sender's egress and at its pair, travels for the latency, then queues at its receiver's
 * ingress. Transmission delay and latency are separate: frames overlap in flight but not on a wire.
 *
 * As on live nodes, blobs travel in chunks on their own streams. A frame's message is sent between two chunks
 * and waits only for other messages. Its transmission time delays the blobs queued after the current one.
 */
import type { Latency, NetworkEnvironment } from '../../faults/environment.ts';
import type { Frame } from '../../host/frames.ts';
import type { Value } from '../../kernel/codec.ts';
import { childKey, drawUniform, drawWord, exponential, logNormal, purposes, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import { unboxed, type Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { Proxying } from './proxying.ts';

/** Time that a frame occupies a wire. */
export function wireTime(sizeBytes: number, bitsPerSecond: number): Micros {
  return Math.ceil((sizeBytes * 8_000_000) / bitsPerSecond);
}

/**
 * A wire is two neighbouring numbers of an array: when it has sent all queued messages, and when it has sent the blobs
 * too, and so becomes idle. These are their offsets from the wire's index.
 */
const messagesSentAt = 0;
const idleAt = 1;

/** The indexes of a node's two wires. */
const egressOf = (node: number): number => 4 * node;
const ingressOf = (node: number): number => 4 * node + 2;

/** When a frame's message, and when the whole frame with its blobs, has left the sender. */
export interface FrameDeparture {
  readonly message: Micros;
  /** No earlier than the message; equal if the frame has no blob. */
  readonly whole: Micros;
}

/**
 * Puts a frame on a wire, and returns when the wire has sent it. The wire can begin at `from`, and finishes no earlier
 * than `now`. `blobBytes` counts the blobs that this link has not carried before. The parameters are positional,
 * because this runs twice for every frame and must allocate nothing.
 */
function transmit(
  wires: Float64Array,
  wire: number,
  messageBytes: number,
  blobBytes: number,
  bitsPerSecond: number,
  now: Micros,
  from: Micros,
): Micros {
  const messageUs = wireTime(messageBytes, bitsPerSecond);
  const messageSent = Math.max(now, Math.max(from, wires[wire + messagesSentAt]!) + messageUs);
  wires[wire + messagesSentAt] = messageSent;
  const blobsBegin = Math.max(from, wires[wire + idleAt]!) + messageUs;
  if (blobBytes === 0) {
    wires[wire + idleAt] = blobsBegin;
    return unboxed(messageSent);
  }
  const blobsSent = Math.max(now, blobsBegin + wireTime(blobBytes, bitsPerSecond));
  wires[wire + idleAt] = blobsSent;
  return unboxed(Math.max(messageSent, blobsSent));
}

export class SimLinks {
  readonly #environment: NetworkEnvironment;
  readonly #chance: Chance;
  readonly #proxying: Proxying | undefined;
  readonly #routes: MachineRoutes | undefined;
  readonly #wires: Float64Array;
  /** Pairs whose bandwidth a fault has narrowed, by `from>to`. */
  readonly #pairs = new Map<string, Float64Array>();
  /** By the index of their node; −1 until they are drawn. */
  readonly #regions: Int32Array;
  readonly #indexOf: (node: NodeId) => number;

  constructor(
    environment: NetworkEnvironment,
    chance: Chance,
    nodes: number,
    indexOf: (node: NodeId) => number,
    proxying?: Proxying,
    routes?: MachineRoutes,
  ) {
    this.#routes = routes;
    this.#indexOf = indexOf;
    this.#proxying = proxying;
    this.#wires = new Float64Array(4 * nodes);
    this.#regions = new Int32Array(nodes).fill(-1);
    this.#environment = environment;
    this.#chance = chance;
  }

  #regionOf(node: NodeId, index = this.#indexOf(node)): number {
    const known = this.#regions[index]!;
    if (known >= 0) return known;
    const key = regionKey(this.#chance.fixedRoot, this.#routes?.firstOf(node) ?? node);
    return (this.#regions[index] = regionOf(this.#environment.latency, key));
  }

  /**
   * The latency of what `key` identifies, at least 1 µs. `sender` and `receiver` are the nodes' indexes, if the caller
   * has them.
   */
  latency(key: DrawKey, from: NodeId, to: NodeId, sender?: number, receiver?: number): Micros {
    if (this.#routes?.areTogether(from, to) === true) return 1;
    if (this.#proxying?.carries(from, to) !== true) {
      const { latency } = this.#environment;
      return latency.kind === 'regions'
        ? drawLatency(latency, key, this.#regionOf(from, sender), this.#regionOf(to, receiver))
        : drawLatency(latency, key, 0, 0);
    }
    const { node } = this.#proxying;
    return this.latency(key, from, node) + this.latency(childKey(key, 'second leg'), node, to);
  }

  /**
   * Queues a frame at its sender's egress, and at its pair where that is narrower; returns when its
   * last bits have left.
   */
  leave(frame: Frame, blobBytes: number, now: Micros, pairBitsPerSecond: number): FrameDeparture {
    const whole = this.leaveEgress(frame, blobBytes, now);
    const message = unboxed(this.#wires[egressOf(frame.sender!) + messagesSentAt]!);
    // A pair with the bandwidth of the egress never makes a frame wait longer than the egress did.
    if (pairBitsPerSecond >= this.#environment.bandwidthBitsPerSecond) return { message, whole };
    const crossed = this.leavePair(frame, blobBytes, now, pairBitsPerSecond);
    return { message: Math.max(message, crossed.message), whole: Math.max(whole, crossed.whole) };
  }

  /** Queues a frame at its pair, which takes no time unless a fault has narrowed it. */
  leavePair(frame: Frame, blobBytes: number, now: Micros, pairBitsPerSecond: number): FrameDeparture {
    if (pairBitsPerSecond >= this.#environment.bandwidthBitsPerSecond) return { message: now, whole: now };
    const name = `${frame.from}>${frame.to}`;
    let pair = this.#pairs.get(name);
    if (pair === undefined) this.#pairs.set(name, (pair = new Float64Array(2)));
    const crossed = transmit(pair, 0, frame.sizeBytes - frame.blobBytes, blobBytes, pairBitsPerSecond, now, now);
    return { message: unboxed(pair[messagesSentAt]!), whole: crossed };
  }

  leaveEgress({ sender, sizeBytes, blobBytes: named }: Frame, blobBytes: number, now: Micros): Micros {
    return transmit(
      this.#wires,
      egressOf(sender!),
      sizeBytes - named,
      blobBytes,
      this.#environment.bandwidthBitsPerSecond,
      now,
      now,
    );
  }

  /** How long a frame that arrives at a node now waits for those that its ingress is still receiving. */
  ingressWait(node: number, now: Micros): Micros {
    const wire = ingressOf(node);
    return unboxed(Math.max(now, this.#wires[wire + messagesSentAt]!, this.#wires[wire + idleAt]!) - now);
  }

  /** A process died: its send queue is discarded, which frees the wire. */
  clearEgress(node: number): void {
    this.#wires.fill(0, egressOf(node), egressOf(node) + 2);
  }

  /** When a frame that has travelled is through the receiver's ingress. */
  enter({ receiver, sizeBytes, blobBytes: named }: Frame, blobBytes: number, now: Micros): Micros {
    return transmit(
      this.#wires,
      ingressOf(receiver!),
      sizeBytes - named,
      blobBytes,
      this.#environment.bandwidthBitsPerSecond,
      now,
      0,
    );
  }

  /** Puts hostile bytes on the wires of a node. */
  occupy(node: number, inBytes: number, outBytes: number, now: Micros): void {
    const { bandwidthBitsPerSecond } = this.#environment;
    transmit(this.#wires, ingressOf(node), inBytes, 0, bandwidthBitsPerSecond, now, now);
    transmit(this.#wires, egressOf(node), outBytes, 0, bandwidthBitsPerSecond, now, now);
  }

  /** How long the busier wire of a node needs for what waits. */
  backlogOf(node: number, now: Micros): Micros {
    return Math.max(this.ingressWait(node, now), this.#wires[egressOf(node) + idleAt]! - now);
  }

  save(): Value {
    return { wires: [...this.#wires], pairs: [...this.#pairs].map(([name, wire]) => [name, [...wire]]) };
  }

  load(saved: Value): void {
    const { wires, pairs } = saved as { wires: number[]; pairs: [string, number[]][] };
    this.#wires.set(wires);
    this.#pairs.clear();
    for (const [name, wire] of pairs) this.#pairs.set(name, Float64Array.from(wire));
  }
}

// One-way latency of a frame, from one uniform.

function drawLatency(latency: Latency, key: DrawKey, fromRegion: number, toRegion: number): Micros {
  const u = drawUniform(key, purposes.latency);
  return Math.max(1, Math.round(sample(latency, u, fromRegion, toRegion)));
}

function sample(latency: Latency, u: number, fromRegion: number, toRegion: number): number {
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
      return logNormal(u, latency.medianUs[fromRegion]![toRegion]!, latency.sigma);
  }
}

/** Where the draw of a node's region begins; `root` is the key of the run's seed and first salt. */
export function regionKey(root: DrawKey, node: NodeId): DrawKey {
  return childKey(root, `${node} region`);
}

/** A node's region: drawn from its own name, so that removing another node moves none. */
export function regionOf(latency: Latency, fixedKey: DrawKey): number {
  return latency.kind === 'regions' ? drawWord(fixedKey, purposes.rank) % latency.regions.length : 0;
}
