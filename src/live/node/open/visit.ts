/** A short-lived client of an open network. It has a new key, listens nowhere, and calls public operations. */
import type { NetworkOpening } from '../../../authoring/protocols/define.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { StrangerAnswered } from '../transport/connection-gater.ts';
import type { TransportOptions } from '../transport/options.ts';
import { longQuestions } from '../transport/questions.ts';
import { startTransport } from '../transport/start-transport.ts';
import type { Peer } from '../transport/transport.ts';
import { Turns } from '../transport/turns.ts';
import { OtherNetwork } from './discovery.ts';
import { callQuestion, callTimeoutMs } from './public-calls.ts';
import { newStrangerKey, visitorRole } from './stranger-keys.ts';

export interface VisitOptions extends Pick<TransportOptions, 'proxy' | 'networkKey' | 'limits'> {
  readonly opening: NetworkOpening;
  /** The nodes of the roster. */
  readonly founders: readonly Peer[];
  /** Multiaddrs of any nodes of the network. */
  readonly addresses: readonly string[];
  /** The folder of a node, whose remembered addresses are tried too. It is only read. */
  readonly folder?: string | undefined;
  readonly signal: AbortSignal;
}

export interface Visit {
  /** Calls a node of the roster. The form of a result is unchecked. Throws `VisitFailed`. */
  call(node: NodeId, name: string, input: ValueMap, signal?: AbortSignal): Promise<OperationOutcome>;
  close(): Promise<void>;
}

export class VisitFailed extends Error {
  readonly reason: 'unreachable' | 'otherNetwork';

  constructor(reason: VisitFailed['reason'], message: string, cause: unknown) {
    super(message, { cause });
    this.name = 'VisitFailed';
    this.reason = reason;
  }
}

const ignore = (): void => {};

/** A dial is shared by all calls to a node, so a caller that gives up leaves it running. */
function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    if (signal.aborted) giveUp();
    signal.addEventListener('abort', giveUp, { once: true });
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp));
  });
}

function outcomeIn(answer: Value): OperationOutcome {
  const { result, declined } = (answer ?? {}) as ValueMap;
  if (result !== undefined) return { result };
  if (typeof declined === 'string' && /^[A-Za-z]{1,64}$/u.test(declined)) return { declined };
  throw new Error('the answer is no outcome');
}

function failureAt(addresses: readonly string[], error: unknown): VisitFailed {
  const place = addresses.join(' or ') || 'a remembered address';
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [];
  if (causes.some((cause) => cause instanceof OtherNetwork || cause instanceof StrangerAnswered)) {
    return new VisitFailed('otherNetwork', `the node at ${place} belongs to another network: check the address`, error);
  }
  const advice = 'check the address, that the node runs, and that its network is open';
  return new VisitFailed('unreachable', `no node answers at ${place}: ${advice}`, error);
}

/** Throws `VisitFailed`. */
export async function openVisit(options: VisitOptions): Promise<Visit> {
  const { opening, founders, addresses, folder, signal, ...route } = options;
  const { id, secret } = newStrangerKey(visitorRole);
  const transport = await startTransport({
    ...route,
    id,
    secret,
    peers: founders,
    open: { ...opening, folder },
    medium: 'tcp',
    relaying: { serves: false, isServed: false },
    listen: [],
    protocols: [],
    blobs: new BlobStore(sha256Node),
    events: { arrived: async () => {}, linkUp: ignore, linkDown: ignore, refused: ignore, turnedAway: ignore },
  });
  const withTimeout = (own: AbortSignal = signal): AbortSignal =>
    AbortSignal.any([signal, own, AbortSignal.timeout(callTimeoutMs)]);
  try {
    await unlessAborted(transport.open!.enter(addresses, withTimeout()), signal);
  } catch (error) {
    await transport.abort();
    throw failureAt(addresses, error);
  }
  const turns = new Map(founders.map((founder) => [founder.id, new Turns(longQuestions.streamsMax)]));
  return {
    async call(node, name, input, own) {
      await turns.get(node)?.begin(0);
      try {
        const limit = withTimeout(own);
        return outcomeIn(await unlessAborted(transport.ask(node, callQuestion, [name, input], limit), limit));
      } catch (error) {
        throw new VisitFailed('unreachable', `${node} does not answer`, error);
      } finally {
        turns.get(node)?.end();
      }
    },
    close: () => transport.abort(),
  };
}
