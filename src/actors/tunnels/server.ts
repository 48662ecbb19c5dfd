/**
 * The role `tunnel-server`. It admits links by their tickets, and keeps one session for each client key, so no client
 * can name another's. It sends on the link that the client tells it to use, or on two if the session is redundant.
 *
 * In a network with invitations, the host also verifies the tickets of invited and of removed clients. They reach only
 * the server's own machine, where the registrar is.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { role } from '../../authoring/actors/handlers/role.ts';
import type { Value } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import type { Micros } from '../../kernel/time.ts';
import {
  admitLink,
  admitSigned,
  beginCarrying,
  installKeys,
  scenarioKeys,
  tunnelActs,
  type Admission,
} from '../../protocols/tunnels/tunnel/acts.ts';
import { clientsMax, hasPlace } from '../../protocols/tunnels/tunnel/carrying.ts';
import type { ServerStatus } from '../../protocols/tunnels/tunnel/operations.ts';
import { longestOpeningUs } from '../../protocols/tunnels/tunnel/options.ts';
import type { Parcel, TunnelRecord } from '../../protocols/tunnels/tunnel/records.ts';
import { isMarkedAsRedundant, markAsRedundant } from '../../protocols/tunnels/tunnel/redundancy.ts';
import { dropParcel, operateCargo, tunnelCarrier } from './cargo.ts';
import { flowName, hostedOperations, operateFlow, refusalOf, type InputOf, type OperationEvent } from './operations.ts';
import { tunnelProtocol } from './protocol.ts';
import { newSession, vaultShareOf, type SessionState } from './session.ts';
import { endAtStart, hasWorkload, TunnelStep, type EndNode, type EndState, type Link, type Ticket } from './step.ts';

/**
 * Links that have no session yet, and links of one session. Beyond each limit, the link that has been silent longest is
 * closed.
 */
const strangersMax = 64;
const linksOfSessionMax = 16;

/**
 * The share of the vault that the pieces of all sessions may take. The rest is for keys, links, and the pieces of the
 * next message.
 */
const vaultShareMax = 0.75;

/** A link that an invitation's key has opened must not outlast that key for long. Its client may open another. */
const visitUsMin = 30_000_000;

type ServerLink = Link & {
  /** The client's static key, once the handshake has proved it. At a carrier, the node that signed the ticket. */
  readonly client: string | null;
  /** When it opened, or last carried bytes of a session. */
  readonly heardAt: Micros;
  /** When it is closed, if its client was no member when it opened. */
  readonly visitEndsAt?: Micros;
};

type Guest = {
  readonly session: number;
  readonly epoch: string;
  /** The link on which the session began. */
  readonly founder: number;
  /** When one of its links was last closed. */
  readonly leftAt: Micros;
};

type ServerState = EndState<ServerLink> & {
  /** By client key. */
  guests: Readonly<Record<string, Guest>>;
  /** The `tunnel-accept` that waits. */
  accepter: string | null;
};

class ServerStep extends TunnelStep<ServerLink, ServerState> {
  readonly side = 'server';
  /** A full queue drops the piece: a wait would hold up those for other clients. */
  readonly hasRoom = true;

  dispatch(parcel: Parcel, from?: number): void {
    if (from !== undefined && !this.#mayForward(from, parcel.to)) return dropParcel(this, parcel, 'notMember');
    const guest = Object.hasOwn(this.state.guests, parcel.to) ? this.state.guests[parcel.to] : undefined;
    if (guest === undefined) return dropParcel(this, parcel, 'clientAbsent');
    const weights = Object.values(this.state.guests).map(({ session }) => this.peek(session).outbox.weight);
    if (!hasPlace(this.peek(guest.session).outbox.weight, weights)) return dropParcel(this, parcel, 'clientQueueFull');
    this.session(guest.session)!.carry(parcel);
  }

  followRoster(nodes: readonly NodeId[]): void {
    const members = nodes.filter((node) => parseNodeId(node)!.role === 'tunnel-client');
    this.state.workload = { ...this.state.workload, members };
  }

  #isMember(client: NodeId): boolean {
    return this.state.workload.members?.includes(client) ?? true;
  }

  #mayForward(session: number, to: NodeId): boolean {
    const { guests, workload } = this.state;
    return this.#isMember(to) && (workload.members?.some((client) => guests[client]?.session === session) ?? true);
  }

  opened(peer: NodeId, number: number, ticket: Uint8Array): void {
    // A route that reuses a number has forgotten the former link.
    this.closedByRoute(peer, number, 'replaced');
    if (!this.state.hasKeys) return this.node.send(peer, 'Refused', { link: number });
    const id = (this.state.serial += 1);
    this.putLink({ id, peer, number, session: null, sent: 0, client: null, heardAt: this.now });
    const {
      node,
      htx,
      options: { ticketRate },
    } = this;
    const rate = { ...ticketRate, burst: Math.max(ticketRate.burst, 2 * this.#invited) };
    // A live caller is named SOURCE#NUMBER.
    const caller = { link: id, ticket, source: peer.split('#')[0]!, rate, htx, wallUs: node.now(), nowUs: this.now };
    const call = node.isCarrying ? admitSigned.call({ ...caller, server: node.self }) : admitLink.call(caller);
    node.vault({ what: 'admit', about: id }, call);
  }

  operate(event: OperationEvent): void {
    if (operateCargo(this, event)) return;
    const { id, name, input } = event;
    const refusal = refusalOf(this, event, 'tunnel-serve');
    if (refusal !== undefined) return this.node.decline(id, refusal);
    if (name === 'tunnel-serve') {
      return this.node.vault({ what: 'keys', operation: id }, installKeys.call(input as InputOf<typeof name>));
    }
    if (name === 'tunnel-status') return this.answer(id, this.#status());
    if (name !== 'tunnel-accept') return operateFlow(this, event);
    if (this.state.accepter === null) this.state.accepter = id;
    else this.decline(id, 'busy');
  }

  /** Closes what has been silent for too long. */
  sweep(): void {
    const { forgetAfter } = this.options;
    const openingUs = longestOpeningUs(this.options);
    this.state.wakeAt = null;
    for (const { id, session, heardAt, visitEndsAt = Infinity } of this.links) {
      if (session === null && this.now - heardAt >= openingUs) this.expel(id, 'slowHandshake');
      else if (this.now - heardAt >= forgetAfter) this.close(id, 'silence');
      else if (this.now >= visitEndsAt) this.close(id, 'visitOver');
    }
    for (const [, { session, leftAt }] of this.#guests) {
      if (this.now - leftAt >= forgetAfter && !this.links.some((link) => link.session === session)) {
        this.endSession(session, 'abandoned');
      }
    }
  }

  override endSession(key: number, reason: string): void {
    for (const [client, { session }] of this.#guests) {
      if (session === key) this.state.guests = omitKey(this.state.guests, client);
    }
    super.endSession(key, reason);
  }

  protected keysInstalled(): void {
    this.node.observe('tunnel-server-started');
  }

  protected carried(link: ServerLink): void {
    if (link.session !== null) this.putLink({ ...link, heardAt: this.now });
  }

  protected ticketDone(link: ServerLink, result: Value): void {
    const admission = result as Admission;
    if ('refusal' in admission) return this.expel(link.id, admission.refusal, 'Refused');
    if (this.isInRun) this.node.observe('tunnel-ticket-admitted', { ticket: admission.ticket });
    this.node.send(link.peer, 'Opened', { link: link.number });
    if ('answer' in admission) {
      const { client } = admission;
      const visitEndsAt = this.now + Math.max(visitUsMin, 2 * longestOpeningUs(this.options));
      this.putLink({ ...link, client, ...(!this.#isMember(client) && { visitEndsAt }) });
      this.node.send(link.peer, 'Bytes', { link: link.number, chunks: [admission.answer] });
    }
    this.#trim(null, strangersMax + 2 * this.#invited);
  }

  protected handshakeDone(link: ServerLink, key: string): void {
    this.putLink({ ...link, client: link.client ?? key });
  }

  protected control(link: ServerLink, record: TunnelRecord): boolean {
    const session = this.session(link.session);
    if (session === undefined) {
      if (record.type === 'hello') this.#greet(link, record.session);
      return record.type === 'hello';
    }
    if (record.type === 'use') this.#use(session.state, link.id, record.turn);
    return record.type === 'use';
  }

  /** The first link of a new turn replaces all former ones. The second link of that turn carries the copies. */
  #use(session: SessionState, link: number, turn: number): void {
    if (turn > session.turn) {
      session.turn = turn;
      session.link = link;
      if (session.isRedundant === true) session.copyLink = null;
    } else if (session.isRedundant === true && turn === session.turn && link !== session.link) {
      session.copyLink = link;
    } else return;
    this.tell(link, { type: 'ack', next: session.expected });
  }

  protected linkClosed({ client, session }: ServerLink): void {
    const guest = client === null ? undefined : this.state.guests[client];
    if (guest?.session === session) {
      this.state.guests = { ...this.state.guests, [client!]: { ...guest, leftAt: this.now } };
    }
  }

  protected settle(): void {
    // A carrier has no flows, and `dispatch` bounds its queues.
    if (!this.node.isCarrying) this.#makeRoom();
    const guests = this.#guests;
    if (guests.length > 0 || this.links.length > 0) {
      this.wakeBy(this.now + Math.min(this.options.giveUpAfter, this.options.forgetAfter));
    }
    for (const [client, { session: key }] of guests) {
      while ((this.state.accepter !== null || this.workload !== undefined) && this.peek(key).unaccepted.length > 0) {
        const session = this.session(key)!;
        const [flow, ...others] = session.state.unaccepted;
        session.state.unaccepted = others;
        if (this.workload === undefined) this.answer(this.state.accepter!, { flow: flowName(key, flow!), client });
        else this.workload.adopt(session, flow!);
        this.state.accepter = null;
      }
    }
  }

  /** Ends the sessions that hold most before the vault is full, because a full vault would end any session. */
  #makeRoom(): void {
    const holders = this.#guests.map(([, { session }]) => ({ session, share: vaultShareOf(this.peek(session)) }));
    let taken = holders.reduce((sum, { share }) => sum + share, 0);
    for (const { session, share } of holders.sort((a, b) => b.share - a.share)) {
      if (taken <= vaultShareMax) return;
      this.endSession(session, 'bufferOverflow');
      taken -= share;
    }
  }

  /** The clients that a carrier must have room for, also if all come at once. */
  get #invited(): number {
    if (!this.node.isCarrying) return 0;
    const { members } = this.state.workload;
    return members === undefined ? (this.node.known['tunnel-client']?.length ?? 0) : clientsMax;
  }

  get #guests(): [string, Guest][] {
    return Object.entries(this.state.guests).sort(([, a], [, b]) => a.session - b.session);
  }

  #greet(link: ServerLink, name: string): void {
    const client = link.client!;
    const former = this.state.guests[client];
    if (former !== undefined && this.peek(former.session).name !== name) {
      // A late greeting of a client's earlier start must not end the session of its latest.
      if (link.id < former.founder) return this.expel(link.id, 'staleSession');
      this.endSession(former.session, 'clientBeganAgain');
    }
    if (!(client in this.state.guests)) {
      const sessionsMax = Math.max(this.options.sessionsMax, this.#invited);
      if (this.#guests.length >= sessionsMax) return this.expel(link.id, 'tooManySessions');
      const session = (this.state.serial += 1);
      const isRedundant = isMarkedAsRedundant(name);
      const begun = { ...newSession(session, name), ...(isRedundant && { isRedundant }) };
      const epoch = isRedundant ? markAsRedundant(this.freshName()) : this.freshName();
      this.state.sessions = { ...this.state.sessions, [session]: begun };
      this.state.guests = {
        ...this.state.guests,
        [client]: { session, epoch, founder: link.id, leftAt: this.now },
      };
    }
    const { session, epoch } = this.state.guests[client]!;
    this.putLink({ ...link, session, heardAt: this.now });
    this.tell(link.id, { type: 'welcome', epoch });
    this.#trim(session, linksOfSessionMax);
  }

  #trim(session: number | null, most: number): void {
    const links = this.links.filter((link) => link.session === session).sort((a, b) => a.heardAt - b.heardAt);
    if (links.length <= most) return;
    if (session === null) this.refuse('tooManyHandshakes');
    this.close(links[0]!.id, 'tooManyLinks');
  }

  #status(): ServerStatus {
    const sessions = this.#guests.map(([client, { session }]) => {
      const { flows, outbox } = this.peek(session);
      return { client, flows: Object.keys(flows).length, unacknowledgedBytes: outbox.weight };
    });
    return { links: this.links.length, sessions };
  }
}

function stepOf(node: EndNode<ServerState>, work: (step: ServerStep) => void): void {
  const step = new ServerStep(node, node.state);
  work(step);
  node.set(step.commit());
}

const atStart: ServerState = { ...endAtStart, guests: {}, accepter: null };

const serverRole = role('tunnel-server', {
  immutable: true,
  about: 'The end of tunnels that admits clients, and follows their sessions from route to route.',
  protocol: tunnelProtocol,
  knows: ['tunnel-client'],
  acts: tunnelActs,
  ticks: true,
  state: atStart,
  start(node) {
    if (node.isCarrying) node.vault({ what: 'carrying' }, beginCarrying.call({}));
    if (!hasWorkload(node)) return;
    const cast = { self: node.self, server: node.self, clients: node.known['tunnel-client'] };
    node.vault({ what: 'keys', operation: null }, scenarioKeys.call(cast));
    node.every(node.options.workload.every, 'tick');
  },
  timers: {
    wake: (node) => stepOf(node, (step) => step.sweep()),
    tick: (node) => stepOf(node, (step) => step.workload?.tick()),
  },
  on: {
    Open: ({ link, ticket }, node) => stepOf(node, (step) => step.opened(node.from, link, ticket)),
    Bytes: ({ link, chunks }, node) => stepOf(node, (step) => step.received(node.from, link, chunks)),
    Close: ({ link }, node) => stepOf(node, (step) => step.closedByRoute(node.from, link, 'closedByRoute')),
    linkDown: ({ peer }, node) => stepOf(node, (step) => step.routeDown(peer, 'linkDown')),
    sendRefused: ({ to }, node) => stepOf(node, (step) => step.routeDown(to, 'sendRefused')),
    rosterChanged: ({ nodes }, node) => stepOf(node, (step) => step.followRoster(nodes)),
    vaultDone: ({ ticket, results }, node) => stepOf(node, (step) => step.vaultDone(ticket as Ticket, results[0]!)),
    vaultRefused: ({ ticket, reason }, node) => stepOf(node, (step) => step.vaultRefused(ticket as Ticket, reason)),
    operation: (event, node) => stepOf(node, (step) => step.operate(event)),
  },
});

export const tunnelServer: RoleDefinition = {
  ...serverRole,
  hostedOperations,
  carrier: tunnelCarrier,
  recovery: asItWas,
  followsOnlySignedRoster: true,
};
