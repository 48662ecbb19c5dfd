/** Both ends in this process, over one real carrier: what a forwarded TCP connection sees. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connectTunnel } from '../../../src/apps/tunnels/client.ts';
import { endpointOf, loadEnd } from '../../../src/apps/tunnels/configuration.ts';
import { initTunnel } from '../../../src/apps/tunnels/init.ts';
import { serveTunnel } from '../../../src/apps/tunnels/server.ts';
import { patiently } from '../../support/patience.ts';
import { freePort } from '../../support/ports.ts';
import { randomBytes } from '../../support/random.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { editConfiguration, withPort } from '../../support/tunnels/live-tunnel.ts';

const host = '127.0.0.1';

async function startTunnel(words: object = {}) {
  const folder = temporaryFolder();
  const target = createServer({ allowHalfOpen: true });
  await once(target.listen(await freePort(), host), 'listening');
  const { port } = target.address() as AddressInfo;
  await initTunnel(folder, {
    host,
    port: 1,
    carriers: ['websocket'],
    target: { host, port },
    listen: { host, port: 0 },
  });
  const configure = (end: string, routePort: (address: string) => string): void =>
    editConfiguration(join(folder, end), (file) => {
      Object.assign(file, { probeEvery: '1s', giveUpAfter: '1m', ...words }).routes[0]!.address = routePort(
        file.routes[0]!.address,
      );
    });
  const log: string[] = [];
  configure('server', (address) => withPort(address, 0));
  const server = await serveTunnel(await loadEnd(join(folder, 'server'), 'server'), (line) => log.push(line));
  const { address } = (await server.status()).routes[0]!;
  configure('client', () => address);
  const client = await connectTunnel(await loadEnd(join(folder, 'client'), 'client'), () => {});
  const listen = endpointOf((await client.status()).listen)!;
  onTestFinished(async () => {
    await client.close();
    await server.close();
    target.close();
  });
  const dial = (): Socket => connect({ ...listen, allowHalfOpen: true });
  const pair = async (): Promise<{ near: Socket; far: Socket }> => ({
    near: dial(),
    far: (await once(target, 'connection'))[0],
  });
  const flows = async (): Promise<number> => (await client.status()).flows + (await server.status()).sessions[0]!.flows;
  return { target, server, client, log, dial, pair, flows };
}

async function readToEnd(socket: Socket): Promise<Buffer> {
  const chunks: Buffer[] = [];
  await once(
    socket.on('data', (chunk: Buffer) => chunks.push(chunk)),
    'end',
  );
  return Buffer.concat(chunks);
}

const errorOf = async (socket: Socket): Promise<unknown> => (await once(socket.resume(), 'error'))[0].code;

it.each(['near', 'far'] as const)(
  'passes on a half-close of the %s side, and carries the answer after it',
  async (first) => {
    const { pair, flows } = await startTunnel();
    const { near, far } = await pair();
    const [asker, answerer] = first === 'near' ? [near, far] : [far, near];
    const [question, answer] = [randomBytes(70_000), randomBytes(300_000)];
    asker.end(question);
    expect((await readToEnd(answerer)).equals(question)).toBe(true);
    answerer.end(answer);
    expect((await readToEnd(asker)).equals(answer)).toBe(true);
    await expect.poll(flows, patiently).toBe(0);
  },
);

it('passes on a reset in either direction, and frees the flow', async () => {
  const { pair, flows } = await startTunnel();
  const [one, other] = [await pair(), await pair()];
  const errors = Promise.all([errorOf(one.far), errorOf(other.near)]);
  one.near.resetAndDestroy();
  other.far.resetAndDestroy();
  expect(await errors).toEqual(['ECONNRESET', 'ECONNRESET']);
  await expect.poll(flows, patiently).toBe(0);
});

it('resets connections while the target is down, counts each, and logs one', async () => {
  const { target, server, dial, log } = await startTunnel();
  target.close();
  expect([await errorOf(dial()), await errorOf(dial())]).toEqual(['ECONNRESET', 'ECONNRESET']);
  expect((await server.status()).refused).toEqual({ targetUnreachable: 2 });
  expect(log).toEqual([expect.stringContaining('cannot be reached (ECONNREFUSED)')]);
});

it('refuses a connection beyond flowsMax, and resets the others at both ends when it stops', async () => {
  const { client, dial, pair } = await startTunnel({ flowsMax: 1 });
  const { near, far } = await pair();
  expect(await errorOf(dial())).toBe('ECONNRESET');
  expect((await client.status()).refused).toMatchObject({ tooManyFlows: 1 });
  expect(await Promise.all([errorOf(near), errorOf(far), client.close()])).toEqual([
    'ECONNRESET',
    'ECONNRESET',
    undefined,
  ]);
});

it('stops a writer whose reader does not read, while another connection goes on', async () => {
  const { client, pair } = await startTunnel();
  const [stuck, lively] = [await pair(), await pair()];
  for (const socket of Object.values(stuck)) socket.on('error', () => {});
  const offeredBytes = 64 * 1_048_576;
  stuck.far.write(Buffer.alloc(offeredBytes));
  // The connection is at rest when ten exchanges on the other one have moved little more than their own bytes.
  let [before, carried] = [-Infinity, 0];
  while (carried - before > 8_192) {
    for (let count = 0; count < 10; count += 1) {
      lively.far.write('x');
      await once(lively.near, 'data');
    }
    [before, carried] = [carried, (await client.status()).routes[0]!.bytes];
  }
  expect(carried).toBeLessThan(offeredBytes / 2);
  for (const socket of [...Object.values(stuck), ...Object.values(lively)]) socket.destroy();
});
