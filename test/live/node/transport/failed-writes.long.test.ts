/**
 * A write throws when the stream below a relayed connection has closed. Here a socket throws, because each of its
 * writes can be chosen.
 */
import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LiveNodes } from '../../../support/live/live-nodes.ts';

/** Whether the write with that number came before the first frame had arrived or its link had ended. */
async function breakWrite(broken: number): Promise<boolean> {
  const [a, b] = await (await LiveNodes.of('tcp', 2)).startAll();
  const { write } = Socket.prototype;
  let writes = 0;
  const spy = vi.spyOn(Socket.prototype, 'write').mockImplementation(function (this: Socket, ...words) {
    if (this.remotePort !== undefined && (writes += 1) === broken) throw new Error(`write ${broken} fails`);
    return write.apply(this, words);
  });
  onTestFinished(() => spy.mockRestore());
  a!.send(b!.id, 'hello');
  await Promise.race([
    b!.until(() => b!.arrived.length > 0),
    a!.until(() => a!.happened.some((what) => what.startsWith('down'))),
  ]);
  spy.mockRestore();
  await Promise.all([a!.transport.abort(), b!.transport.abort()]);
  return writes >= broken;
}

it('no write that fails while a link is set up ends in an uncaught error', async () => {
  const uncaught: string[] = [];
  const note = ({ message }: Error): void => void uncaught.push(message);
  process.on('uncaughtExceptionMonitor', note);
  onTestFinished(() => void process.off('uncaughtExceptionMonitor', note));
  let broken = 1;
  while (await breakWrite(broken)) broken += 1;
  expect(broken).toBeGreaterThan(10);
  expect(uncaught).toEqual([]);
});
