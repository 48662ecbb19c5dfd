/** `orrery chat`, between live peers. */
import { spawn } from 'node:child_process';
import { PassThrough } from 'node:stream';
import xterm from '@xterm/headless';
import { expect, it, onTestFinished } from 'vitest';
import type { History, PeerList } from '../../../src/apps/peers/views.ts';
import { ended, launcher } from '../../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { command, eventually, filesWith, introduce, livePeer, onLoopback } from './live-peers.ts';

const invitationIn = (notices: string): string => /'(ws:.+)'/u.exec(notices)![1]!;

async function waitingHost(...flags: readonly string[]) {
  const folder = temporaryFolder();
  const host = command(folder, ['chat', ...onLoopback, ...flags]);
  await eventually(() => host.said.stderr).toContain("orrery chat '");
  const invitation = invitationIn(host.said.stderr);
  return { ...host, folder, invitation, secret: invitation.split('/')[3]! };
}

/** The fingerprints of a running peer's contacts. */
async function contactsOf(folder: string): Promise<string[]> {
  const { stdout } = await command(folder, ['peer', 'list', '--json']).ended;
  return (JSON.parse(stdout) as PeerList).peers.map(({ fingerprint }) => fingerprint);
}

it.each([
  ['no secret', '/'],
  ['another secret', `/${'0'.repeat(32)}/../`],
])('a caller with %s needs /accept, and never gets what was typed before', async (_, segment) => {
  const alice = await waitingHost();
  alice.input.write('meant for Bob\n');
  const carol = await livePeer();
  await carol.ask('key-exchange start --peer alice', alice.invitation.replace(`/${alice.secret}/../`, segment));
  await carol.ask('chat start alice');
  await eventually(() => alice.said.stderr).toMatch(/A stranger asks|Accepted/u);
  expect(await contactsOf(alice.folder)).toEqual([]);

  alice.input.write(`/accept ${carol.fingerprint}\n`);
  await eventually(() => alice.said.stderr).toContain(' is here.');
  alice.input.write('meant for Carol\n');
  await eventually(() => carol.ask('chat history')).toMatchObject({ lines: [{ text: 'meant for Carol' }] });
  expect(alice.said.stderr).toContain('Not sent: what you typed before');
});

it('an invitation admits one caller, and its secret reaches no file', async () => {
  const alice = await waitingHost('--journal');
  const [bob, carol] = [await livePeer(temporaryFolder(), '--journal'), await livePeer()];
  await bob.ask('key-exchange start', alice.invitation);
  await eventually(() => alice.said.stderr).toContain(`Accepted the peer with the fingerprint ${bob.fingerprint}`);
  await bob.stop();
  await carol.ask('key-exchange start', alice.invitation);
  await eventually(() => alice.said.stderr).toContain(`/accept ${carol.fingerprint.replaceAll(' ', '')}`);
  expect(await contactsOf(alice.folder)).toEqual([bob.fingerprint]);

  await Promise.all([alice.stop(), carol.stop()]);
  expect([alice, bob, carol].flatMap(({ folder }) => filesWith(folder, alice.secret))).toEqual([]);
});

it('piped lines wait for the guest, also for one that is a contact already', async () => {
  const [alice, bob] = [await livePeer(), await livePeer()];
  await introduce(alice, bob, 'bob');
  const host = command(alice.folder, ['chat']);
  host.input.end('hello\n');
  await eventually(() => host.said.stderr).toContain('No chat has begun.');
  const guest = command(bob.folder, ['chat', invitationIn(host.said.stderr)]);
  expect(await host.ended).toMatchObject({ exitCode: 0 });
  expect(await guest.ended).toMatchObject({ exitCode: 0, stdout: 'alice> hello\n' });
});

it('two people talk after one command each, a third is not let in, and no text stays on disk', async () => {
  const alice = await waitingHost();
  const folder = temporaryFolder();
  const bob = command(folder, ['chat', alice.invitation, ...onLoopback]);
  bob.input.write('Grüße aus Köln 👋\n//etc\n');
  await eventually(() => alice.said.stdout).toMatch(/^\w+> Grüße aus Köln 👋\n\w+> \/etc\n$/u);
  const carol = await livePeer();
  await carol.ask('key-exchange start', alice.invitation);
  await eventually(() => alice.said.stderr).toContain('A stranger asks to connect');
  alice.input.write(`/accept ${carol.fingerprint} carol\n`);
  expect(alice.said.stderr).toContain(`/accept ${carol.fingerprint.replaceAll(' ', '')}`);
  await eventually(() => alice.said.stderr).toContain(`Accepted the peer with the fingerprint ${carol.fingerprint}`);
  alice.input.end('Grüße zurück\n');
  const ends = await Promise.all([alice.ended, bob.ended]);
  expect(ends).toMatchObject([
    { exitCode: 0 },
    { exitCode: 0, stdout: expect.stringMatching(/^\w+> Grüße zurück\n$/u) },
  ]);
  const [hers, his] = ends.map(({ stderr }) =>
    /Your fingerprint: (.+)[^]*mode ratchet[^]*has the fingerprint (.+)/u.exec(stderr)!,
  );
  expect(alice.said.stderr.match(/A stranger asks/gu)).toHaveLength(1);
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
  const shown = (): string =>
    Array.from({ length: 60 }, (_, row) => screen.buffer.active.getLine(row)!.translateToString(true)).join('\n');
  const keys = Object.assign(new PassThrough(), { isTTY: true });
  const chat = command(alice.folder, ['chat', 'bob'], {
    input: () => keys,
    result: (line) => screen.writeln(line),
    words: (line) => screen.writeln(line),
    screen: { write: (text) => screen.write(text), columns: () => 40, hasColours: false },
  });
  await eventually(shown).toContain('bob is here.');
  for (const key of 'x'.repeat(50)) keys.write(key);
  await bob.ask('chat send', (await bob.ask<History>('chat history')).chats[0]!.chat, '\u001B[2Jone\n* two');
  await eventually(shown).toContain(
    `* bob is here.\nbob> \uFFFD[2Jone\nbob> * two\nyou> ${'x'.repeat(35)}\n${'x'.repeat(15)}\n\n`,
  );
  keys.write('\u0003');
  expect(await chat.ended).toMatchObject({ exitCode: 0 });
  expect(await alice.ask('chat history')).toEqual({ chats: [], lines: [] });
});

it('a person returns to an open chat in which nobody has written, and names the other', async () => {
  const [alice, bob] = [await livePeer(), await livePeer()];
  await introduce(alice, bob, 'bob');
  const { chat } = await bob.ask<{ chat: string }>('chat start alice');
  await eventually(() => alice.ask('chat history')).toMatchObject({ chats: [{ members: [{ state: 'joined' }] }] });
  await alice.stop();
  const { said, input } = command(alice.folder, ['chat', ...onLoopback]);
  await eventually(() => said.stderr).toContain(`A chat with bob is still open: /resume ${chat}`);
  input.write('/resume\nback\n');
  await eventually(() => bob.ask('chat history')).toMatchObject({ lines: [{ chat, text: 'back' }] });
  input.write('/name robert\n');
  await eventually(() => said.stderr).toContain('bob is now your contact robert.');
  await bob.ask('chat send', chat, 'welcome');
  await eventually(() => said.stdout).toBe('robert> welcome\n');
  expect(said.stderr).not.toContain('authorised');
});

it('a mistyped key leaves no contact, and a chat that cannot begin says why', async () => {
  const [alice, bob] = [await livePeer(), await livePeer()];
  const mistyped = alice.invitation.replace(/#./u, (start) => (start === '#0' ? '#1' : '#0'));
  expect((await bob.run('key-exchange start --peer alice', mistyped)).stderr).toContain('wrongKey');
  expect((await bob.run('ping alice')).stderr).toContain('"orrery peer list" shows the names');
  const name = bob.fingerprint.replaceAll(' ', '');
  await introduce(alice, bob, name);
  await alice.ask('work authorize', name.slice(0, 16));
  await bob.ask('encryption set --mode symmetric');
  const refused = command(bob.folder, ['chat', 'alice']);
  refused.input.end('hello\n');
  expect((await refused.ended).stderr).toContain('alice has refused the chat');
  await bob.ask('encryption set --handshake compatible');
  const { said } = command(bob.folder, ['chat', 'alice']);
  await eventually(() => said.stderr).toContain('alice: the peer uses another handshake');
});
