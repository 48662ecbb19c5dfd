/**
 * Finds out whether others can dial this node, which it cannot know by itself because of routers and
 * firewalls.
 *
 * An incoming connection without a relay proves it. Where there is none for a while, the node asks a few
 * peers to dial the addresses that it announces, as AutoNAT does
 * (https://github.com/libp2p/specs/blob/master/autonat/autonat-v2.md). Only admitted peers may ask, and
 * only for themselves: the node at an address has to prove the asker's key, so that the answer reveals
 * nothing about other services there.
 *
 * AutoNAT itself cannot tell that an `announce` address is wrong. It excludes private addresses, needs peers in eight
 * different networks for a negative result, and never tests announced addresses (libp2p 3.5.2, autonat-v2 2.0.15).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { Value } from '../../../kernel/codec.ts';
import { TokenBuckets, type MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import { backOff } from '../../../kernel/time.ts';
import { isTcpAddress } from '../address-form.ts';
import { hostOf } from './connection-gater.ts';
import { dialAgain, directOnes } from './dial-back.ts';
import type { TransportLimits } from './options.ts';
import { ask } from './questions.ts';
import type { SharedPorts } from './shared-ports.ts';

export const reachStreamName = '/orrery/reach/1';

/** Maximum number of addresses in one request, and their maximum length. */
const addressesMax = 8;
const addressLengthMax = 256;

/** Number of peers that are asked at once: one of them may itself be unreachable. */
const askedMax = 3;

/**
 * Rate of dials that one peer may request. It is low because a dishonest peer could make this node flood
 * other machines.
 */
const trialsOfPeer = { perSecond: 0.2, burst: 10 };

/** The longest pause between requests. A timer of more than 24 days would fire at once. */
const pauseMsMax = 3_600_000;

/** Called when it becomes known whether peers can dial this node, and at each change. */
export type HearReach = (isReached: boolean, addresses: readonly string[]) => void;

export interface ReachParts {
  readonly node: Libp2p;
  readonly limits: TransportLimits;
  /** Aborts when this node has ended. */
  readonly over: AbortSignal;
  readonly now: MonotonicClock;
  readonly ports: SharedPorts | undefined;
  /** A node behind a proxy neither asks for such dials nor makes them. */
  readonly hasProxy: boolean;
  readonly hear: HearReach | undefined;
}

export class Reach {
  readonly #parts: ReachParts;
  /** Peers that this node has asked to dial it, and peers that it dials at their request, by peer id. */
  readonly #trials = new Set<string>();
  readonly #rates: TokenBuckets;
  #isReached: boolean | undefined;

  constructor(parts: ReachParts) {
    this.#parts = parts;
    this.#rates = new TokenBuckets(trialsOfPeer, parts.now);
  }

  /** Whether a connection is only a test of reachability; such a connection belongs to no link. */
  isTrial({ remotePeer, direct }: Connection): boolean {
    return direct && this.#trials.has(remotePeer.toString());
  }

  /** Handles a new connection. */
  opened(connection: Connection): void {
    const { direct, direction } = connection;
    // With hole punching both ends have dialed, so that connection proves nothing.
    if (direct && direction === 'inbound' && this.#parts.ports?.isPunched(connection) !== true) this.#know(true);
  }

  #know(isReached: boolean): void {
    if (this.#isReached === isReached) return;
    this.#isReached = isReached;
    this.#parts.hear?.(isReached, this.#announced());
  }

  #announced(): string[] {
    return directOnes(this.#parts.node.getMultiaddrs()).map(String).slice(0, addressesMax);
  }

  /** Asks at growing intervals until a peer has dialed this node. */
  async watch(): Promise<void> {
    const { node, limits, over, hear, hasProxy } = this.#parts;
    if (hear === undefined || hasProxy) return;
    for (let retries = 0; ; retries += 1) {
      const waitMs = Math.min(backOff(limits.reachPatienceMs, retries), pauseMsMax);
      await sleep(waitMs, undefined, { signal: over, ref: false }).catch(() => {});
      if (over.aborted || this.#isReached === true) return;
      const peers = node.getPeers().slice(0, askedMax);
      if (this.#announced().length === 0 || peers.length === 0) continue;
      const answers = await Promise.all(peers.map((peer) => this.#isReachedBy(peer)));
      if (answers.includes(true)) this.#know(true);
      else if (answers.includes(false)) this.#know(false);
    }
  }

  /** Asks a peer to dial this node and returns whether it succeeded; undefined if the peer gives no result. */
  async #isReachedBy(peer: PeerId): Promise<boolean | undefined> {
    const { node, limits } = this.#parts;
    const [connection] = node.getConnections(peer);
    if (connection === undefined) return undefined;
    this.#trials.add(peer.toString());
    try {
      const answer = await ask(
        connection,
        reachStreamName,
        this.#announced(),
        AbortSignal.timeout(limits.questionTimeoutMs),
      );
      return typeof answer === 'boolean' ? answer : undefined;
    } catch {
      return undefined;
    } finally {
      this.#trials.delete(peer.toString());
    }
  }

  /** A stranger is dialed only at the IP address from which it asks. */
  async replyToStranger(question: Value | undefined, connection: Connection): Promise<boolean | null> {
    const named = addressesIn(question).map(String);
    if (!connection.direct || named.some((address) => hostOf(address) === undefined)) return null;
    const own = named.filter((address) => hostOf(address) === hostOf(connection.remoteAddr.toString()));
    return own.length > 0 && this.reply(own, connection.remotePeer);
  }

  /** Dials a peer at its request, at the addresses that it names. Null means that this node did not try. */
  async reply(question: Value | undefined, asker: PeerId): Promise<boolean | null> {
    const { node, limits } = this.#parts;
    const name = asker.toString();
    const addresses = addressesIn(question);
    if (this.#parts.hasProxy || addresses.length === 0 || this.#trials.has(name) || !this.#rates.take(name)) {
      return null;
    }
    this.#trials.add(name);
    try {
      // The asker waits twice as long for the answer.
      const connection = await dialAgain(node, asker, addresses, AbortSignal.timeout(limits.questionTimeoutMs / 2));
      await connection.close();
      return true;
    } catch {
      return false;
    } finally {
      this.#trials.delete(name);
    }
  }
}

function addressesIn(question: Value | undefined): readonly Multiaddr[] {
  if (!Array.isArray(question) || question.length > addressesMax) return [];
  try {
    const texts = (question as readonly Value[]).filter(
      (text) => typeof text === 'string' && text.length <= addressLengthMax,
    ) as string[];
    return directOnes(texts.filter(isTcpAddress).map((text) => multiaddr(text)));
  } catch {
    return []; // One of them is not a valid address.
  }
}
