/**
 * Reserves ports of loopback for nodes that listen later, in other processes, and again after each restart.
 *
 * A reservation is a UDP socket on a port that lies `portCount` higher. It leaves the TCP and the UDP port open to the
 * node, every process that reserves ports sees it, and it ends with its process. Other programs do not look for it,
 * and may still take the port.
 */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once, type EventEmitter } from 'node:events';
import { createServer } from 'node:net';
import { assert } from '../../kernel/assert.ts';

const host = '127.0.0.1';

/** Both ranges end below the ports that systems hand out by themselves: Linux from 32768 on, others from 49152 on. */
const lowestPort = 10_240;
const portCount = (32_768 - lowestPort) / 2;

export interface PortReservation {
  readonly ports: readonly number[];
  release(): void;
}

/** Reserves the next free ports from `firstPort` on. Its default is random, so that runs seldom try the same ones. */
export async function reservePorts(
  count: number,
  firstPort: number = lowestPort + randomInt(portCount),
): Promise<PortReservation> {
  const ports: number[] = [];
  const sockets: Socket[] = [];
  const release = (): void => {
    for (const socket of sockets.splice(0)) socket.close();
  };
  try {
    for (let tried = 0; ports.length < count; tried += 1) {
      assert(tried < portCount, () => `there are no ${count} free ports among the ${portCount} from ${lowestPort} on`);
      const port = lowestPort + ((firstPort - lowestPort + tried) % portCount);
      const socket = createSocket('udp4').unref();
      sockets.push(socket);
      // The reservation comes first: a trial of another run's port could keep its node from listening.
      const isReserved = await isListening(socket.bind(port + portCount, host));
      if (isReserved && (await isPortFree(port))) ports.push(port);
      else sockets.pop()!.close();
    }
  } catch (error) {
    release();
    throw error;
  }
  return { ports, release };
}

/** Whether a node could listen on a port now, by TCP and by UDP. */
export async function isPortFree(port: number): Promise<boolean> {
  const socket = createSocket('udp4');
  const takesDatagrams = await isListening(socket.bind(port, host));
  await once(socket.close(), 'close');
  if (!takesDatagrams) return false;
  const server = createServer((caller) => caller.destroy()).listen(port, host);
  const isFree = await isListening(server);
  if (isFree) await once(server.close(), 'close');
  return isFree;
}

async function isListening(listener: EventEmitter): Promise<boolean> {
  try {
    await once(listener, 'listening');
    return true;
  } catch (error) {
    if (['EADDRINUSE', 'EACCES'].includes(String((error as NodeJS.ErrnoException).code))) return false;
    throw error;
  }
}
