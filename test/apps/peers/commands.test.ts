/** What the command line does without a running peer. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { Option } from 'commander';
import { expect, it } from 'vitest';
import { Conversation, messageLines, strangersToldMax } from '../../../src/apps/peers/cli/conversation.ts';
import { areas } from '../../../src/apps/peers/cli/operation-table.ts';
import { resultLines } from '../../../src/apps/peers/cli/result-lines.ts';
import { readSettings, writeControl } from '../../../src/apps/peers/folder.ts';
import {
  knowsSecret,
  parseInvitation,
  proofOf,
  reachableHost,
  withSecret,
} from '../../../src/apps/peers/invitation.ts';
import { operations } from '../../../src/apps/peers/operations.ts';
import { Transcript, transcriptLimits } from '../../../src/apps/peers/transcript.ts';
import type { Chat } from '../../../src/apps/peers/views.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { command } from './live-peers.ts';

it('has a command for every operation, with every field of its input', () => {
  const declared = areas
    .flatMap(([, , verbs]) => verbs)
    .map(([name, usage, , , flags = []]) => {
      const fields = [
        ...(usage.match(/(?<=[<[])\w+/gu) ?? []),
        ...flags.map(([flag]) => new Option(flag).attributeName()),
      ];
      const inputs = fields.map((field) =>
        /^(?:meansYes|meansNo|ignoreColumn)$/u.test(field) ? 'consentColumns' : field,
      );
      return [name, [...new Set(inputs)].filter((field) => field !== 'out').sort()];
    });
  const defined = operations.map(({ name, input }) => [name, Object.keys(input.fields).sort()]);
  expect(Object.fromEntries(declared)).toEqual(Object.fromEntries(defined));
});

it('the manual names every command', () => {
  const manual = readFileSync(new URL('../../../docs/reference/cli.md', import.meta.url), 'utf8');
  for (const [area, , verbs] of areas) {
    for (const [, usage] of verbs) expect(manual).toContain(`# orrery peer ${`${area} ${usage.split(' ')[0]}`.trim()}`);
  }
});

it('says that no peer is running, also if a killed one has left its control file', async () => {
  const folder = temporaryFolder();
  writeControl(folder, { port: 0, token: 'a'.repeat(64) });
  const { exitCode, stdout } = await command(folder, ['peer', 'list', '--json']).ended;
  const message = `no peer is running in ${folder}: start it with "orrery peer start"`;
  expect([exitCode, JSON.parse(stdout)]).toEqual([4, { error: 'unavailable', message }]);
});

it.each([
  ['peer start --listen nowhere', 'expected PORT or HOST:PORT'],
  ['peer start --control-port 70000', 'expected a port'],
  ['peer start --announce http://a', 'expected HOST:PORT'],
  ['peer start --announce wss://a.test/ws', 'expected HOST:PORT'],
  [`peer start --announce ${'a'.repeat(300)}:1`, 'expected HOST:PORT'],
  ['peer start --proxy socks5://ada:hunter2@proxy.test:1', 'holds credentials'],
  ['peer start --discover 127.0.0.1:4200', 'takes HOST:PORT#KEY'],
  ['peer start --seed 127.0.0.1:0', 'needs IPv4 and a fixed port'],
  ['peer start --seed 127.0.0.1:4200 --proxy socks5://proxy.test:1', 'around its proxy'],
  ['peer training start --rate 0,5', 'expected a number'],
  ['peer chat sned', 'did you mean send?'],
])('refuses "%s"', async (words, message) => {
  const { exitCode, stdout } = await command(temporaryFolder(), [...words.split(' '), '--json']).ended;
  expect([exitCode, JSON.parse(stdout)]).toEqual([2, { error: 'invalid', message: expect.stringContaining(message) }]);
});

it.each([
  ['{"proxy": "socks5://a:hunter2', /is not JSON(?!.*hunter2)/u],
  ['null', /is damaged/u],
  ['{"version": 1, "listen": {"host": "127.0.0.1", "port": 0}}', /is damaged/u],
  ['{"version": 2}', /later version/u],
])('refuses the settings %s instead of dialling without a proxy', (text, message) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'settings.json'), text, { mode: 0o600 });
  expect(() => readSettings(folder)).toThrow(message);
});

it.each([[undefined], [null], [7], [[]]])('refuses %j as the learned seeds', (learned) => {
  const folder = temporaryFolder();
  const discovery = { named: [], learned, listen: null };
  const settings = { version: 1, proxy: null, listen: { host: '127.0.0.1', port: 0 }, discovery };
  writeFileSync(join(folder, 'settings.json'), JSON.stringify(settings), { mode: 0o600 });
  expect(() => readSettings(folder)).toThrow('is damaged');
});

it('reads an invitation as people paste it, and refuses a part of one', () => {
  const [address, key] = ['ws://[::1]:4100/ws', 'ab'.repeat(32)];
  for (const text of [
    `invitation=${address}#${key}\r\n`,
    `<${address}#\n  ${key.toUpperCase()}>.`,
    `“${address}#${key}”`,
  ]) {
    expect(parseInvitation(text)).toEqual({ address, key });
  }
  for (const text of [address, `${address}#${key.slice(1)}`]) {
    expect(() => parseInvitation(text)).toThrow('copy all of it');
  }
  for (const text of ['', key, `wss://a/#${key}`, `ws://a:b@c/#${key}`]) {
    expect(() => parseInvitation(text)).toThrow('has the form');
  }
});

it.each(['ws://[::1]:4100/ws', 'ws://a.test/behind/a/proxy', 'peer-01'])('keeps a secret out of %s', (address) => {
  const [key, secret] = ['ab'.repeat(32), 'cd'.repeat(16)];
  const invitation = withSecret(`${address}#${key}`, secret);
  expect(parseInvitation(`'${invitation}'.`)).toEqual({ address, key, secret });
  // This is how 0.5.0 reads the address.
  expect(URL.parse(invitation.split('#')[0]!)?.href).toBe(URL.parse(address)?.href);
});

it('takes a proof only for its secret, and only from the key for which it was made', () => {
  const proof = proofOf('secret', 'bob');
  expect(knowsSecret({ key: 'bob', proof }, 'secret')).toBe(true);
  expect(knowsSecret({ key: 'bob', proof }, 'another')).toBe(false);
  expect(knowsSecret({ key: 'carol', proof }, 'secret')).toBe(false);
  expect(knowsSecret({ key: 'bob' }, 'secret')).toBe(false);
});

it('invites to an address that others can dial', () => {
  const lo = [{ family: 'IPv4', internal: true, address: '127.0.0.1' }];
  expect(reachableHost('0.0.0.0', () => ({ lo, eth: [{ family: 'IPv4', address: '192.0.2.7' }] }) as never)).toBe(
    '192.0.2.7',
  );
  expect([reachableHost('0.0.0.0', () => ({})), reachableHost('::1')]).toEqual(['127.0.0.1', '[::1]']);
});

it("a peer's text has no control characters, and begins no line of its own", () => {
  const text = '\u001B]0;a\u0007\u009B2J\r\u202Eb\n* bob is here.';
  expect(messageLines('eve', text)).toEqual(['eve> \uFFFD]0;a\uFFFD\uFFFD2J\uFFFD\uFFFDb', 'eve> * bob is here.']);
  expect(resultLines({ messages: [{ text }], log: [text], counts: { [text]: 1 } }).join('')).not.toMatch(
    /[\p{Cc}\u202E]/u,
  );
});

it('the transcript keeps each message once, and is bounded', () => {
  const transcript = new Transcript();
  const { linesPerChat, endedChats } = transcriptLimits;
  transcript.update([{ chat: 'a' } as Chat]);
  for (let count = 0; count < 2 * (linesPerChat + 5); count += 1) {
    transcript.add({ chat: 'a', from: 'bob', number: count >> 1, text: '' });
  }
  transcript.update([]);
  expect(transcript.after(0).chats).toEqual([{ chat: 'a', state: 'closed', firstLine: 6 }]);
  expect(transcript.after(0).lines).toHaveLength(linesPerChat);
  for (let count = 0; count <= endedChats; count += 1) transcript.update([{ chat: `${count}` } as Chat]);
  expect(transcript.after(0).lines).toEqual([]);
});

it('a flood of strangers does not fill the terminal', async () => {
  const requests = Array.from({ length: 100 }, (_, index) => ({ key: `${index}`, fingerprint: `${index}` }));
  const [notices, left] = [[] as string[], new AbortController()];
  const notice = (line: string): void => void (line.includes('Waiting') ? left.abort() : notices.push(line));
  const conversation = new Conversation(async () => ({ invitation: '', requests, chats: [], lines: [] }) as never, {
    message: () => {},
    notice,
  });
  await conversation.run([], new PassThrough(), left.signal);
  expect(notices.filter((line) => line.includes('stranger'))).toHaveLength(strangersToldMax + 1);
});
