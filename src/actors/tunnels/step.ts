/**
 * One step of either end. It collects what the step sends and erases, and hands that to the vault when the step is
 * over.
 */
import { type RoleNode } from '../../authoring/actors/handlers/node.ts';
import { forgetEntries } from '../../crypto/acts.ts';
import type { Value } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import {
  dropLink,
  receiveBytes,
  sendRecords,
  type Exchange,
  type HtxChoice,
} from '../../protocols/tunnels/tunnel/acts.ts';
import {
  carriedFlightMax,
  duePieces,
  flightsPerWindow,
  flowWindow,
  outboxWeightMax,
  piecesThatFit,
  unreceiptedMax,
  weightOfPiece,
} from '../../protocols/tunnels/tunnel/delivery.ts';
import type { routeMessages } from '../../protocols/tunnels/tunnel/messages.ts';
import type { tunnelObservations } from '../../protocols/tunnels/tunnel/observations.ts';
import { isRealRoute, type TunnelOptions } from '../../protocols/tunnels/tunnel/options.ts';
import type { Parcel, TunnelRecord } from '../../protocols/tunnels/tunnel/records.ts';
import { changeCargo, newCargo, settleCargo, type CargoState, type PieceTicket } from './cargo.ts';
import { linksInUse, Session, type SessionState } from './session.ts';
import { Workload, type WorkloadState } from './workload.ts';

export type Link = {
  /** Numbers it at this end, in the order of opening. */
  readonly id: number;
  readonly peer: NodeId;
  /** Its number in messages. */
  readonly number: number;
  /** The key of its session, once the ends have greeted each other. */
  readonly session: number | null;
  /** The number after that of the last piece that it carried. */
  readonly sent: number;
  /** As in `Exchange`. */
  readonly peerWindowBytes?: number;
  /** Of a redundant session: the weight of the pieces that this end has sent on the link, and how much has arrived. */
  readonly weightSent?: number;
  readonly weightArrived?: number;
  /** Of a redundant session: the weight of the pieces that this end has received on the link, copies included. */
  readonly weightReceived?: number;
};

export type EndState<L extends Link> = {
  hasKeys: boolean;
  /** The last id of a link or key of a session. */
  serial: number;
  links: Readonly<Record<string, L>>;
  sessions: Readonly<Record<string, SessionState>>;
  /** When the timer `wake` fires; null if it is not armed. */
  wakeAt: Micros | null;
  /** What it has to deliver: the flows of a scenario's workload, or the cargo of a carrier. */
  workload: WorkloadState & {
    readonly cargo?: CargoState;
    /** At a server that follows a roster, the clients that are its members. */
    readonly members?: readonly NodeId[];
  };
};

export const endAtStart = {
  hasKeys: false,
  serial: 0,
  links: {},
  sessions: {},
  wakeAt: null,
  workload: { flows: {}, unfinished: 0 },
};

/** Says what a vault command was for. `about` is a link or a session. */
export type Ticket =
  | { readonly what: 'ticket' | 'admit' | 'exchange' | 'keep' | 'erase'; readonly about: number }
  | { readonly what: 'keys'; readonly operation: string | null }
  | { readonly what: 'carrying' }
  | PieceTicket
  | { readonly what: 'digests'; readonly session: string; readonly flow: number; readonly ended: boolean };

const spentMax = 16;

/**
 * Over sockets each frame of HTX costs a cipher, and each return of credit a write. A carrier never pauses its stream,
 * so wide windows hold no memory. The handshake announces all three, so the ends need not agree.
 */
const fewerFrames = { frameDataBytesMax: 65_000, connectionWindowBytes: 1 << 24, streamWindowBytes: 1 << 24 };

type AnyEnd = RoleNode<{
  messages: typeof routeMessages;
  observations: typeof tunnelObservations;
  options: TunnelOptions;
  state: object;
  disk: object;
  known: 'tunnel-server' | 'tunnel-client';
  timer: 'wake';
}>;

export type EndNode<State = unknown> = Omit<AnyEnd, 'state' | 'set' | 'save' | 'known'> & {
  readonly known: Partial<AnyEnd['known']>;
  readonly state: State;
  set(state: State): void;
};

/** Whether the ends make up their content. */
export const hasWorkload = (node: Pick<EndNode, 'options' | 'isCarrying'>): boolean =>
  node.options.owner === 'workload' && !node.isCarrying;

/** The number of a link in messages. No restart repeats one. */
export const linkNumber = (incarnation: number, serial: number): number =>
  (incarnation % 0x10_0000) * 0x1_0000_0000 + serial;

export abstract class TunnelStep<L extends Link = Link, State extends EndState<L> = EndState<L>> {
  readonly node: EndNode;
  readonly options: TunnelOptions;
  readonly now: Micros;
  readonly state: State;
  readonly workload: Workload | undefined;
  abstract readonly side: 'client' | 'server';
  readonly #sessions = new Map<number, Session>();
  readonly #records = new Map<number, TunnelRecord[]>();
  readonly #erased: string[] = [];

  constructor(node: EndNode, state: State) {
    this.node = node;
    this.options = node.options;
    this.now = node.mono();
    this.state = { ...state };
    this.workload = hasWorkload(node) ? new Workload(this) : undefined;
  }

  /** Whether a carrier takes another piece of its owner. */
  abstract readonly hasRoom: boolean;
  /** Sends a carried piece toward its end. A piece that the server forwards has come through `session`. */
  abstract dispatch(parcel: Parcel, session?: number): void;
  protected abstract keysInstalled(): void;
  /** The vault has made or judged the link's ticket. */
  protected abstract ticketDone(link: L, result: Value): void;
  protected abstract handshakeDone(link: L, peerKey: string): void;
  /** Handles a record that is no piece and no acknowledgement. False if this side never gets such a record. */
  protected abstract control(link: L, record: TunnelRecord): boolean;
  protected abstract linkClosed(link: L, reason: string): void;
  protected abstract carried(link: L, bytes: number): void;
  /** Does what the state and the time call for. */
  protected abstract settle(): void;

  /** Undefined unless it is a carrier. */
  get cargo(): CargoState | undefined {
    return this.state.workload.cargo;
  }

  /** Whether it is part of a run, whose properties need more observations than an operator does. */
  get isInRun(): boolean {
    return this.workload !== undefined || this.cargo?.isDeployed === false;
  }

  session(key: number | null): Session | undefined {
    const state = key === null ? undefined : this.state.sessions[key];
    if (state === undefined) return undefined;
    if (!this.#sessions.has(state.key)) this.#sessions.set(state.key, new Session(this, state));
    return this.#sessions.get(state.key);
  }

  /** A session's state, without the copy that a change needs. */
  protected peek(key: number): Readonly<SessionState> {
    return this.#sessions.get(key)?.state ?? this.state.sessions[key]!;
  }

  protected get htx(): HtxChoice {
    const { profile, keyUpdate } = this.options;
    const settings = { rekeyBytes: keyUpdate.bytes, rekeyFrames: keyUpdate.frames, rekeyAfterUs: keyUpdate.every };
    if (!this.node.isCarrying) return { profile, settings };
    const flight = Math.max(flowWindow, carriedFlightMax(this.options));
    const windowBytes = flightsPerWindow * flight;
    const windows = { connectionWindowBytes: windowBytes, streamWindowBytes: windowBytes, sendBufferBytes: 2 * flight };
    const sparing = this.options.routes.some(isRealRoute) ? fewerFrames : {};
    return { profile, settings: { ...settings, ...windows, ...sparing } };
  }

  /** Differs from those of other starts. It need not be secret, because a session belongs to its client's key. */
  protected freshName(): string {
    return [this.node.now(), this.node.random() * 0x1000_0000_0000]
      .map((part) => Math.floor(Math.abs(part)).toString(36))
      .join('-');
  }

  endSession(key: number, reason: string): void {
    const session = this.session(key);
    if (session === undefined) return;
    session.end(reason);
    this.#sessions.delete(key);
    this.state.sessions = omitKey(this.state.sessions, String(key));
    for (const link of this.links) if (link.session === key) this.close(link.id, 'sessionEnded');
  }

  answer(id: string, result: Value): void {
    if (this.workload === undefined) this.node.answer(id, result);
    else this.workload.answered(id, result);
  }

  decline(id: string, reason: string): void {
    if (this.workload === undefined) this.node.decline(id, reason);
    else this.workload.declined(id);
  }

  refuse(reason: string): void {
    this.node.reject(reason);
    if (this.isInRun) this.node.observe('tunnel-refused', { reason });
  }

  /** Erases the content of these records at the end of the step. */
  forget(records: readonly TunnelRecord[]): void {
    for (const record of records) if (record.type === 'data') this.#erased.push(record.handle);
  }

  erase(handles: readonly string[]): void {
    this.#erased.push(...handles);
  }

  protected get links(): L[] {
    return Object.values(this.state.links);
  }

  linkOf(peer: NodeId, number: number): L | undefined {
    return this.links.find((link) => link.number === number && link.peer === peer);
  }

  protected putLink(link: L): void {
    this.state.links = { ...this.state.links, [link.id]: link };
  }

  protected tell(link: number, record: TunnelRecord): void {
    if (!this.#records.has(link)) this.#records.set(link, []);
    this.#records.get(link)!.push(record);
  }

  protected wakeBy(at: Micros): void {
    if (this.state.wakeAt !== null && this.state.wakeAt <= at) return;
    this.state.wakeAt = at;
    this.node.after(Math.max(0, at - this.now), 'wake');
  }

  /** `farewell` is what the route is told; null if the route has closed the link itself. */
  close(id: number, reason: string, farewell: 'Close' | 'Refused' | null = 'Close'): void {
    const link = this.state.links[id];
    if (link === undefined) return;
    this.state.links = omitKey(this.state.links, String(id));
    if (farewell !== null) this.node.send(link.peer, farewell, { link: link.number });
    this.node.vault({ what: 'erase', about: id }, dropLink.call({ link: id }));
    const session = this.session(link.session);
    if (session?.state.link === id) session.state.link = null;
    if (session?.state.copyLink === id) session.state.copyLink = null;
    this.linkClosed(link, reason);
  }

  /** Closes a link on which something was wrong, and counts it. */
  protected expel(id: number, reason: string, farewell: 'Close' | 'Refused' = 'Close'): void {
    this.refuse(reason);
    this.close(id, reason, farewell);
  }

  closedByRoute(peer: NodeId, number: number, reason: string): void {
    const link = this.linkOf(peer, number);
    if (link !== undefined) this.close(link.id, reason, null);
  }

  routeDown(peer: NodeId, reason: string): void {
    for (const link of this.links) if (link.peer === peer) this.close(link.id, reason, null);
  }

  /** Bytes for a link that is closed were under way when it closed, and are dropped. */
  received(peer: NodeId, number: number, chunks: readonly Uint8Array[]): void {
    const link = this.linkOf(peer, number);
    if (link === undefined) return;
    this.carried(
      link,
      chunks.reduce((sum, { length }) => sum + length, 0),
    );
    this.node.vault(
      { what: 'exchange', about: link.id },
      receiveBytes.call({ link: link.id, nowUs: this.now, chunks }),
    );
  }

  vaultDone(ticket: Ticket, result: Value): void {
    if (ticket.what === 'keys') {
      this.state.hasKeys = true;
      if (ticket.operation !== null) this.node.answer(ticket.operation, null);
      return this.keysInstalled();
    }
    if (ticket.what === 'carrying') {
      changeCargo(this, newCargo(result === true));
      return this.vaultDone({ what: 'keys', operation: null }, null);
    }
    if (ticket.what === 'piece') {
      changeCargo(this, { writer: ticket.operation });
      return this.dispatch({ to: ticket.to, handle: ticket.handle, bytes: result as number });
    }
    if (ticket.what === 'digests') return this.workload?.digested(ticket, result as readonly string[]);
    if (ticket.what === 'exchange') return this.#exchanged(ticket.about, result as Exchange);
    const link = this.state.links[ticket.about];
    if (link !== undefined && (ticket.what === 'ticket' || ticket.what === 'admit')) this.ticketDone(link, result);
  }

  vaultRefused(ticket: Ticket, reason: string): void {
    if ('operation' in ticket && ticket.operation !== null) return this.node.decline(ticket.operation, reason);
    if (!('about' in ticket)) return this.refuse(reason);
    if (ticket.what === 'keep') return this.endSession(ticket.about, reason);
    if (ticket.about in this.state.links) {
      this.expel(ticket.about, reason, ticket.what === 'admit' ? 'Refused' : 'Close');
    }
  }

  #exchanged(id: number, { output, peerKey, peerWindowBytes, records, failure }: Exchange): void {
    const link = this.state.links[id];
    if (link === undefined) return this.forget(records);
    for (const chunks of output) this.node.send(link.peer, 'Bytes', { link: link.number, chunks });
    this.carried(
      link,
      output.flat().reduce((sum, { length }) => sum + length, 0),
    );
    if (peerWindowBytes !== undefined) this.putLink({ ...this.state.links[id]!, peerWindowBytes });
    if (peerKey !== null) this.handshakeDone(this.state.links[id]!, peerKey);
    const flows = new Set<number>();
    for (const record of records) {
      const breach = id in this.state.links ? this.#take(this.state.links[id]!, record) : this.forget([record]);
      if (breach !== undefined) this.expel(id, breach);
      if ('flow' in record) flows.add(record.flow);
    }
    const key = this.state.links[id]?.session ?? link.session;
    const session = flows.size === 0 ? undefined : this.session(key);
    session?.answerReads(flows);
    if (session?.state.isRedundant === true) this.#acknowledgeOnLink(id, session, records);
    else if (this.cargo === undefined) {
      if (session !== undefined) this.tell(id, { type: 'ack', next: session.state.expected });
    } else this.#receipt(id, key, unreceiptedMax(this.options, link.peerWindowBytes));
    if (failure === 'closedByPeer') this.close(id, failure);
    else if (failure !== null && id in this.state.links) this.expel(id, failure);
  }

  /** Each link of a redundant session acknowledges at once, because the other may be silent in that direction. */
  #acknowledgeOnLink(id: number, { state }: Session, records: readonly TunnelRecord[]): void {
    const link = this.state.links[id];
    if (link === undefined) return;

    const pieces = records.filter((record) => 'seq' in record);
    const weightReceived = pieces.reduce((sum, piece) => sum + weightOfPiece(piece), link.weightReceived ?? 0);
    this.putLink({ ...link, weightReceived });
    if (state.unreceipted !== undefined) state.unreceipted = 0;
    this.tell(id, { type: 'ack', next: state.expected, arrived: weightReceived });
  }

  /** Acknowledges on a link what a carrier's session has received, if that weighs at least `weightMin`. */
  #receipt(link: number, key: number | null, weightMin: number): void {
    if (key === null || !(key in this.state.sessions) || (this.peek(key).unreceipted ?? 0) < weightMin) return;
    const { state } = this.session(key)!;
    state.unreceipted = 0;
    this.tell(link, { type: 'ack', next: state.expected });
  }

  /** Returns the rule that the peer has broken, if any. */
  #take(link: L, record: TunnelRecord): string | undefined {
    const session = this.session(link.session);
    if (session !== undefined && 'seq' in record) return session.take(record, this.side === 'server');
    if (session !== undefined && record.type === 'ack') {
      if ((record.arrived ?? 0) > (link.weightSent ?? 0)) return 'badAcknowledgement';
      if (record.arrived !== undefined) this.putLink({ ...link, weightArrived: record.arrived });
      return session.acknowledge(record.next);
    }
    this.forget([record]);
    return this.control(link, record) ? undefined : 'unexpectedRecord';
  }

  #sendDuePieces({ outbox, isRedundant }: SessionState, link: L, flightMax: number | undefined): void {
    const { weightSent = 0, weightArrived = 0 } = link;
    const due = duePieces(outbox, link.sent, flightMax);
    const pieces = isRedundant === true ? piecesThatFit(due, weightSent - weightArrived, flightMax) : due;
    if (pieces.length === 0) return;

    for (const piece of pieces) this.tell(link.id, piece);
    const weight = pieces.reduce((sum, piece) => sum + weightOfPiece(piece), weightSent);
    this.putLink({ ...link, sent: pieces.at(-1)!.seq + 1, ...(isRedundant && { weightSent: weight }) });
  }

  /** Ends the step, and returns the new state. */
  commit(): State {
    const isCarrier = this.cargo !== undefined;
    if (!isCarrier) {
      for (const { state } of this.#sessions.values()) {
        if (state.outbox.weight > outboxWeightMax(this.options)) this.endSession(state.key, 'bufferOverflow');
      }
    }
    this.settle();
    this.workload?.proceed();
    if (isCarrier) settleCargo(this);
    const flightMax = isCarrier ? carriedFlightMax(this.options) : undefined;
    for (const { state } of this.#sessions.values()) {
      for (const id of linksInUse(state)) {
        const link = this.state.links[id];
        if (link !== undefined) this.#sendDuePieces(state, link, flightMax);
      }
    }
    const written = [...this.#records].filter(([link]) => link in this.state.links);
    if (isCarrier) {
      for (const [link] of written) {
        const { session } = this.state.links[link]!;
        if (session !== null && this.peek(session).link === link) this.#receipt(link, session, 1);
      }
    }
    for (const { state } of this.#sessions.values()) {
      this.state.sessions = { ...this.state.sessions, [state.key]: state };
    }
    const erased = isCarrier ? this.#spentWith(written.length > 0) : this.#erased;
    const erasures = erased.length === 0 ? [] : [forgetEntries.call({ handles: erased })];
    for (const [link, records] of written) {
      const beside = isCarrier && link === written.at(-1)![0] ? erasures.splice(0) : [];
      const call = sendRecords.call({ link, nowUs: this.now, records });
      this.node.vault({ what: 'exchange', about: link }, call, ...beside);
    }
    if (erasures.length > 0) this.node.vault({ what: 'erase', about: 0 }, ...erasures);
    return this.state;
  }

  /** What a carrier erases now. Each command to the vault costs a step, so a few entries wait for the next one. */
  #spentWith(isWriting: boolean): readonly string[] {
    const spent = [...this.cargo!.spent, ...this.#erased];
    const isDue = isWriting || spent.length >= spentMax;
    if (spent.length > 0) changeCargo(this, { spent: isDue ? [] : spent });
    return isDue ? spent : [];
  }
}
