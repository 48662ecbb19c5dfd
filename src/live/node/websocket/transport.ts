/**
 * A transport over WebSocket (RFC 6455) for nodes without a roster.
 *
 * It neither authenticates nor encrypts; the role does. Its node names are links and prove nothing: a dialled link is
 * the address that the role sent to, and an accepted one is `ADDRESS#NUMBER`, which is never reused and cannot be
 * dialled.
 *
 * The limits, which apply before any decryption:
 * - connections, including those in a handshake: 100. Beyond it: HTTP 503; the node can still dial.
 * - connections of one address: 16 at once (except loopback); 5 a second, burst 200. Beyond it: closed.
 * - `Origin`: none, `localhost`, `127.0.0.1`, `[::1]`. Beyond it: HTTP 403.
 * - time for the HTTP request; for a first valid frame; for a write: 10 s each. Beyond it: closed.
 * - silence, with a ping every 30 s: 40 s. Beyond it: closed.
 * - size of a WebSocket message; of a frame; of its blobs, sent in pieces of 64 KiB: 1 MiB; 64 KiB; 4 MiB. Beyond it:
 *   closed.
 * - frames of a connection; messages of an address: 50 a second, burst 100; 500 a second, burst 1,000. Beyond it: read
 *   more slowly.
 * - waiting to be sent on a connection: 4,096 frames or 16 MiB. Beyond it: `sendRefused`.
 * - offences of an address: malformed, oversize, late or too frequent: one in 10 s, burst 10. Beyond it: banned for
 *   60 s.
 */
import type { WebSocket } from 'ws';
import type { Frame } from '../../../host/frames.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { readLink } from '../../../kernel/network/address-ranges.ts';
import { mostCrowded, subnetOf } from '../../../kernel/network/crowding.ts';
import type { MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import { forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { ProxyDialer, noProxy, type ProxyStatus } from '../proxy/proxy-dialer.ts';
import type { Proxy } from '../proxy/proxy.ts';
import { BlobsMissing } from '../transport/blob-exchange.ts';
import { hushable, type HushedEvents, type Transport } from '../transport/transport.ts';
import type { Caller } from './callers.ts';
import { Connection } from './connection.ts';
import { dial, urlOf } from './dial.ts';
import { Listener } from './listener.ts';
import { defaultWebSocketLimits, type WebSocketLimits, type WebSocketOptions } from './options.ts';
import { OwnFormat, blobsOfFrameMax } from './packets.ts';

export class WebSocketTransport implements Transport {
  readonly addresses: string[] = [];
  readonly relayed: readonly NodeId[] = [];
  readonly #options: WebSocketOptions;
  readonly #limits: WebSocketLimits;
  readonly #events: HushedEvents;
  readonly #now: MonotonicClock;
  readonly #listener: Listener;
  readonly #links = new Map<NodeId, Connection>();
  /** The connections in `#links`, and the ones that the role has ended and that are still closing. */
  readonly #connections = new Set<Connection>();
  #proxy: ProxyDialer | undefined;
  #pause: PromiseWithResolvers<void> | undefined;
  #accepted = 0;
  #isOver = false;

  private constructor(options: WebSocketOptions) {
    this.#options = options;
    this.#limits = { ...defaultWebSocketLimits, ...options.limits };
    this.#events = hushable(options.events);
    this.#now = options.now ?? (() => performance.now());
    this.#listener = new Listener({
      limits: this.#limits,
      now: this.#now,
      makesRoom: (caller) => this.#makeRoom(caller),
      hasProxy: () => this.#proxy !== undefined,
      running: () => this.#pause?.promise,
      turnedAway: (reason) => this.#events.turnedAway(reason, undefined),
      accepted: (socket, caller) => {
        const link = `${caller.address}#${(this.#accepted += 1)}`;
        this.#opened(link, this.#add(link, caller), socket);
      },
    });
    this.setProxy(options.proxy);
  }

  /** A caller that the role has not answered yet gives way to one from another address. */
  #makeRoom(caller: Caller): boolean {
    if (this.#connections.size < this.#limits.connectionsMax) return true;
    const unanswered = [...this.#connections].filter((one) => one.unanswered !== undefined);
    const evicted = mostCrowded(
      unanswered,
      (one) => subnetOf(one.unanswered!.address),
      (one) => one.unanswered!.wasAnswered,
    );
    if (evicted === undefined || evicted.unanswered === caller) return false;
    evicted.reject('evicted');
    return true;
  }

  /** Rejects with the system's error if it cannot listen. */
  static async start(options: WebSocketOptions): Promise<WebSocketTransport> {
    const transport = new WebSocketTransport(options);
    if (options.listen !== undefined) transport.addresses.push(await transport.#listener.listen(options.listen));
    return transport;
  }

  get connected(): readonly NodeId[] {
    return inIdOrder([...this.#links].filter(([, { isOpen }]) => isOpen).map(([link]) => link));
  }

  get proxy(): ProxyStatus {
    return this.#proxy?.status ?? noProxy;
  }

  /** Ends every connection and dial with `proxyChanged`, so that no further byte takes the former route. */
  setProxy(proxy: Proxy | undefined): void {
    if (proxy === undefined && this.#proxy === undefined) return;
    const { log = () => {} } = this.#options;
    const count = (reason: string): void => this.#events.turnedAway(reason, undefined);
    this.#proxy = proxy && new ProxyDialer(proxy, { timeoutMs: this.#limits.proxyTimeoutMs, count, log });
    this.#listener.dropPending();
    for (const connection of Array.from(this.#connections)) connection.end('proxyChanged');
  }

  send(frame: Frame): void {
    if (this.#isOver) return;
    if (!this.#options.protocols.some(({ name }) => name === frame.protocol)) {
      return this.#events.refused(frame, 'unknownProtocol');
    }
    if (this.#options.isLast?.(frame) === true) return this.#sendLast(frame);
    if (frame.bulkBytes !== undefined) return this.#events.refused(frame, 'tooLarge');
    const blobs = frame.isData === true ? [] : this.#blobsOf(frame);
    if (typeof blobs === 'string') return this.#events.refused(frame, blobs);
    const connection = this.#links.get(frame.to) ?? this.#dial(frame.to);
    if (typeof connection === 'string') this.#events.refused(frame, connection);
    else if (!connection.send(frame, blobs)) this.#events.refused(frame, 'queueFull');
  }

  #sendLast(frame: Frame): void {
    const connection = this.#links.get(frame.to);
    // A dial goes on, since a slow proxy may complete it in time for the role's next attempt.
    if (connection?.isOpen !== true) return connection?.discardUnsent();
    this.#links.delete(frame.to);
    connection.send(frame, []);
    void connection.close();
  }

  #blobsOf({ message }: Frame): Uint8Array[] | 'missingBlob' | 'tooLarge' {
    const named = new Map<string, Uint8Array | undefined>();
    forEachBlobRef(message, (ref) => void named.set(ref.blob, this.#options.blobs.find(ref)));
    const blobs = [...named.values()];
    if (!blobs.every((blob) => blob !== undefined)) return 'missingBlob';
    const bytes = blobs.reduce((sum, { length }) => sum + length, 0);
    return blobs.length > blobsOfFrameMax || bytes > this.#limits.blobBytesMax ? 'tooLarge' : blobs;
  }

  #dial(link: NodeId): Connection | 'unknownPeer' | 'full' {
    const { address, metIn } = readLink(link);
    const url = urlOf(address);
    if (url === undefined) return 'unknownPeer';
    // Callers do not count here, or they could keep this node from reaching its peers.
    if ([...this.#connections].filter(({ isDialled }) => isDialled).length >= this.#limits.connectionsMax) {
      return 'full';
    }
    const connection = this.#add(link, undefined);
    void dial(url, {
      metIn,
      proxy: this.#proxy,
      limits: this.#limits,
      cancelled: connection.gone,
      opened: (socket) => this.#opened(link, connection, socket),
      failed: (reason) => connection.end(reason),
    });
    return connection;
  }

  #add(link: NodeId, caller: Caller | undefined): Connection {
    const own = new OwnFormat(this.#options.protocols, this.#limits.blobBytesMax);
    const connection: Connection = new Connection({
      link,
      caller,
      format: this.#options.format?.(own) ?? own,
      limits: this.#limits,
      events: this.#events,
      now: this.#now,
      ended: (reason) => {
        this.#connections.delete(connection);
        if (this.#links.get(link) !== connection) return;
        this.#links.delete(link);
        this.#events.linkDown(link, reason);
      },
    });
    connection.setPaused(this.#pause !== undefined);
    this.#connections.add(connection);
    this.#links.set(link, connection);
    return connection;
  }

  #opened(link: NodeId, connection: Connection, socket: WebSocket): void {
    connection.open(socket);
    this.#events.linkUp(link);
  }

  /** Takes blobs that came with the link's current frame into the store. */
  async fetch(link: NodeId, refs: readonly BlobRef[]): Promise<void> {
    const came = new Map(this.#links.get(link)?.blobs.map((bytes) => [toHex(sha256Node(bytes)), bytes]));
    const missing = refs.find((ref) => came.get(ref.blob)?.length !== ref.bytes);
    if (missing !== undefined) throw new BlobsMissing(link, `${missing.blob.slice(0, 12)} did not come with its frame`);
    for (const ref of refs) this.#options.blobs.putHashed(ref, came.get(ref.blob)!);
    this.#options.blobs.share(refs, link);
  }

  disconnect(link: NodeId): void {
    this.#links.get(link)?.end('broken');
  }

  pause(): void {
    this.#pause ??= Promise.withResolvers();
    for (const connection of this.#connections) connection.setPaused(true);
  }

  resume(): void {
    this.#pause?.resolve();
    this.#pause = undefined;
    for (const connection of this.#connections) connection.setPaused(false);
  }

  async close(): Promise<void> {
    this.#stop();
    await Promise.all([...this.#connections].map((connection) => connection.close()));
  }

  async abort(): Promise<void> {
    this.#stop();
    for (const connection of this.#connections) connection.end('broken');
  }

  #stop(): void {
    this.#isOver = true;
    this.#events.hush();
    this.#listener.close();
  }
}
