/**
 * Runs the *carriage* of one carrier in real time. The carriage is the reliable transport that
 * host/carriage/carriage.ts builds on an unreliable carrier; that file also defines *passenger*, *parcel* and *piece*.
 *
 * A `Dock` calls the carrier's operations `carry.send` and `carry.receive`, sets the carriage's timers, and passes its
 * events to the passengers. It outlasts the incarnations of the carrier and of the passengers.
 */
import { randomInt } from 'node:crypto';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { carryReceive, carrySend, type CarrierFigures } from '../../../authoring/actors/carrier.ts';
import { Carriage, type CarriageEvent } from '../../../host/carriage/carriage.ts';
import type { FrameParcel } from '../../../host/carriage/parcels.ts';
import { afterDeclineUs, piecesInOutcome, hearsOfLinks, privateFieldsOf } from '../../../host/carriage/passengers.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { MachineRoutes } from '../../../kernel/network/machines.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Conveyor } from './inner-link.ts';
import type { Member, Members } from './member.ts';

const nowUs = (): Micros => Math.floor(performance.now() * 1_000);

/** 48 random bits, and never 0. */
const freshToken = (): number => randomInt(1, 0x1_0000_0000_0000);

export class Dock implements Conveyor {
  readonly isLocal = false;
  readonly figures: CarrierFigures;
  readonly #id: NodeId;
  readonly #members: Members;
  readonly #carriage: Carriage;
  /** The latest incarnation of each member. A node that has left still signs its last pieces. */
  readonly #latest = new Map<NodeId, Member>();
  readonly #timers = new Map<string, NodeJS.Timeout>();
  /** The members that have left gracefully, and have not come back. */
  readonly #departed = new Set<NodeId>();
  /** The callbacks that wait for a change of the carriage or of the members. */
  #watchers: (() => void)[] = [];
  readonly #events: CarriageEvent[] = [];
  #isCarryingOut = false;
  /** Whether the carrier has a piece that it has not answered for. */
  #isHandingOver = false;

  constructor(id: NodeId, figures: CarrierFigures, ways: MachineRoutes, members: Members) {
    this.#id = id;
    this.figures = figures;
    this.#members = members;
    this.#carriage = new Carriage(figures, {
      freshToken,
      signer: {
        sign: (node, bytes) => this.#latest.get(node)!.signer.sign(node, bytes),
        verify: (...claim) => this.#latest.get(id)!.signer.verify(...claim),
      },
      verifierOf: (node) => this.#latest.get(node)?.signer,
      exitTo: (node, peer) => {
        const way = ways.between(node, peer);
        return way.kind === 'carried' && way.entry === id ? way.exit : undefined;
      },
      isAboard: (node) => members.has(node),
      hearsOfLinks: (node) => hearsOfLinks(this.#latest.get(node)!.host.specification.role),
      blobsOf: (node, kind) => this.#latest.get(node)!.host.blobsOf(kind),
    });
  }

  /** The dial and the parcel may each take the carrier's whole time-out. */
  get travelMsMax(): number {
    return (2 * this.figures.patienceUs) / 1_000;
  }

  send(node: NodeId, peer: NodeId, parcel: FrameParcel): string | undefined {
    const refusal = this.#carriage.send(node, peer, parcel, nowUs());
    this.#changed();
    return refusal;
  }

  disconnect(node: NodeId, peer: NodeId): void {
    this.#carriage.disconnect(node, peer, nowUs());
    this.#changed();
  }

  roomMade(): void {
    this.#wakeWatchers();
  }

  /** A node is among the members now. What its last incarnation could not send is lost. */
  joined(member: Member): void {
    if (this.#departed.delete(member.id) && !this.#carriage.isDrained(member.id)) this.#drop(member.id);
    this.#latest.set(member.id, member);
    if (member.id !== this.#id) return;
    void this.#sendAll(member);
    void this.#receiveAll(member);
  }

  /** A node is no longer among them. After `closed`, its parcels still go out. */
  left(node: NodeId, reason: 'closed' | 'reset'): void {
    if (reason === 'reset') this.#drop(node);
    else {
      this.#departed.add(node);
      this.#carriage.leave(node, nowUs());
    }
    this.#changed();
  }

  #drop(node: NodeId): void {
    this.#carriage.drop(node);
    for (const [pair, timer] of this.#timers) {
      if (pair.startsWith(`${node} `) && this.#timers.delete(pair)) clearTimeout(timer);
    }
  }

  /** Resolves when the nodes that have left, or one of them, have nothing more to send, or when that cannot be. */
  async drained(signal: AbortSignal, awaitedNode?: NodeId): Promise<void> {
    const isBusy = (node: NodeId): boolean =>
      (awaitedNode === undefined || awaitedNode === node) && !this.#carriage.isDrained(node);
    const isSending = (): boolean =>
      [...this.#departed].some(isBusy) || (awaitedNode === undefined && this.#isHandingOver);
    signal.addEventListener('abort', () => this.#wakeWatchers(), { once: true });
    while (!signal.aborted && this.#members.has(this.#id) && isSending()) await this.#change();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => void this.#watchers.push(resolve));
  }

  #wakeWatchers(): void {
    for (const wake of this.#watchers.splice(0)) wake();
  }

  #isUp(carrier: Member): boolean {
    return this.#members.get(this.#id) === carrier;
  }

  async #sendAll(carrier: Member): Promise<void> {
    while (this.#isUp(carrier)) {
      const handover = this.#carriage.nextPiece(nowUs());
      if (handover === undefined) {
        while (this.#isUp(carrier) && !this.#carriage.hasPiece) await this.#change();
        await nextTurn(); // All frames of one step may share a piece.
        continue;
      }
      this.#isHandingOver = true;
      this.#changed();
      await this.#operate(carrier, carrySend, handover);
      this.#isHandingOver = false;
      this.#wakeWatchers();
    }
  }

  /** While a passenger does not take its frames, pieces stay with the carrier, and no receipt goes back. */
  async #receiveAll(carrier: Member): Promise<void> {
    while (this.#isUp(carrier)) {
      if ([...this.#members.values()].some(({ isFull }) => isFull)) {
        await this.#change();
        continue;
      }
      for (const content of piecesInOutcome(await this.#operate(carrier, carryReceive, {}))) {
        this.#carriage.receive(content, nowUs());
        this.#changed();
      }
    }
  }

  async #operate(carrier: Member, name: string, input: ValueMap): Promise<OperationOutcome> {
    const { host } = carrier;
    const outcome = await host.operate(name, input, privateFieldsOf(host.specification, name));
    if ('declined' in outcome) await sleep(afterDeclineUs / 1_000, undefined, { ref: false });
    return outcome;
  }

  /** Carries out the events in order, although one of them may call the carriage again. */
  #changed(): void {
    this.#events.push(...this.#carriage.takeEvents());
    if (this.#isCarryingOut) return;
    this.#isCarryingOut = true;
    while (this.#events.length > 0) this.#carryOut(this.#events.shift()!);
    this.#isCarryingOut = false;
    this.#wakeWatchers();
  }

  #carryOut(event: CarriageEvent): void {
    if (event.kind === 'counted') {
      return (this.#members.get(event.node ?? this.#id) ?? this.#members.get(this.#id))?.count(event.mishap);
    }
    if (event.kind === 'wake') return this.#wakeAt(event.node, event.peer, event.at);
    const link = this.#members.get(event.node)?.linkTo(event.peer);
    if (event.kind === 'arrived') link?.arrived(event.parcel);
    else if (event.kind === 'linkUp') link?.opened();
    else link?.ended(event.reason);
  }

  #wakeAt(node: NodeId, peer: NodeId, at: Micros): void {
    const pair = `${node} ${peer}`;
    const wake = (): void => {
      if (this.#timers.get(pair) !== timer) return;
      this.#timers.delete(pair);
      // A timer may fire a little early, and the carriage would then ask for no other.
      if (nowUs() < at) return this.#wakeAt(node, peer, at);
      this.#carriage.wake(node, peer, nowUs());
      this.#changed();
    };
    const waitMs = Math.max(0, Math.ceil((at - nowUs()) / 1_000));
    // After a long step, the receipts that wait in sockets and in the carrier come first.
    const timer = setTimeout(() => void afterWaitingInput().then(wake), waitMs).unref();
    clearTimeout(this.#timers.get(pair));
    this.#timers.set(pair, timer);
  }
}

/** One turn reads the sockets, and the next lets the carrier handle what they had. */
const afterWaitingInput = (): Promise<void> => nextTurn().then(() => nextTurn());
