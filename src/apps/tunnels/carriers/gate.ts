/**
 * Admission control for the listeners of all carriers. It limits connections and sessions, in total and for each source
 * network.
 */
import { mostCrowded } from '../../../kernel/network/crowding.ts';
import { TokenBuckets } from '../../../kernel/network/token-bucket.ts';
import { isLoopback } from '../../../live/node/control/loopback.ts';
import { sourcePrefix } from '../../../protocols/tunnels/htx/admission.ts';
import {
  CarrierFailure,
  ticketBytesMax,
  type Certificate,
  type Limited,
  type ListenOptions,
  type Refusal,
} from './carrier.ts';
import { Pipe, type Wire } from './pipe.ts';

/** The /24 or /56 of an address; nothing for loopback, which all processes of a machine and its reverse proxy share. */
function limitedNetworkOf(address: string): string | undefined {
  return isLoopback(address.replace(/^::ffff:/u, '')) ? undefined : sourcePrefix(address);
}

const servedMax = 4_096;

/** Places that are limited in all and for each network. */
class Places {
  readonly #countByNetwork = new Map<string | undefined, number>();
  readonly #max: number;
  readonly #perNetworkMax: number;
  #taken = 0;

  constructor(max: number, perNetworkMax: number) {
    this.#max = max;
    this.#perNetworkMax = perNetworkMax;
  }

  get isFull(): boolean {
    return this.#taken >= this.#max;
  }

  take(network: string | undefined): boolean {
    const networkCount = this.#countByNetwork.get(network) ?? 0;
    if (this.isFull || (network !== undefined && networkCount >= this.#perNetworkMax)) return false;
    this.#taken += 1;
    this.#countByNetwork.set(network, networkCount + 1);
    return true;
  }

  release(network: string | undefined): void {
    this.#taken -= 1;
    const left = this.#countByNetwork.get(network)! - 1;
    if (left === 0) this.#countByNetwork.delete(network);
    else this.#countByNetwork.set(network, left);
  }
}

/** A bound socket of any carrier. */
export interface Bound {
  readonly port: number;
  /** Replaces the certificate. Only the carriers that use TLS have this method. */
  renew?(certificate: Certificate): void;
  close(): Promise<void>;
}

/** A connection that is dropped when it neither asks for anything nor carries a pipe. */
export interface Connection {
  readonly remoteAddress: string;
  /** The head of a request has arrived. */
  asked(): void;
  /** Keeps the connection until the result is called. */
  hold(): () => void;
  closed(): void;
}

/** Makes the pipe of an admitted ticket and hands it to the listener's owner. Must be called exactly once. */
export type Entry = (wire: Wire) => Pipe;

export class Gate {
  readonly options: Limited<ListenOptions>;
  readonly #sessions: Places;
  readonly #connections: Places;
  readonly #attempts: TokenBuckets;
  /** How to end each open pipe and connection. */
  readonly #drops = new Set<() => void>();
  /** Connections that carry no pipe, with their networks; the one that has waited longest comes first. */
  readonly #idle = new Map<() => void, string>();
  /** The latest networks that have shown a valid ticket. Their connections are the last to make room. */
  readonly #served = new Set<string>();
  #isClosed = false;

  constructor(options: Limited<ListenOptions>) {
    const { limits } = options;
    this.options = options;
    this.#sessions = new Places(limits.sessionsMax, limits.sessionsOfNetworkMax);
    this.#connections = new Places(limits.connectionsMax, limits.connectionsOfNetworkMax);
    this.#attempts = new TokenBuckets(limits.attemptsOfNetwork, () => performance.now());
  }

  refuse(reason: Refusal): undefined {
    this.options.refused?.(reason);
    return undefined;
  }

  /** Admits a connection, or drops it. */
  connect(remoteAddress: string, drop: () => void): Connection | undefined {
    const network = limitedNetworkOf(remoteAddress);
    if (this.#connections.isFull) this.#evict(sourcePrefix(remoteAddress));
    if (!this.#connections.take(network)) {
      drop();
      return this.refuse('too-many-connections');
    }
    let holds = 0;
    let deadline: NodeJS.Timeout | undefined;
    const closed = (): void => {
      clearTimeout(deadline);
      this.#idle.delete(evict);
      if (this.#drops.delete(drop)) this.#connections.release(network);
    };
    const evict = (): void => {
      closed();
      drop();
    };
    const allow = (ms: number, reason: Refusal): void => {
      clearTimeout(deadline);
      if (holds > 0 || !this.#drops.has(drop)) return;
      this.#idle.set(evict, sourcePrefix(remoteAddress));
      deadline = setTimeout(() => {
        this.refuse(reason);
        drop();
      }, ms).unref();
    };
    const asked = (): void => allow(this.options.limits.idleMs, 'idle');
    this.#drops.add(drop);
    allow(this.options.limits.openMs, 'too-slow');
    return {
      remoteAddress,
      asked,
      hold: () => {
        holds += 1;
        this.#idle.delete(evict);
        clearTimeout(deadline);
        return () => {
          holds -= 1;
          asked();
        };
      },
      closed,
    };
  }

  /** Frees a place for a caller, unless its own network is the most crowded one. */
  #evict(prefix: string): void {
    const [evict, network] =
      mostCrowded(
        [...this.#idle],
        ([, one]) => one,
        ([, one]) => this.#served.has(one),
      ) ?? [];
    if (evict === undefined || network === prefix) return;
    evict();
    this.refuse('too-many-connections');
  }

  /** Asks the listener's owner about a ticket, unless a limit refuses it first. */
  async judge(ticket: Uint8Array | undefined, remoteAddress: string): Promise<Entry | undefined> {
    if (ticket === undefined) return this.refuse('no-ticket');
    if (ticket.length === 0 || ticket.length > ticketBytesMax) return this.refuse('bad-ticket');
    const network = limitedNetworkOf(remoteAddress);
    if (network !== undefined && !this.#attempts.take(network)) return this.refuse('too-many-attempts');
    if (!this.#sessions.take(network)) return this.refuse('too-many-sessions');
    // An owner that fails must look like one that refuses, or a prober could tell the server by it.
    const admission = await this.options.admit(ticket, remoteAddress).catch(() => undefined);
    if (admission === undefined) {
      this.#sessions.release(network);
      return this.refuse('bad-ticket');
    }
    this.#served.delete(sourcePrefix(remoteAddress));
    this.#served.add(sourcePrefix(remoteAddress));
    if (this.#served.size > servedMax) this.#served.delete(this.#served.values().next().value!);
    return (wire) => {
      const pipe = new Pipe(wire, this.options.limits.idleMs, this.options.shaper?.(ticket));
      const drop = (): void => void pipe.destroy();
      this.#drops.add(drop);
      pipe.once('close', () => {
        this.#drops.delete(drop);
        this.#sessions.release(network);
        const reason = pipe.errored instanceof CarrierFailure ? pipe.errored.reason : undefined;
        if (reason === 'idle' || reason === 'malformed') this.refuse(reason);
      });
      admission(pipe);
      if (this.#isClosed) drop();
      return pipe;
    };
  }

  close(): void {
    this.#isClosed = true;
    for (const drop of this.#drops) drop();
  }
}
