/** Classic bugs of networked programs are found, and their sound twins pass. */
import { expect, test } from 'vitest';
import { drawSeed, runNetwork, wordsOf } from './support.ts';

const seeds = (count: number): number[] => Array.from({ length: count }, drawSeed);

test('a reader that takes each read for a message', async () => {
  const client = `await sleep(100);
    const socket = net.connect(80, 'server');
    for (let n = 0; n < 100; n += 1) socket.write(await sleep(20, 'message\\n'));`;
  const serverThat = (reads: string): string => `import { createInterface } from 'node:readline';
    const take = (text) => report(text.trim());
    net.createServer((socket) => ${reads}).listen(80);`;
  const isWrong = async (reads: string, seed: number): Promise<boolean> => {
    const words = wordsOf(await runNetwork({ server: serverThat(reads), client }, {}, '5s', seed), 'server-00');
    return words.join() !== Array(100).fill('message').join();
  };
  // Half of all seeds show it.
  for (const seed of seeds(30)) {
    if (!(await isWrong(`socket.on('data', (chunk) => take(String(chunk)))`, seed))) continue;
    expect(await isWrong(`createInterface({ input: socket }).on('line', take)`, seed)).toBe(false);
    return;
  }
  expect.unreachable('no seed split a read');
});

test('a subscriber without keep-alive, whose publisher loses power', async () => {
  const server = `net.createServer((socket) => socket.resume().write('!')).listen(80);`;
  const client = (keepAlive: boolean): string => `
    const subscribe = () => net.connect({ port: 80, host: 'server', keepAlive: ${keepAlive}, keepAliveInitialDelay: 10_000 })
      .on('data', () => report('subscribed')).on('error', () => {}).on('close', () => setTimeout(subscribe, 1_000))
      .write('subscribe');
    setTimeout(subscribe, 100);`;
  const faults = [{ id: 'reboot', at: '1s', powerOff: { id: 'server-00' }, restart: '1s' }];
  const subscriptions = async (keepAlive: boolean): Promise<number> =>
    wordsOf(await runNetwork({ server, client: client(keepAlive) }, { faults }, '24h'), 'client-00').length;
  expect([await subscriptions(false), await subscriptions(true)]).toEqual([1, 2]);
});

test('a writer that ignores back-pressure, during a partition', async () => {
  const server = `net.createServer((socket) => socket.resume()).listen(80);`;
  const client = (waits: boolean): string => `await sleep(100);
    const socket = net.connect(80, 'server');
    for (let n = 0; n < 50; n += 1) {
      if (!socket.write(await sleep(100, Buffer.alloc(50_000))) && ${waits}) await once(socket, 'drain');
      if (socket.writableLength > 1_000_000) report('grows');
    }`;
  const faults = [{ id: 'cut', at: '500ms', partition: [{ id: 'server-00' }, 'rest'], for: '8s' }];
  const grows = async (waits: boolean, words: Record<string, unknown>): Promise<boolean> =>
    wordsOf(await runNetwork({ server, client: client(waits) }, words, '1m'), 'client-00').length > 0;
  expect([await grows(false, {}), await grows(false, { faults }), await grows(true, { faults })]).toEqual([
    false,
    true,
    false,
  ]);
});
