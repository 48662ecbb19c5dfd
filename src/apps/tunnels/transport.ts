/**
 * A transport whose links are carriers. It turns the route messages of an end into dials, admissions and bytes, and
 * decides nothing.
 *
 * A client names a route by its address. On a server each caller gets the name `NETWORK#NUMBER`, which is never used
 * again.
 */
import type { Duplex } from 'node:stream';
import type { Frame } from '../../host/frames.ts';
import { encode } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { BlobsMissing } from '../../live/node/transport/blob-exchange.ts';
import {
  hushable,
  type HushedEvents,
  type Transport,
  type TransportEvents,
} from '../../live/node/transport/transport.ts';
import { sourcePrefix } from '../../protocols/tunnels/htx/admission.ts';
import { bytesOf, chunksOf } from '../../protocols/tunnels/tunnel/messages.ts';
import { CarrierFailure, type Admission } from './carriers/carrier.ts';

/** Resolves to undefined if the dial has failed for another reason than its ticket. */
export type Dial = (
  address: string,
  ticket: Uint8Array,
  signal: AbortSignal,
) => Promise<Duplex | 'refused' | undefined>;

export interface CarrierTransportOptions {
  readonly protocol: string;
  readonly events: TransportEvents;
  /** A link fails when more than this waits for its carrier. */
  readonly queueBytesMax: number;
  /** Set only at a client. */
  readonly dial?: Dial | undefined;
}

interface Link {
  readonly peer: NodeId;
  readonly number: number;
  readonly gone: AbortController;
  /** What the actor sent between its `Opened` and the arrival of the pipe. */
  readonly early: Uint8Array[];
  pipe?: Duplex;
  /** Set only at a server, and only until the actor has judged the ticket. */
  judged?: (isAdmitted: boolean) => void;
}

/** Besides the session's buffer, a link holds headers, acknowledgements and probes. */
export const queueBytesFor = (bufferBytes: number): number => 2 * bufferBytes + 1_048_576;

/** How long a closed link may take to send its last bytes. On a silent route it would never finish. */
const lingerMs = 1_000;

/** Without an error, the carrier would close in good order, and wait for an answer that may never come. */
const cut = (pipe: Duplex): void => void pipe.destroy(new CarrierFailure('aborted', 'The link was closed.'));

export class CarrierTransport implements Transport {
  readonly addresses: readonly string[] = [];
  readonly relayed: readonly NodeId[] = [];
  readonly #options: CarrierTransportOptions;
  readonly #events: HushedEvents;
  /** A peer has one link at a time. */
  readonly #links = new Map<NodeId, Link>();
  readonly #closing = new Map<Duplex, Promise<void>>();
  #callers = 0;
  #isOver = false;

  constructor(options: CarrierTransportOptions) {
    this.#options = options;
    this.#events = hushable(options.events);
  }

  get connected(): readonly NodeId[] {
    return [...this.#links.keys()];
  }

  send({ to, message }: Pick<Frame, 'to' | 'message'>): void {
    if (this.#isOver) return;
    if (message.kind === 'Open') {
      return void this.#dial(this.#add(to, message['link'] as number), message['ticket'] as Uint8Array);
    }
    const link = this.#links.get(to);
    if (link === undefined || link.number !== message['link']) return; // The actor is about to hear that the link has ended.
    if (message.kind === 'Bytes') this.#write(link, bytesOf(message['chunks'] as Uint8Array[]));
    else if (message.kind === 'Opened') link.judged?.(true);
    else this.#remove(link);
  }

  /** Lets the actor judge the ticket of a caller. */
  async admit(remoteAddress: string, ticket: Uint8Array): Promise<Admission | undefined> {
    if (this.#isOver) return undefined;
    const link = this.#add(`${sourcePrefix(remoteAddress)}#${(this.#callers += 1)}`, 0);
    const { promise: judged, resolve } = Promise.withResolvers<boolean>();
    link.judged = resolve;
    await this.#deliver(link, { kind: 'Open', ticket: new Uint8Array(ticket) });
    // The host has run the step and its acts by now. Without an answer, it has dropped the message.
    resolve(false);
    if (await judged) return (pipe) => void this.#carry(link, pipe);
    return void this.#fail(link);
  }

  #add(peer: NodeId, number: number): Link {
    this.disconnect(peer);
    const link: Link = { peer, number, gone: new AbortController(), early: [] };
    this.#links.set(peer, link);
    return link;
  }

  async #dial(link: Link, ticket: Uint8Array): Promise<void> {
    const pipe = await this.#options.dial?.(link.peer, ticket, link.gone.signal);
    if (typeof pipe !== 'object') return this.#fail(link, pipe === 'refused' ? 'Refused' : 'Close');
    if (!link.gone.signal.aborted) void this.#deliver(link, { kind: 'Opened' });
    await this.#carry(link, pipe);
  }

  /** Reads the next bytes only when the actor has handled the last ones. */
  async #carry(link: Link, pipe: Duplex): Promise<void> {
    const { signal } = link.gone;
    if (signal.aborted) return void pipe.destroy();
    link.pipe = pipe;
    for (const bytes of link.early.splice(0)) this.#write(link, bytes);
    try {
      for await (const bytes of pipe as AsyncIterable<Uint8Array>) {
        for (const chunks of chunksOf(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length))) {
          if (!signal.aborted) await this.#deliver(link, { kind: 'Bytes', chunks });
        }
      }
    } catch {
      // The actor treats a broken pipe like one that has ended.
    }
    this.#fail(link);
  }

  #write(link: Link, bytes: Uint8Array): void {
    const waitingBytes = link.pipe?.writableLength ?? link.early.reduce((sum, { length }) => sum + length, 0);
    if (waitingBytes + bytes.length > this.#options.queueBytesMax) {
      this.turnAway('queueFull');
      link.pipe?.destroy();
      this.#fail(link);
    } else if (link.pipe === undefined) link.early.push(bytes);
    else link.pipe.write(bytes);
  }

  #deliver({ peer, number, gone }: Link, message: Message): Promise<void> {
    const frame = { from: peer, incarnation: 0, protocol: this.#options.protocol, key: '', occurrence: 0, cause: 0 };
    const decoded = { ...message, link: number };
    const bytes = message.kind === 'Bytes' ? bytesOf(message['chunks'] as Uint8Array[]) : encode(decoded);
    return this.#events.arrived({ ...frame, bytes, decoded }, gone.signal);
  }

  /** Ends a link, and tells the actor. */
  #fail(link: Link, kind: 'Close' | 'Refused' = 'Close'): void {
    if (link.gone.signal.aborted) return;
    this.#remove(link);
    void this.#deliver(link, { kind });
  }

  #remove({ peer, gone, pipe, judged }: Link): void {
    this.#links.delete(peer);
    gone.abort();
    judged?.(false);
    if (pipe === undefined || pipe.destroyed) return;
    const linger = setTimeout(() => cut(pipe), lingerMs);
    this.#closing.set(
      pipe,
      new Promise((closed) =>
        pipe.once('close', () => {
          clearTimeout(linger);
          this.#closing.delete(pipe);
          closed();
        }),
      ),
    );
    pipe.end();
  }

  /** Counts a refusal among those of the node. */
  turnAway(reason: string): void {
    this.#events.turnedAway(reason, undefined);
  }

  /** Route messages name no blobs. */
  fetch(peer: NodeId): Promise<void> {
    return Promise.reject(new BlobsMissing(peer, 'a carrier has no blobs'));
  }

  disconnect(peer: NodeId): void {
    const link = this.#links.get(peer);
    if (link !== undefined) this.#fail(link);
  }

  /** A paused node handles no message, and that stops the reading. */
  pause(): void {}

  resume(): void {}

  async close(): Promise<void> {
    this.#isOver = true;
    this.#events.hush();
    for (const link of this.#links.values()) this.#remove(link);
    await Promise.all(this.#closing.values());
  }

  abort(): Promise<void> {
    const closed = this.close();
    for (const pipe of this.#closing.keys()) cut(pipe);
    return closed;
  }
}
