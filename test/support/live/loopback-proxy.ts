/**
 * Stands between two nodes on loopback. It can fall silent, as a cable does, or break connections, and remembers what was said.
 */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export class LoopbackProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #isSilent = false;
  /** What those who connected have sent, in order. */
  readonly heard: Uint8Array[] = [];
  /** A connection is broken when it has carried more than this, in both directions together. */
  breaksAfterBytes = Infinity;
  /** How many connections it has broken. */
  breaks = 0;
  /** The bytes of all connections, in both directions. */
  carriedBytes = 0;

  private constructor(target: number) {
    this.#server = createServer((near) => {
      const far = connect(target, '127.0.0.1');
      near.on('data', (chunk) => this.heard.push(new Uint8Array(chunk)));
      near.pipe(far);
      far.pipe(near);
      let bytes = 0;
      const count = ({ length }: Uint8Array): void => {
        bytes += length;
        this.carriedBytes += length;
        if (bytes <= this.breaksAfterBytes || near.destroyed) return;
        this.breaks += 1;
        near.destroy();
        far.destroy();
      };
      for (const [socket, other] of [
        [near, far],
        [far, near],
      ] as const) {
        this.#sockets.add(socket);
        socket.on('data', count);
        socket.on('error', () => {}).on('close', () => void (this.#isSilent || other.destroy()));
      }
    });
  }

  static async to(target: number): Promise<LoopbackProxy> {
    const proxy = new LoopbackProxy(target);
    await new Promise<void>((resolve) => proxy.#server.listen(0, '127.0.0.1', resolve));
    return proxy;
  }

  get address(): string {
    return `/ip4/127.0.0.1/tcp/${(this.#server.address() as AddressInfo).port}`;
  }

  /** Carries nothing more, not even the end of a connection. */
  fallSilent(): void {
    this.#isSilent = true;
    for (const socket of this.#sockets) socket.unpipe().pause();
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** The port in a multiaddr. */
export const portOf = (address: string): number => Number(/tcp\/(\d+)/u.exec(address)![1]);
