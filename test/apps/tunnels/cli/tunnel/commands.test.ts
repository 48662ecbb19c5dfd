import { once } from 'node:events';
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadEnd } from '../../../../../src/apps/tunnels/configuration.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { checkWith } from '../../../../support/platform.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';

async function initialised(...flags: string[]) {
  const folder = temporaryFolder();
  const tunnel = (...words: string[]) => orreryHere(['tunnel', ...words], { folder });
  expect(await tunnel('init', ...flags)).toMatchObject({ exitCode: 0 });
  return { tunnel, at: (path: string) => join(folder, 'tunnel', path) };
}

const refused = (words: RegExp) => ({ exitCode: 2, stderr: expect.stringMatching(words) });

it('makes folders that only their owner can read, and never replaces them', async () => {
  const { tunnel, at } = await initialised();
  checkWith('fileModes', () => {
    const modes = ['server', 'client'].flatMap((end) =>
      readdirSync(at(end)).map((file) => statSync(at(join(end, file))).mode & 0o777),
    );
    expect(modes).toEqual(Array.from({ length: 10 }, () => 0o600));
  });
  expect((await loadEnd(at('server'), 'server')).routes.map(({ address }) => address)).toEqual([
    'websocket://127.0.0.1:8443/feed',
    'h2://127.0.0.1:8444/feed',
  ]);
  const key = readFileSync(at('server/server.key'), 'utf8');
  expect(await tunnel('init')).toMatchObject(refused(/exists already/u));
  expect(readFileSync(at('server/server.key'), 'utf8')).toBe(key);
});

it.each([
  ['tunnel.test', 'h2://0.0.0.0:8443/feed', 'tunnel.test'],
  ['::1', 'h2://[::1]:8443/feed', '[::1]'],
])('adds a client of %s, and keeps the comments of the server', async (host, listening, dialled) => {
  const { tunnel, at } = await initialised('--host', host, '--carriers', 'h2');
  expect(await tunnel('add-client', 'laptop')).toMatchObject({
    exitCode: 0,
    stdout: 'orrery tunnel connect tunnel/laptop\n',
  });
  expect(await loadEnd(at('server'), 'server')).toMatchObject({
    routes: [{ address: listening }],
    clients: [{ name: 'client' }, { name: 'laptop' }],
  });
  expect((await loadEnd(at('laptop'), 'client')).routes[0]!.address).toBe(`h2://${dialled}:8443/feed`);
  expect(readFileSync(at('server/tunnel.yaml'), 'utf8')).toContain('# Every connection');
  expect(await tunnel('add-client', 'laptop')).toMatchObject(refused(/has a client "laptop" already/u));
  expect(await tunnel('add-client', '../up')).toMatchObject(refused(/name of a client/u));
});

it.each([
  ['--listen', '0.0.0.0:80'],
  ['--target', 'web'],
  ['--carriers', 'h2,ftp'],
  ['--port', '65535'],
  ['--host', 'a.test:443'],
])('refuses %s %s, and writes nothing', async (flag, value) => {
  const folder = temporaryFolder();
  expect(await orreryHere(['tunnel', 'init', flag, value], { folder })).toMatchObject(
    refused(new RegExp(`${flag}: expected`, 'u')),
  );
  expect(readdirSync(folder)).toEqual([]);
});

it.each([
  ['h2,h3', true],
  ['h2', false],
])('init, serve and connect with %s warn of h3: %s', async (carriers, warns) => {
  const folder = temporaryFolder();
  const tunnel = (...words: string[]) => orreryHere(['tunnel', ...words], { folder });
  const init = await tunnel('init', '--carriers', carriers);
  // Without its key, an end stops before it opens a port.
  for (const end of ['server', 'client']) rmSync(join(folder, 'tunnel', end, `${end}.key`));
  const said = [init, await tunnel('serve'), await tunnel('connect')].map(({ stderr }) =>
    stderr.includes('h3 is only for tests'),
  );
  expect(said).toEqual([warns, warns, warns]);
});

it('says what keeps an end from starting', async () => {
  const taken = createServer();
  onTestFinished(() => void taken.close());
  await once(taken.listen(0, '127.0.0.1'), 'listening');
  const port = String((taken.address() as AddressInfo).port);
  const { tunnel, at } = await initialised('--carriers', 'h2', '--port', port, '--listen', port);
  expect(await tunnel('serve')).toMatchObject(refused(/tunnel.yaml:\d+:\d+: routes.*in use/u));
  expect(await tunnel('connect')).toMatchObject(refused(/tunnel.yaml:4:\d+: listen: .*in use/u));
  expect(await tunnel('status', '--json')).toMatchObject({
    exitCode: 4,
    stdout: expect.stringContaining('"unavailable"'),
  });
  expect(await tunnel('status', 'tunnel')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('name tunnel/client or tunnel/server'),
  });
  appendFileSync(at('server/tunnel.yaml'), 'decoyFolder: nope\n');
  expect(await tunnel('serve')).toMatchObject(refused(/tunnel.yaml:\d+:\d+: decoyFolder: .*nope/u));
  expect(await tunnel('serve', 'tunnel/client')).toMatchObject(refused(/configures a client/u));
  copyFileSync(at('server/server.key'), at('server/certificate.key'));
  expect(await tunnel('serve')).toMatchObject(refused(/certificate.key: does not hold the private key/u));
  writeFileSync(at('client/client.key'), 'planted secret');
  expect(await tunnel('connect')).toMatchObject(refused(/^(?!.*planted).*client.key: holds no key/u));
  await checkWith('fileModes', async () => {
    chmodSync(at('client/client.key'), 0o644);
    expect(await tunnel('connect')).toMatchObject(refused(/chmod 600/u));
  });
});
