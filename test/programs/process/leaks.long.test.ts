/** Nothing of the real machine or of Orrery's process reaches a program, and the other way round. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { folderWith } from '../../support/programs/programs.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { printedAlone } from '../alone.ts';

const alone = join(import.meta.dirname, '../alone.ts');
const probe = join(import.meta.dirname, 'probe.mjs');
const reach = join(import.meta.dirname, 'reach.mjs');

async function printedBy(given: string[], env = {}): Promise<Record<string, string[]>> {
  const { stdout } = await promisify(execFile)(process.execPath, given, { cwd: temporaryFolder(), env });
  return JSON.parse(stdout) as Record<string, string[]>;
}

test('zone, locale, flags, a debugger and earlier programs do not show, and no object is shared', async () => {
  const plain = await printedBy([alone, probe], { TZ: 'UTC', LC_ALL: 'C' });
  const flags = ['--expose-gc', '--stack-trace-limit=3', '--enable-source-maps', '--inspect=127.0.0.1:0'];
  const odd = await printedBy([...flags, alone, reach, probe], {
    TZ: 'Asia/Kolkata',
    LC_ALL: 'tr_TR.UTF-8',
    TMPDIR: temporaryFolder(),
    NODE_OPTIONS: `--max-http-header-size=999 --no-deprecation --tls-min-v1.0 --tls-cipher-list=AES128
        --network-family-autoselection-attempt-timeout=77`.replaceAll(/\s+/gu, ' '),
  });
  expect(plain[probe]!.at(-1)).toBe("callback 'alone-00'");
  expect(plain[probe]!.join('\n')).not.toContain(import.meta.dirname);
  expect(odd[probe]).toEqual(plain[probe]);
  expect(odd[reach]).toEqual(['searched']);
});

test('the collector, which empties a WeakRef and runs a finalizer under real Node, does not show', async () => {
  const folder = folderWith({
    'weak.mjs': `let isFinalized = false;
        globalThis.registry = new FinalizationRegistry(() => (isFinalized = true));
        const weak = new WeakRef({});
        registry.register(weak.deref());
        for (let turn = 0; turn < 20; turn += 1) {
          await new Promise((done) => setTimeout(done, 1));
          globalThis.garbage = Array.from({ length: 100_000 }, () => []);
        }
        console.log(JSON.stringify([weak.deref() === undefined, isFinalized]));`,
  });
  const weak = join(folder, 'weak.mjs');
  const collectOften = ['--gc-global', '--max-semi-space-size=1'];
  expect(await printedBy([...collectOften, weak])).toEqual([true, true]);
  expect(await printedBy([...collectOften, alone, weak])).toEqual({ [weak]: ['[false,false]'] });
});

test('the seed decides all that is drawn, and a test runner changes nothing', async () => {
  const [first, other] = [await printedAlone(probe, 1), await printedAlone(probe, 2)];
  expect(first).toEqual((await printedBy([alone, probe]))[probe]);
  const changed = first.filter((line, at) => line !== other[at]).map((line) => line.split(' ')[0]);
  expect(changed).toEqual(['drawnBytes', 'drawnKeys', 'drawnSignatures', 'drawnByWebCrypto']);
});

test('calling every function of every module touches no real file or socket, and leaves no timer', async () => {
  const arrivals: (number | undefined)[] = [];
  const server = createServer((socket) => void arrivals.push(socket.destroy().remotePort));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const real = folderWith({ 'secret.txt': 'HIDDEN=words' });
  const [secret, fresh] = [join(real, 'secret.txt'), join(real, 'fresh.txt')];
  const lists = [
    [secret],
    [fresh, 'text'],
    [secret, fresh],
    [{ port, host: '127.0.0.1' }],
    [`http://127.0.0.1:${port}`],
  ];
  const folder = folderWith({
    'caller.mjs': `import { builtinModules } from 'node:module';
      process.on('uncaughtException', () => {});
      const results = [];
      const callAll = (names, except) => {
        for (const name of names) for (const [key, call] of Object.entries(process.getBuiltinModule(name))) {
          if (except?.test(key)) continue;
          for (const given of ${JSON.stringify(lists)}) {
            try { results.push(call(...given)); } catch {}
            try { new call(...given); } catch {}
          }
        }
      };
      callAll(['fs', 'fs/promises', 'net', 'dgram', 'dns', 'http'], /watch/i);
      await fetch('http://127.0.0.1:${port}').catch(() => console.log('refused'));
      await new Promise((done) => setTimeout(done, 100));
      let read = '';
      for (const result of results) Promise.resolve(result).then((value) => (read += value), () => {});
      await new Promise((done) => setTimeout(done, 100));
      console.log(results.length > 100, read.includes('HIDDEN'));
      await new Promise((done) => setTimeout(done, 100));
      // The first refusal ends the process, but its calls go on.
      callAll(builtinModules);`,
  });
  const caller = join(folder, 'caller.mjs');
  // The child would not end with a real timer or server.
  const lines = (await printedBy([alone, caller]))[caller]!;
  expect(lines.slice(0, 3)).toEqual(['refused', 'true false', expect.stringContaining('Orrery does not simulate')]);
  expect([readdirSync(real), readFileSync(secret, 'utf8')]).toEqual([['secret.txt'], 'HIDDEN=words']);
  const later = connect(port, '127.0.0.1');
  await once(later.resume(), 'close');
  expect(arrivals).toHaveLength(1);
});
