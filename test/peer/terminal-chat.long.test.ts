/** `orrery chat`, between live peers. */
import { spawn } from 'node:child_process';
import { PassThrough } from 'node:stream';
import xterm from '@xterm/headless';
import { expect, it, onTestFinished } from 'vitest';
import type { History } from '../../src/peer/views.ts';
import { ended, launcher } from '../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { command, eventually, filesWith, introduce, livePeer, onLoopback } from './live-peers.ts';

async function waitingHost() {
  const folder = temporaryFolder();
  const host = command(folder, ['chat', ...onLoopback]);
  await eventually(() => host.said.stderr).toContain("orrery chat '");
  return { ...host, folder, invitation: /'(ws:.+)'/u.exec(host.said.stderr)![1]! };
}

it('two people talk after one command each, a third is not let in, and no text stays on disk', async () => {
  const alice = await waitingHost();
  const folder = temporaryFolder();
  const bob = command(folder, ['chat', alice.invitation, ...onLoopback]);
  bob.input.write('Grüße aus Köln 👋\n//etc\n');
  await eventually(() => alice.said.stdout).toMatch(/^\w+> Grüße aus Köln 👋\n\w+> \/etc\n$/u);
  const carol = await livePeer();
  await carol.ask('key-exchange start', alice.invitation);
  await eventually(() => alice.said.stderr).toContain('A stranger asks to connect');
  alice.input.write(`${/\/accept \w+/u.exec(alice.said.stderr)![0]} carol\n`);
  await eventually(() => alice.said.stderr).toContain(`Accepted the peer with the fingerprint ${carol.fingerprint}`);
  alice.input.end('Grüße zurück\n');
  const ends = await Promise.all([alice.ended, bob.ended]);
  expect(ends).toMatchObject([{ exitCode: 0 }, { exitCode: 0, stdout: expect.stringMatching(/^\w+> Grüße zurück\n$/u) }]);
  const [hers, his] = ends.map(({ stderr }) => /Your fingerprint: (.+)[^]*mode ratchet[^]*has the fingerprint (.+)/u.exec(stderr)!);
  expect([hers![1], hers![2]]).toEqual([his![2], his![1]]);
  expect([alice.folder, folder].flatMap((one) => filesWith(one, 'Grüße'))).toEqual([]);
});

it('a process delivers all piped lines in order, and then exits', async () => {
  const alice = await waitingHost();
  const bob = spawn(process.execPath, [launcher, 'chat', alice.invitation, '--data', temporaryFolder(), ...onLoopback]);
  onTestFinished(() => void bob.kill('SIGKILL'));
  const lines = Array.from({ length: 80 }, (_, index) => `line ${index}`);
  bob.stdin.end(lines.join('\r\n'));
  expect(await ended(bob)).toMatchObject({ exitCode: 0 });
  expect((await alice.ended).stdout.match(/line.*/gu)).toEqual(lines);
});

it("on a screen, a peer's text neither controls the terminal nor disturbs the line being typed", async () => {
  const [alice, bob] = [await livePeer(), await livePeer()];
  await introduce(alice, bob, 'bob');
  const screen = new xterm.Terminal({ cols: 40, rows: 60, convertEol: true, allowProposedApi: true });
  const shown = (): string => Array.from({ length: 60 }, (_, row) => screen.buffer.active.getLine(row)!.translateToString(true)).join('\n');
  const keys = Object.assign(new PassThrough(), { isTTY: true });
  const chat = command(alice.folder, ['chat', 'bob'], {
    input: () => keys, result: (line) => screen.writeln(line), words: (line) => screen.writeln(line),
    screen: { write: (text) => screen.write(text), columns: () => 40, hasColours: false },
  });
  await eventually(shown).toContain('bob is here.');
  for (const key of 'x'.repeat(50)) keys.write(key);
  await bob.ask('chat send', (await bob.ask<History>('chat history')).chats[0]!.chat, '\u001B[2Jone\n* two');
  await eventually(shown).toContain(`* bob is here.\nbob> \uFFFD[2Jone\nbob> * two\nyou> ${'x'.repeat(35)}\n${'x'.repeat(15)}\n\n`);
  keys.write('\u0003');
  expect(await chat.ended).toMatchObject({ exitCode: 0 });
  expect(await alice.ask('chat history')).toEqual({ chats: [], lines: [] });
});
