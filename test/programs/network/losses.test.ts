/** What the world loses on the way, TCP repeats or reports. What `write` has accepted outlives the process. */
import { expect, test } from 'vitest';
import { limits } from '../../../src/kernel/limits.ts';
import { reportsOf, runNetwork, wordsOf } from './support.ts';

const [server, client] = [{ id: 'server-00' }, { id: 'client-00' }];
const counter = `net.createServer((socket) => {
  let bytes = 0;
  socket.on('data', (chunk) => (bytes += chunk.length));
  socket.on('end', () => report(bytes)).on('error', (error) => report(error.code));
}).listen(80);`;

test.each([
  ['client', 'Connect', 80, '! end'],
  ['server', 'Accept', 80, '! end'],
  ['client', 'Data', 80, '! end'],
  ['server', 'Data', 80, '! end'],
  ['client', 'End', 80, '! end'],
  ['server', 'End', 80, '! end'],
  ['server', 'Reset', 81, 'ECONNREFUSED'],
])("a connection goes on soon after its %s's first %s is dropped", async (from, kind, port, expected) => {
  const programs = {
    server: `net.createServer((socket) => socket.once('data', () => socket.write('!'))).listen(80);`,
    client: `await sleep(100);
      const socket = net.connect(${port}, 'server').on('error', (error) => report(error.code));
      socket.on('end', () => report('end')).on('data', (chunk) => socket.end(report(chunk))).write('ping');`,
  };
  const to = from === 'client' ? 'server' : 'client';
  const frame = { identity: `${from}-00#0>${to}-00 ${kind} connection=client-00#0:1 /0`, verdict: 'drop' };
  const run = await runNetwork(programs, { faults: [{ id: 'drop', frame }] }, '1s');
  expect([wordsOf(run, 'client-00').join(' '), run.faultHits['drop']]).toEqual([expected, 1]);
});

test('segments for which a paused node has no room are repeated', async () => {
  const writer = `await sleep(100);
    const sockets = Array.from({ length: ${Math.ceil(limits.mailboxInputsMax / 60)} }, () => net.connect(80, 'server'));
    await sleep(1_000);
    for (let round = 0; round < 60; round += 1) for (const socket of await sleep(5, sockets)) socket.write('x');
    for (const socket of sockets) socket.end();`;
  const faults = [{ id: 'nap', at: '1s', pause: server, for: '1s' }];
  const run = await runNetwork({ server: counter, client: writer }, { faults }, '1m');
  expect(wordsOf(run, 'server-00')).toEqual(Array(Math.ceil(limits.mailboxInputsMax / 60)).fill('60'));
});

test('a write into a link that loses everything times out', async () => {
  const writer = `await sleep(100);
    const socket = net.connect(80, 'server').on('error', (error) => report(error.code));
    socket.write(await sleep(2_000, 'x'));`;
  const faults = [{ id: 'loss', at: '1s', link: { from: client, to: server, loss: '100%' } }];
  const [first] = reportsOf(await runNetwork({ server: counter, client: writer }, { faults }, '1h'), 'client-00');
  expect(first).toEqual({
    what: 'ETIMEDOUT',
    seconds: expect.toSatisfy((seconds: number) => seconds >= 925) as number,
  });
});

test('`tamper` changes the bytes of a stream, and neither their number nor its end', async () => {
  const reader = `net.createServer(async (socket) => report(Buffer.concat(await socket.toArray()).toString('hex'))).listen(80);`;
  const writer = `await sleep(100);
    const socket = net.connect(80, 'server');
    for (let count = 0; count < 20; count += 1) socket.write(await sleep(50, Buffer.of(0)));
    socket.end();`;
  const faults = [{ id: 'tamper', at: '0s', link: { from: 'all', to: 'all', tamper: '100%' } }];
  const run = await runNetwork({ server: reader, client: writer }, { faults });
  expect(wordsOf(run, 'server-00')).toEqual([expect.stringMatching(/^(?:0[1248]|[1248]0){20}$/u)]);
});

test.each([
  ['a kill', 1, { kill: client }],
  ['a kill', 500_000, { kill: client }],
  ['leaving', 500_000, { leave: client }],
])('after %s, the %i bytes that a write has accepted arrive', async (_, bytes, harm) => {
  const writer = `await sleep(100);
    const socket = net.connect(80, 'server');
    await once(socket, 'connect');
    socket.write(Buffer.alloc(${bytes}), () => report('accepted'));`;
  const faults = [{ id: 'harm', at: { observe: 'report' }, ...harm }];
  const run = await runNetwork({ server: counter, client: writer }, { faults, network: { profile: 'wan' } });
  expect(wordsOf(run, 'server-00')).toEqual([String(bytes)]);
});

test.each([
  ['the first process', []],
  ['a later process', [{ id: 'early', at: '50ms', kill: server, restart: '10ms' }]],
])('a reset that %s sends into a partition does not pass for the end of the stream', async (_, earlier) => {
  const programs = {
    server: `net.createServer((socket) => setTimeout(() => socket.resetAndDestroy(), 9_000)).listen(80);`,
    client: `await sleep(200);
      const socket = net.connect(80, 'server').on('end', () => report('end')).on('error', (error) => report(error.code));
      socket.resume().write(await sleep(100_000, 'x'));`,
  };
  const faults = [...earlier, { id: 'cut', at: '1s', partition: [server, 'rest'], for: '30s' }];
  expect(wordsOf(await runNetwork(programs, { faults }, '1h'), 'client-00')).toEqual(['ECONNRESET']);
});

test('more connections than the queue of a link holds all get through', async () => {
  const count = limits.sendQueueFramesMax + 100;
  const programs = {
    server: `let count = 0; net.createServer(() => ++count === ${count} && report('all')).listen(80);`,
    client: `await sleep(100); for (let count = 0; count < ${count}; count += 1) net.connect(80, 'server');`,
  };
  expect(wordsOf(await runNetwork(programs), 'server-00')).toEqual(['all']);
});
