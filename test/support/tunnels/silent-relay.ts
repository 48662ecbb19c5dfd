/** A relay on loopback that can go silent, as a censor's filter does: bytes vanish, and sockets stay open. */
import { createSocket, type Socket as DatagramSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

export interface SilentRelay {
  readonly port: number;
  /** From now on nothing passes, not even the end of a connection. */
  silence(): void;
  /** New connections pass again. Those that have lost bytes are closed. */
  restore(): void;
  close(): void;
}

const host = '127.0.0.1';

/** Bytes take `delayMs` in each direction. A silence also swallows those that are under way. */
export async function tcpRelay(targetPort: number, delayMs = 0): Promise<SilentRelay> {
  const sockets = new Set<Socket>();
  let isSilent = false;
  // Timers of one duration fire in the order in which they were set.
  const delay = (deliver: () => unknown): void => void (delayMs === 0 ? deliver() : setTimeout(deliver, delayMs));
  const pass = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from
      .on('error', () => {})
      .on('data', (bytes) =>
        delay(() => {
          if (!isSilent && !to.write(bytes)) from.pause();
        }),
      );
    to.on('drain', () => from.resume());
    from
      .on('end', () => delay(() => isSilent || to.end()))
      .on('close', (hadError) => {
        sockets.delete(from);
        if (hadError && !isSilent) to.destroy();
      });
  };
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
    const callee = connect({ host, port: targetPort, allowHalfOpen: true, noDelay: true });
    pass(caller, callee);
    pass(callee, caller);
  });
  await once(server.listen(0, host), 'listening');
  const restore = (): void => {
    for (const socket of sockets) socket.destroy();
    isSilent = false;
  };
  return {
    port: (server.address() as AddressInfo).port,
    restore,
    silence: () => void (isSilent = true),
    close: () => {
      server.close();
      restore();
    },
  };
}

/** The socket of the oldest caller is closed beyond this many. */
const callersMax = 256;

export async function udpRelay(targetPort: number): Promise<SilentRelay> {
  const front = createSocket('udp4');
  const callers = new Map<number, DatagramSocket>();
  let isSilent = false;
  const forget = (keep: number): void => {
    for (const [port, back] of callers) if (callers.size > keep && callers.delete(port)) back.close();
  };
  front.on('message', (query, { port }) => {
    if (isSilent) return;
    if (!callers.has(port)) {
      callers.set(port, createSocket('udp4', (answer) => isSilent || front.send(answer, port, host)).bind(0, host));
    }
    callers.get(port)!.send(query, targetPort, host);
    forget(callersMax);
  });
  await once(front.bind(0, host), 'listening');
  return {
    port: front.address().port,
    silence: () => void (isSilent = true),
    restore: () => void (isSilent = false),
    close: () => {
      forget(0);
      front.close();
    },
  };
}
