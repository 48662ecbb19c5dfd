/** A TCP relay on loopback that writes down what it forwards as a capture, which needs no privileges. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { pcapOf, tcpConnection, type Timed } from './made-captures.ts';

export async function capturingRelay(
  targetPort: number,
): Promise<{ readonly port: number; readonly pcap: () => Buffer }> {
  const packets: Timed[] = [];
  const sockets: Socket[] = [];
  const relay = createServer((client) => {
    const server = connect(targetPort, '127.0.0.1');
    const end = (port: number | undefined) => ({ address: '127.0.0.1', port: port ?? 0 });
    const write = tcpConnection(packets, end(client.remotePort), end(client.localPort), performance.now());
    for (const [side, from, to] of [
      ['client', client, server],
      ['server', server, client],
    ] as const) {
      from
        .on('data', (bytes: Buffer) => write(side, performance.now(), bytes))
        .on('error', () => to.destroy())
        .pipe(to);
      sockets.push(from);
    }
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  return { port: (relay.address() as AddressInfo).port, pcap: () => pcapOf(packets) };
}
