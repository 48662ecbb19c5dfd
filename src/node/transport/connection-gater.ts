/**
 * Decides who may connect; libp2p asks it at each step of a connection.
 *
 * Before the handshake only the address is known, so connections are limited by address; after it the key is
 * known, and a peer that is not in the roster is rejected.
 */
import type { ConnectionGater, MultiaddrConnection, PeerId } from '@libp2p/interface';
import type { TransportLimits } from './options.ts';
import type { Roster } from './roster.ts';
import type { Stillness } from './stillness.ts';
import { TokenBuckets } from '../../kernel/token-bucket.ts';
import type { Clock } from '../../kernel/token-bucket.ts';
import type { MayTalk, TransportEvents } from './transport.ts';

export interface GaterParts {
  readonly roster: Roster;
  readonly events: TransportEvents;
  readonly limits: TransportLimits;
  readonly mayTalk: MayTalk;
  readonly now: Clock;
  readonly stillness: Stillness;
}

/** Another connection to the same peer came first, or a partition separates the peer. */
export class Overtaken extends Error {}

/** The node that answered at an address is not in the roster. */
export class StrangerAnswered extends Error {}

export function connectionGaterOf({ roster, events, limits, mayTalk, now, stillness }: GaterParts): ConnectionGater {
  const dialed = new Set<string>();
  const handshakes = new Handshakes(limits, events, now);
  const ofPeers = new TokenBuckets(limits.connectionsOfPeer, now);
  return {
    denyOutboundEncryptedConnection: (peerId, connection) => {
      stillness.watch(connection);
      const node = roster.nodeOf(peerId);
      if (node === undefined) throw new StrangerAnswered(`${peerId.toString()} is not in the roster`);
      if (!mayTalk(node)) throw new Overtaken(`${node} is blocked`);
      claim(dialed, peerId, connection);
      return false;
    },
    denyInboundConnection: (connection) => {
      stillness.watch(connection);
      return !handshakes.begin(connection);
    },
    denyInboundEncryptedConnection: (peerId, connection) => {
      handshakes.proven(connection);
      const node = roster.nodeOf(peerId);
      if (node !== undefined && !mayTalk(node)) return true;
      const isWelcome = node !== undefined && ofPeers.take(node);
      if (!isWelcome) events.turnedAway(node === undefined ? 'stranger' : 'flood', node);
      return !isWelcome;
    },
  };
}

/** Connections whose peers have not yet proved a key. */
class Handshakes {
  readonly #limits: TransportLimits;
  readonly #events: TransportEvents;
  readonly #rates: TokenBuckets;
  /** The number of pending handshakes per address. */
  readonly #counts = new Map<string, number>();
  readonly #open = new Map<MultiaddrConnection, string>();

  constructor(limits: TransportLimits, events: TransportEvents, now: Clock) {
    this.#limits = limits;
    this.#events = events;
    this.#rates = new TokenBuckets(limits.connectionsOfAddress, now);
  }

  /** Whether one more connection from its address may start a handshake. */
  begin(connection: MultiaddrConnection): boolean {
    // Within one process there is no network address to count by.
    const host = /^\/ip[46]\/([^/]+)/u.exec(connection.remoteAddr.toString())?.[1];
    if (host === undefined) return true;
    const count = this.#counts.get(host) ?? 0;
    if (count >= this.#limits.handshakesOfAddressMax || !this.#rates.take(host)) {
      this.#events.turnedAway('flood', undefined);
      return false;
    }
    this.#counts.set(host, count + 1);
    this.#open.set(connection, host);
    connection.addEventListener('close', () => {
      if (this.proven(connection)) this.#events.turnedAway('handshake', undefined);
    }, { once: true });
    return true;
  }

  /** Ends a handshake; false when it had ended before. */
  proven(connection: MultiaddrConnection): boolean {
    const host = this.#open.get(connection);
    if (host === undefined) return false;
    this.#open.delete(connection);
    const count = this.#counts.get(host)! - 1;
    if (count === 0) this.#counts.delete(host);
    else this.#counts.set(host, count);
    return true;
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
