/**
 * One node of the simulator: the hosted actor, its clock and disk, and its one processor.
 *
 * Every input takes service time, so a busy or paused node has a mailbox, which is bounded. A timer
 * whose generation has passed is dropped when its turn comes, not before.
 */
import type { NodeClock } from '../faults/clocks.ts';
import type { ComputeFault, DiskFault } from '../faults/faults.ts';
import { messageEvent, readAgain } from '../host/frames.ts';
import type { Frame } from '../host/frames.ts';
import type { HostedNode } from '../host/node.ts';
import { OccurrenceCounter } from '../host/occurrences.ts';
import type { Value } from '../kernel/codec.ts';
import type { InputEvent, Stamp } from '../kernel/contract.ts';
import type { DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import type { Micros } from '../kernel/time.ts';
import type { Chance } from './chance.ts';
import type { Pending, SavedEvent } from './timeline.ts';
import type { Playback } from './playback.ts';
import type { Recorder } from './recorder.ts';
import type { Disk } from './storage.ts';
import type { Timeline } from './timeline.ts';
import type { WireForm } from './world-options.ts';

/** `waiting` has not started yet, `dark` lost its power, `closed` lost its process, `left` went in order. */
export type NodeStatus = 'waiting' | 'up' | 'dark' | 'closed' | 'left';

/** The answer of a save that a stalling disk keeps back, with the key of its draws. */
export interface StalledSave {
  readonly event: SavedEvent;
  readonly drawKey: DrawKey;
}

export class SimNode {
  readonly hosted: HostedNode;
  readonly clock: NodeClock;
  readonly disk: Disk;
  status: NodeStatus = 'waiting';
  /** Faults that pause it; a paused process keeps its memory and handles nothing. */
  readonly pausedBy = new Set<string>();
  /** Factors of the slow faults in force, by fault. */
  readonly slowedBy = new Map<string, number>();
  /** Faults of its computation in force, by fault. */
  readonly computeFaults = new Map<string, ComputeFault>();
  /** Disk faults in force, by fault. */
  readonly diskFaults = new Map<string, DiskFault>();
  /** Answers that a stalling disk keeps back. */
  stalledSaves: StalledSave[] = [];
  busyUntil: Micros = 0;
  wakePending = false;
  /** Where its timers stand in the queue, by id (timers.ts). */
  readonly timerSlots = new Map<string, { slot: number }>();
  /** Counts the uses of each save and task by this incarnation, which tell their draws apart. */
  readonly uses = new OccurrenceCounter();
  /** Whether a step is under way, whose commands come before everything that they bring about. */
  stepping = false;
  /** Breaks ties between the wakes of different nodes; a wake is no input and draws nothing else. */
  readonly wakeKey: DrawKey;
  readonly #chance: Pick<Chance, 'dice'>;
  #mailbox: Pending[] = [];
  #mailboxStart = 0;

  constructor(hosted: HostedNode, clock: NodeClock, disk: Disk, wakeKey: DrawKey, chance: Pick<Chance, 'dice'>) {
    this.hosted = hosted;
    this.clock = clock;
    this.disk = disk;
    this.wakeKey = wakeKey;
    this.#chance = chance;
  }

  get id(): NodeId {
    return this.hosted.id;
  }

  get up(): boolean {
    return this.status === 'up';
  }

  /** Whether a chart of it is in a state, or has a tag, of this name. */
  isIn(state: string): boolean {
    return this.hosted.charts.some((chart) => chart.hasTag(state) || chart._nodes.some((stateNode) => stateNode.key === state));
  }

  get paused(): boolean {
    return this.pausedBy.size > 0;
  }

  get slowFactor(): number {
    if (this.slowedBy.size === 0) return 1;
    let factor = 1;
    for (const one of this.slowedBy.values()) factor *= one;
    return factor;
  }

  /** The strongest fault of its computation, with the chance that a task fails; undefined where none is in force. */
  get failingCompute(): { readonly fault: string; readonly fail: number } | undefined {
    let strongest: { fault: string; fail: number } | undefined;
    for (const [fault, { fail }] of this.computeFaults) {
      if (fail > (strongest?.fail ?? 0)) strongest = { fault, fail };
    }
    return strongest;
  }

  /** The disk faults in force, taken together: what any of them does is done. */
  get diskFault(): DiskFault {
    const whole = { tornWrites: false, bitRot: 0, full: false, lyingSync: false, reorder: false, slowFactor: 1, stall: false };
    for (const fault of this.diskFaults.values()) {
      whole.tornWrites ||= fault.tornWrites === true;
      whole.bitRot = Math.max(whole.bitRot, fault.bitRot ?? 0);
      whole.full ||= fault.full === true;
      whole.lyingSync ||= fault.lyingSync === true;
      whole.reorder ||= fault.reorder === true;
      whole.slowFactor *= fault.slowFactor ?? 1;
      whole.stall ||= fault.stall === true;
    }
    return whole;
  }

  /** Ids of the disk faults in force for which something holds. */
  diskFaultsThat(holds: (fault: DiskFault) => boolean): string[] {
    const found: string[] = [];
    for (const [id, fault] of this.diskFaults) if (holds(fault)) found.push(id);
    return found;
  }

  get mailboxSize(): number {
    return this.#mailbox.length - this.#mailboxStart;
  }

  /** Whether an input that arrives now can be handled at once. */
  idleAt(now: Micros): boolean {
    return !this.stepping && !this.paused && this.busyUntil <= now && this.mailboxSize === 0;
  }

  get mailboxFull(): boolean {
    return this.mailboxSize >= limits.mailboxInputsMax;
  }

  /** Keeps an input for later. */
  enqueue(pending: Pending): void {
    this.#mailbox.push(pending);
  }

  dequeue(): Pending | undefined {
    if (this.mailboxSize === 0) return undefined;
    const pending = this.#mailbox[this.#mailboxStart]!;
    this.#mailboxStart += 1;
    if (this.#mailboxStart >= 1_024 || this.mailboxSize === 0) {
      this.#mailbox = this.#mailbox.slice(this.#mailboxStart); // keeps taking from the front cheap
      this.#mailboxStart = 0;
    }
    return pending;
  }

  /** Opens an incarnation: the actor takes its first step. A recorded stamp sets the clock. */
  start(lifeKey: DrawKey, now: Micros, serviceUs: Micros, recorded?: Stamp): void {
    this.status = 'up';
    this.clock.restart(now);
    if (recorded !== undefined) this.clock.set(now, recorded);
    const dice = recorded?.dice ?? this.#chance.dice(lifeKey);
    this.#beginStep(now, serviceUs);
    this.hosted.start({ at: this.clock.wall(now), mono: 0, dice });
    this.stepping = false;
  }

  /** Handles one input now, or drops a stale timer, which costs no service time. A recorded stamp sets the clock. */
  handle(pending: Pending, now: Micros, serviceUs: Micros, recorded?: Stamp): void {
    const event = this.#eventOf(pending);
    if (event === undefined) return;
    const isMessage = pending.kind === 'message';
    if (recorded !== undefined) this.clock.set(now, recorded);
    const dice = recorded?.dice ?? this.#chance.dice(isMessage ? pending.frame.drawKey : pending.drawKey);
    this.#beginStep(now, serviceUs);
    const input = { at: this.clock.wall(now), mono: this.clock.mono(now), dice, event };
    this.hosted.handle(input, isMessage ? pending.frame.bytes : undefined);
    this.stepping = false;
  }

  #beginStep(now: Micros, serviceUs: Micros): void {
    this.busyUntil = now + Math.ceil(serviceUs * this.slowFactor);
    this.stepping = true;
  }

  #eventOf(pending: Pending): InputEvent | undefined {
    if (pending.kind === 'message') return messageEvent(pending.frame);
    if (pending.kind === 'host') return pending.event;
    const timer = this.hosted.timers.fire(pending.id, pending.generation);
    return timer === undefined ? undefined : { type: timer.event };
  }

  /** Ends the incarnation and empties what was in memory. */
  stop(status: 'dark' | 'closed' | 'left'): void {
    this.status = status;
    this.#mailbox = [];
    this.#mailboxStart = 0;
    this.pausedBy.clear();
    this.wakePending = false;
    this.uses.load([]);
    this.busyUntil = 0;
    this.stalledSaves = [];
    this.hosted.stop();
  }

  *values(): Generator<Value> {
    yield* this.hosted.values;
    yield* this.disk.values();
    for (const pending of this.#mailbox) {
      if (pending.kind === 'message') yield pending.frame.message;
      else if (pending.kind === 'host') yield pending.event;
    }
  }

  save(): Value {
    return {
      hosted: this.hosted.save(),
      clock: this.clock.save(),
      disk: this.disk.save(),
      status: this.status,
      pausedBy: [...this.pausedBy],
      uses: this.uses.save(),
      slowedBy: [...this.slowedBy].map(([fault, factor]) => ({ fault, factor })),
      computeFaults: [...this.computeFaults].map(([fault, compute]) => ({ fault, compute })) as unknown as Value,
      diskFaults: [...this.diskFaults].map(([fault, disk]) => ({ fault, disk })) as unknown as Value,
      stalledSaves: [...this.stalledSaves] as unknown as Value,
      busyUntil: this.busyUntil,
      wakePending: this.wakePending,
      mailbox: this.#mailbox.slice(this.#mailboxStart) as unknown as Value,
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as {
      hosted: Value; clock: Value; disk: Value; uses: Value; status: NodeStatus; pausedBy: string[];
      slowedBy: { fault: string; factor: number }[]; diskFaults: { fault: string; disk: DiskFault }[];
      computeFaults: { fault: string; compute: ComputeFault }[]; stalledSaves: StalledSave[]; busyUntil: Micros; wakePending: boolean;
      mailbox: Pending[];
    };
    this.hosted.load(state.hosted);
    this.clock.load(state.clock);
    this.disk.load(state.disk);
    this.status = state.status;
    this.pausedBy.clear();
    for (const fault of state.pausedBy) this.pausedBy.add(fault);
    this.uses.load(state.uses);
    this.slowedBy.clear();
    for (const { fault, factor } of state.slowedBy) this.slowedBy.set(fault, factor);
    this.computeFaults.clear();
    for (const { fault, compute } of state.computeFaults) this.computeFaults.set(fault, compute);
    this.diskFaults.clear();
    for (const { fault, disk } of state.diskFaults) this.diskFaults.set(fault, disk);
    this.stalledSaves = [...state.stalledSaves];
    this.busyUntil = state.busyUntil;
    this.wakePending = state.wakePending;
    this.#mailbox = [...state.mailbox];
    this.#mailboxStart = 0;
  }
}

// How an input reaches its actor: at once, or through the mailbox of a node that is busy or paused.
//
// What comes from outside is checked here against the role's vocabulary. Only messages may find a
// mailbox full; timers and answers of the own host always fit, because their number is bounded by
// limits of their own and an actor that lost one would wait for ever.

export interface IntakeParts {
  readonly timeline: Timeline;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly recorder: Recorder;
  /** Time that a node needs for one input. */
  readonly serviceUs: Micros;
  /** Whether receivers are given their own copy of each message. */
  readonly wire: WireForm | undefined;
  /** Told of a node whose chart has reached a final state. */
  readonly onFinished: (node: SimNode) => void;
  /** Where the run of live nodes is re-created: it knows the moments, clocks and dice of their inputs. */
  readonly playback: Playback | undefined;
}

export class Intake {
  readonly #parts: IntakeParts;
  #cause: number | null = null;

  constructor(parts: IntakeParts) {
    this.#parts = parts;
  }

  /** The step that caused the input that is being handled; null when none did. */
  get cause(): number | null {
    return this.#cause;
  }

  /** A frame has arrived at its receiver. */
  deliver(sent: Frame): void {
    const { nodes, recorder, wire } = this.#parts;
    const frame = wire === 'bytes' ? readAgain(sent) : sent;
    const node = nodes.get(frame.to)!;
    if (!node.up) return recorder.fate(frame, 'lost');
    const refusal = node.hosted.refusalOf(frame);
    if (refusal === undefined) this.hand(node, { kind: 'message', frame });
    else this.#refuse(frame, refusal);
  }

  #refuse(frame: Frame, reason: string): void {
    this.#parts.recorder.fate(frame, reason);
    this.#parts.recorder.reject(frame.to, reason);
  }

  /** A node's own host has something to say; nothing when the node is down. */
  inform(node: SimNode, event: InputEvent, drawKey: DrawKey): void {
    this.hand(node, { kind: 'host', event, drawKey });
  }

  /** Gives a node something: at once, or later where it is busy. Nothing when the node is down. */
  hand(node: SimNode, pending: Pending): void {
    if (!node.up) return;
    const { playback, timeline } = this.#parts;
    const recorded = playback === undefined || node.paused ? undefined : playback.take(node, pending, timeline.now);
    // The live node was free to handle it at this moment.
    if (recorded !== undefined) return this.#handle(node, pending, recorded.stamp);
    if (node.idleAt(timeline.now)) return this.#handle(node, pending);
    if (pending.kind === 'message' && node.mailboxFull) return this.#refuse(pending.frame, 'mailboxFull');
    node.enqueue(pending);
    this.scheduleWake(node);
  }

  #handle(node: SimNode, pending: Pending, recorded?: Stamp): void {
    const { timeline, serviceUs } = this.#parts;
    this.#cause = pending.kind === 'message' ? pending.frame.cause : pending.kind === 'timer' ? pending.cause : null;
    node.handle(pending, timeline.now, serviceUs, recorded);
    this.#cause = null;
    this.leaveIfFinished(node);
  }

  leaveIfFinished(node: SimNode): void {
    if (node.up && node.hosted.finished) this.#parts.onFinished(node);
  }

  /** Has a node look into its mailbox as soon as it is free. */
  scheduleWake(node: SimNode): void {
    if (node.wakePending || node.paused) return;
    const { timeline } = this.#parts;
    node.wakePending = true;
    const { incarnation } = node.hosted;
    timeline.push(Math.max(timeline.now, node.busyUntil), node.wakeKey, { kind: 'wake', node: node.id, incarnation });
  }

  /** A node is free again: it takes inputs from its mailbox until one keeps it busy. */
  wake(node: SimNode, incarnation: number): void {
    if (node.hosted.incarnation !== incarnation || !node.up) return;
    node.wakePending = false;
    if (node.paused) return;
    while (node.busyUntil <= this.#parts.timeline.now) {
      const pending = node.dequeue();
      if (pending === undefined) return;
      this.#handle(node, pending);
      if (!node.up || node.paused) return;
    }
    if (node.mailboxSize > 0) this.scheduleWake(node);
  }
}
