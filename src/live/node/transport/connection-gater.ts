/**
 * Decides who may connect; libp2p asks it at each step of a connection.
 *
 * Before the handshake only the address is known, so connections are limited by address; after it the key is
 * known, and a peer that is not in the roster is rejected, unless the network is open.
 */
import type { ConnectionGater, MultiaddrConnection, PeerId } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { AbuseGuard } from '../../../host/guard.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Roster } from './roster.ts';
import type { Stillness } from './stillness.ts';
import type { MayTalk, TransportEvents } from './transport.ts';

export interface GaterParts {
  readonly roster: Roster;
  readonly events: TransportEvents;
  readonly guard: AbuseGuard;
  readonly mayTalk: MayTalk;
  readonly stillness: Stillness;
  /** Decides about a key outside the roster. */
  readonly admits?: (peer: PeerId, remote: string) => boolean;
  /** Is told when a dialed node of the roster has proved its key. */
  readonly proved?: ((node: NodeId) => void) | undefined;
  /** Decides about each address of a dial. */
  readonly mayDial?: (address: Multiaddr) => boolean;
}

/** Another connection to the same peer came first, or a partition separates the peer. */
export class Overtaken extends Error {}

/** The node that answered at an address is not in the roster. */
export class StrangerAnswered extends Error {}

/** The IP address in a multiaddr. Within one process there is none. */
export const hostOf = (address: string): string | undefined => /^\/ip[46]\/([^/]+)/u.exec(address)?.[1];

export type Gater = ConnectionGater & { denyDialMultiaddr(address: Multiaddr): boolean };

/**
 * Whether an address leads through a relay that is not in the roster. libp2p would store that relay before any
 * handshake.
 */
function hasStrangeRelay(address: Multiaddr, roster: Roster): boolean {
  const relays = address.toString().matchAll(/\/p2p\/([^/]+)(?=.*\/p2p-circuit)/gu);
  return [...relays].some(([, relay]) => roster.nodeOf(relay!) === undefined);
}

export function connectionGaterOf(parts: GaterParts): Gater {
  const { roster, events, guard, mayTalk, stillness, admits, mayDial, proved } = parts;
  const dialed = new Set<string>();
  const handshakes = new Handshakes(guard, events);
  return {
    denyDialMultiaddr: (address) => hasStrangeRelay(address, roster) || mayDial?.(address) === false,
    denyOutboundEncryptedConnection: (peerId, connection) => {
      stillness.watch(connection);
      const node = roster.nodeOf(peerId);
      const isSuccessor = roster.guestOf(peerId)?.isSuccessor === true;
      if (node === undefined && (isSuccessor || admits?.(peerId, connection.remoteAddr.toString()) === true)) {
        claim(dialed, peerId, connection);
        return false;
      }
      if (node === undefined) throw new StrangerAnswered(`${peerId.toString()} is not in the roster`);
      if (!mayTalk(node) || guard.isGreylisted(node)) throw new Overtaken(`${node} is blocked`);
      claim(dialed, peerId, connection);
      proved?.(node);
      const host = hostOf(connection.remoteAddr.toString());
      if (host !== undefined) guard.locate(node, host);
      return false;
    },
    denyInboundRelayReservation: (peerId) => !roster.knows(peerId),
    denyOutboundRelayedConnection: (source) => !roster.knows(source),
    denyInboundConnection: (connection) => {
      stillness.watch(connection);
      return !handshakes.begin(connection);
    },
    denyInboundEncryptedConnection: (peerId, connection) => {
      const node = roster.nodeOf(peerId);
      const refusal = handshakes.end(connection, node);
      // A guest's handshake counts as failed, so the budgets for strangers bound those of guests too.
      const guest = roster.guestOf(peerId);
      if (guest !== undefined && guard.prove(`guest ${guest.id}`, undefined) === undefined) return false;
      if (node === undefined && admits?.(peerId, connection.remoteAddr.toString()) === true) return false;
      if (node !== undefined && !mayTalk(node)) return true;
      if (refusal !== undefined) events.turnedAway(refusal, node);
      return refusal !== undefined;
    },
  };
}

/** Connections whose peers have not yet proved a key, by their tickets at the guard. */
class Handshakes {
  readonly #guard: AbuseGuard;
  readonly #events: TransportEvents;
  readonly #tickets = new WeakMap<MultiaddrConnection, number>();
  readonly #open = new Map<number, MultiaddrConnection>();

  constructor(guard: AbuseGuard, events: TransportEvents) {
    this.#guard = guard;
    this.#events = events;
  }

  /** Whether a new connection may start a handshake. */
  begin(connection: MultiaddrConnection): boolean {
    const host = hostOf(connection.remoteAddr.toString());
    if (host === undefined) return true;
    const begun = this.#guard.begin(host);
    if (typeof begun === 'string') {
      this.#events.turnedAway(begun, undefined);
      return false;
    }
    const { ticket, evicted } = begun;
    if (evicted !== undefined) {
      this.#events.turnedAway('evicted', undefined);
      this.#open.get(evicted)?.abort(new Error('another handshake takes its place'));
    }
    this.#tickets.set(connection, ticket);
    this.#open.set(ticket, connection);
    connection.addEventListener(
      'close',
      () => {
        this.#open.delete(ticket);
        if (this.#guard.fail(ticket)) this.#events.turnedAway('handshake', undefined);
      },
      { once: true },
    );
    return true;
  }

  /** The connection has proved a key, which is that of `node` or of no node. Returns why it is refused. */
  end(connection: MultiaddrConnection, node: NodeId | undefined): string | undefined {
    const ticket = this.#tickets.get(connection);
    if (node !== undefined) return this.#guard.prove(node, ticket);
    if (ticket !== undefined) this.#guard.fail(ticket);
    return 'stranger';
  }
}

/**
 * Two dials to one peer may run at the same time when one of them knows only an address. Only one may
 * complete, because a peer that is dialed again considers the earlier connection lost.
 */
function claim(dialed: Set<string>, peerId: PeerId, connection: MultiaddrConnection): void {
  const way = `${peerId.toString()} ${connection.remoteAddr.toString().includes('/p2p-circuit') ? 'relayed' : 'direct'}`;
  if (dialed.has(way)) throw new Overtaken('there is a connection to this peer already');
  dialed.add(way);
  connection.addEventListener('close', () => dialed.delete(way), { once: true });
}
