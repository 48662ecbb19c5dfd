/** Warns when peers cannot dial a node at the addresses that it announces, and gives advice. */
import type { NodeLog } from './node-log.ts';

export class ReachWatch {
  readonly #log: Pick<NodeLog, 'say'>;
  /** Whether it may be reached through a relay instead. */
  readonly #isServed: boolean;
  /** Null before it is known. */
  isReached: boolean | null = null;

  constructor(log: Pick<NodeLog, 'say'>, isServed: boolean) {
    this.#log = log;
    this.#isServed = isServed;
  }

  readonly hear = (isReached: boolean, addresses: readonly string[]): void => {
    const wasUnreached = this.isReached === false;
    this.isReached = isReached;
    if (isReached) return wasUnreached ? this.#log.say('info', 'peers can dial this node now') : undefined;
    const words = `no peer that was asked can dial this node at ${addresses.join(' ')}`;
    if (this.#isServed) return this.#log.say('info', `${words}: it is reached through a relay`);
    const advice = 'open its port, set "announce" to its public address, or let it "use" a relay';
    this.#log.say('warn', `${words}: ${advice}`);
  };
}
