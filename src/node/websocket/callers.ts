/** Limits and timed bans for the network addresses that call a node, in bounded memory. */
import { isIPv4 } from 'node:net';
import { isLoopback } from '../control/loopback.ts';
import { TokenBucket } from '../../kernel/token-bucket.ts';
import type { Clock } from '../../kernel/token-bucket.ts';
import type { WebSocketLimits } from './options.ts';

export const callersMax = 4_096;

/** The unit that limits apply to: an IPv4 address, or the /56 of an IPv6 address, since one subscriber has all of it. */
export function networkOf(address: string): string {
  const plain = address.replace(/^::ffff:(?=.*\.)/u, '');
  if (isIPv4(plain) || plain === '::1') return plain;
  const [head = [], tail = []] = plain.split('::').map((half) => half.split(':').filter((group) => group !== ''));
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail];
  return `${groups.slice(0, 3).join(':')}:${(Number.parseInt(groups[3]!, 16) & 0xff00).toString(16)}::`;
}

export class Caller {
  readonly address: string;
  readonly messages: TokenBucket;
  readonly #connections: TokenBucket;
  readonly #offences: TokenBucket;
  readonly #limits: WebSocketLimits;
  readonly #now: Clock;
  #open = 0;
  #bannedUntil = -Infinity;

  constructor(address: string, limits: WebSocketLimits, now: Clock) {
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

  /** Admits one more connection, or says why not. The nodes of one machine share loopback, so it has no cap of its own. */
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
  readonly #now: Clock;

  constructor(limits: WebSocketLimits, now: Clock) {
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
