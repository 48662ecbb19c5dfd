/**
 * A libp2p node that keeps to none of Orrery's rules: it holds a key, and says what a test wants it to say.
 */
import { circuitRelayTransport } from '@libp2p/circuit-relay-v2';
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import { identify } from '@libp2p/identify';
import type { Connection, Libp2p, Stream } from '@libp2p/interface';
import { noise } from '@libp2p/noise';
import { tcp, type TCPSocketOptions } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';

export class RawPeer {
  readonly node: Libp2p;

  private constructor(node: Libp2p) {
    this.node = node;
  }

  /**
   * `from` is the address of this machine that it connects from; one that `usesRelays` reaches nodes behind them, too.
   */
  static async of(secret: Uint8Array, from = '127.0.0.1', usesRelays = false): Promise<RawPeer> {
    // Handed on to the socket, though libp2p's types do not list it.
    const dialOpts: TCPSocketOptions & { localAddress: string } = { localAddress: from };
    const node = await createLibp2p({
      privateKey: await generateKeyPairFromSeed('Ed25519', secret),
      transports: [tcp({ dialOpts }), ...(usesRelays ? [circuitRelayTransport()] : [])],
      ...(usesRelays ? { services: { identify: identify() } } : {}),
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      connectionMonitor: { enabled: false },
    });
    return new RawPeer(node);
  }

  connect(address: string): Promise<Connection> {
    return this.node.dial(multiaddr(address), { signal: AbortSignal.timeout(120_000) });
  }

  /** Opens a stream and writes bytes into it as they are. */
  async say(connection: Connection, streamName: string, ...parts: readonly Uint8Array[]): Promise<Stream> {
    const stream = await connection.newStream(streamName);
    for (const part of parts) stream.send(part);
    return stream;
  }

  async stop(): Promise<void> {
    for (const connection of this.node.getConnections()) connection.abort(new Error('the test is over'));
    await this.node.stop();
  }
}
