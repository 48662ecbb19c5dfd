/** A SOCKS5 server for tests (RFC 1928, RFC 1929). It connects only to the loopback ports of its own table. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { freePort } from '../ports.ts';

export type SocksBehaviour = 'serves' | 'refuses' | 'hangs' | 'closes' | 'speaksHttp' | 'pretends';

const reply = (code: number): Uint8Array => Uint8Array.of(5, code, 0, 1, 0, 0, 0, 0, 0, 0);

async function read(socket: Socket, length: number): Promise<Buffer> {
  for (;;) {
    const bytes = socket.read(length) as Buffer | null;
    if (bytes !== null) return bytes;
    await once(socket, 'readable');
  }
}

const readField = async (socket: Socket): Promise<Buffer> => read(socket, (await read(socket, 1))[0]!);

export class SocksServer {
  /** From `HOST:PORT` to a port of loopback. */
  readonly routes = new Map<string, number>();
  readonly requested: string[] = [];
  /** The first bytes that each client sent to its target, and its connection. */
  readonly relayed: { readonly first: Buffer; readonly socket: Socket }[] = [];
  behaviour: SocksBehaviour = 'serves';
  /** `USER:PASSWORD`, if one is required. */
  login: string | undefined;
  url = '';
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) => void this.#serve(this.#kept(socket)).catch(() => socket.destroy()));

  static async start(): Promise<SocksServer> {
    const proxy = new SocksServer();
    await once(proxy.#server.listen(await freePort(), '127.0.0.1'), 'listening');
    proxy.url = `socks5://127.0.0.1:${(proxy.#server.address() as AddressInfo).port}`;
    onTestFinished(() => proxy.stop());
    return proxy;
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #kept(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.on('error', () => {});
  }

  async #serve(socket: Socket): Promise<unknown> {
    await read(socket, 1);
    const methods = await readField(socket);
    if (this.behaviour === 'hangs') return undefined;
    if (this.behaviour === 'closes') return socket.end();
    if (this.behaviour === 'speaksHttp') return socket.write('HTTP/1.1 400 Bad Request\r\n\r\n');
    const method = this.login === undefined ? 0 : 2;
    if (!methods.includes(method)) return socket.end(Uint8Array.of(5, 255));
    socket.write(Uint8Array.of(5, method));
    if (this.login !== undefined) {
      await read(socket, 1);
      if (`${await readField(socket)}:${await readField(socket)}` !== this.login) {
        return socket.end(Uint8Array.of(1, 1));
      }
      socket.write(Uint8Array.of(1, 0));
    }
    const host = (await read(socket, 4))[3] === 1 ? (await read(socket, 4)).join('.') : String(await readField(socket));
    const target = `${host}:${(await read(socket, 2)).readUInt16BE()}`;
    this.requested.push(target);
    const port = this.routes.get(target);
    if (this.behaviour === 'refuses' || port === undefined) return socket.end(reply(port === undefined ? 4 : 2));
    socket.write(reply(0));
    if (this.behaviour === 'pretends') return socket.once('data', () => socket.end('not the peer\r\n\r\n'));
    const onward = this.#kept(connect(port, '127.0.0.1')).on('close', () => socket.end());
    return socket
      .once('data', (first: Buffer) => this.relayed.push({ first, socket }))
      .on('close', () => onward.end())
      .pipe(onward)
      .pipe(socket);
  }
}
