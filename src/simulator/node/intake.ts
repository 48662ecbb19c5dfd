/**
 * Hands inputs to simulated nodes: at once, or through the mailbox of a node that is busy or paused.
 *
 * A received frame is checked here against the role's vocabulary. Only messages are refused when a mailbox is full.
 * Timers and the answers to saves and tasks always fit, because they have limits of their own, and because an actor
 * that lost one would wait for ever.
 */
import { reachesLeavingNode } from '../../host/actor.ts';
import { readAgain, type Frame } from '../../host/frames.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { InputEvent, Stamp } from '../../kernel/contract.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Playback } from '../playback/playback.ts';
import type { PendingInput, Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { WireForm } from '../world-options.ts';
import type { SimNode } from './sim-node.ts';

export interface IntakeParts {
  readonly timeline: Timeline;
  readonly byIndex: readonly SimNode[];
  readonly recorder: Recorder;
  /** Time that a node needs for one input. */
  readonly serviceUs: Micros;
  /** Whether receivers are given their own copy of each message. */
  readonly wire: WireForm | undefined;
  /** Told of a node whose chart has reached a final state. */
  readonly onFinished: (node: SimNode) => void;
  /** Set if the world re-creates a live run. It has the times, clocks and dice of that run's inputs. */
  readonly playback: Playback | undefined;
}

/** A program that leaves has got SIGTERM, and goes on with all its inputs until it exits. */
const isWindingDown = (node: SimNode): boolean => node.isLeaving && node.hosted.role.isProgram !== true;

export class InputIntake {
  readonly #parts: IntakeParts;

  constructor(parts: IntakeParts) {
    this.#parts = parts;
  }

  /** A frame has arrived at its receiver. */
  deliver(sent: Frame): void {
    const { byIndex, recorder, wire, playback, timeline, serviceUs } = this.#parts;
    const frame = wire === 'bytes' ? readAgain(sent) : sent;
    const node = byIndex[frame.receiver!]!;
    if (!node.up || isWindingDown(node)) return recorder.fate(frame, 'lost');
    if (frame.isChecked === true && node.isPlain && playback === undefined && node.idleAt(timeline.now)) {
      node.receive(frame, timeline.now, serviceUs);
      return this.leaveIfFinished(node);
    }
    const refusal = frame.isChecked === true ? undefined : node.hosted.refusalOf(frame);
    if (refusal === undefined) this.hand(node, { kind: 'message', frame });
    else this.#refuse(frame, refusal);
  }

  #refuse(frame: Frame, reason: string): void {
    this.#parts.recorder.fate(frame, reason);
    this.#parts.recorder.reject(frame.to, reason);
  }

  /** Delivers a host event; does nothing if the node is down. */
  inform(node: SimNode, event: InputEvent, drawKey: DrawKey): void {
    this.hand(node, { kind: 'host', event, drawKey });
  }

  /** Gives a node an input now, or queues it if the node is busy. Does nothing if the node is down. */
  hand(node: SimNode, pending: PendingInput): void {
    if (!node.up) return;
    if (isWindingDown(node) && !(pending.kind === 'host' && reachesLeavingNode(pending.event))) return;
    const { playback, timeline } = this.#parts;
    const recorded = playback === undefined || node.paused ? undefined : playback.take(node, pending, timeline.now);
    // The live node was free to handle it at this moment.
    if (recorded !== undefined) return this.#handle(node, pending, recorded.stamp);
    if (node.idleAt(timeline.now)) return this.#handle(node, pending);
    if (pending.kind === 'message' && node.mailboxFull) {
      this.#refuse(pending.frame, 'mailboxFull');
      this.tellOfLoss(pending.frame);
      return;
    }
    node.enqueue(pending);
    this.scheduleWake(node);
  }

  /**
   * A program's TCP sets no timer for each segment, so it is told of one that is lost while the link is up. Nothing
   * repeats a reset, so its receiver has to ask again. Returns false for any other frame.
   */
  tellOfLoss({ transport, sender, receiver, kind, message }: Frame): boolean {
    const { byIndex } = this.#parts;
    if (transport !== 'stream' || byIndex[sender!]?.hosted.role.isProgram !== true) return false;
    const node = byIndex[kind === 'Reset' ? receiver! : sender!]!;
    if (!node.up) return true;
    const event = { type: 'segmentLost', connection: (message as ValueMap)['connection']! };
    node.enqueue({ kind: 'host', event, drawKey: node.wakeKey });
    this.scheduleWake(node);
    return true;
  }

  /** Queues the processor time that a flood takes from a node. */
  addLoad(node: SimNode, costUs: Micros): void {
    if (node.mailboxFull) return;
    node.enqueue({ kind: 'load', costUs });
    this.scheduleWake(node);
  }

  #handle(node: SimNode, pending: PendingInput, recorded?: Stamp): void {
    const { timeline, serviceUs } = this.#parts;
    node.handle(pending, timeline.now, serviceUs, recorded);
    if (node.secrets !== undefined) node.takeAnswers(timeline.now, serviceUs);
    this.leaveIfFinished(node);
  }

  /** A node that waited for its vault goes on. */
  resumeAfterVault(node: SimNode): void {
    if (node.paused) return;
    node.secrets?.release();
    node.takeAnswers(this.#parts.timeline.now, this.#parts.serviceUs);
    this.leaveIfFinished(node);
    if (node.mailboxSize > 0) this.scheduleWake(node);
  }

  leaveIfFinished(node: SimNode): void {
    if (node.up && node.hosted.finished && !node.awaitsVault) this.#parts.onFinished(node);
  }

  /** Schedules a mailbox check for when the node is free. */
  scheduleWake(node: SimNode): void {
    if (node.wakePending || node.paused || node.secrets?.isWriting === true) return;
    const { timeline } = this.#parts;
    node.wakePending = true;
    const { incarnation } = node.hosted;
    timeline.push(Math.max(timeline.now, node.busyUntil), node.wakeKey, {
      kind: 'wake',
      node: node.index,
      incarnation,
    });
  }

  /** A node is free again: it takes inputs from its mailbox until one keeps it busy. */
  wake(node: SimNode, incarnation: number): void {
    if (node.hosted.incarnation !== incarnation || !node.up) return;
    node.wakePending = false;
    if (node.paused) return;
    if (node.awaitsVault) return this.resumeAfterVault(node);
    while (node.busyUntil <= this.#parts.timeline.now && !node.awaitsVault) {
      const pending = node.dequeue();
      if (pending === undefined) return;
      if (pending.kind === 'load') {
        node.busyUntil = this.#parts.timeline.now + Math.ceil(pending.costUs * node.slowFactor);
      } else this.#handle(node, pending);
      if (!node.up || node.paused) return;
    }
    if (node.mailboxSize > 0) this.scheduleWake(node);
  }
}
