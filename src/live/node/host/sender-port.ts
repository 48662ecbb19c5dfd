/**
 * Applies faults to a live node's frames, between its host and its transport.
 *
 * The rules are those of the simulator, and a frame's draws have the same key, so that a probabilistic fault
 * affects the same frames in both worlds. Latency, loss and bandwidth of the network itself are real here,
 * not simulated.
 */
import { alter } from '../../../faults/alter.ts';
import type { NetworkEnvironment } from '../../../faults/environment.ts';
import {
  judgeFrame,
  lossOf,
  messageRules,
  type FrameRule,
  type Judgement,
  type NamedFrame,
} from '../../../faults/rules.ts';
import type { Frame } from '../../../host/frames.ts';
import { pow } from '../../../kernel/arithmetic.ts';
import type { Value } from '../../../kernel/codec.ts';
import { drawUniform, purposes, runLength } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { afterWorkingTime } from '../working-time.ts';
import { noFrameFaults, type FrameFaults } from './orders.ts';

/** What the port needs from its node. */
export interface SenderWorld {
  readonly now: () => Micros;
  /** Whether there is a connection to a peer. */
  readonly isConnected: (peer: NodeId) => boolean;
  /** Whether frames to a peer use a link; all do by default. Others meet only the faults that name messages. */
  readonly isDirect?: ((peer: NodeId) => boolean) | undefined;
  readonly launch: (frame: Frame) => void;
  readonly refuse: (frame: Frame, reason: string) => void;
  readonly disconnect: (peer: NodeId) => void;
  readonly fate: (frame: Frame, fate: string) => void;
  readonly hit: (fault: string, what: string) => void;
}

/** The frames of one protocol to one peer, in order. */
interface Channel {
  /** Frames that a fault holds, and those behind them. */
  held: { readonly frame: Frame; readonly fault: string }[];
  /** Delayed frames, and those behind them. */
  late: { readonly frame: Frame; readonly at: Micros }[];
}

/** Maximum number of consecutive losses of one frame, as in the simulator. */
const lossesMax = 30;

export class SenderPort {
  readonly #world: SenderWorld;
  readonly #environment: Pick<NetworkEnvironment, 'retransmitUs' | 'keepAliveUs'>;
  readonly #channels = new Map<string, Channel>();
  /** Functions that cancel scheduled actions. */
  readonly #awaited = new Set<() => void>();
  readonly #lent: LentBlobs;
  #faults: FrameFaults = noFrameFaults;
  #named: ReadonlyMap<string, NamedFrame> = new Map();
  #cuts: ReadonlyMap<NodeId, string> = new Map();

  constructor(world: SenderWorld, environment: Pick<NetworkEnvironment, 'retransmitUs' | 'keepAliveUs'>) {
    this.#world = world;
    this.#environment = environment;
    this.#lent = new LentBlobs(world.now);
  }

  /** Whether no partition separates this node from a peer. */
  readonly mayTalk = (peer: NodeId): boolean => !this.#cuts.has(peer);

  /** Without a fault injector no channel is kept, because strangers can make up receivers without end. */
  send(frame: Frame): void {
    if (frame.transport === 'datagram') this.#sendDatagram(frame);
    else if (this.#faults === noFrameFaults && this.#channels.size === 0) this.#leave(frame);
    else this.#offer(frame);
  }

  /** Sets the current faults on frames. */
  apply(faults: FrameFaults): void {
    const before = this.#cuts;
    this.#faults = faults;
    this.#named = new Map(faults.named);
    this.#cuts = new Map(faults.cuts.filter(([peer]) => this.#isDirect(peer)));
    for (const [peer, fault] of this.#cuts) if (!before.has(peer)) this.#watchSilence(peer, fault);
    for (const fault of new Set(before.values())) this.release(fault);
  }

  #isDirect(peer: NodeId): boolean {
    return this.#world.isDirect?.(peer) !== false;
  }

  #selectRules({ to }: Frame): readonly FrameRule[] {
    return this.#isDirect(to) ? this.#faults.rules : messageRules(this.#faults.rules);
  }

  /** Sends the frames that a fault held, in order, unless another fault holds them now. */
  release(fault: string): void {
    for (const channel of this.#channels.values()) {
      if (!channel.held.some((held) => held.fault === fault)) continue;
      const { held } = channel;
      channel.held = [];
      for (const { frame } of held) this.#offer(frame);
    }
  }

  /** Both ends of a partitioned connection notice by keep-alive, as after a broken cable. */
  #watchSilence(peer: NodeId, fault: string): void {
    this.#later(this.#environment.keepAliveUs, () => {
      if (this.#cuts.get(peer) !== fault) return;
      for (const [name, channel] of this.#channels) {
        if (!name.startsWith(`${peer} `)) continue;
        for (const { frame } of channel.held.splice(0)) this.#world.fate(frame, 'lost');
      }
      this.#world.disconnect(peer);
    });
  }

  #later(delayUs: Micros, action: () => void): void {
    const cancel = afterWorkingTime(delayUs, this.#world.now, () => {
      this.#awaited.delete(cancel);
      action();
    });
    this.#awaited.add(cancel);
  }

  #leave(frame: Frame): void {
    this.#lent.lend(frame.message);
    this.#world.launch(frame);
  }

  #channelOf({ to, protocol }: Frame): Channel {
    const name = `${to} ${protocol}`;
    let channel = this.#channels.get(name);
    if (channel === undefined) this.#channels.set(name, (channel = { held: [], late: [] }));
    return channel;
  }

  /** Applies the faults to a frame of a stream and sends it, or holds it back. */
  #offer(frame: Frame): void {
    const channel = this.#channelOf(frame);
    if (channel.held.length + channel.late.length >= limits.sendQueueFramesMax) {
      return this.#world.refuse(frame, 'queueFull');
    }
    const cut = this.#cuts.get(frame.to);
    // Without a connection no frame can stall: the transport fails to connect.
    const isCut = cut !== undefined && this.#world.isConnected(frame.to);
    const judgement = judgeFrame(this.#selectRules(frame), this.#named, frame);
    const { verdict, fault } = judgement;
    if (isCut || verdict.kind === 'hold' || channel.held.length > 0) {
      const holder = isCut ? cut : verdict.kind === 'hold' ? fault : '';
      if (holder !== '') this.#world.hit(holder, isCut ? 'cut' : 'hold');
      channel.held.push({ frame, fault: holder });
      return this.#world.fate(frame, isCut ? 'stalled' : 'held');
    }
    if (cut !== undefined) this.#world.hit(cut, 'dial');
    if (fault !== '') this.#world.hit(fault, verdict.kind);
    if (verdict.kind === 'drop') return this.#world.fate(frame, 'dropped');
    if (verdict.kind === 'break') {
      this.#world.fate(frame, 'broke');
      return this.#world.disconnect(frame.to);
    }
    if (verdict.kind === 'tamper') this.#world.fate(frame, 'altered');
    this.#launch(channel, verdict.kind === 'tamper' ? alter(frame) : frame, judgement);
  }

  #launch(channel: Channel, frame: Frame, { delayUs, delayedBy, named }: Judgement): void {
    for (const delaying of delayedBy) this.#world.hit(delaying, 'delay');
    const lateUs = delayUs + (named ? 0 : this.#retransmissionWait(frame));
    if (lateUs === 0 && channel.late.length === 0) return this.#leave(frame);
    const last = channel.late.at(-1);
    channel.late.push({ frame, at: Math.max(this.#world.now() + lateUs, last?.at ?? 0) });
    if (last === undefined) this.#later(lateUs, () => this.#launchDue(channel));
  }

  #launchDue(channel: Channel): void {
    const now = this.#world.now();
    while (channel.late.length > 0 && channel.late[0]!.at <= now) this.#leave(channel.late.shift()!.frame);
    const next = channel.late[0];
    if (next !== undefined) this.#later(next.at - now, () => this.#launchDue(channel));
  }

  /** The delay caused by injected packet loss: the k-th retransmission waits rto · 2^k. */
  #retransmissionWait(frame: Frame): Micros {
    const { loss, fault } = lossOf(this.#faults.rules, frame, 0);
    if (loss === 0 || !this.#isDirect(frame.to)) return 0;
    const losses = runLength(drawUniform(frame.drawKey, purposes.loss), loss, lossesMax);
    if (losses === 0) return 0;
    this.#world.hit(fault, 'loss');
    this.#world.fate(frame, 'retransmitted');
    return this.#environment.retransmitUs * (pow(2, losses) - 1);
  }

  /** A datagram never waits: where a stream would hold it or break, it is lost. */
  #sendDatagram(frame: Frame): void {
    const cut = this.#cuts.get(frame.to);
    if (cut !== undefined) {
      this.#world.hit(cut, 'cut');
      return this.#world.fate(frame, 'lost');
    }
    const { verdict, fault, delayUs, delayedBy, named } = judgeFrame(this.#selectRules(frame), this.#named, frame);
    if (fault !== '') this.#world.hit(fault, verdict.kind);
    if (verdict.kind === 'drop' || verdict.kind === 'hold' || verdict.kind === 'break') {
      return this.#world.fate(frame, 'dropped');
    }
    const { loss, fault: losing } = lossOf(this.#selectRules(frame), frame, 0);
    if (!named && drawUniform(frame.drawKey, purposes.loss) < loss) {
      this.#world.hit(losing, 'loss');
      return this.#world.fate(frame, 'lost');
    }
    for (const delaying of delayedBy) this.#world.hit(delaying, 'delay');
    const isAltered = verdict.kind === 'tamper' || verdict.kind === 'corrupt';
    if (isAltered) this.#world.fate(frame, 'altered');
    const sent = isAltered ? alter(frame) : frame;
    const copies = verdict.kind === 'duplicate' ? 2 : 1;
    if (copies === 2) this.#world.fate(frame, 'duplicated');
    for (let copy = 0; copy < copies; copy += 1) {
      if (delayUs === 0) this.#leave(sent);
      else this.#later(delayUs, () => this.#leave(sent));
    }
  }

  /** Messages that wait here, and the blobs of recently sent ones: these blobs are in use. */
  *values(): Generator<Value> {
    yield* this.#lent.values();
    for (const { held, late } of this.#channels.values()) {
      for (const { frame } of held) yield frame.message;
      for (const { frame } of late) yield frame.message;
    }
  }

  /** The node is gone; its waiting frames are dropped. */
  close(): void {
    for (const cancel of this.#awaited) cancel();
    this.#awaited.clear();
    this.#channels.clear();
  }
}

// The blobs that recently sent frames have named. A frame carries only their names, and its receiver requests
// them when it reads it.
//
// By then the actor may no longer use them, so they are kept for as long as a peer may take to ask.

/** Dialing a peer takes up to ten seconds, and a peer that reads nothing is disconnected after another ten. */
const lentUs = 20_000_000;

export class LentBlobs {
  readonly #now: () => Micros;
  /** The time until which each blob is kept, by name; the most recently sent ones come last. */
  readonly #lent = new Map<string, { readonly ref: BlobRef; readonly until: Micros }>();

  constructor(now: () => Micros) {
    this.#now = now;
  }

  lend(message: Value): void {
    this.#expire();
    const until = this.#now() + lentUs;
    forEachBlobRef(message, (ref) => {
      this.#lent.delete(ref.blob);
      this.#lent.set(ref.blob, { ref, until });
    });
  }

  #expire(): void {
    const now = this.#now();
    for (const [blob, { until }] of this.#lent) {
      if (until > now) return;
      this.#lent.delete(blob);
    }
  }

  /** The blobs that a receiver may still request. */
  *values(): Generator<BlobRef> {
    this.#expire();
    for (const { ref } of this.#lent.values()) yield ref;
  }
}
