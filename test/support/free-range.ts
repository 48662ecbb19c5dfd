/** Ports for a deployment, whose nodes take them in a row. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { freePorts } from '../../src/run/live/run-live.ts';

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1');
  const isListening = await once(server, 'listening').then(() => true, () => false);
  if (isListening) await once(server.close(), 'close');
  return isListening;
}

/** The first of so many free ports in a row. */
export async function freeRange(length: number): Promise<number> {
  for (;;) {
    const [first] = await freePorts(1) as [number];
    if ((await Promise.all(Array.from({ length }, (_, index) => isFree(first + index)))).every(Boolean)) return first;
  }
}
