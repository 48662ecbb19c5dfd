/**
 * The transport of a deployed tunnel-client or tunnel-server. Frames for a gateway go over libp2p, and all others over
 * the tunnel's own sockets (real-routes.ts).
 */
import type { Frame } from '../../../host/frames.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Transport } from '../../../live/node/transport/transport.ts';
import type { Listener, ListenOptions } from '../carriers/carrier.ts';
import type { CarrierTransport } from '../transport.ts';

export class RoutedTransport implements Transport {
  /** Only a server has listeners. */
  readonly listeners: Listener[] = [];
  /** Follows the certificate, if a route uses TLS. */
  renewal: { stop(): void } | undefined;
  /** Only if one of the `gateways` is there. */
  libp2p: Transport | undefined;
  readonly #real: CarrierTransport;
  /** The gateways that are reached over a link. */
  readonly #gateways: ReadonlySet<NodeId>;
  readonly #begun = Promise.withResolvers<void>();

  constructor(real: CarrierTransport, gateways: ReadonlySet<NodeId>) {
    this.#real = real;
    this.#gateways = gateways;
  }

  get addresses(): readonly string[] {
    return [...this.listeners.map(({ address }) => address), ...(this.libp2p?.addresses ?? [])];
  }

  /** The other end of a real route has no node id here. */
  get connected(): readonly NodeId[] {
    return this.libp2p?.connected ?? [];
  }

  get relayed(): readonly NodeId[] {
    return this.libp2p?.relayed ?? [];
  }

  begin(): void {
    this.#begun.resolve();
  }

  /** A caller waits until the actor can judge its ticket. */
  readonly admit: ListenOptions['admit'] = async (ticket, remoteAddress) => {
    await this.#begun.promise;
    return this.#real.admit(remoteAddress, ticket);
  };

  #to(peer: NodeId): Transport {
    return (this.#gateways.has(peer) ? this.libp2p : undefined) ?? this.#real;
  }

  send(frame: Frame): void {
    this.#to(frame.to).send(frame);
  }

  fetch(peer: NodeId, blobs: readonly BlobRef[]): Promise<void> {
    return this.#to(peer).fetch(peer, blobs);
  }

  async ask(...request: Parameters<NonNullable<Transport['ask']>>): Promise<Value> {
    if (this.libp2p?.ask === undefined) throw new Error(`there is no connection to ${request[0]}`);
    return this.libp2p.ask(...request);
  }

  async blame(peer: NodeId, reason: string, gone: AbortSignal): Promise<void> {
    await this.#to(peer).blame?.(peer, reason, gone);
  }

  disconnect(peer: NodeId): void {
    this.#to(peer).disconnect(peer);
  }

  pause(): void {
    this.libp2p?.pause();
  }

  resume(): void {
    this.libp2p?.resume();
  }

  close(): Promise<void> {
    return this.#end('close');
  }

  abort(): Promise<void> {
    return this.#end('abort');
  }

  async #end(how: 'close' | 'abort'): Promise<void> {
    this.renewal?.stop();
    const ended = [this.#real[how](), this.libp2p?.[how]()];
    this.#begun.resolve();
    await Promise.all(ended);
    await Promise.all(this.listeners.map((listener) => listener.close()));
  }
}
