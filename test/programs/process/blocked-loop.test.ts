/** A blocked event loop takes virtual time. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import type { ScenarioRun } from '../../../src/testing/testing.ts';
import { folderWith, logOf, runPrograms } from '../../support/programs/programs.ts';

const prelude = `
  import fs from 'node:fs';
  import net from 'node:net';
  const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const spin = (nowMs) => { for (const endMs = nowMs() + 50; nowMs() < endMs; ); };`;

/** The lines of all logs, each with its time in hundredths of a second. */
const timedLog = ({ observations }: ScenarioRun): string[] =>
  observations.flatMap(({ kind, at, data }) =>
    kind === 'program-log' ? `${Math.round(at / 10_000)} ${String(data['line'])}` : [],
  );

test.each([
  'block(50)',
  'spin(Date.now)',
  'spin(() => performance.now())',
  'spin(() => Number(process.hrtime.bigint()) / 1e6)',
  'spin(() => process.uptime() * 1e3)',
  'spin(() => process.cpuUsage().user / 1e3)',
  'for (let n = 0; n < 5000; n += 1) fs.existsSync(".")',
])('%s delays later output and timers', async (wait) => {
  const app = `${prelude} setTimeout(() => console.log('timer'), 10); console.log('before'); ${wait}; console.log('after');`;
  expect(timedLog(await runPrograms({ app }))).toEqual(['0 before', '5 after', '5 timer']);
});

test('a kill while the loop is blocked discards what would have followed', async () => {
  const app = `${prelude}
    if (fs.existsSync('f')) console.log(fs.readFileSync('f', 'utf8'));
    else { fs.writeFileSync('f', 'before'); block(1000); fs.writeFileSync('f', 'after'); console.log('done'); }`;
  const faults = [{ id: 'kill', at: '500ms', kill: { app: 1 }, restart: '1s' }];
  expect(timedLog(await runPrograms({ app }, { faults }))).toEqual(['150 before']);
});

test('calls wait for each other, and an answer from before the block is not held back', async () => {
  const app = `${prelude}
    import { createServer } from 'node:http';
    createServer((_, response) => { response.end(); block(1000); }).listen(80);`;
  const { observations } = await runPrograms(
    { app },
    {
      roles: { app: { program: './app.ts', http: { port: 80, operations: { get: 'GET /' } } } },
      operate: ['1s', '1100ms', '1200ms'].map((at) => ({ at, node: { id: 'app-00' }, name: 'get' })),
    },
  );
  const ends = observations.filter(({ kind }) => kind === 'world-operation-ended');
  expect(ends.map(({ at }) => Math.round(at / 100_000))).toEqual([10, 20, 30]);
});

test('the measures of the event loop show a block', async () => {
  const app = `${prelude}
    import { monitorEventLoopDelay } from 'node:perf_hooks';
    const delays = monitorEventLoopDelay();
    delays.enable();
    setTimeout(block, 100, 500);
    setTimeout(() => console.log(Math.round(delays.max / 1e8), Math.round(performance.nodeTiming.idleTime / 100)), 900);`;
  expect(logOf(await runPrograms({ app }), 'app-00')).toEqual(['5 4']);
});

test('after a blocked timer, all that has arrived is read before immediates, as under real Node', async () => {
  // Under real Node, the wait ends once the peer has written, so that no timing decides the order.
  const app = (wait: string, listening: string): string => `${prelude}
    const sockets = [];
    const server = net.createServer((socket) => {
      socket.once('data', () => { console.log('data'); socket.end(); });
      if (sockets.push(socket) < 2) return;
      server.close();
      setTimeout(() => {
        for (const one of sockets) one.write('?');
        setImmediate(() => console.log('immediate'));
        process.nextTick(() => console.log('tick'));
        ${wait};
        console.log('unblocked');
      });
    }).listen(${listening});`;
  const peer = (address: string): string => `${prelude}
    for (const name of 'ab') setTimeout(() => {
      const socket = net.connect(${address}).once('data', () => socket.end('!', () => fs.writeFileSync(name, '')));
    }, 100);`;
  const cwd = folderWith({
    'app.mjs': app(
      `while (!fs.existsSync('a') || !fs.existsSync('b')) block(5)`,
      `0, '127.0.0.1', async () => (await import('node:child_process')).fork('peer.mjs', [server.address().port])`,
    ),
    'peer.mjs': peer(`Number(process.argv[2]), '127.0.0.1'`),
  });

  const real = (await promisify(execFile)(process.execPath, ['app.mjs'], { cwd })).stdout.trim().split('\n');
  const simulated = await runPrograms({ app: app('block(1000)', '80'), peer: peer(`80, 'app-00'`) });

  expect(real).toEqual(['unblocked', 'tick', 'data', 'data', 'immediate']);
  expect(logOf(simulated, 'app-00')).toEqual(real);
});
