/** `orrery tunnel classify`, on capture files that are written from the recorded sessions. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSessions } from '../../../../../src/apps/tunnels/disguise/captured-sessions.ts';
import type { SeenSession } from '../../../../../src/apps/tunnels/disguise/features.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { readRecording } from '../../../../support/traffic/recordings.ts';
import { pcapOf, streamOf, udpPacket } from '../../../../support/tunnels/made-captures.ts';

const recording = readRecording('dns');
const server = { address: '192.0.2.1', port: 53 };

/** One client begins a session every 10 s, and changes its port in the middle of each. */
function captureOf(sessions: readonly SeenSession[]): Buffer {
  return pcapOf(
    sessions.flatMap((session, index) => {
      let atUs = index * 10_000_000;
      return session.map(([bytes, gapUs], at) => {
        const client = { address: '192.0.2.2', port: 2_000 + 2 * index + (at < 4 ? 0 : 1) };
        const payload = Buffer.alloc(Math.abs(bytes));
        const packet = bytes > 0 ? udpPacket(client, server, payload) : udpPacket(server, client, payload);
        return { timeMs: (atUs += gapUs) / 1_000, bytes: packet };
      });
    }),
  );
}

function classifyFiles(tunnel: Buffer, ordinary: Buffer, ...more: string[]) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'a.pcap'), tunnel);
  writeFileSync(join(folder, 'b.pcap'), ordinary);
  return orreryHere(['tunnel', 'classify', '--tunnel', 'a.pcap', '--ordinary', 'b.pcap', ...more], { folder });
}

const [tunnel, ordinary] = [recording['none']!.slice(0, 12), recording['look-ups']!.slice(0, 12)];

test('a capture gives back its sessions, up to the limit', async () => {
  const inMs = (sessions: readonly SeenSession[]) =>
    sessions.map((one) => one.map(([bytes, gapUs]) => [bytes, Math.round(gapUs / 100)]));
  const whole = await readSessions(streamOf(captureOf(ordinary)));
  expect([inMs(whole.sessions), whole.gaps]).toEqual([inMs(ordinary), []]);
  const cut = await readSessions(streamOf(captureOf(ordinary)), 3);
  expect([inMs(cut.sessions), cut.gaps]).toEqual([
    inMs(ordinary.slice(0, 3)),
    [expect.stringContaining('beyond the limit')],
  ]);
});

test('a recognisable tunnel ends with 20', async () => {
  const { exitCode, stdout } = await classifyFiles(captureOf(tunnel), captureOf(ordinary), '--json');
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([
    20,
    { verdict: 'recognisable', tunnelSessions: 12, ordinarySessions: 12 },
  ]);
});

test('equal traffic passes only with enough sessions', async () => {
  const alike = (count: number): Buffer => captureOf(Array.from({ length: count }, () => ordinary[0]!.slice(0, 1)));
  expect(await classifyFiles(alike(10), alike(10))).toMatchObject({
    exitCode: 23,
    stdout: expect.stringContaining('capture more'),
  });
  expect(await classifyFiles(alike(50), alike(50))).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('accuracy 0.50'),
  });
});

test.each([
  ['too few sessions', captureOf(tunnel.slice(0, 3)), [], 'the captures of --tunnel hold 3 sessions'],
  ['a file that is no capture', Buffer.from('not a capture at all, but some text'), [], 'cannot read a.pcap'],
  ['a missing file', captureOf(tunnel), ['c.pcap'], 'c.pcap'],
  ['a file on both sides', captureOf(tunnel), ['a.pcap'], 'a.pcap is named twice'],
])('%s is refused', async (_, capture, more, words) => {
  expect(await classifyFiles(capture, captureOf(ordinary), ...more)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining(words),
  });
});
