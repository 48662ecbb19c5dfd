/** Limits and timed bans for the network addresses that call a node, in bounded memory. */
import { TokenBucket, type MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import { isLoopback } from '../control/loopback.ts';
import type { WebSocketLimits } from './options.ts';

export const callersMax = 4_096;

export class Caller {
  readonly address: string;
  readonly messages: TokenBucket;
  /** Whether the role has ever answered this address. Its connections are then the last to make room. */
  wasAnswered = false;
  readonly #connections: TokenBucket;
  readonly #offences: TokenBucket;
  readonly #limits: WebSocketLimits;
  readonly #now: MonotonicClock;
  #open = 0;
  #bannedUntil = -Infinity;

  constructor(address: string, limits: WebSocketLimits, now: MonotonicClock) {
    this.address = address;
    this.messages = new TokenBucket(limits.messagesOfAddress, now);
    this.#connections = new TokenBucket(limits.connectionsOfAddress, now);
    this.#offences = new TokenBucket(limits.offencesOfAddress, now);
    this.#limits = limits;
    this.#now = now;
  }

  get isConnected(): boolean {
    return this.#open > 0;
  }

  /**
   * Admits one more connection, or says why not. The nodes of one machine share loopback, so it has no cap of its own.
   */
  enter(): 'banned' | 'flood' | undefined {
    if (this.#now() < this.#bannedUntil) return 'banned';
    if (!this.#connections.take()) {
      this.offended();
      return 'flood';
    }
    if (this.#open >= this.#limits.connectionsOfAddressMax && !isLoopback(this.address)) return 'flood';
    this.#open += 1;
    return undefined;
  }

  leave(): void {
    this.#open -= 1;
  }

  offended(): void {
    if (!this.#offences.take()) this.#bannedUntil = this.#now() + this.#limits.banMs;
  }
}

export class Callers {
  /** The least recent caller comes first. */
  readonly #known = new Map<string, Caller>();
  readonly #limits: WebSocketLimits;
  readonly #now: MonotonicClock;

  constructor(limits: WebSocketLimits, now: MonotonicClock) {
    this.#limits = limits;
    this.#now = now;
  }

  of(address: string): Caller {
    const caller = this.#known.get(address) ?? new Caller(address, this.#limits, this.#now);
    this.#known.delete(address);
    for (const other of this.#known.values()) {
      if (this.#known.size < callersMax) break;
      if (!other.isConnected) this.#known.delete(other.address);
    }
    this.#known.set(address, caller);
    return caller;
  }
}
