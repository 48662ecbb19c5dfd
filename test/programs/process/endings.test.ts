/** How a process ends: by a crash, a refusal, a signal, or a step that never ends. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { failureReport } from '../../../src/judge/failure-report.ts';
import { folderWith, logOf, runPrograms } from '../../support/programs/programs.ts';
import { printedAlone } from '../alone.ts';
import { endOfFirstTimer } from './stuck.ts';

const fileOf = (code: string): string => join(folderWith({ 'app.mjs': code }), 'app.mjs');

test('the verdict and the report of an uncaught error have its stack, with places in TypeScript', async () => {
  const app = `interface Job { readonly name: string }
function work(job: Job): never {
  throw Object.assign(new TypeError('cannot do ' + job.name), { code: 'E_JOB' });
}
setTimeout(() => work({ name: 'this' }), 100);`;
  const { verdict, findings, shape } = await runPrograms({ app });
  const about = { scenario: 's', seed: 1, world: 'sim', trace: '-', id: '-', events: 1, virtualUs: 0 };
  const report = failureReport({ ...about, verdict, findings, faults: [], ancestors: [], commands: [] });
  expect(findings[0]).toMatchObject({ class: 'crash', node: 'app-00' });
  expect(shape!.words).toBe('uncaught TypeError: cannot do this at app.ts:…:…');
  expect(report).toContain('cannot do this at app.ts:3:23 (app-00');
  expect(report).toContain(
    "\n    at work (app.ts:3:23)\n    at Timeout._onTimeout (app.ts:5:18)\n{\n  code: 'E_JOB'\n}",
  );
});

test.each([
  ['worker threads', 'worker_threads', `new m.Worker('/app/a.js')`],
  ['child processes', 'child_process', `m.exec('ls')`],
  ['child processes', 'child_process', `m.spawnSync('ls')`],
  ['child processes', 'cluster', 'm.fork()'],
  ['HTTP/2', 'http2', 'm.createServer()'],
  ['the inspector', 'inspector', 'new m.Session()'],
  ['WASI', 'wasi', 'new m.WASI({})'],
  ['node:test', 'test', `m('a', () => {})`],
  ['Web Locks', 'os', `navigator.locks.request('a', () => {}).catch(() => {})`],
  ['profiles and snapshots of the heap', 'v8', 'm.writeHeapSnapshot()'],
  ['`Atomics.waitAsync`', 'os', 'Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'],
  ['native addons', 'process', `m.dlopen({}, 'a.node')`],
  ['further contexts (node:vm)', 'vm', `m.runInNewContext('1')`],
  ['module hooks in a thread', 'module', `m.register('./a.js')`],
  ['post-quantum keys', 'crypto', `m.generateKeyPairSync('ml-kem-768')`],
  ['the generation of keys of the type dsa', 'crypto', `m.generateKeyPairSync('dsa', { modulusLength: 1024 })`],
  ['random keys on the curve secp224r1', 'crypto', `m.createECDH('secp224r1').generateKeys()`],
  ['keys that are given as a URL', 'crypto', `m.createPrivateKey(new URL('file:///app/key.pem'))`],
  [
    'the export of encrypted keys',
    'crypto',
    `m.generateKeyPairSync('x25519').privateKey.export({ format: 'pem', type: 'pkcs8', cipher: 'aes128', passphrase: 'a' })`,
  ],
  ['the time zone Mars/Olympus', 'process', `m.env.TZ = 'Mars/Olympus'; new Date().getHours()`],
  ['`Atomics.wait` without a time-out', 'os', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'],
])('%s: refused by name and place, even if the error is caught (%s)', async (what, module, use) => {
  const [line] = await printedAlone(fileOf(`import m from 'node:${module}';\ntry { ${use}; } catch {}`));
  expect(line!.replace(/:\d+ uses: \w.*$/u, '')).toBe(`crash: Orrery does not simulate ${what}, which app.mjs:2`);
});

test.each([
  ['process.exitCode = 3', 'the program exited with code 3'],
  [`process.kill(process.pid, 'SIGKILL')`, 'the program was ended by SIGKILL, which app.mjs:1:9 sent'],
  [`throw Object.assign(Error('lost'), { name: 'DbError', stack: Error().stack })`, 'uncaught DbError: lost at app'],
  ['throw Error()', 'uncaught Error at app'],
  ['process.abort()', 'the program was ended by SIGABRT, which app.mjs:1:9 sent'],
  ['(function f() { f(); })()', 'uncaught RangeError: Maximum call stack size exceeded at app.mjs:1:'],
])('%s is a crash', async (code, words) => {
  expect((await printedAlone(fileOf(code)))[0]).toContain(`crash: ${words}`);
});

test.each([
  ['an error', 'setTimeout(() => { throw 7; })'],
  ['a rejection', 'Promise.reject(new Error(7))'],
])('after %s, the listeners of `exit` still print, and cannot undo the crash', async (_, code) => {
  const lines = await printedAlone(
    fileOf(`process.on('exit', (code) => { console.log('last', code); process.exit(0); }); ${code}`),
  );
  expect([lines[0], lines.at(-1)]).toEqual([expect.stringMatching(/^crash: uncaught .*7/u), '    last 1']);
});

test.each([
  [`stdin.on('data', () => {})`, ['alive']],
  [`stdin.on('readable', () => {})`, ['alive']],
  ['for await (const _ of stdin);', ['alive']],
  ['stdin.resume().pause().resume()', ['alive']],
  ['stdin.resume().pause()', []],
  ['stdin.resume(); setTimeout(() => stdin.pause(), 10)', []],
  ['stdin.resume().unref()', []],
  ['stdin.resume().destroy()', []],
  [`(await import('node:readline')).createInterface({ input: stdin }).close()`, []],
])('standard input keeps a process alive while it is read: %s', async (code, lines) => {
  const late = `setTimeout(() => { console.log('alive'); process.exit(256); }, 1000).unref();`;
  expect(await printedAlone(fileOf(`const { stdin } = process; ${late} ${code}`))).toEqual(lines);
});

test('a node that leaves gets SIGTERM, and may still write its files', async () => {
  const polite = `import fs from 'node:fs/promises';
    process.stdin.resume();
    process.on('SIGTERM', async (signal) => {
      await fs.writeFile('last', 'words', { flush: true });
      console.log(signal);
      process.exit(143);
    });
    process.emitWarning('mind this');`;
  const plain = `setInterval(() => {}, 1000); process.on('exit', () => console.log('not after a signal'));`;
  const faults = ['polite', 'plain'].map((role) => ({ id: role, at: '2s', leave: `${role}-00` }));
  const run = await runPrograms({ polite, plain }, { faults });
  expect(run.findings).toEqual([]);
  expect(logOf(run, 'polite-00')).toEqual(['(node:1) Warning: mind this', expect.stringContaining('Use'), 'SIGTERM']);
  expect(logOf(run, 'plain-00')).toEqual([]);
});

test('a process that catches its exit has no effect any more', async () => {
  const ghost = `import net from 'node:net'; import dgram from 'node:dgram'; import fs from 'node:fs';
    await new Promise((done) => setTimeout(done, 100));
    const socket = net.connect(80, 'peer-00', () => {
      const { remoteAddress } = socket;
      try { process.exit(0); } catch {}
      console.log('after');
      socket.write('after');
      net.connect(80, remoteAddress);
      net.createServer().listen(81);
      dgram.createSocket('udp4').send('after', 80, remoteAddress);
    });`;
  const peer = `import net from 'node:net'; import dgram from 'node:dgram';
    net.createServer((socket) => {
      console.log('accepted');
      socket.on('data', (data) => console.log(String(data)));
    }).listen(80);
    dgram.createSocket('udp4', (data) => console.log(String(data))).bind(80);
    setTimeout(() => net.connect(81, 'ghost-00').on('error', ({ code }) => console.log(code)), 5000);`;
  const run = await runPrograms({ peer, ghost });
  expect([logOf(run, 'ghost-00'), logOf(run, 'peer-00')]).toEqual([[], ['accepted', 'ECONNREFUSED']]);
});

describe('a step that never ends', () => {
  test.each([
    ['a loop', '(function spin() { for (;;); })();'],
    ['a chain of promises', '(function again() { return Promise.resolve().then(again); })();'],
    ['ticks', '(function again() { process.nextTick(again); })();'],
  ])('of %s is stopped, and Orrery goes on', async (_, code) => {
    const { stackTraceLimit } = Error;
    const words = await endOfFirstTimer(fileOf(`\nsetTimeout(() => { ${code} }, 1000);`), 0.5);
    expect(words).toMatch(/^a step did not end within 0.5 s: [\w ]+, at app\.mjs:2$/u);
    expect(Error.stackTraceLimit).toBe(stackTraceLimit);
    expect(await printedAlone(fileOf('console.log(await 1)'))).toEqual(['1']);
  });
});
