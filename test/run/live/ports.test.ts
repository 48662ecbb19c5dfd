import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { isPortFree, reservePorts, type PortReservation } from '../../../src/run/live/ports.ts';

async function reserved(count: number, firstPort?: number): Promise<PortReservation> {
  const reservation = await reservePorts(count, firstPort);
  onTestFinished(() => reservation.release());
  return reservation;
}

test('a reserved port is open to its node, and no other reservation gets it', async () => {
  const first = await reserved(3);
  const second = await reserved(3, first.ports[0]);
  expect(new Set([...first.ports, ...second.ports]).size).toBe(6);
  expect(await isPortFree(first.ports[0]!)).toBe(true);
});

test('a port on which another program listens is passed over', async () => {
  const reservation = await reserved(1);
  const [port] = reservation.ports;
  const other = createServer();
  onTestFinished(() => void other.close());
  await once(other.listen(port, '127.0.0.1'), 'listening');
  reservation.release();
  expect((await reserved(1, port)).ports).not.toContain(port);
});

test('no port is one that the system hands out', async () => {
  const { ports } = await reserved(3, 32_767);
  expect(Math.max(...ports)).toBeLessThan(32_768);
});
