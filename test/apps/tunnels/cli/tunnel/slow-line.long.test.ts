/** The files of `orrery tunnel init`, live, over a line of 100 kbit/s and 600 ms each way. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { randomBytes } from '../../../../support/random.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { LiveTunnel, withPort } from '../../../../support/tunnels/live-tunnel.ts';

const host = '127.0.0.1';
const [latencyMs, bytesPerMs, packetBytes] = [600, 12.5, 1_400];

async function listen(serve: (socket: Socket) => void): Promise<number> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, serve);
  await once(server.listen(0, host), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** One direction of the line, which all connections share. */
function makeDirection() {
  let freeAtMs = 0;
  return (from: Socket, to: Socket) => {
    let earlier = Promise.resolve();
    const send = (bytes: number, deliver: () => void) => {
      freeAtMs = Math.max(freeAtMs, Date.now()) + bytes / bytesPerMs;
      const arrival = new Promise((resolve) => setTimeout(resolve, freeAtMs + latencyMs - Date.now()).unref());
      earlier = Promise.all([earlier, arrival]).then(deliver);
    };
    from.on('error', () => {}).on('end', () => send(0, () => to.end()));
    from.on('data', (bytes: Buffer) => {
      for (let at = 0; at < bytes.length; at += packetBytes) {
        const packet = bytes.subarray(at, at + packetBytes);
        send(packet.length, () => to.write(packet));
      }
    });
  };
}

test('a model of 320 kB crosses the tunnel', async () => {
  const model = randomBytes(320_000);
  const targetPort = await listen((socket) => socket.on('error', () => {}).end(model));
  const tunnel = new LiveTunnel(temporaryFolder());
  onTestFinished(() => tunnel.close());

  const carriers = ['h2', 'websocket'] as const;
  const [up, down] = [makeDirection(), makeDirection()];
  const relay = (name: string) => (caller: Socket) => {
    const callee = connect({ host, port: tunnel.relays.get(name)!.port, allowHalfOpen: true });
    up(caller, callee);
    down(callee, caller);
  };
  const ports = await Promise.all(carriers.map((name) => listen(relay(name))));
  const { port } = await tunnel.start({
    carriers,
    targetPort,
    client: ({ routes }) => routes.forEach((route, at) => (route.address = withPort(route.address, ports[at]!))),
  });
  expect((await buffer(connect({ host, port }))).equals(model)).toBe(true);
});
