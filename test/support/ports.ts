/**
 * Ports that a test must name before something listens on them, or on which nothing may listen. They stay reserved
 * until this process ends. Any other server of a test listens on port 0.
 */
import { reservePorts } from '../../src/run/live/ports.ts';

export async function freePorts(count: number): Promise<readonly number[]> {
  return (await reservePorts(count)).ports;
}

/** The first of so many ports in a row, as the nodes of a deployment take them. */
export async function freeRange(length: number): Promise<number> {
  for (;;) {
    const reservation = await reservePorts(length);
    const first = reservation.ports[0]!;
    if (reservation.ports.at(-1) === first + length - 1) return first;
    reservation.release();
  }
}

export const freePort = (): Promise<number> => freeRange(1);

/** The same for TCP ports that Kubernetes allows. They have the numbers of the UDP sockets that hold a reservation. */
export async function freeClusterRange(length: number): Promise<number> {
  const reservationOffset = 11_264;
  for (;;) {
    const first = (await freeRange(length)) + reservationOffset;
    if (first >= 30_000) return first;
  }
}
