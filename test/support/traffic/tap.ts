/**
 * A relay on loopback that notes what an observer near the client sees: the direction, size and time of each read or
 * datagram. It also plays the network between that observer and the server.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  beginningOf,
  observed,
  type SeenPacket,
  type SeenSession,
} from '../../../src/apps/tunnels/disguise/features.ts';
import { randomInt } from './random.ts';

export const host = '127.0.0.1';

/** Something that listens on loopback. */
export interface Served {
  readonly port: number;
  close(): void;
}

/** Starts a TCP server; closing it ends its connections too. */
export async function serve(server: Server): Promise<Served> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket));
  await once(server.listen(0, host), 'listening');
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port: (server.address() as AddressInfo).port, close };
}

/**
 * With `network`, a session has a delay of 5 to 30 ms each way, and each packet a jitter of up to 2 ms. With `none` it
 * has neither.
 */
export type Path = 'network' | 'none';

/** Calls `deliver` when a packet has crossed one direction of the path. Packets keep their order. */
type Crossing = (deliver: () => void) => void;

function crossingOf(delayMs: number): Crossing {
  let last: Promise<unknown> = Promise.resolve();
  return (deliver) => {
    if (delayMs === 0) deliver();
    else last = Promise.all([last, sleep(delayMs + randomInt(3))]).then(deliver);
  };
}

/** Carry a packet of so many bytes to the server, and to the client. */
type Ways = Readonly<Record<'up' | 'down', (bytes: number, deliver: () => void) => void>>;

function relayTcp(port: number, { up, down }: Ways): Promise<Served> {
  return serve(
    createServer({ noDelay: true }, (client) => {
      const server = connect({ port, host, noDelay: true });
      for (const [from, to, way] of [
        [client, server, up],
        [server, client, down],
      ] as const) {
        from.on('data', (bytes: Buffer) => way(bytes.length, () => to.write(bytes)));
        from.on('error', () => undefined).on('close', () => way(0, () => to.destroySoon()));
      }
    }),
  );
}

async function relayUdp(port: number, { up, down }: Ways): Promise<Served> {
  const front = createSocket('udp4');
  const backs = new Map<number, UdpSocket>();
  let isOpen = true;
  front.on('message', (datagram, client) => {
    const back =
      backs.get(client.port) ??
      createSocket('udp4', (answer) => down(answer.length, () => isOpen && front.send(answer, client.port, host))).bind(
        0,
        host,
      );
    backs.set(client.port, back);
    up(datagram.length, () => isOpen && back.send(datagram, port, host));
  });
  await once(front.bind(0, host), 'listening');
  const close = (): void => {
    isOpen = false;
    for (const socket of [front, ...backs.values()]) socket.close();
  };
  return { port: front.address().port, close };
}

/** `seen` resolves when the observer has all that it judges. Gaps are rounded to a tenth of a millisecond. */
export async function tap(
  protocol: 'tcp' | 'udp',
  port: number,
  path: Path,
): Promise<Served & { readonly seen: Promise<SeenSession> }> {
  const packets: SeenPacket[] = [];
  const { promise: seen, resolve } = Promise.withResolvers<SeenSession>();
  let lastMs: number | undefined;
  const note = (bytes: number): void => {
    if (bytes === 0) return;
    const nowMs = performance.now();
    if (lastMs === undefined) setTimeout(() => resolve(beginningOf(packets)), observed.durationUs / 1_000).unref();
    packets.push([bytes, Math.round((nowMs - (lastMs ?? nowMs)) * 10) * 100]);
    lastMs = nowMs;
    if (packets.length === observed.packetsMax) resolve(beginningOf(packets));
  };
  const delayMs = path === 'network' ? randomInt(5, 31) : 0;
  const [toServer, toClient] = [crossingOf(delayMs), crossingOf(delayMs)];
  const ways: Ways = {
    up(bytes, deliver) {
      note(bytes);
      toServer(deliver);
    },
    down: (bytes, deliver) =>
      toClient(() => {
        note(-bytes);
        deliver();
      }),
  };
  return { ...(await (protocol === 'tcp' ? relayTcp : relayUdp)(port, ways)), seen };
}
