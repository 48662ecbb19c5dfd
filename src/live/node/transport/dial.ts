/**
 * Connects to a peer within the time limit of a link, or gives the reason for the failure in the simulator's
 * terms.
 *
 * A peer whose address is unknown, or that a partition separates, is tried again until the time limit: for
 * the sender, both are a network that does not answer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Libp2p } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import { backOff } from '../../../kernel/time.ts';
import { ProxyFailed } from '../proxy/proxy-dialer.ts';
import { Overtaken } from './connection-gater.ts';
import type { Directory } from './directory.ts';
import type { TransportLimits } from './options.ts';
import type { KnownPeer } from './roster.ts';
import type { MayTalk } from './transport.ts';
import type { Turns } from './turns.ts';

export interface DialParts {
  readonly node: Libp2p;
  readonly directory: Directory;
  readonly limits: TransportLimits;
  readonly mayTalk: MayTalk;
  readonly hasProxy: boolean;
  /** Turns the known addresses of the peer into those that are dialed. */
  readonly resolve?: (addresses: readonly Multiaddr[]) => Promise<Multiaddr[]>;
  /** Limits the number of concurrent dials of this node. */
  readonly turns: Turns;
  /** Aborts when this node has ended. */
  readonly over: AbortSignal;
}

export class DialFailed extends Error {
  readonly reason: string;

  constructor(reason: string, cause: unknown) {
    super(`no connection: ${reason}`, { cause });
    this.name = 'DialFailed';
    this.reason = reason;
  }
}

/**
 * Resolves without a connection when the peer has connected to this node meanwhile. Rejects with
 * `DialFailed`: the peer's port is closed (`refused`), there is no answer (`unreachable`) or none in time
 * (`timeout`).
 */
export async function dial(parts: DialParts, peer: KnownPeer, isHere: () => boolean): Promise<Connection | undefined> {
  const { limits, directory, mayTalk, turns, over } = parts;
  // Start the timeout after getting a dial slot, so that local queueing does not count against the peer.
  await turns.begin(peer.rank);
  const signal = AbortSignal.any([over, AbortSignal.timeout(limits.dialTimeoutMs)]);
  let reason = 'unreachable';
  try {
    for (let retries = 0; !signal.aborted; retries += 1) {
      if (isHere()) return undefined;
      if (mayTalk(peer.id)) {
        const known = await addressesOf(parts, peer);
        const addresses = (await parts.resolve?.(known)) ?? known;
        let hasAnswered = false;
        try {
          if (addresses.length > 0) return await attempt(parts, peer, addresses, signal, () => (hasAnswered = true));
        } catch (error) {
          reason = reasonOf(error, hasAnswered, signal.aborted);
          if (signal.aborted) break;
          // The peer may have a new address.
          if (!isOvertaken(error) && (await directory.ask(peer.peerId))) continue;
          if (reason === 'refused') throw new DialFailed(reason, error);
        }
      }
      turns.end();
      await sleep(backOff(limits.dialRetryMs, retries), undefined, { signal }).catch(() => {});
      await turns.begin(peer.rank);
    }
    throw new DialFailed(reason, signal.reason);
  } finally {
    turns.end();
  }
}

/** The addresses of a peer: from its own signed record, from the roster, or from a peer that is asked now. */
async function addressesOf({ directory }: DialParts, { peerId, addresses }: KnownPeer): Promise<Multiaddr[]> {
  const known = [...directory.addressesOf(peerId), ...addresses.map((address) => multiaddr(address))];
  if (known.length > 0) return known;
  await directory.ask(peerId);
  return [...directory.addressesOf(peerId)];
}

async function attempt(
  { node }: DialParts,
  { peerId }: KnownPeer,
  multiaddrs: Multiaddr[],
  signal: AbortSignal,
  answered: () => void,
): Promise<Connection> {
  // Replace the addresses in libp2p's peer store, which may be outdated.
  await node.peerStore.patch(peerId, { multiaddrs });
  const onProgress = ({ type }: { readonly type: string }): void => {
    if (type === 'upgrader:encrypt-outbound-connection') answered();
  };
  // Where both nodes dial at once through one relay, each of the two connections looks like the other.
  // Without `force` libp2p closes a different one at each end, so both are lost.
  return node.dial(peerId, { signal, onProgress, force: true });
}

/** The simulator's term for the failure of an attempt. */
export function reasonOf(error: unknown, hasAnswered: boolean, isLate: boolean): string {
  if (isOvertaken(error)) return 'unreachable';
  if (isLate || errorsIn(error).some(isSilence)) return hasAnswered ? 'timeout' : 'unreachable';
  // A node that answers and then closes the connection has refused it.
  return hasAnswered || errorsIn(error).some(isRefusal) ? 'refused' : 'unreachable';
}

/** Whether another connection to the same peer came first. */
export function isOvertaken(error: unknown): boolean {
  return errorsIn(error).some((one) => one instanceof Overtaken);
}

/** libp2p tries several addresses and combines their errors into one, or wraps them. */
function errorsIn(error: unknown): readonly unknown[] {
  if (error instanceof AggregateError) return error.errors.flatMap(errorsIn);
  return error instanceof Error && error.cause !== undefined ? [error, ...errorsIn(error.cause)] : [error];
}

/**
 * Whether the time limit of one address was reached. Where the peer had accepted the connection, libp2p keeps
 * only the message of that error.
 */
function isSilence(error: unknown): boolean {
  return /aborted due to timeout/u.test((error as Error).message);
}

function isRefusal(error: unknown): boolean {
  if (error instanceof ProxyFailed) return error.reason !== 'proxyTimeout';
  const { code, name } = error as { readonly code?: string; readonly name?: string };
  // The memory transport throws the second one when no node has the address.
  return code === 'ECONNREFUSED' || name === 'ConnectionFailedError';
}
