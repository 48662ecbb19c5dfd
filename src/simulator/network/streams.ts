/**
 * Simulates streams, which deliver frames in order over a connection, as libp2p does over TCP.
 *
 * A loss delays a frame and the frames behind it by a retransmission. A frame that a fault holds back also holds up the
 * rest of its channel. A partition stalls both directions until it heals or one end gives up. A stream never duplicates
 * or corrupts a frame. It never reorders frames either, except that urgent frames overtake frames that wait for their
 * blobs.
 */
import { alter, alterPayload } from '../../faults/alter.ts';
import { judgeFrame, lossOf, type Judgement } from '../../faults/rules.ts';
import type { Frame } from '../../host/frames.ts';
import { bulkBytesOf } from '../../host/large-messages.ts';
import { pow } from '../../kernel/arithmetic.ts';
import { drawUniform, purposes, runLength } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { forEachBlobRef } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import type { FrameEvent } from '../timeline.ts';
import type { Breaks } from './breaks.ts';
import {
  carriedBlobsMax,
  channelOf,
  directionOf,
  seemsOpenTo,
  type CarriedBlob,
  type ProtocolChannel,
  type SimConnection,
  type Direction,
} from './connections.ts';
import { queueAtSender, refuseFrame, type NetworkParts } from './network-parts.ts';

/** The blobs that a frame refers to, divided by whether the connection has carried them before. */
interface BlobsToCarry {
  /** The names of the blobs that have yet to be carried. */
  readonly fresh: readonly string[];
  readonly blobBytes: number;
  /** When the last of the previously carried blobs left the sender, and when it arrives. */
  readonly before: Pick<CarriedBlob, 'left' | 'arrival'>;
}

const noBlobs: BlobsToCarry = { fresh: [], blobBytes: 0, before: { left: 0, arrival: 0 } };

const tagOf = (name: string): number => (name.charCodeAt(0) << 16) | (name.charCodeAt(1) << 8) | name.charCodeAt(2);

/**
 * A connection carries each blob only once. If a later frame refers to it, the receiver has it or waits for the first
 * copy.
 */
function blobsToCarry({ carried }: Direction, { message, bulkBytes = 0, isData }: Frame): BlobsToCarry {
  if (isData === true) return { ...noBlobs, blobBytes: bulkBytes };
  const fresh: string[] = [];
  let blobBytes = bulkBytes;
  let left = 0;
  let arrival = 0;
  forEachBlobRef(message, ({ blob, bytes }) => {
    const tag = tagOf(blob);
    const carriedBlob = carried.find((entry) => entry.tag === tag && entry.name === blob);
    if (carriedBlob !== undefined) {
      left = Math.max(left, carriedBlob.left);
      arrival = Math.max(arrival, carriedBlob.arrival);
    } else if (!fresh.includes(blob)) {
      fresh.push(blob);
      blobBytes += bytes;
    }
  });
  return { fresh, blobBytes, before: { left, arrival } };
}

function noteCarried({ carried }: Direction, names: readonly string[], left: Micros, arrival: Micros): void {
  for (const name of names) carried.push({ name, tag: tagOf(name), left, arrival });
  while (carried.length > carriedBlobsMax) carried.shift();
}

/** The most consecutive losses that are simulated. 2^30 retransmission time-outs exceed any stall limit. */
const lossesMax = 30;

export class SimStreams {
  readonly #parts: NetworkParts;
  readonly #breaks: Breaks;

  constructor(parts: NetworkParts, breaks: Breaks) {
    this.#parts = parts;
    this.#breaks = breaks;
  }

  /** Sends over a connection that the sender considers open. */
  send(connection: SimConnection, frame: Frame): void {
    const { world } = this.#parts;
    if (!connection.alive) {
      // The other end may be gone without the sender knowing. The frame is then lost.
      world.fate(frame, 'lost');
      return this.#breaks.answerWithReset(connection, frame);
    }
    const direction = directionOf(connection, frame.from);
    const channel = channelOf(direction, frame.protocol);
    const waiting = direction.sent - direction.delivered + channel.held.length;
    if (waiting >= limits.sendQueueFramesMax) return refuseFrame(this.#parts, frame, 'queueFull');
    if (frame.bulkBytes !== undefined && this.#queuedBytes(direction, channel) >= limits.sendQueueBytesMax) {
      return refuseFrame(this.#parts, frame, 'queueFull');
    }
    this.#offer(connection, direction, channel, frame);
  }

  /** The bytes of the large messages that are on their way, stalled or held. */
  #queuedBytes(direction: Direction, { held }: ProtocolChannel): number {
    direction.large = direction.large.filter(({ arrival }) => arrival > this.#parts.world.now);
    return bulkBytesOf(direction.large) + bulkBytesOf([...held, ...direction.stalled].map(({ frame }) => frame));
  }

  /** Applies the fault rules to a frame, and then sends, holds or drops it. */
  #offer(connection: SimConnection, direction: Direction, channel: ProtocolChannel, frame: Frame): void {
    const { world } = this.#parts;
    const judgement = judgeFrame(world.rules, world.named, frame);
    const { verdict, fault } = judgement;
    if (verdict.kind === 'hold' || channel.held.length > 0) {
      // A frame that is queued behind a held frame is judged when it is released.
      if (verdict.kind === 'hold') world.hit(fault, frame, 'hold');
      channel.held.push({ frame, fault: verdict.kind === 'hold' ? fault : '' });
      return world.fate(frame, 'held');
    }
    if (fault !== '') world.hit(fault, frame, verdict.kind);
    if (verdict.kind === 'drop') {
      world.tellOfLoss(frame);
      return world.fate(frame, 'dropped');
    }
    if (verdict.kind === 'break') {
      world.fate(frame, 'broke');
      if (!judgement.named) world.struck(frame, { fault, verdict: 'break', delayUs: 0 });
      return this.#breaks.break(connection, frame.from, 'broken', frame.drawKey);
    }
    for (const delaying of judgement.delayedBy) world.hit(delaying, frame, 'delay');
    if (verdict.kind !== 'tamper') return this.#launch(connection, direction, channel, frame, judgement);
    world.fate(frame, 'altered');
    if (!judgement.named) world.struck(frame, { fault, verdict: 'tamper', delayUs: judgement.delayUs });
    const altered = world.isProgram(frame.from) ? alterPayload(frame) : alter(frame);
    this.#launch(connection, direction, channel, altered, judgement);
  }

  #launch(
    connection: SimConnection,
    direction: Direction,
    channel: ProtocolChannel,
    frame: Frame,
    { delayUs, named }: Judgement,
  ): void {
    const { world, links, environment } = this.#parts;
    direction.sent += 1;
    const { fresh, blobBytes, before } = frame.blobBytes === 0 ? noBlobs : blobsToCarry(direction, frame);
    if (blobBytes < frame.blobBytes) world.discountBytes(frame, frame.blobBytes - blobBytes);
    const left = queueAtSender(this.#parts, frame, blobBytes);
    // If a fault names this exact frame, its delay holds up the frames behind it, as a retransmission does.
    const wait = named ? delayUs : this.#retransmissionWait(frame, delayUs);
    const travel =
      links.latency(frame.drawKey, frame.from, frame.to, frame.sender, frame.receiver) + (named ? 0 : delayUs);
    let messageAt = left.message + travel + wait;
    if (wait > environment.stallLimitUs) {
      const giveUpAt = left.message + environment.stallLimitUs;
      this.#giveUpAt(giveUpAt, connection, frame, direction.sent);
      messageAt = giveUpAt + 1; // Nothing gets past this frame any more.
    }
    messageAt = Math.max(messageAt, direction.lossUntil + 1, channel.lastWords + 1);
    if (wait > 0) direction.lossUntil = messageAt;
    channel.lastWords = messageAt;
    let arrival = messageAt;
    if (!frame.urgent) {
      // A frame's blobs follow its message, delayed by their transmission time.
      arrival = Math.max(messageAt + left.whole - left.message, before.arrival, channel.lastArrival + 1);
      channel.lastArrival = arrival;
    }
    if (frame.bulkBytes !== undefined) direction.large = [...direction.large, { arrival, bulkBytes: frame.bulkBytes }];
    const wholeLeft = Math.max(left.whole, before.left);
    if (fresh.length > 0) noteCarried(direction, fresh, wholeLeft, arrival);
    world.push(arrival, frame.drawKey, {
      kind: 'frame',
      frame,
      connection: connection.number,
      order: direction.sent,
      blobBytes,
      left: wholeLeft,
      admitted: false,
    });
  }

  #giveUpAt(at: Micros, { number }: SimConnection, { from, to, drawKey }: Frame, order: number): void {
    this.#parts.world.push(at, drawKey, { kind: 'giveUp', from, to, connection: number, order });
  }

  /** The k-th retransmission waits rto · 2^(k − 1), so k losses in a row cost rto · (2^k − 1). */
  #retransmissionWait(frame: Frame, delayUs: Micros): Micros {
    const { world, environment } = this.#parts;
    const linkLoss = world.isLocal(frame) ? 0 : environment.loss;
    const { loss, fault } = lossOf(world.rules, frame, linkLoss);
    if (loss === 0) return 0;
    const u = drawUniform(frame.drawKey, purposes.loss);
    const losses = runLength(u, loss, lossesMax);
    if (losses === 0) return 0;
    const byFault = fault !== '' && losses > runLength(u, linkLoss, lossesMax);
    if (byFault) world.hit(fault, frame, 'loss');
    world.fate(frame, 'retransmitted');
    const wait = environment.retransmitUs * (pow(2, losses) - 1);
    world.struck(frame, { fault: byFault ? fault : '', verdict: 'delay', delayUs: delayUs + wait });
    return wait;
  }

  /** Returns whether a frame that has travelled may be delivered. If not, this records it as lost, or stalls it. */
  tryPass(connection: SimConnection, event: FrameEvent): boolean {
    const { world } = this.#parts;
    const { frame, order } = event;
    const direction = directionOf(connection, frame.from);
    // The frame is lost if its blobs, which an earlier frame may carry, had not all left when the connection broke.
    const areBlobsIncomplete = frame.blobBytes > 0 && event.left > direction.severedAt;
    if (
      event.connection !== connection.number ||
      order > direction.cut ||
      areBlobsIncomplete ||
      !seemsOpenTo(connection, frame.to)
    ) {
      world.fate(frame, 'lost');
      return false;
    }
    if (event.admitted) return true; // It had crossed before any cut and waited for the ingress only.
    const isCut = connection.cutSince >= 0;
    if (!isCut && direction.stalled.length === 0) return true;
    if (isCut) {
      world.hit(world.cutBy(frame.from, frame.to), frame, 'cut');
      world.fate(frame, 'stalled');
    }
    direction.stalled.push(event);
    return false;
  }

  /** A partition is over: each direction retransmits what stalled, within one retransmission time-out. */
  scheduleResume(connection: SimConnection): void {
    const { world, environment } = this.#parts;
    for (const { stalled } of [connection.forth, connection.back]) {
      const first = stalled[0];
      if (first === undefined) continue;
      const { from, to, drawKey } = first.frame;
      const wait = Math.ceil(drawUniform(drawKey, purposes.keepAlive) * environment.retransmitUs);
      world.push(world.now + wait, drawKey, { kind: 'resume', from, to, connection: connection.number });
    }
  }

  /**
   * Removes and returns the stalled frames from a node, in order. It returns no frames while the connection is cut
   * again.
   */
  resume(connection: SimConnection, from: NodeId, number: number): readonly FrameEvent[] {
    if (connection.number !== number || connection.cutSince >= 0) return [];
    const direction = directionOf(connection, from);
    const { stalled } = direction;
    direction.stalled = [];
    return stalled;
  }

  /** Sends on the frames that a fault held, in order. Frames that another rule holds stay held. */
  release(connection: SimConnection, fault: string): void {
    for (const direction of [connection.forth, connection.back]) {
      for (const channel of direction.channels.values()) {
        if (!channel.held.some((held) => held.fault === fault)) continue;
        const { held } = channel;
        channel.held = [];
        for (const { frame } of held) {
          if (connection.alive) this.#offer(connection, direction, channel, frame);
          else this.#parts.world.fate(frame, 'lost'); // An earlier frame broke the connection.
        }
      }
    }
  }
}
