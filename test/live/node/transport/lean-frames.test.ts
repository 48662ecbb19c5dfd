/** The changes rest on parts of libp2p that it does not promise, so the writes are counted at the socket. */
import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LiveNodes } from '../../../support/live/live-nodes.ts';

it('a frame is one write, and its receiver writes once in 32 KiB', async () => {
  const nodes = await LiveNodes.of('tcp', 2);
  const [b, a] = [await nodes.start(1), await nodes.start(0)];
  const exchange = async (): Promise<void> => {
    const before = b.arrived.length;
    a.send('peer-01', 'x'.repeat(3_000));
    await b.until(() => b.arrived.length > before);
  };
  await exchange();
  const write = vi.spyOn(Socket.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  // More than a window, so that the frames stall if no update comes.
  for (let frame = 0; frame < 200; frame += 1) await exchange();
  expect(write.mock.calls.length).toBeGreaterThan(200);
  expect(write.mock.calls.length).toBeLessThan(300);
});
