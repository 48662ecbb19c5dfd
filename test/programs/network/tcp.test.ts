/** What a program sees of its connections under each fault. */
import { describe, expect, test } from 'vitest';
import { drawSeed, reportsOf, runNetwork, wordsOf, type Report } from './support.ts';

const echo = `net.createServer((socket) => socket.on('error', (error) => report(error.code)).pipe(socket)).listen(80);`;

/** It has had an answer before the first second is over. */
const clientThat = (then: string): string => `
  await sleep(100);
  const socket = net.connect(80, 'server-00');
  socket.on('error', (error) => report(error.code)).on('end', () => report('end')).write('a');
  await once(socket, 'data');
  socket.on('data', (chunk) => report(String(chunk)));
  ${then}`;

const server = { id: 'server-00' };
const cut = (span: string): object => ({ id: 'cut', at: '2s', partition: [server, 'rest'], for: span });
const reboot = { id: 'harm', at: '2s', powerOff: server, restart: '1s' };
const off = { id: 'harm', at: '2s', powerOff: server };
const writeAt = (seconds: number): string => `await sleep(${seconds * 1_000} - performance.now()); socket.write('b');`;
/** Processes start a little after the run, and timers count whole milliseconds. */
const within = (what: string, from: number, to: number): Report => ({
  what,
  seconds: expect.toSatisfy((seconds: number) => seconds >= from - 0.01 && seconds <= to, `${from} to ${to}`) as number,
});

describe('a connection', () => {
  test.each<[string, object, string, Report[]]>([
    ['ends when its peer is killed', { id: 'harm', at: '2s', kill: server }, '', [within('end', 2, 2.1)]],
    ['stays half-open after a power failure', off, '', []],
    ['stays half-open after a reboot', reboot, '', []],
    ['times out if it writes to a peer without power', off, writeAt(3), [within('ETIMEDOUT', 925, 930)]],
    ['times out as long after a later write', off, writeAt(500), [within('ETIMEDOUT', 1_425, 1_426)]],
    ['is reset by a peer that has just rebooted', reboot, writeAt(4), [within('ECONNRESET', 4, 4.1)]],
    ['is reset by a peer that rebooted long ago', reboot, writeAt(1_500), [within('ECONNRESET', 1_500, 1_500.1)]],
    ['times out by keep-alive', off, 'socket.setKeepAlive(true, 30_000)', [within('ETIMEDOUT', 40, 41)]],
    ['is reset at its keep-alive', reboot, 'socket.setKeepAlive(true, 30_000)', [within('ECONNRESET', 30, 31)]],
    [
      "has the system's keep-alive without a delay",
      off,
      'socket.setKeepAlive(true)',
      [within('ETIMEDOUT', 7_875, 7_876)],
    ],
    ['survives a short partition', cut('3s'), writeAt(3), [within('b', 5, 6)]],
    ['survives a partition of ten minutes', cut('10m'), writeAt(3), [within('b', 602, 730)]],
    ['survives a partition of an hour while idle', cut('1h'), writeAt(4_000), [within('b', 4_000, 4_001)]],
    ['survives a partition between two probes', cut('20s'), 'socket.setKeepAlive(true, 30_000)', []],
    ['times out in a partition of an hour', cut('1h'), writeAt(3), [within('ETIMEDOUT', 925, 930)]],
    [
      'is reset by a break',
      { id: 'harm', at: '2s', link: { from: 'all', to: 'all', break: '100%' }, for: '2s' },
      writeAt(3),
      [within('ECONNRESET', 3, 3.1)],
    ],
  ])('%s', async (_, fault, then, expected) => {
    const run = await runNetwork({ server: echo, client: clientThat(then) }, { faults: [fault] }, '3h');
    expect(reportsOf(run, 'client-00')).toEqual(expected);
  });

  test('stays half-open when another one to the same peer is reset', async () => {
    const other = `const other = net.connect(80, 'server-00').on('error', (error) => report('other ' + error.code));
      await sleep(4_000); other.write('b');`;
    const run = await runNetwork({ server: echo, client: clientThat(other) }, { faults: [reboot] }, '1h');
    expect(reportsOf(run, 'client-00')).toEqual([within('other ECONNRESET', 4, 4.3)]);
  });

  test('ends when its peer is killed after a partition', async () => {
    const faults = [cut('20s'), { id: 'harm', at: '100s', kill: server }];
    const run = await runNetwork({ server: echo, client: clientThat('') }, { faults }, '1h');
    expect(reportsOf(run, 'client-00')).toEqual([within('end', 100, 100.1)]);
  });

  test('ends after a partition in which its peer was killed and restarted', async () => {
    const faults = [cut('20s'), { id: 'harm', at: '10s', kill: server, restart: '1s' }];
    const run = await runNetwork({ server: echo, client: clientThat('') }, { faults }, '1h');
    expect(reportsOf(run, 'client-00')).toEqual([within('end', 22, 50)]);
  });

  test('times out although its process was paused when the link went down', async () => {
    const faults = [off, { id: 'nap', at: '4s', pause: { id: 'client-00' }, for: '1m' }];
    const run = await runNetwork({ server: echo, client: clientThat(writeAt(3)) }, { faults }, '1h');
    expect(reportsOf(run, 'client-00')).toEqual([within('ETIMEDOUT', 925, 930)]);
  });

  test('needs no message for acknowledgements or keep-alive', async () => {
    const then = `socket.setKeepAlive(true, 1_000); await sleep(60_000); socket.end('b');`;
    const run = await runNetwork({ server: echo, client: clientThat(then) }, {}, '1h');
    expect(wordsOf(run, 'client-00')).toEqual(['b', 'end']);
    expect(Object.keys(run.execution.bytesByKind).sort()).toEqual(['Accept', 'Connect', 'Data', 'End']);
  });
});

describe('connecting', () => {
  const client = `await sleep(3_000);
    net.connect(80, 'server-00', () => report('connected')).on('error', (error) => report(error.code));`;

  test.each<[string, object, Report]>([
    ['to a killed process is refused', { id: 'harm', at: '2s', kill: server }, within('ECONNREFUSED', 3, 3.1)],
    ['to a machine without power times out', off, within('ETIMEDOUT', 130, 130.1)],
    ['outlasts a partition of a minute', cut('1m'), within('connected', 62, 125)],
  ])('%s', async (_, fault, expected) => {
    const run = await runNetwork({ server: echo, client }, { faults: [fault] }, '1h');
    expect(reportsOf(run, 'client-00')).toEqual([expected]);
  });
});

describe('back-pressure', () => {
  test('a reader that pauses stops the writer, until it reads on', async () => {
    const reader = `net.createServer(async (socket) => {
      await sleep(5_000);
      report(Buffer.concat(await socket.toArray()).length);
    }).listen(80);`;
    const writer = `await sleep(100);
      const socket = net.connect(80, 'server-00');
      let kibibytes = 0;
      setTimeout(() => report(kibibytes), 4_000);
      for (; kibibytes < 2_048; kibibytes += 16) if (!socket.write(Buffer.alloc(16_384))) await once(socket, 'drain');
      socket.end();`;
    const run = await runNetwork({ server: reader, client: writer });
    expect(Number(reportsOf(run, 'client-00')[0]!.what)).toSatisfy(
      (stopped: number) => stopped >= 512 && stopped < 900,
    );
    expect(reportsOf(run, 'server-00')).toEqual([within(String(2 ** 21), 5, 6)]);
  });

  test('small writes into a stalled link wait in the socket, and not in the queue of the world', async () => {
    const reader = `net.createServer(async (socket) => report(Buffer.concat(await socket.toArray()).length)).listen(80);`;
    const writer = `await sleep(100);
      const socket = net.connect(80, 'server-00');
      await sleep(2_000);
      for (let count = 0; count < 500; count += 1) socket.write(await sleep(1, 'x'));
      socket.end();`;
    const run = await runNetwork({ server: reader, client: writer }, { faults: [cut('3s')] });
    expect(reportsOf(run, 'server-00')).toEqual([within('500', 5, 6)]);
    expect(run.faultHits['cut']).toBeLessThan(70);
  });
});

test('streams arrive whole and in order through partitions, pauses and loss', async () => {
  const sender = `
    for (const port of [1, 2]) void (async () => {
      await sleep(100);
      const socket = net.connect({ port, host: 'server-00', allowHalfOpen: true });
      const [sent, received] = [createHash('sha1'), createHash('sha1')];
      socket.on('data', (chunk) => received.update(chunk));
      socket.on('end', () => report(sent.digest('hex') === received.digest('hex') ? 'whole' : 'damaged'));
      for (let count = 0; count < 30; count += 1) {
        const bytes = randomBytes(Math.random() < 0.1 ? 400_000 : 1 + Math.floor(Math.random() * 100));
        sent.update(bytes);
        if (!socket.write(bytes)) await once(socket, 'drain');
        await sleep(Math.random() ** 3 * 8_000);
      }
      socket.end();
    })();`;
  const programs = {
    server: `for (const port of [1, 2]) net.createServer({ allowHalfOpen: true }, (s) => s.pipe(s)).listen(port);`,
    client: `import { createHash, randomBytes } from 'node:crypto'; ${sender}`,
  };
  for (let round = 0; round < 2; round += 1) {
    const seed = drawSeed();
    const chaos = {
      kinds: ['partition', 'pause', 'slow'],
      until: '60s',
      strikes: '6..12',
      lasting: '100ms..30s',
      atOnce: { server: 'all', client: 'all' },
    };
    const run = await runNetwork(programs, { network: { profile: 'wan', loss: '5%' }, chaos }, '2h', seed);
    expect({ seed, reports: wordsOf(run, 'client-00') }).toEqual({
      seed,
      reports: ['whole', 'whole'],
    });
  }
});

test('without a power failure every connection ends, and what it has read is a part of the answer', async () => {
  const programs = {
    server: `net.createServer((socket) => socket.on('error', () => {}).once('data', async ([size]) => {
      socket.end(await sleep(Math.random() * 3_000, Buffer.alloc(size ** 2 * 8, 'abcdefg')));
    })).listen(80);`,
    client: `report('start');
    for (let size = 1; size <= 200; size += 5) {
      await sleep(Math.random() * 2_000);
      const chunks = [];
      const socket = net.connect(80, 'server').on('error', () => {}).on('data', (chunk) => chunks.push(chunk));
      socket.write(Buffer.of(size));
      socket.on('close', () => {
        const read = Buffer.concat(chunks);
        report(read.equals(Buffer.alloc(size ** 2 * 8, 'abcdefg').subarray(0, read.length)));
      });
    }`,
  };
  for (let round = 0; round < 2; round += 1) {
    const seed = drawSeed();
    const harm = { kinds: ['kill', 'partition', 'pause'], atOnce: { server: 'all', client: 'all' } };
    const chaos = { ...harm, until: '40s', strikes: '6..12', lasting: '10ms..20s' };
    const run = await runNetwork(programs, { network: { profile: 'wan' }, chaos }, '2h', seed);
    const words = wordsOf(run, 'client-00');
    const reports = words.slice(words.lastIndexOf('start') + 1);
    expect({ seed, reports }).toEqual({ seed, reports: Array(40).fill('true') });
  }
});
