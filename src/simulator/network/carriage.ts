/**
 * Sends frames over carriers in a run with `carry`; no other run loads this file. It keeps one carriage
 * (host/carriage/carriage.ts, which explains the terms) for each carrier node, and calls that node's operations.
 *
 * A receiver gets the bytes that were put together from pieces. The frame around them is the one that was sent, with
 * its identity and its cause, so that traces, `why` and shrinking recognize it.
 */
import { carryReceive, carrySend, type CarrierFigures } from '../../authoring/actors/carrier.ts';
import { ActRefused } from '../../crypto/acts.ts';
import type { FaultEngine } from '../../faults/fault-engine.ts';
import { Carriage, type CarriageEvent, type CarriagePorts } from '../../host/carriage/carriage.ts';
import { parcelOf, type FrameParcel } from '../../host/carriage/parcels.ts';
import { afterDeclineUs, piecesInOutcome, hearsOfLinks, privateFieldsOf } from '../../host/carriage/passengers.ts';
import { readAgain, type Frame } from '../../host/frames.ts';
import { beginOperation, type OperationOutcome } from '../../host/operations.ts';
import type { SignerPort } from '../../host/ports.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { MachineRoutes, type Placing } from '../../kernel/network/machines.ts';
import type { BlobStore } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { WorldExtension } from '../extension.ts';
import type { InputIntake } from '../node/intake.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimSupervisor } from '../supervisor/supervisor.ts';
import type { CarriageTurn, Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import { Boarding } from './boarding.ts';
import { frameBranches } from './network-parts.ts';

export interface CarriageParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly faults: FaultEngine;
  readonly blobs: BlobStore;
  readonly signer: SignerPort;
  readonly supervisor?: SimSupervisor | undefined;
  readonly mtuBytes: number;
}

export interface SimCarriageOptions extends Placing {
  /** By the names of carriers. */
  readonly figures: ReadonlyMap<string, CarrierFigures>;
}

type DockState = {
  /** The ids of the operations under way; `pending` while the next one is in the queue. */
  sending: string | null;
  receiving: string | null;
  /** Counts tokens, operations and turns. It outlasts crashes, as a source of randomness does. */
  count: number;
};

/** One carrier node with its carriage. */
type Dock = { readonly id: NodeId; readonly carriage: Carriage; readonly roundTripUs: Micros; state: DockState };

/** Live tokens are 48 random bits. These are encoded in as many bytes. */
const firstToken = 0x1_0000_0000;

export class SimCarriage implements WorldExtension {
  readonly name = 'carriage';
  readonly #parts: CarriageParts;
  readonly #ways: MachineRoutes;
  readonly #boarding: Boarding;
  readonly #docks = new Map<NodeId, Dock>();
  /** By sender and receiver: the frames in parcels under way, by their serial numbers, and the next number. */
  #framesUnderWay = new Map<NodeId, Map<NodeId, { readonly frames: Map<number, Frame>; serial: number }>>();
  /** The pairs that have used a link. */
  #linked = new Set<string>();

  constructor(parts: CarriageParts, options: SimCarriageOptions) {
    this.#parts = parts;
    this.#ways = new MachineRoutes(parts.supervisor?.network.placing ?? options);
    this.#boarding = new Boarding(parts, {
      board: (frame) => this.#board(frame),
      disconnect: (frame) => this.#break(frame),
      refuse: (frame, reason) => this.#refuse(frame, reason),
    });
    for (const { over, carriers } of options.carry ?? []) {
      for (const id of carriers) {
        const figures = options.figures.get(over)!;
        const carriage = new Carriage(figures, this.#portsOf(id));
        const { roundTripUs } = figures;
        this.#docks.set(id, { id, carriage, roundTripUs, state: { sending: null, receiving: null, count: 0 } });
      }
    }
  }

  #portsOf(id: NodeId): CarriagePorts {
    const { nodes, signer } = this.#parts;
    return {
      signer,
      freshToken: () => firstToken + (this.#docks.get(id)!.state.count += 1),
      exitTo: (node, peer) => {
        const way = this.#ways.between(node, peer);
        return way.kind === 'carried' && way.entry === id ? way.exit : undefined;
      },
      isAboard: (node) => nodes.get(node)!.up,
      hearsOfLinks: (node) => hearsOfLinks(nodes.get(node)!.hosted.role),
      blobsOf: (node, kind) => nodes.get(node)!.hosted.blobsOf(kind),
    };
  }

  #dockOf(node: NodeId, peer: NodeId): Dock {
    const over = (this.#ways.carrierOver(node) ?? this.#ways.carrierOver(peer))!;
    return this.#docks.get(this.#ways.carrierBeside(node, over)!)!;
  }

  /** Takes a frame that must not use a link. Returns false for any other. */
  tryTake(frame: Frame): boolean {
    const { kind } = this.#ways.between(frame.from, frame.to);
    if (kind === 'direct' || kind === 'local') return false;
    const isTooLarge = frame.transport === 'datagram' && frame.sizeBytes > this.#parts.mtuBytes;
    if (kind === 'none') this.#refuse(frame, 'noCarrier');
    else if (isTooLarge) this.#refuse(frame, 'tooLargeForDatagram');
    else this.#boarding.offer(frame);
    return true;
  }

  /** Observes the first frame of a pair that came over a direct link, and not over a carrier. */
  recordLinkUse({ from, to, kind }: Frame): void {
    if (this.#linked.has(`${from} ${to}`)) return;
    this.#linked.add(`${from} ${to}`);
    this.#parts.recorder.observe(from, 'world-link-used', { to, kind });
  }

  #refuse({ from, to, kind, drawKey }: Frame, reason: string): void {
    const event = { type: 'sendRefused', to, kind, reason };
    this.#parts.intake.inform(this.#parts.nodes.get(from)!, event, numberedKey(drawKey, frameBranches.refusal));
  }

  #board(frame: Frame): void {
    const { from, to } = frame;
    if (!this.#framesUnderWay.has(from)) this.#framesUnderWay.set(from, new Map());
    const pair = this.#framesUnderWay.get(from)!.get(to) ?? { frames: new Map<number, Frame>(), serial: 0 };
    this.#framesUnderWay.get(from)!.set(to, pair);
    // `cause` is zeroed because it is a trace number, whose encoded length would let unrelated events resize pieces.
    const parcel = parcelOf({ ...frame, cause: 0 }, this.#parts.blobs, (pair.serial += 1));
    this.#change(this.#dockOf(from, to), (carriage, now) => {
      const refusal = carriage.send(from, to, parcel, now);
      if (refusal === undefined) pair.frames.set(pair.serial, frame);
      else this.#refuse(frame, refusal);
    });
  }

  /** Without a link, the sender hears of the break later, as after a dial. It might otherwise send again without end. */
  #break({ from: node, to: peer }: Frame): void {
    const dock = this.#dockOf(node, peer);
    if (dock.carriage.hasLink(node, peer)) this.#disconnect(dock, node, peer);
    else this.#scheduleTurn(dock, this.#parts.timeline.now + dock.roundTripUs, { what: 'breaking', node, peer });
  }

  /** A node ends its carried link with a peer, if it has one. */
  disconnect(node: NodeId, peer: NodeId): void {
    if (this.#ways.between(node, peer).kind !== 'carried') return;
    const dock = this.#dockOf(node, peer);
    if (dock.carriage.hasLink(node, peer)) {
      this.#scheduleTurn(dock, this.#parts.timeline.now, { what: 'breaking', node, peer });
    }
  }

  #disconnect(dock: Dock, node: NodeId, peer: NodeId): void {
    if (dock.carriage.hasLink(node, peer)) return this.#change(dock, (one, now) => one.disconnect(node, peer, now));
    this.#giveUp(node, peer);
    this.#carryOut(dock, { kind: 'linkDown', node, peer, reason: 'broken' });
  }

  /** Calls a carriage, and carries out its events. */
  #change(dock: Dock, change: (carriage: Carriage, now: Micros) => void): void {
    const { now } = this.#parts.timeline;
    change(dock.carriage, now);
    const events = dock.carriage.takeEvents();
    // Losses come first: a passenger that hears of one may send again at once.
    for (const event of events) if (event.kind === 'linkDown') this.#giveUp(event.node, event.peer);
    // All frames of one step may share a piece.
    if (dock.state.sending === null && dock.carriage.hasPiece) this.#scheduleOperation(dock, 'sending', now);
    for (const event of events) this.#carryOut(dock, event);
  }

  #carryOut(dock: Dock, event: CarriageEvent): void {
    const { recorder, nodes, intake } = this.#parts;
    if (event.kind === 'counted') return recorder.reject(event.node ?? dock.id, event.mishap);
    const { node, peer } = event;
    if (event.kind === 'arrived') return this.#deliver(peer, node, event.parcel);
    if (event.kind === 'wake') return this.#scheduleTurn(dock, event.at, { what: 'wake', node, peer });
    const passenger = nodes.get(node)!;
    const told: InputEvent = { type: event.kind, peer, ...(event.kind === 'linkDown' && { reason: event.reason }) };
    if (hearsOfLinks(passenger.hosted.role)) intake.inform(passenger, told, this.#keyOf(dock));
  }

  #deliver(from: NodeId, to: NodeId, { label, blobs }: FrameParcel): void {
    const { frames } = this.#framesUnderWay.get(from)!.get(to)!;
    const frame = frames.get(label.serial);
    // The frame has already been treated as lost.
    if (frame === undefined) return;
    frames.delete(label.serial);
    if (this.#parts.supervisor?.letIn(frame) === false) return;
    const areSound = blobs.every(({ ref, content }) => this.#parts.blobs.putNamed(ref, content));
    if (areSound) return this.#parts.intake.deliver(readAgain({ ...frame, bytes: label.bytes }));
    this.#parts.recorder.fate(frame, 'missingBlob');
    this.#parts.recorder.reject(to, 'missingBlob');
  }

  /** The sender's end of a link is gone. Pieces that have left may still arrive, so their frames are lost only later. */
  #giveUp(node: NodeId, peer: NodeId): void {
    for (const frame of this.#boarding.clear(node, peer)) this.#parts.recorder.fate(frame, 'lost');
    const pair = this.#framesUnderWay.get(node)?.get(peer);
    if (pair === undefined || pair.frames.size === 0) return;
    const dock = this.#dockOf(node, peer);
    const turn = { what: 'losing', node, peer, serial: pair.serial } as const;
    this.#scheduleTurn(dock, this.#parts.timeline.now + 2 * dock.roundTripUs, turn);
  }

  #lose(from: NodeId, to: NodeId, serialMax: number): void {
    const { frames } = this.#framesUnderWay.get(from)!.get(to)!;
    for (const [serial, frame] of frames) {
      if (serial > serialMax) return;
      frames.delete(serial);
      this.#parts.recorder.fate(frame, 'lost');
    }
  }

  #keyOf(dock: Dock): DrawKey {
    return numberedKey(this.#parts.chance.named(`${dock.id} carriage`), (dock.state.count += 1));
  }

  #scheduleTurn(dock: Dock, at: Micros, turn: CarriageTurn): void {
    const { incarnation } = this.#parts.nodes.get(dock.id)!.hosted;
    this.#parts.timeline.push(at, this.#keyOf(dock), { kind: 'carriage', carrier: dock.id, incarnation, turn });
  }

  #scheduleOperation(
    dock: Dock,
    what: 'sending' | 'receiving',
    at: Micros,
    contents: readonly Uint8Array[] = [],
  ): void {
    if (!this.#parts.nodes.get(dock.id)!.up) return;
    dock.state[what] = 'pending';
    this.#scheduleTurn(dock, at, { what, contents });
  }

  /** Handles an event of the kind `carriage`. */
  handleTurn(carrier: NodeId, incarnation: number, turn: CarriageTurn): void {
    if (turn.what === 'boarding') return this.#boarding.boardDue(turn.node, turn.peer);
    if (turn.what === 'losing') return this.#lose(turn.node, turn.peer, turn.serial);
    const dock = this.#docks.get(carrier)!;
    const node = this.#parts.nodes.get(carrier)!;
    if (turn.what === 'wake') return this.#change(dock, (carriage, now) => carriage.wake(turn.node, turn.peer, now));
    const isCurrent = (): boolean => node.up && node.hosted.incarnation === incarnation;
    if (turn.what === 'breaking') return isCurrent() ? this.#disconnect(dock, turn.node, turn.peer) : undefined;
    for (const content of turn.contents) {
      if (isCurrent()) this.#change(dock, (carriage, now) => carriage.receive(content, now));
    }
    if (!isCurrent()) return;
    if (turn.what === 'receiving') return this.#operate(dock, 'receiving', {});
    this.#change(dock, (carriage, now) => {
      const handover = carriage.nextPiece(now);
      dock.state.sending = null;
      if (handover !== undefined) this.#operate(dock, 'sending', handover);
    });
  }

  #operate(dock: Dock, what: 'sending' | 'receiving', input: ValueMap): void {
    const node = this.#parts.nodes.get(dock.id)!;
    const key = this.#keyOf(dock);
    const id = `carry-${dock.state.count}`;
    const name = what === 'sending' ? carrySend : carryReceive;
    dock.state[what] = id;
    let event: InputEvent;
    try {
      const privateFields = privateFieldsOf(node.specification, name);
      event = beginOperation(node.secrets?.vault, { id, name, input, privateFields });
    } catch (error) {
      if (error instanceof ActRefused) return this.answered(dock.id, id, { declined: error.message });
      throw error;
    }
    this.#parts.intake.inform(node, event, key);
  }

  /** A node has answered an operation, which may be a carriage's. */
  answered(node: NodeId, id: string, outcome: OperationOutcome): void {
    const dock = this.#docks.get(node);
    if (dock === undefined) return;
    const at = this.#parts.timeline.now + ('declined' in outcome ? afterDeclineUs : 0);
    if (dock.state.sending === id) this.#scheduleOperation(dock, 'sending', at);
    else if (dock.state.receiving === id) this.#scheduleOperation(dock, 'receiving', at, piecesInOutcome(outcome));
  }

  nodeStarted(node: NodeId): void {
    const dock = this.#docks.get(node);
    if (dock === undefined || dock.state.receiving !== null) return;
    for (const what of ['receiving', 'sending'] as const) {
      if (dock.state[what] === null) this.#scheduleOperation(dock, what, this.#parts.timeline.now);
    }
  }

  /** Ends the links of a node that has stopped. The network calls this before it closes its own connections. */
  endLinksOf(node: NodeId, how: 'kill' | 'powerOff' | 'leave'): void {
    const own = this.#docks.get(node);
    if (own !== undefined) own.state = { ...own.state, sending: null, receiving: null };
    for (const dock of this.#ways.machineOf(node).flatMap((member) => this.#docks.get(member) ?? [])) {
      this.#change(dock, (carriage, now) => (how === 'leave' ? carriage.leave(node, now) : carriage.drop(node)));
    }
    for (const frame of this.#boarding.clear(node)) this.#parts.recorder.fate(frame, 'lost');
    if (how !== 'leave') for (const peer of this.#framesUnderWay.get(node)?.keys() ?? []) this.#giveUp(node, peer);
  }

  /** A fault that held frames is over. */
  release(fault: string): void {
    this.#boarding.release(fault);
  }

  /** The messages that faults hold back. A parcel needs no root, because it holds the bytes of its blobs. */
  roots(): Iterable<Value> {
    return this.#boarding.values();
  }

  save(): Value {
    const aboard = [...this.#framesUnderWay].flatMap(([from, pairs]) =>
      [...pairs].map(([to, { frames, serial }]) => ({ from, to, serial, frames: [...frames] })),
    );
    const docks = [...this.#docks.values()].map(({ carriage, state }) => ({ ...state, carriage: carriage.save() }));
    const saved: SavedCarriage = { docks, aboard, linked: [...this.#linked], boarding: this.#boarding.save() };
    return saved as object as Value;
  }

  load(saved: Value): void {
    const { docks, aboard, linked, boarding } = saved as object as SavedCarriage;
    for (const [index, dock] of [...this.#docks.values()].entries()) {
      const { carriage, ...state } = docks[index]!;
      dock.state = state;
      dock.carriage.load(carriage);
    }
    this.#framesUnderWay = new Map(aboard.map(({ from }) => [from, new Map()]));
    for (const { from, to, serial, frames } of aboard) {
      this.#framesUnderWay.get(from)!.set(to, { serial, frames: new Map(frames) });
    }
    this.#linked = new Set(linked);
    this.#boarding.load(boarding);
  }
}

interface SavedCarriage {
  readonly docks: readonly (DockState & { readonly carriage: Value })[];
  readonly aboard: readonly { from: NodeId; to: NodeId; serial: number; frames: [number, Frame][] }[];
  readonly linked: readonly string[];
  readonly boarding: ReturnType<Boarding['save']>;
}
