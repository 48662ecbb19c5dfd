/**
 * Keeps a connection to each bootstrap address, through which nodes find each other.
 *
 * An address that cannot be reached is logged once for each kind of failure, and tried again later: it may be
 * wrong, or its machine may still be starting.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Libp2p } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import { ProxyFailed } from '../proxy/proxy-dialer.ts';
import { StrangerAnswered } from './connection-gater.ts';
import { isOvertaken, reasonOf } from './dial.ts';
import type { Directory } from './directory.ts';
import type { TransportLimits } from './options.ts';

export interface BootstrapParts {
  readonly node: Libp2p;
  readonly directory: Directory;
  readonly limits: TransportLimits;
  readonly reached?: (connection: Connection) => void;
  readonly log: (line: string) => void;
}

export class Bootstraps {
  readonly #parts: BootstrapParts;
  readonly #over = new AbortController();

  constructor(parts: BootstrapParts) {
    this.#parts = parts;
  }

  start(addresses: readonly string[]): void {
    for (const text of addresses) {
      try {
        void this.#keep(text, multiaddr(text));
      } catch {
        this.#parts.log(
          `the bootstrap address "${text}" is invalid: expected an address such as /ip4/10.0.0.1/tcp/4001`,
        );
      }
    }
  }

  stop(): void {
    this.#over.abort();
  }

  async #keep(text: string, address: Multiaddr): Promise<void> {
    const { node, directory, limits, log } = this.#parts;
    const { signal } = this.#over;
    let complaint = '';
    let failures = 0;
    let target = address;
    while (!signal.aborted) {
      try {
        const deadline = AbortSignal.any([signal, AbortSignal.timeout(limits.dialTimeoutMs)]);
        const connection = await node.dial(target, { signal: deadline });
        complaint = '';
        failures = 0;
        void directory.tell(connection);
        this.#parts.reached?.(connection);
        // With its peer id, libp2p reuses an existing connection.
        if (target === address && !text.includes('/p2p/')) {
          target = address.encapsulate(`/p2p/${connection.remotePeer.toString()}`);
        }
        await waitUntilClosed(connection, signal);
      } catch (error) {
        if (signal.aborted || isSelf(error)) return;
        failures += 1;
        const words = isOvertaken(error) || failures <= limits.bootstrapQuietFailures ? '' : describeDialError(error);
        if (words !== '' && words !== complaint) log(`the bootstrap address ${text} ${words}; it is tried again`);
        complaint = words;
        target = address;
      }
      await sleep(limits.bootstrapRetryMs, undefined, { signal }).catch(() => {});
    }
  }
}

/** Nodes share their list of bootstrap addresses, so that one of them may be this node's own. */
function isSelf(error: unknown): boolean {
  return (error as Error).name === 'InvalidPeerIdError';
}

function describeDialError(error: unknown): string {
  if (error instanceof ProxyFailed) return 'is not reached through the proxy';
  if (error instanceof StrangerAnswered) return 'belongs to a node that is not in the roster';
  if (/identity key|remote peer/iu.test((error as Error).message)) return 'belongs to another node than it says';
  return reasonOf(error, false, false) === 'refused' ? 'refuses the connection' : 'does not answer';
}

async function waitUntilClosed(connection: Connection, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const end = (): void => resolve();
  connection.addEventListener('close', end);
  signal.addEventListener('abort', end);
  if (connection.status !== 'open') resolve();
  await promise;
  signal.removeEventListener('abort', end);
}
