/**
 * What the files of the simulated network share: their view of the rest of the world, and the steps that several need.
 */
import type { NetworkEnvironment } from '../../faults/environment.ts';
import type { FaultEngine } from '../../faults/fault-engine.ts';
import type { Strike } from '../../faults/faults.ts';
import { bandwidthOf, type FrameRule, type NamedFrames } from '../../faults/rules.ts';
import type { Frame } from '../../host/frames.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { Devices } from '../devices/devices.ts';
import type { SimRadio } from '../devices/radio.ts';
import type { Floods } from '../faults/floods.ts';
import type { InputIntake } from '../node/intake.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { RecordedArrival, Playback } from '../playback/playback.ts';
import type { SimSupervisor } from '../supervisor/supervisor.ts';
import type { SimEvent, Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { SimCarriage } from './carriage.ts';
import { otherEndOf, type SimConnection, type ConnectionTable } from './connections.ts';
import type { FrameDeparture, SimLinks } from './links.ts';
import type { Proxying } from './proxying.ts';

/** How a node looks to a handshake: `closed` refuses, `paused` keeps silent, `dark` is not there. */
export type Reachability = 'up' | 'paused' | 'closed' | 'dark';

/** The other parts of the world, as the network needs them. */
export interface NetworkDependencies {
  readonly timeline: Timeline;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly faults: FaultEngine;
  readonly playback: Playback | undefined;
  readonly proxying: Proxying | undefined;
  readonly radio: SimRadio | undefined;
  readonly devices: Devices | undefined;
  readonly floods?: Floods | undefined;
  readonly carriage?: SimCarriage | undefined;
  readonly supervisor?: SimSupervisor | undefined;
  readonly ways?: MachineRoutes | undefined;
}

/**
 * The rest of the world, as the network sees it. This is a class and not a set of closures, so that the machine code
 * which V8 compiled for one run also serves the next.
 */
export class NetworkWorld {
  readonly #parts: NetworkDependencies;
  #hasVersions: boolean | undefined;
  readonly proxying: Proxying | undefined;
  readonly radio: SimRadio | undefined;
  readonly devices: Devices | undefined;
  readonly floods: Floods | undefined;
  readonly carriage: SimCarriage | undefined;
  readonly supervisor: SimSupervisor | undefined;
  /** Undefined where no nodes share a machine. */
  readonly ways: MachineRoutes | undefined;

  constructor(parts: NetworkDependencies) {
    this.#parts = parts;
    this.proxying = parts.proxying;
    this.radio = parts.radio;
    this.devices = parts.devices;
    this.floods = parts.floods;
    this.carriage = parts.carriage;
    this.supervisor = parts.supervisor;
    this.ways = parts.ways;
  }

  /** Whether a frame stays within a machine. It crosses no link then, and only faults that name it can harm it. */
  isLocal(frame: Frame): boolean {
    return this.ways !== undefined && this.ways.areTogether(frame.from, frame.to);
  }

  get now(): Micros {
    return this.#parts.timeline.now;
  }

  get rules(): readonly FrameRule[] {
    return this.#parts.faults.rules;
  }

  get named(): NamedFrames {
    return this.#parts.faults.named;
  }

  push(at: Micros, key: DrawKey, event: SimEvent): void {
    this.#parts.timeline.push(at, key, event);
  }

  /** Whether no rule, named frame, radio or battery has a say about any frame now. */
  get isUnhindered(): boolean {
    const { rules, named } = this.#parts.faults;
    return rules.length === 0 && named.size === 0 && this.radio === undefined && this.devices === undefined;
  }

  /** Whether ends may differ in what they speak: a node has several versions of its role, or is a program. */
  get hasVersions(): boolean {
    this.#hasVersions ??= [...this.#parts.nodes.values()].some(
      ({ specification }) => 'versions' in specification || specification.role.isProgram === true,
    );
    return this.#hasVersions;
  }

  /** The version of a protocol that a node speaks now; undefined where it does not speak it. */
  versionSpoken(id: NodeId, protocol: string): number | undefined {
    const { role, config } = this.node(id).hosted;
    const spoken = role.protocols.find(({ name }) => name === protocol);
    return spoken?.versionFor?.(config) ?? spoken?.version;
  }

  /** The receiver of a frame refuses it. */
  reject(frame: Frame, reason: string): void {
    this.fate(frame, reason);
    this.#parts.recorder.reject(frame.to, reason);
  }

  isProgram(id: NodeId): boolean {
    return this.node(id).hosted.role.isProgram === true;
  }

  /** Whether all that a node has sent still travels after it stops. The kernel of a program outlives a kill. */
  flushesAt(id: NodeId, how: 'kill' | 'powerOff' | 'leave'): boolean {
    return how === 'leave' || (how === 'kill' && this.isProgram(id));
  }

  /** Undefined for a node that does not exist. */
  find(id: NodeId): SimNode | undefined {
    return this.#parts.nodes.get(id);
  }

  node(id: NodeId): SimNode {
    const node = this.find(id);
    if (node === undefined) throw new InvariantViolation(`there is no node ${id}`);
    return node;
  }

  reachable(id: NodeId): Reachability {
    const { status, paused } = this.node(id);
    if (status === 'up') return paused ? 'paused' : 'up';
    return status === 'dark' ? 'dark' : 'closed';
  }

  /** An input that the host of `node` makes itself. */
  inform(node: NodeId, event: InputEvent, key: DrawKey): void {
    this.#parts.intake.inform(this.node(node), event, key);
  }

  deliver(frame: Frame): void {
    if (this.supervisor?.letIn(frame) !== false) this.#parts.intake.deliver(frame);
  }

  tellOfLoss(frame: Frame): boolean {
    return this.#parts.intake.tellOfLoss(frame);
  }

  /** What happened to a frame that was not delivered normally. */
  fate(frame: Frame, fate: string): void {
    this.#parts.recorder.fate(frame, fate);
  }

  hit(fault: string, frame: Frame, what: string): void {
    this.#parts.recorder.hit(fault, what, frame.from, frame);
  }

  /** Notes that `bytes` of the blobs that a frame names were carried before, and are not sent again. */
  discountBytes(frame: Frame, bytes: number): void {
    this.#parts.recorder.discountBytes(frame, bytes);
  }

  /** A random event affected a frame; listeners do not affect the world. */
  struck(frame: Frame, strike: Strike): void {
    this.#parts.recorder.struck(frame, strike);
  }

  /** The partition that separates two nodes; empty when none does. */
  cutBy(a: NodeId, b: NodeId): string {
    return this.proxying?.carries(a, b) === true ? this.proxying.cutBy(a, b) : this.#parts.faults.cutBy(a, b);
  }

  /** The recorded arrival time of a frame sent now; undefined if the simulated network decides. */
  recordedArrival(frame: Frame): RecordedArrival | undefined {
    return this.#parts.playback?.arrivalOf(frame, this.find(frame.to), this.now);
  }

  /** Whether a peer learns from the recording that a node has ended now. */
  isToldOfEnd(peer: NodeId, ended: NodeId): boolean {
    return this.#parts.playback?.isToldOfEnd(this.node(peer), this.node(ended), this.now) === true;
  }
}

export interface NetworkParts {
  readonly world: NetworkWorld;
  readonly environment: NetworkEnvironment;
  readonly chance: Chance;
  readonly connections: ConnectionTable;
  readonly links: SimLinks;
}

/** The draw key of something that happens to a pair of nodes. */
export function pairKey(chance: Chance, connection: SimConnection, what: string): DrawKey {
  return chance.named(`${connection.a}|${connection.b} ${what}`);
}

/** The numbers by which further draw keys are derived from a frame's, for the events that the frame causes. */
export const frameBranches = { copy: 1, noticeToSender: 2, noticeToReceiver: 3, refusal: 4, reset: 5 } as const;

/** Gives one end a `linkUp` or `linkDown` about the pair's connection with this number. */
export function informLink(
  parts: NetworkParts,
  connection: SimConnection,
  node: NodeId,
  event: InputEvent,
  number: number,
): void {
  const { world, chance } = parts;
  const what = `link ${otherEndOf(connection, node)} ${event.type}`;
  world.inform(node, event, chance.ofNode(node, world.node(node).hosted.incarnation, what, number));
}

/**
 * The event that tells an end that its connection is over. A program also learns the `mono` at which it fell silent:
 * its own TCP goes on, and has to know what the peer would have acknowledged.
 */
export function linkDownOf(parts: NetworkParts, connection: SimConnection, node: NodeId, reason: string): InputEvent {
  const { world, environment } = parts;
  const event = { type: 'linkDown', peer: otherEndOf(connection, node), reason };
  if (!world.isProgram(node)) return event;
  const cutSince = connection.cutSince < 0 ? world.now : connection.cutSince;
  const severedAt = Math.min(connection.forth.severedAt, connection.back.severedAt);
  const stalledUs = reason === 'stalled' ? environment.stallLimitUs : 0;
  const silentUs = world.now - Math.min(cutSince, severedAt - stalledUs);
  return { ...event, since: Math.max(0, world.node(node).clock.mono(world.now) - silentUs) };
}

/** Queues a frame at its sender, with `blobBytes` of blobs. Returns the time at which its last bits have left. */
export function queueAtSender(
  { world, environment, links }: NetworkParts,
  frame: Frame,
  blobBytes: number,
): FrameDeparture {
  const { bitsPerSecond, fault } = bandwidthOf(world.rules, frame, environment.bandwidthBitsPerSecond);
  if (fault !== '') world.hit(fault, frame, 'bandwidth');
  if (world.isLocal(frame)) return links.leavePair(frame, blobBytes, world.now, bitsPerSecond);
  world.devices?.of(frame.sender!)?.carry(frame.sizeBytes - frame.blobBytes + blobBytes, 'sendJoulesPerByte');
  return links.leave(frame, blobBytes, world.now, bitsPerSecond);
}

/** Tells a sender why its frame was not taken. */
export function refuseFrame({ world }: NetworkParts, frame: Frame, reason: string): void {
  if (reason === 'queueFull' && world.tellOfLoss(frame)) return;
  const { from, to, kind, drawKey } = frame;
  world.inform(from, { type: 'sendRefused', to, kind, reason }, numberedKey(drawKey, frameBranches.refusal));
}
