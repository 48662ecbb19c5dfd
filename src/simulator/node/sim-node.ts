/**
 * One simulated node: a hosted actor (host/node.ts) with a clock, a disk, one processor, and the faults that affect
 * them.
 *
 * Each input occupies the processor for a service time. Inputs that arrive meanwhile, or while the node is paused, wait
 * in a bounded mailbox. When an input's turn comes, the node stamps it with its clocks and dice, and gives it to the
 * actor.
 *
 * The node also serves its host as the port for timers and for the trace. That spares each event a look-up by node id.
 */
import { announcementKind } from '../../authoring/actors/adversaries/define.ts';
import { usesVault } from '../../crypto/vault.ts';
import type { NodeClock } from '../../faults/clocks.ts';
import type { ComputeFault, DiskFault } from '../../faults/faults.ts';
import { unionOfDiskFaults } from '../../faults/kinds/disk.ts';
import { asStarted, versionField } from '../../host/actor.ts';
import { messageEvent, proofOfFrame, Vocabulary, type Frame } from '../../host/frames.ts';
import { HostedNode, type NodeSpecification } from '../../host/node.ts';
import { OccurrenceCounter } from '../../host/occurrences.ts';
import type { HostPorts, ObserverPort, TimerPort } from '../../host/ports.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import type { Timer } from '../../host/timers.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { Input, InputEvent, RecordCommand, RejectCommand, Stamp } from '../../kernel/contract.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import { ShortHash } from '../../kernel/hashing/short-hash.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { firingOf } from '../../kernel/node/timer-names.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import { lookUpKind, type DnsFault } from '../../kernel/user-code/program-chart.ts';
import type { SealedMessage } from '../../kernel/vault.ts';
import { judgeNotePrefix, longTimerKind, describeSent, sentKind } from '../../kernel/verdicts/notes.ts';
import type { Chance } from '../chance.ts';
import type { PendingInput, SavedEvent } from '../timeline.ts';
import { isChartIn, StateFeed } from '../watching/chart-states.ts';
import type { RecordedNode, Recorder } from '../watching/recorder.ts';
import type { StallDetector } from '../watching/stall-detector.ts';
import { SimVault, type VaultDependencies } from './sim-vault.ts';
import type { Disk } from './storage.ts';
import type { SimTimers, TimerSlot } from './timers.ts';

/**
 * A node is `waiting` before its first start, `dark` after it has lost power, `closed` after its process was killed,
 * and `left` after it has shut down gracefully.
 */
export type SimNodeStatus = 'waiting' | 'up' | 'dark' | 'closed' | 'left';

/** The answer of a save that a stalling disk keeps back, with the key of its draws. */
export interface StalledSave {
  readonly event: SavedEvent;
  readonly drawKey: DrawKey;
}

/** Processor time that a flood takes. It waits in the mailbox like an input. */
export type HostileLoad = { readonly kind: 'load'; readonly costUs: Micros };

/** A node's state in a checkpoint. */
interface SavedNode {
  hosted: Value;
  clock: Value;
  disk: Value;
  uses: Value;
  status: SimNodeStatus;
  version?: string;
  assignment?: ValueMap;
  isLeaving?: true;
  pausedBy: [string, true][];
  slowedBy: [string, number][];
  diskFaults: [string, DiskFault][];
  dnsFaults?: [string, DnsFault][];
  computeFaults: [string, ComputeFault][];
  stalledSaves: StalledSave[];
  busyUntil: Micros;
  wakePending: boolean;
  mailbox: PendingInput[];
  secrets?: Value;
  latest?: { key: DrawKey; step: number };
}

/** The parts of the world that a node uses. All nodes share one such object. */
export interface NodeDependencies {
  readonly ports: Omit<HostPorts, 'timers' | 'observer'>;
  readonly pure: boolean;
  readonly vaults: VaultDependencies;
  readonly attackers: { showObservation(node: NodeId, kind: string, data: ValueMap): void } | undefined;
  readonly taps?: { overhearAnnounced(node: NodeId, announced: ValueMap): void };
  readonly floods?: { noteHandled(frame: Frame): void } | undefined;
  readonly ownerOf?: ((node: NodeId) => NonNullable<HostPorts['owner']>) | undefined;
  readonly chance: Chance;
  readonly recorder: Recorder;
  readonly timers: SimTimers;
  readonly stallDetector: StallDetector | undefined;
  /** Is told what honest nodes observe, which may trigger faults. */
  readonly listener: { observed(kind: string, data: ValueMap, node: NodeId): void };
}

/**
 * The effects of active faults, by their ids. A table is replaced and never changed, so all healthy nodes share one.
 */
export type InForce<Effect> = ReadonlyMap<string, Effect>;

const noFaults: InForce<never> = new Map<string, never>();
const soundDisk = unionOfDiskFaults([]);

const inForce = <Effect>(entries: readonly (readonly [string, Effect])[]): InForce<Effect> =>
  entries.length === 0 ? noFaults : new Map(entries);

/** Returns the table with a fault added, or with that fault removed if `effect` is null. */
export function withFault<Effect>(faults: InForce<Effect>, id: string, effect: Effect | null): InForce<Effect> {
  return inForce(effect === null ? [...faults].filter(([other]) => other !== id) : [...faults, [id, effect]]);
}

/**
 * The draw key of a vault's answer is derived from that of the input before it, with this number. `frameBranches` of
 * network-parts.ts has the numbers below it.
 */
const answerBranch = 6;

const observationHash = new ShortHash();

/** A node has a vault in all versions of its role if one needs it, so that its secrets outlast upgrades and assignments. */
export const hasVault = (node: NodeSpecification): boolean =>
  usesVault(node) || node.versions?.some(usesVault) === true || (node.assign && node.role.acts) !== undefined;

/** A node of a simulated world, through all its incarnations. */
export class SimNode implements ObserverPort, TimerPort, RecordedNode {
  readonly id: NodeId;
  /** The node's position among all nodes, in id order. */
  readonly index: number;
  /**
   * The messages that a sender may check on this node's behalf. It has none if an upgrade can change the role while a
   * frame travels.
   */
  readonly vocabulary: Vocabulary;
  readonly role: string;
  /** The actor in the present version of its role. An upgrade or a new assignment replaces it. */
  hosted: HostedNode;
  readonly clock: NodeClock;
  readonly disk: Disk;
  /** The node's vault, if its role needs one. */
  secrets: SimVault | undefined;
  /** Whether the node can take the fast path, `receive`. */
  readonly isPlain: boolean;
  readonly specification: NodeSpecification;
  /** The job that the supervisor has assigned to the node's next incarnations. */
  assignment: ValueMap | undefined;
  isLeaving = false;
  status: SimNodeStatus = 'waiting';
  /** A paused process keeps its memory and handles nothing. */
  pausedBy: InForce<true> = noFaults;
  /** The factors by which faults slow the node down. */
  slowedBy: InForce<number> = noFaults;
  computeFaults: InForce<ComputeFault> = noFaults;
  diskFaults: InForce<DiskFault> = noFaults;
  dnsFaults: InForce<DnsFault> = noFaults;
  /** Answers that a stalling disk keeps back. */
  stalledSaves: StalledSave[] = [];
  /** When the processor is free again. */
  busyUntil: Micros = 0;
  /** Whether the timeline has an event at which the node looks into its mailbox. */
  wakePending = false;
  /** The places of the node's timers in the event queue, by timer id (timers.ts). */
  readonly timerSlots = new NameTable<TimerSlot>();
  /** Counts how often this incarnation has asked for each save and task, so that a repeated one gets other draws. */
  readonly uses = new OccurrenceCounter();
  /** Whether a step is under way. Inputs that its commands cause must wait until it is over. */
  stepping = false;
  readonly #dependencies: NodeDependencies;
  readonly #stateFeed: StateFeed | undefined;
  #wakeKey: DrawKey | undefined;
  /** The waiting inputs are the last `#mailboxSize` entries. Those before them have been taken. */
  #mailbox: (PendingInput | HostileLoad)[] = [];
  #mailboxSize = 0;
  /** The frame of the input that is being handled, and the number of the step that caused that input. */
  #frame: Frame | undefined;
  #cause: number | null = null;
  /** The draw key and the number of the latest input. Only a node with a vault keeps them, for the vault's answers. */
  #latestInput: { readonly key: DrawKey; readonly step: number } | null = null;

  constructor(
    specification: NodeSpecification,
    index: number,
    clock: NodeClock,
    disk: Disk,
    dependencies: NodeDependencies,
  ) {
    const { id, role, versions } = specification;
    this.specification = specification;
    this.id = id;
    this.index = index;
    this.role = role.name;
    this.clock = clock;
    this.disk = disk;
    this.#dependencies = dependencies;
    this.hosted = this.#createHost(specification);
    this.vocabulary = versions === undefined ? this.hosted.vocabulary : new Vocabulary({ ...role, protocols: [] });
    this.isPlain = this.hosted.plain;
    this.#stateFeed = StateFeed.of(this, dependencies.recorder);
  }

  /** Gives a node that is down a version of its role, for its next incarnations. */
  install(version: string | undefined): void {
    const { role, incarnation, timers } = this.hosted;
    if (version === role.versionFile && this.assignment === this.hosted.assignment) return;
    this.hosted = this.#createHost(asStarted(this.specification, { version, assignment: this.assignment }));
    this.hosted.setEarlierIncarnations(incarnation + 1);
    this.hosted.timers.load(timers.save()); // The generations of timers count on, as after any restart.
  }

  #createHost(specification: NodeSpecification): HostedNode {
    const dependencies = this.#dependencies;
    const { transport, store, compute, blobs, signer } = dependencies.ports;
    const { id, role } = specification;
    const secrets = hasVault(this.specification)
      ? new SimVault(id, role, this.disk, dependencies.chance.fixedKey(`${id} vault`), dependencies.vaults)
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
      ...(dependencies.ownerOf && { owner: dependencies.ownerOf(id) }),
    };
    if (this.secrets !== undefined) secrets?.load(this.secrets.save());
    this.secrets = secrets;
    return new HostedNode(specification, ports, dependencies.chance.root, dependencies.pure);
  }

  /** Breaks ties between the wakes of different nodes; a wake is not an input and draws nothing else. */
  get wakeKey(): DrawKey {
    return (this.#wakeKey ??= this.#dependencies.chance.fixedKey(`${this.id} wake`));
  }

  /** Frames and timers draw from another root from now on. */
  reseed(root: DrawKey): void {
    this.hosted.reseed(root);
    for (const slot of this.timerSlots.values()) slot.key = undefined;
  }

  get up(): boolean {
    return this.status === 'up';
  }

  /** Whether one of the node's charts is in a state of this name, or has such a tag or label. */
  isIn(state: string): boolean {
    return this.hosted.charts.some((chart) => isChartIn(chart, state));
  }

  get paused(): boolean {
    return this.pausedBy !== noFaults;
  }

  get slowFactor(): number {
    return this.slowedBy === noFaults ? 1 : [...this.slowedBy.values()].reduce((factor, one) => factor * one);
  }

  /** The active `compute` fault with the highest chance that a task fails; undefined if there is none. */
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

  /** The ids of the active disk faults that satisfy a predicate. */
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
  enqueue(pending: PendingInput | HostileLoad): void {
    this.#mailbox.push(pending);
    this.#mailboxSize += 1;
  }

  dequeue(): PendingInput | HostileLoad | undefined {
    if (this.mailboxSize === 0) return undefined;
    const taken = this.#mailbox.length - this.#mailboxSize;
    const pending = this.#mailbox[taken]!;
    this.#mailboxSize -= 1;
    if (this.#mailboxSize === 0) this.#mailbox = [];
    else if (taken >= 1_024) this.#mailbox = this.#mailbox.slice(taken + 1); // keeps taking from the front cheap
    return pending;
  }

  /**
   * Begins an incarnation, in which the actor takes its first step. `recorded` is the stamp from a live run's
   * recording.
   */
  start(lifeKey: DrawKey, now: Micros, serviceUs: Micros, recorded?: Stamp): void {
    this.status = 'up';
    this.clock.restart(now);
    if (recorded !== undefined) this.clock.set(now, recorded);
    const dice = recorded?.dice ?? this.#dependencies.chance.dice(lifeKey);
    this.#beginStep(now, serviceUs);
    this.#cause = null;
    this.hosted.start({ at: this.clock.wall(now), mono: 0, dice });
    this.stepping = false;
  }

  /** Handles one input now. A timer that was cancelled while it waited in the mailbox is dropped, and takes no time. */
  handle(pending: PendingInput, now: Micros, serviceUs: Micros, recorded?: Stamp): void {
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
    const key = pending.kind === 'message' ? pending.frame.drawKey : pending.drawKey;
    this.#step(event, key, now, serviceUs, frame?.bytes, recorded);
  }

  /**
   * The fast path for most inputs: a frame that its sender has checked, at a plain node. It allocates only the event,
   * which saves 4 % of the time of the ring benchmark.
   */
  receive(frame: Frame, now: Micros, serviceUs: Micros): void {
    const { chance, recorder, floods, stallDetector } = this.#dependencies;
    const { kind: type, from, message } = frame;
    const signed = 'signature' in frame ? proofOfFrame(frame) : undefined;
    const at = this.clock.wall(now);
    const mono = this.clock.mono(now);
    const dice = chance.dice(frame.drawKey);
    const event =
      signed === undefined ? { type, from, message, at, mono, dice } : { type, from, message, signed, at, mono, dice };
    this.#beginStep(now, serviceUs);
    floods?.noteHandled(frame);
    stallDetector?.noteInputOfType(this.index, type);
    this.hosted.step(event, type, mono, recorder.arrival(this, frame, event, signed));
    this.stepping = false;
    this.#stateFeed?.showStep();
  }

  #handleSealed(frame: Frame, sealed: SealedMessage, now: Micros, serviceUs: Micros): void {
    const { event, bytes, refusal } = this.hosted.open(frame.from, sealed, frame.plain);
    if (refusal === undefined) {
      this.#frame = frame;
    } else {
      this.#dependencies.recorder.fate(frame, refusal);
      this.#dependencies.recorder.reject(this.id, refusal);
    }
    this.#cause = refusal === undefined ? frame.cause : null;
    this.#step(event, frame.drawKey, now, serviceUs, bytes);
  }

  /** Gives the actor all answers of its vault that are due, until the vault has to wait for the disk. */
  takeAnswers(now: Micros, serviceUs: Micros): void {
    while (this.up && !this.paused && this.secrets?.isWriting === false) {
      const answer = this.hosted.nextAnswer();
      if (answer === undefined) return;
      this.#cause = this.#latestInput!.step;
      this.#step(answer, numberedKey(this.#latestInput!.key, answerBranch), now, serviceUs);
    }
  }

  #step(event: InputEvent, key: DrawKey, now: Micros, serviceUs: Micros, bytes?: Uint8Array, recorded?: Stamp): void {
    const { chance, recorder } = this.#dependencies;
    const dice = recorded?.dice ?? chance.dice(key);
    this.#beginStep(now, serviceUs);
    this.hosted.handle({ at: this.clock.wall(now), mono: this.clock.mono(now), dice, event }, bytes);
    this.stepping = false;
    this.#stateFeed?.showStep();
    if (this.secrets !== undefined) this.#latestInput = { key, step: recorder.lastInput };
  }

  // `ObserverPort` and `TimerPort`, which the node's host calls.

  input(_: NodeId, input: Input, bytes: Uint8Array | undefined): number {
    const frame = this.#frame;
    this.#frame = undefined;
    if (frame !== undefined) this.#dependencies.floods?.noteHandled(frame);
    this.#dependencies.stallDetector?.noteInput(this.index, input.event);
    return this.#dependencies.recorder.input(this, input, this.#cause, bytes, frame);
  }

  command(_: NodeId, command: HostedCommand, generation: number, frame: Frame | undefined): void {
    const { recorder } = this.#dependencies;
    recorder.command(this, command, generation, frame);
    if (command.type === 'arm' && command.delayUs >= microsPerSecond && recorder.watches(longTimerKind)) {
      recorder.observeBy(this, longTimerKind, { delayUs: command.delayUs }, this.hosted.honest, undefined);
    }
    if (command.type === 'send' && 'message' in command && recorder.watches(sentKind)) {
      const note = describeSent(command.message);
      if (note.blobs.length > 0) recorder.observeBy(this, sentKind, note, this.hosted.honest, undefined);
    }
  }

  record(_: NodeId, { kind, data }: RecordCommand): boolean {
    const { recorder, stallDetector, listener } = this.#dependencies;
    const { honest } = this.hosted;
    if (kind.startsWith(judgeNotePrefix)) {
      recorder.observeBy(this, kind, data, honest, undefined);
      return this.up;
    }
    recorder.observeBy(this, kind, data, honest, stallDetector && observationHash.begin().word(this.index));
    stallDetector?.noteObservation(observationHash.end());
    this.#dependencies.attackers?.showObservation(this.id, kind, data);
    if (kind === lookUpKind) for (const fault of this.dnsFaults.keys()) recorder.hit(fault, 'lookUp', this.id);
    // A fault triggered by this observation applies here, before the step's next command.
    if (honest) listener.observed(kind, data, this.id);
    else if (kind === announcementKind) this.#dependencies.taps?.overhearAnnounced(this.id, data);
    return this.up;
  }

  reject(id: NodeId, { reason }: RejectCommand): void {
    this.#dependencies.recorder.reject(id, reason);
  }

  acted(id: NodeId, wrapping: string, what: string): void {
    this.#dependencies.recorder.hit(wrapping, what, id);
  }

  arm(_: NodeId, timer: Timer, delayUs: Micros): void {
    this.#dependencies.timers.arm(this, timer, delayUs);
  }

  cancel(_: NodeId, timer: string): void {
    this.#dependencies.timers.cancel(this, timer);
  }

  #beginStep(now: Micros, serviceUs: Micros): void {
    this.busyUntil = now + Math.ceil(serviceUs * this.slowFactor);
    this.stepping = true;
  }

  #eventOf(pending: PendingInput): InputEvent | undefined {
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

  /** The values in the node's memory, disk and mailbox. The world keeps the blobs that they name. */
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
      ...(this.secrets === undefined
        ? {}
        : { secrets: this.secrets.save(), latest: this.#latestInput as unknown as Value }),
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as SavedNode;
    this.assignment = state.assignment;
    this.install(state.version);
    this.isLeaving = state.isLeaving === true;
    this.secrets?.load(state.secrets!);
    this.#latestInput = state.latest ?? null;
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
