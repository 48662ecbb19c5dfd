/**
 * One node of the simulator: the hosted actor, its clock and disk, and its one processor.
 *
 * Every input takes service time, so a busy or paused node has a mailbox, which is bounded. A timer
 * whose generation has passed is dropped when its turn comes, not before.
 *
 * A node is its own host's port for timers and records, so that no event looks a node up by its id.
 */
import { announcementKind } from '../../authoring/actors/adversaries/define.ts';
import { usesVault } from '../../crypto/vault.ts';
import type { NodeClock } from '../../faults/clocks.ts';
import type { ComputeFault, DiskFault } from '../../faults/faults.ts';
import { unionOfDiskFaults } from '../../faults/kinds/disk.ts';
import { asStarted, versionField } from '../../host/actor.ts';
import { messageEvent, proofOf, Vocabulary, type Frame } from '../../host/frames.ts';
import { HostedNode, type NodeSpecification } from '../../host/node.ts';
import { OccurrenceCounter } from '../../host/occurrences.ts';
import type { HostPorts, ObserverPort, TimerPort } from '../../host/ports.ts';
import type { StepCommand } from '../../host/stepper/stepper.ts';
import type { Timer } from '../../host/timers.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { Input, InputEvent, RecordCommand, RejectCommand, Stamp } from '../../kernel/contract.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import { ShortHash } from '../../kernel/hashing/short-hash.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { firingOf } from '../../kernel/node/timer-names.ts';
import type { Micros } from '../../kernel/time.ts';
import { lookUpKind, type DnsFault } from '../../kernel/user-code/program-chart.ts';
import type { SealedMessage } from '../../kernel/vault.ts';
import type { Chance } from '../chance.ts';
import type { SavedNode } from '../checkpoint.ts';
import type { Pending, SavedEvent } from '../timeline.ts';
import { isChartIn, StateFeed } from '../watching/chart-states.ts';
import type { RecordedNode, Recorder } from '../watching/recorder.ts';
import type { Standstill } from '../watching/standstill.ts';
import { SimVault, type VaultSurroundings } from './sim-vault.ts';
import type { Disk } from './storage.ts';
import type { SimTimers, TimerSlot } from './timers.ts';

/** `waiting` has not started yet, `dark` lost power, `closed` lost its process, `left` shut down gracefully. */
export type NodeStatus = 'waiting' | 'up' | 'dark' | 'closed' | 'left';

/** The answer of a save that a stalling disk keeps back, with the key of its draws. */
export interface StalledSave {
  readonly event: SavedEvent;
  readonly drawKey: DrawKey;
}

/** Processor time that a flood takes. It waits in the mailbox like an input. */
export type HostileLoad = { readonly kind: 'load'; readonly costUs: Micros };

/** What all nodes of a world share. */
export interface NodeSurroundings {
  readonly ports: Omit<HostPorts, 'timers' | 'observer'>;
  readonly pure: boolean;
  readonly vaults: VaultSurroundings;
  readonly attackers: { observed(node: NodeId, kind: string, data: ValueMap): void } | undefined;
  readonly taps?: { overhearAnnounced(node: NodeId, announced: ValueMap): void };
  readonly floods?: { handled(frame: Frame): void } | undefined;
  readonly ownerOf?: ((node: NodeId) => NonNullable<HostPorts['owner']>) | undefined;
  readonly chance: Chance;
  readonly recorder: Recorder;
  readonly timers: SimTimers;
  readonly standstill: Standstill | undefined;
  /** Is told what honest nodes observe, which may trigger faults. */
  readonly triggers: { recorded(kind: string, data: ValueMap, node: NodeId): void };
}

/** Faults in force by their ids. Such a table is never changed, so that all nodes without a fault share one. */
export type InForce<Effect> = ReadonlyMap<string, Effect>;

const noFaults: InForce<never> = new Map<string, never>();
const soundDisk = unionOfDiskFaults([]);

const inForce = <Effect>(entries: readonly (readonly [string, Effect])[]): InForce<Effect> =>
  entries.length === 0 ? noFaults : new Map(entries);

/** The table with one fault more, or without it where its effect is null. */
export function withFault<Effect>(faults: InForce<Effect>, id: string, effect: Effect | null): InForce<Effect> {
  return inForce(effect === null ? [...faults].filter(([other]) => other !== id) : [...faults, [id, effect]]);
}

/**
 * Derives the draws of a vault's answer from those of the input before it; frames use other numbers (network-parts).
 */
const answerBranch = 6;

const observationHash = new ShortHash();

/** A node has a vault in all versions of its role if one needs it, so that its secrets outlast upgrades and assignments. */
export const hasVault = (node: NodeSpecification): boolean =>
  usesVault(node) || node.versions?.some(usesVault) === true || (node.assign && node.role.acts) !== undefined;

export class SimNode implements ObserverPort, TimerPort, RecordedNode {
  readonly id: NodeId;
  /** Its place among the nodes, in id order. */
  readonly index: number;
  /** What senders may rely on. It is empty if an upgrade can change it while a frame travels. */
  readonly vocabulary: Vocabulary;
  readonly role: string;
  /** An upgrade replaces it. */
  hosted: HostedNode;
  readonly clock: NodeClock;
  readonly disk: Disk;
  secrets: SimVault | undefined;
  /** Whether it can `receive`. */
  readonly isPlain: boolean;
  readonly specification: NodeSpecification;
  /** What its supervisor has assigned to its next incarnations. */
  assignment: ValueMap | undefined;
  isLeaving = false;
  status: NodeStatus = 'waiting';
  /** A paused process keeps its memory and handles nothing. */
  pausedBy: InForce<true> = noFaults;
  /** Factors by which it is slower. */
  slowedBy: InForce<number> = noFaults;
  computeFaults: InForce<ComputeFault> = noFaults;
  diskFaults: InForce<DiskFault> = noFaults;
  dnsFaults: InForce<DnsFault> = noFaults;
  /** Answers that a stalling disk keeps back. */
  stalledSaves: StalledSave[] = [];
  busyUntil: Micros = 0;
  wakePending = false;
  /** Where its timers are in the queue, by id (timers.ts). */
  readonly timerSlots = new NameTable<TimerSlot>();
  /** Counts the uses of each save and task by this incarnation, which tell their draws apart. */
  readonly uses = new OccurrenceCounter();
  /** Whether a step is under way, whose commands come before everything that they cause. */
  stepping = false;
  readonly #world: NodeSurroundings;
  readonly #stateFeed: StateFeed | undefined;
  #wakeKey: DrawKey | undefined;
  #mailbox: (Pending | HostileLoad)[] = [];
  #mailboxSize = 0;
  /** Of the input that is being handed to the host: its frame, and the step that caused it. */
  #frame: Frame | undefined;
  #cause: number | null = null;
  /** Of a node with a vault: the draws and the number of its latest input. */
  #latest: { readonly key: DrawKey; readonly step: number } | null = null;

  constructor(specification: NodeSpecification, index: number, clock: NodeClock, disk: Disk, world: NodeSurroundings) {
    const { id, role, versions } = specification;
    this.specification = specification;
    this.id = id;
    this.index = index;
    this.role = role.name;
    this.clock = clock;
    this.disk = disk;
    this.#world = world;
    this.hosted = this.#host(specification);
    this.vocabulary = versions === undefined ? this.hosted.vocabulary : new Vocabulary({ ...role, protocols: [] });
    this.isPlain = this.hosted.plain;
    this.#stateFeed = StateFeed.of(this, world.recorder);
  }

  /** Gives a node that is down a version of its role, for its next incarnations. */
  install(version: string | undefined): void {
    const { role, incarnation, timers } = this.hosted;
    if (version === role.versionFile && this.assignment === this.hosted.assignment) return;
    this.hosted = this.#host(asStarted(this.specification, { version, assignment: this.assignment }));
    this.hosted.livedBefore(incarnation + 1);
    this.hosted.timers.load(timers.save()); // The generations of timers count on, as after any restart.
  }

  #host(specification: NodeSpecification): HostedNode {
    const world = this.#world;
    const { transport, store, compute, blobs, signer } = world.ports;
    const { id, role } = specification;
    const secrets = hasVault(this.specification)
      ? new SimVault(id, role, this.disk, world.chance.standing(`${id} vault`), world.vaults)
      : undefined;
    const ports = {
      transport: secrets ?? transport,
      store,
      compute,
      blobs,
      signer,
      timers: this,
      observer: this,
      vault: secrets?.vault,
      ...(world.ownerOf && { owner: world.ownerOf(id) }),
    };
    if (this.secrets !== undefined) secrets?.load(this.secrets.save());
    this.secrets = secrets;
    return new HostedNode(specification, ports, world.chance.root, world.pure);
  }

  /** Breaks ties between the wakes of different nodes; a wake is not an input and draws nothing else. */
  get wakeKey(): DrawKey {
    return (this.#wakeKey ??= this.#world.chance.standing(`${this.id} wake`));
  }

  /** Frames and timers draw from another root from now on. */
  reseed(root: DrawKey): void {
    this.hosted.reseed(root);
    for (const slot of this.timerSlots.values()) slot.key = undefined;
  }

  get up(): boolean {
    return this.status === 'up';
  }

  /** Whether a chart of it is in a state, or has a tag or label, of this name. */
  isIn(state: string): boolean {
    return this.hosted.charts.some((chart) => isChartIn(chart, state));
  }

  get paused(): boolean {
    return this.pausedBy !== noFaults;
  }

  get slowFactor(): number {
    return this.slowedBy === noFaults ? 1 : [...this.slowedBy.values()].reduce((factor, one) => factor * one);
  }

  /** The strongest fault of its computation, with the chance that a task fails; undefined where none is in force. */
  get failingCompute(): { readonly fault: string; readonly fail: number } | undefined {
    if (this.computeFaults === noFaults) return undefined;
    let strongest: { fault: string; fail: number } | undefined;
    for (const [fault, { fail }] of this.computeFaults) {
      if (fail > (strongest?.fail ?? 0)) strongest = { fault, fail };
    }
    return strongest;
  }

  /** The union of the active disk faults. */
  get diskFault(): DiskFault {
    return this.diskFaults === noFaults ? soundDisk : unionOfDiskFaults(this.diskFaults.values());
  }

  /** Ids of the disk faults in force for which something holds. */
  diskFaultsThat(holds: (fault: DiskFault) => boolean): string[] {
    return this.diskFaults === noFaults
      ? []
      : [...this.diskFaults].filter(([, fault]) => holds(fault)).map(([id]) => id);
  }

  get mailboxSize(): number {
    return this.#mailboxSize;
  }

  /** Whether an input that arrives now can be handled at once. */
  idleAt(now: Micros): boolean {
    return !this.stepping && !this.paused && this.busyUntil <= now && this.mailboxSize === 0 && !this.awaitsVault;
  }

  get awaitsVault(): boolean {
    return this.secrets !== undefined && (this.secrets.isWriting || this.secrets.holdsFrames || this.hosted.hasAnswers);
  }

  get mailboxFull(): boolean {
    return this.mailboxSize >= limits.mailboxInputsMax;
  }

  /** The processor time of the hostile load in its mailbox. */
  get loadUs(): Micros {
    const waiting = this.#mailbox.slice(this.#mailbox.length - this.#mailboxSize);
    return waiting.reduce((sum, one) => sum + (one.kind === 'load' ? one.costUs : 0), 0);
  }

  /** Keeps an input for later. */
  enqueue(pending: Pending | HostileLoad): void {
    this.#mailbox.push(pending);
    this.#mailboxSize += 1;
  }

  dequeue(): Pending | HostileLoad | undefined {
    if (this.mailboxSize === 0) return undefined;
    const taken = this.#mailbox.length - this.#mailboxSize;
    const pending = this.#mailbox[taken]!;
    this.#mailboxSize -= 1;
    if (this.#mailboxSize === 0) this.#mailbox = [];
    else if (taken >= 1_024) this.#mailbox = this.#mailbox.slice(taken + 1); // keeps taking from the front cheap
    return pending;
  }

  /** Opens an incarnation: the actor takes its first step. A recorded stamp sets the clock. */
  start(lifeKey: DrawKey, now: Micros, serviceUs: Micros, recorded?: Stamp): void {
    this.status = 'up';
    this.clock.restart(now);
    if (recorded !== undefined) this.clock.set(now, recorded);
    const dice = recorded?.dice ?? this.#world.chance.dice(lifeKey);
    this.#beginStep(now, serviceUs);
    this.#cause = null;
    this.hosted.start({ at: this.clock.wall(now), mono: 0, dice });
    this.stepping = false;
  }

  /** Handles one input now, or drops a stale timer, which costs no service time. A recorded stamp sets the clock. */
  handle(pending: Pending, now: Micros, serviceUs: Micros, recorded?: Stamp): void {
    const frame = pending.kind === 'message' ? pending.frame : undefined;
    if (this.isPlain && frame?.isChecked === true && recorded === undefined) return this.receive(frame, now, serviceUs);
    if (this.secrets !== undefined && frame !== undefined && this.hosted.isSealed(frame.message)) {
      return this.#handleSealed(frame, frame.message, now, serviceUs);
    }
    const event = this.#eventOf(pending);
    if (event === undefined) return;
    if (recorded !== undefined) this.clock.set(now, recorded);
    this.#frame = frame;
    this.#cause = pending.kind === 'timer' ? pending.cause : (frame?.cause ?? null);
    this.#step(
      event,
      pending.kind === 'message' ? pending.frame.drawKey : pending.drawKey,
      now,
      serviceUs,
      frame?.bytes,
      recorded,
    );
  }

  /**
   * Handles a checked frame at a plain node, as most inputs are. It makes no object but the event: 0.96 of the ring's
   * time.
   */
  receive(frame: Frame, now: Micros, serviceUs: Micros): void {
    const { chance, recorder, floods, standstill } = this.#world;
    const { kind: type, from, message } = frame;
    const signed = 'signature' in frame ? proofOf(frame) : undefined;
    const at = this.clock.wall(now);
    const mono = this.clock.mono(now);
    const dice = chance.dice(frame.drawKey);
    const event =
      signed === undefined ? { type, from, message, at, mono, dice } : { type, from, message, signed, at, mono, dice };
    this.#beginStep(now, serviceUs);
    floods?.handled(frame);
    standstill?.inputOfType(this.index, type);
    this.hosted.step(event, type, mono, recorder.arrival(this, frame, event, signed));
    this.stepping = false;
    this.#stateFeed?.showStep();
  }

  #handleSealed(frame: Frame, sealed: SealedMessage, now: Micros, serviceUs: Micros): void {
    const { event, bytes, refusal } = this.hosted.open(frame.from, sealed, frame.plain);
    if (refusal === undefined) {
      this.#frame = frame;
    } else {
      this.#world.recorder.fate(frame, refusal);
      this.#world.recorder.reject(this.id, refusal);
    }
    this.#cause = refusal === undefined ? frame.cause : null;
    this.#step(event, frame.drawKey, now, serviceUs, bytes);
  }

  /** Gives the actor the answers of its vault, all at this moment, until there are none or it has to wait. */
  takeAnswers(now: Micros, serviceUs: Micros): void {
    while (this.up && !this.paused && this.secrets?.isWriting === false) {
      const answer = this.hosted.nextAnswer();
      if (answer === undefined) return;
      this.#cause = this.#latest!.step;
      this.#step(answer, numberedKey(this.#latest!.key, answerBranch), now, serviceUs);
    }
  }

  #step(event: InputEvent, key: DrawKey, now: Micros, serviceUs: Micros, bytes?: Uint8Array, recorded?: Stamp): void {
    const { chance, recorder } = this.#world;
    const dice = recorded?.dice ?? chance.dice(key);
    this.#beginStep(now, serviceUs);
    this.hosted.handle({ at: this.clock.wall(now), mono: this.clock.mono(now), dice, event }, bytes);
    this.stepping = false;
    this.#stateFeed?.showStep();
    if (this.secrets !== undefined) this.#latest = { key, step: recorder.lastInput };
  }

  // The ports of its host.

  input(_: NodeId, input: Input, bytes: Uint8Array | undefined): number {
    const frame = this.#frame;
    this.#frame = undefined;
    if (frame !== undefined) this.#world.floods?.handled(frame);
    this.#world.standstill?.input(this.index, input.event);
    return this.#world.recorder.input(this, input, this.#cause, bytes, frame);
  }

  command(_: NodeId, command: StepCommand, generation: number, frame: Frame | undefined): void {
    this.#world.recorder.command(this, command, generation, frame);
  }

  record(_: NodeId, { kind, data }: RecordCommand): boolean {
    const { recorder, standstill, triggers } = this.#world;
    const { honest } = this.hosted;
    recorder.observeBy(this, kind, data, honest, standstill && observationHash.begin().word(this.index));
    standstill?.observed(observationHash.end());
    this.#world.attackers?.observed(this.id, kind, data);
    if (kind === lookUpKind) for (const fault of this.dnsFaults.keys()) recorder.hit(fault, 'lookUp', this.id);
    // A fault triggered by this observation applies here, before the step's next command.
    if (honest) triggers.recorded(kind, data, this.id);
    else if (kind === announcementKind) this.#world.taps?.overhearAnnounced(this.id, data);
    return this.up;
  }

  reject(id: NodeId, { reason }: RejectCommand): void {
    this.#world.recorder.reject(id, reason);
  }

  acted(id: NodeId, wrapping: string, what: string): void {
    this.#world.recorder.hit(wrapping, what, id);
  }

  arm(_: NodeId, timer: Timer, delayUs: Micros): void {
    this.#world.timers.arm(this, timer, delayUs);
  }

  cancel(_: NodeId, timer: string): void {
    this.#world.timers.cancel(this, timer);
  }

  #beginStep(now: Micros, serviceUs: Micros): void {
    this.busyUntil = now + Math.ceil(serviceUs * this.slowFactor);
    this.stepping = true;
  }

  #eventOf(pending: Pending): InputEvent | undefined {
    if (pending.kind === 'message') return messageEvent(pending.frame);
    if (pending.kind === 'host') return pending.event;
    const timer = this.hosted.timers.fire(pending.id, pending.generation);
    return timer === undefined ? undefined : firingOf(timer);
  }

  /** Ends the incarnation and empties what was in memory. */
  stop(status: 'dark' | 'closed' | 'left'): void {
    this.#stateFeed?.showStop();
    this.status = status;
    this.isLeaving = false;
    this.#mailbox = [];
    this.#mailboxSize = 0;
    this.pausedBy = noFaults;
    this.wakePending = false;
    this.uses.load([]);
    this.busyUntil = 0;
    this.stalledSaves = [];
    this.hosted.stop();
    this.secrets?.crash();
  }

  *values(): Generator<Value> {
    yield* this.hosted.values;
    yield* this.disk.values();
    yield* this.secrets?.values() ?? [];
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
      ...versionField(this.hosted.role),
      ...(this.assignment && { assignment: this.assignment }),
      ...(this.isLeaving && { isLeaving: true }),
      pausedBy: [...this.pausedBy],
      uses: this.uses.save(),
      slowedBy: [...this.slowedBy],
      computeFaults: [...this.computeFaults] as unknown as Value,
      diskFaults: [...this.diskFaults] as unknown as Value,
      ...(this.dnsFaults.size > 0 && { dnsFaults: [...this.dnsFaults] }),
      stalledSaves: [...this.stalledSaves] as unknown as Value,
      busyUntil: this.busyUntil,
      wakePending: this.wakePending,
      mailbox: this.#mailbox.slice(this.#mailbox.length - this.#mailboxSize) as unknown as Value,
      ...(this.secrets === undefined ? {} : { secrets: this.secrets.save(), latest: this.#latest as unknown as Value }),
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as SavedNode;
    this.assignment = state.assignment;
    this.install(state.version);
    this.isLeaving = state.isLeaving === true;
    this.secrets?.load(state.secrets!);
    this.#latest = state.latest ?? null;
    this.hosted.load(state.hosted);
    this.#stateFeed?.forget();
    this.clock.load(state.clock);
    this.disk.load(state.disk);
    this.status = state.status;
    this.uses.load(state.uses);
    this.pausedBy = inForce(state.pausedBy);
    this.slowedBy = inForce(state.slowedBy);
    this.computeFaults = inForce(state.computeFaults);
    this.diskFaults = inForce(state.diskFaults);
    this.dnsFaults = inForce(state.dnsFaults ?? []);
    this.stalledSaves = [...state.stalledSaves];
    this.busyUntil = state.busyUntil;
    this.wakePending = state.wakePending;
    this.#mailbox = [...state.mailbox];
    this.#mailboxSize = state.mailbox.length;
  }
}
