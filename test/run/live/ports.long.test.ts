import { createServer, Server, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';

test('a run chooses again when another program takes a port before its node listens', async () => {
  const other = createServer((socket) => socket.destroy());
  onTestFinished(() => void other.close());
  const close = vi.spyOn(Server.prototype, 'close').mockImplementation(function takePort(this: Server) {
    const { port } = this.address() as AddressInfo;
    close.mockRestore();
    return this.close(() => other.listen(port, '127.0.0.1'));
  });
  onTestFinished(() => close.mockRestore());
  expect(endOf(await runInWorld('test/contract/cases/calm.yaml', { world: 'tcp', pack: 2 }))).toBe('pass');
  expect(other.listening).toBe(true);
});
