/** The operations of live peers. Each command of `orrery peer` is one HTTP request, so these tests cover both. */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, it, onTestFinished } from 'vitest';
import { readControl } from '../../../src/apps/peers/folder.ts';
import { operations } from '../../../src/apps/peers/operations.ts';
import type { Json } from '../../../src/apps/peers/routes.ts';
import { servePeer } from '../../../src/apps/peers/serve-peer.ts';
import type { History, Training } from '../../../src/apps/peers/views.ts';
import { version as orreryVersion } from '../../../src/platform/version.ts';
import { blocksOf } from '../../docs/pages.ts';
import { plainClient } from '../../support/live/websocket-nodes.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { SocksServer } from '../../support/tunnels/socks-server.ts';
import { command, eventually, filesWith, introduce, livePeer, onLoopback, type LivePeer } from './live-peers.ts';

async function pair(...flags: string[]): Promise<[LivePeer, LivePeer]> {
  const [alice, bob] = [await livePeer(undefined, ...flags), await livePeer(undefined, ...flags)];
  await introduce(alice, bob, 'bob');
  return [alice, bob];
}

async function http<Result = Json>({ api, folder }: LivePeer, path: string, input?: unknown): Promise<Result> {
  const headers = { authorization: `Bearer ${readControl(folder)!.token}` };
  return (
    await fetch(api + path, {
      headers,
      ...(input === undefined ? {} : { method: 'POST', body: JSON.stringify(input) }),
    })
  ).json();
}

it('the commands of the manual work as written', async () => {
  const manual = readFileSync(new URL('../../../docs/systems/peers/operations.md', import.meta.url), 'utf8');
  const commands = blocksOf(manual, 'console').find((block) => block.includes('chat start'))!;
  const peers = { alice: await livePeer(), bob: await livePeer() };
  const model = join(temporaryFolder(), 'model');
  const values: Record<string, string> = {
    INVITATION: peers.alice.invitation,
    "'FINGERPRINT'": peers.bob.fingerprint,
    'model.safetensors': model,
  };
  for (const [, name, line] of commands.matchAll(/^(alice|bob)\$ orrery peer (?!start)([^#\n]+)/gmu)) {
    const [verb, ...words] = line!
      .trim()
      .split(' ')
      .map((word) => values[word] ?? word);
    const { chat } = await peers[name as 'alice'].ask<{ chat?: string }>(verb!, ...words);
    if (chat !== undefined) values['CHAT'] = chat;
  }
  expect(statSync(model).size).toBeGreaterThan(1_000);
  await eventually(() => peers.alice.ask('training status')).toMatchObject({ phase: 'finished', workers: ['bob'] });
  await eventually(() => peers.bob.ask('chat history')).toMatchObject({ lines: [{ from: 'alice', text: 'hello' }] });
});

it('chats in each mode, and leaves no text in any file', async () => {
  const [alice, bob] = await pair('--journal');
  for (const mode of ['symmetric', 'rsa', 'none', 'ratchet']) {
    for (const peer of [alice, bob]) await peer.ask('encryption set --mode', mode);
    expect((await bob.run('encryption get')).stdout).toContain(`mode: ${mode}\n`);
    const { chat } = await alice.ask<{ chat: string }>('chat start bob');
    const sending = command(alice.folder, ['peer', 'chat', 'send', chat, '-']);
    sending.input.end(`planted ${mode}\n`);
    expect(await sending.ended).toMatchObject({ exitCode: 0, stdout: 'number: 1\n' });
    await eventually(() => bob.ask('chat receive')).toMatchObject({
      chats: [{ chat, mode }],
      messages: [{ text: `planted ${mode}` }],
    });
    expect(await bob.ask('chat receive', chat)).toMatchObject({ messages: [] });
    expect(await alice.run('chat send', chat, 'planted'.repeat(999))).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('4096'),
    });
    for (const peer of [alice, bob]) await peer.ask('chat close', chat);
    expect(await bob.ask('chat history')).toEqual({ chats: [], lines: [] });
  }
  await Promise.all([alice.stop(), bob.stop()]);
  expect([alice, bob].flatMap(({ folder }) => filesWith(folder, 'planted'))).toEqual([]);
});

it("trains on a user's file, takes a gradient, and controls remote work", async () => {
  const [alice, bob] = await pair();
  const folder = temporaryFolder();
  const [csv, tar] = [join(folder, 'signs.csv'), join(folder, 'notes.tar')];
  writeFileSync(
    csv,
    `x,y,sign\n${Array.from({ length: 200 }, (_, row) => `${row - 100},${row % 7},${row < 100 ? 'a' : 'b'}\n`).join('')}`,
  );
  expect(await alice.run('work stop bob')).toMatchObject({ exitCode: 3 });
  expect(await alice.run('dataset distribute --csv', tar)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('does not exist'),
  });
  await bob.ask('work authorize alice');
  expect(await alice.ask('dataset distribute bob --label sign --csv', csv)).toMatchObject({ features: 2, classes: 2 });
  await alice.ask('training start --rounds 100000 --rate 0.5');
  await eventually(async () => (await alice.ask<Training>('training status')).round).toBeGreaterThan(4);
  const { phase, round, curve, parameters } = await alice.ask<Training>('training stop');
  expect(phase).toBe('stopped');
  expect(Math.max(...curve.map(({ accuracy }) => accuracy))).toBeGreaterThan(0.8);
  const before = await alice.ask('model get');
  expect(atob(String(before['safetensors']))).toContain(`"orrery.version":"${orreryVersion()}"`);
  expect(await alice.ask('status')).toMatchObject({ orrery: orreryVersion() });
  expect(await alice.ask('gradient submit --gradient', JSON.stringify(Array(parameters).fill(0.5)))).toEqual({
    round: round + 1,
  });
  expect((await alice.ask('model get'))['safetensors']).not.toBe(before['safetensors']);
  for (const [words, state] of [
    ['work stop bob', 'stopped'],
    ['work start bob', 'started'],
    ['work pause bob --seconds 600', 'paused'],
  ]) {
    await alice.ask(words!);
    expect(await alice.ask('work stats')).toMatchObject({ peers: [{ peer: 'bob', state }] });
  }
  await alice.ask('work note bob thanks');
  expect((await alice.run('work logs bob')).stdout).toContain('thanks');
  expect(await alice.ask('ping bob')).toMatchObject({ latencyMs: expect.any(Number) });
  await alice.ask('locate bob --km 120');
  expect(await alice.ask('nearest')).toMatchObject({ peers: [{ peer: 'bob', km: 120 }] });
  execFileSync('tar', ['-cf', tar, '-C', folder, 'signs.csv']);
  await alice.ask('bundle send bob notes --tar', tar);
  await bob.ask('bundle get alice notes --out', `${tar}.copy`);
  expect(execFileSync('tar', ['-xOf', `${tar}.copy`, 'signs.csv'])).toEqual(readFileSync(csv));
  await bob.ask('bundle remove alice notes');
  await bob.ask('work authorize alice --no-allowed');
  expect(await bob.ask('work status')).toMatchObject({ bundles: [{ name: 'shard-0' }], authorized: [] });
  await bob.ask('disconnect');
  await bob.ask('remove alice');
  expect(await bob.ask('list')).toMatchObject({ peers: [] });
});

it('answers as its OpenAPI description says, and refuses other input without quoting private fields', async () => {
  const [alice] = await pair();
  type Method = { responses: { 200: { content: { 'application/json': { schema: object } } } } };
  const { paths, components } = await http<{ paths: Record<string, { get?: Method }>; components: object }>(
    alice,
    '/openapi.json',
  );
  expect(Object.keys(paths)).toHaveLength(operations.length);
  const ajv = new Ajv2020({ strict: false });
  for (const name of ['peers/list', 'proxy/get', 'encryption/get', 'training/status', 'work/status', 'node/status']) {
    const { schema } = paths[`/v1/${name}`]!.get!.responses[200].content['application/json'];
    ajv.validate({ ...schema, components }, await http(alice, `/v1/${name}`));
    expect(ajv.errors, name).toBeNull();
  }
  const wrong = [
    ['chat/send', { text: ['hunter2'] }],
    ['proxy/set', { url: 'http://a:hunter2@127.0.0.1' }],
    ['proxy/set', 'hunter2'],
    ['proxy/set', {}],
    ['peers/list', null],
    ['peers/list', { all: true }],
    ['training/start', { rounds: -1 }],
    ['dataset/distribute', { csv: '?' }],
    ['key-exchange/start', { invitation: alice.invitation.slice(0, -1) }],
    ['key-exchange/start', { peer: 'bob', address: 'nowhere' }],
  ] as const;
  for (const [name, input] of wrong) {
    expect(await http(alice, `/v1/${name}`, input), name).toEqual({
      error: 'invalid',
      message: expect.not.stringContaining('hunter2'),
    });
  }
});

it('keeps identity, chat and proxy over a restart, and its first dial already uses the proxy', async () => {
  const [alice, bob] = [await livePeer(), await livePeer(undefined, '--journal')];
  const proxy = Object.assign(await SocksServer.start(), { login: 'bob:hunter2' });
  expect(await bob.ask('proxy set', proxy.url.replace('//', '//bob:hunter2@'))).toMatchObject({ url: proxy.url });
  await alice.ask('key-exchange accept', (await bob.ask<{ key: string }>('status')).key);
  // The proxy has no route yet.
  expect(await bob.run('key-exchange start --peer alice', alice.invitation)).toMatchObject({ exitCode: 3 });
  const { chat } = await bob.ask<{ chat: string }>('chat start alice');
  await bob.ask('chat send', chat, 'only by proxy');
  for (const name of ['settings.json', 'control.json']) {
    expect(statSync(join(bob.folder, name)).mode & 0o777).toBe(0o600);
  }
  const { token } = readControl(bob.folder)!;
  expect(JSON.stringify(await bob.stop())).not.toContain(token);
  expect([filesWith(bob.folder, 'hunter2'), filesWith(bob.folder, token)]).toEqual([['settings.json'], []]);
  const again = await livePeer(bob.folder);
  expect(again.fingerprint).toBe(bob.fingerprint);
  await eventually(() => again.ask('proxy get')).toMatchObject({ url: proxy.url, lastFailure: expect.any(String) });
  expect(await alice.ask('chat history')).toMatchObject({ lines: [] });
  const { host, port } = new URL(alice.invitation);
  proxy.routes.set(host, Number(port));
  await eventually(() => alice.ask('chat history')).toMatchObject({ lines: [{ text: 'only by proxy' }] });
  expect(await again.ask('proxy set off')).toMatchObject({ url: null });
  expect(JSON.stringify(await again.stop())).not.toContain('hunter2');
});

it('tells a peer where to call back, but not once a proxy is set', async () => {
  const [[alice, bob], carol, proxy] = [await pair(), await livePeer(), await SocksServer.start()];
  await carol.ask('proxy set', proxy.url);
  const refused = await carol.run('key-exchange start --peer alice', alice.invitation);
  expect(refused).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('the proxy refused') });
  const { host, port } = new URL(alice.invitation);
  proxy.routes.set(host, Number(port));
  await introduce(alice, carol, 'carol');
  expect(await alice.ask('list')).toMatchObject({
    peers: [{ address: bob.invitation.split('#')[0] }, { name: 'carol', address: null }],
  });
});

it('tells its onion address only through the proxy', async () => {
  const [alice, bob, proxy] = [
    await livePeer(),
    await livePeer(undefined, '--announce', 'name.onion:9091'),
    await SocksServer.start(),
  ];
  await introduce(alice, bob, 'bob');
  expect(await alice.ask('list')).toMatchObject({ peers: [{ address: null }] });
  const { host, port } = new URL(alice.invitation);
  proxy.routes.set(host, Number(port));
  await bob.ask('proxy set', proxy.url);
  await bob.ask('key-exchange start --peer alice');
  expect(await alice.ask('list')).toMatchObject({ peers: [{ address: 'ws://name.onion:9091/ws' }] });
});

it('gives a slow proxy all its time, and then names it as the cause', async () => {
  const proxy = Object.assign(await SocksServer.start(), { behaviour: 'hangs' });
  const [alice, bob] = [await livePeer(), await livePeer(undefined, '--proxy', proxy.url)];
  expect((await bob.run('key-exchange start', alice.invitation)).stderr).toContain('(proxyTimeout)');
});

it('counts what its transport and its host refuse, and its sessions go on', async () => {
  const [alice, bob] = await pair();
  const shortKey = JSON.stringify({ type: 'handshake', payload: { identity: { publicKey: 'AAAA' } } });
  for (const packet of ['garbage', 'x'.repeat(5_000), shortKey]) {
    (await plainClient(alice.invitation.split('#')[0]!)).send(packet);
  }
  await eventually(() => alice.ask('list')).toMatchObject({ refused: { malformed: 1, tooLarge: 1, schema: 1 } });
  expect(await bob.ask('list')).toMatchObject({ peers: [{ status: 'connected' }] });
});

it('reading does not count as a change, and a change ends the wait for one', async () => {
  const alice = await livePeer();
  const { version } = await alice.ask('status');
  for (const words of ['chat history', 'list', 'training status']) await alice.ask(words);
  expect(await alice.ask('status')).toMatchObject({ version });
  const [changed] = await Promise.all([
    alice.ask(`status --after ${version}`),
    alice.ask('encryption set --mode none'),
  ]);
  expect(changed['version']).not.toBe(version);
});

it('says why it cannot start, and leaves a damaged file as it is', async () => {
  const alice = await livePeer();
  const refusal = async (folder: string, ...flags: string[]): Promise<string> => {
    const { exitCode, stderr } = await command(folder, ['peer', 'start', ...onLoopback, ...flags]).ended;
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/^orrery: .*\n$/u)]);
    return stderr;
  };
  expect(await refusal(temporaryFolder(), '--listen', new URL(alice.invitation).host)).toContain(
    'in use; choose another with --listen',
  );
  expect(await refusal(temporaryFolder(), '--control-port', new URL(alice.api).port)).toContain(
    'choose another with --control-port',
  );
  expect(await refusal(alice.folder)).toContain('is in use by');
  expect(await alice.ask('status')).toMatchObject({ invitation: alice.invitation });
  await alice.stop();
  for (const file of ['vault', 'identity.pem', 'settings.json'].map((name) => join(alice.folder, name))) {
    const whole = readFileSync(file);
    writeFileSync(file, whole.subarray(0, 60));
    const words = await refusal(alice.folder);
    expect(words).toContain(file);
    expect(words).not.toContain(whole.toString('latin1', 40, 60));
    expect(statSync(file).size).toBe(60);
    writeFileSync(file, whole);
    chmodSync(file, 0o644);
    expect(await refusal(alice.folder)).toContain('chmod 600');
    chmodSync(file, 0o600);
  }
  expect((await livePeer(alice.folder)).fingerprint).toBe(alice.fingerprint);
});

it('removes old journals, and no operation or message is lost when the next one begins', async () => {
  const [alice, folder] = [await livePeer(), temporaryFolder()];
  const { call, close } = await servePeer({
    folder,
    listen: { host: '127.0.0.1', port: 0 },
    journalBytesMax: 200_000,
    log: () => {},
    pageFiles: async () => new Map(),
  });
  onTestFinished(close);
  await call('keyExchange.start', { invitation: alice.invitation, peer: 'alice' });
  await alice.ask('key-exchange accept', (await call<{ key: string }>('node.status')).key);
  const { chat } = await call<{ chat: string }>('chat.start', { peers: ['alice'] });
  const texts: string[] = [];
  while (existsSync(join(folder, 'journal', '0.journal'))) {
    texts.push(`${texts.length}`);
    await call('chat.send', { chat, text: texts.at(-1) });
    for (let count = 0; count < 10; count += 1) await call('peers.list');
    await eventually(async () => (await alice.ask<History>('chat history')).lines.map(({ text }) => text)).toEqual(
      texts,
    );
  }
  expect(readdirSync(join(folder, 'journal')).length).toBeLessThan(4);
});
