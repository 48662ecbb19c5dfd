/** Live peers on loopback, started and operated by the real command line within this process. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished } from 'vitest';
import type { Json } from '../../../src/apps/peers/routes.ts';
import type { PeerList } from '../../../src/apps/peers/views.ts';
import { main } from '../../../src/cli/main.ts';
import type { Terminal } from '../../../src/terminal/terminal.ts';
import { patiently } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export const onLoopback = ['--listen', '127.0.0.1:0'];

export function eventually<Value>(read: () => Value) {
  return expect.poll(read, patiently);
}

/** Starts a command for the peer in a folder. The end of the test interrupts it. */
export function command(folder: string, words: readonly string[], terminal: Partial<Terminal> = {}) {
  const [interruption, input, said] = [new AbortController(), new PassThrough(), { stdout: '', stderr: '' }];
  const ended = main(words, {
    result: (line) => void (said.stdout += `${line}\n`),
    words: (line) => void (said.stderr += `${line}\n`),
    bytes: async () => {},
    nowMs: () => 0,
    input: () => input,
    environment: { ORRERY_PEER: folder },
    interrupted: interruption.signal,
    ...terminal,
  }).then((exitCode) => ({ exitCode, ...said }));
  const stop = (): typeof ended => {
    interruption.abort();
    return ended;
  };
  onTestFinished(async () => void (await stop()));
  return { said, input, ended, stop };
}

export async function livePeer(folder = temporaryFolder(), ...flags: readonly string[]) {
  const { promise, resolve } = Promise.withResolvers<string>();
  const { ended, stop } = command(folder, ['peer', 'start', '--json', ...onLoopback, ...flags], { result: resolve });
  const line = await Promise.race([promise, ended.then(({ stderr }) => stderr)]);
  expect(line).toContain('"invitation"');
  /** `orrery peer WORDS`; further words may contain spaces. */
  const run = (words: string, ...more: readonly string[]) =>
    command(folder, ['peer', ...words.split(' '), ...more]).ended;
  const ask = async <Result = Json>(words: string, ...more: readonly string[]): Promise<Result> => {
    const { exitCode, stdout, stderr } = await run(words, ...more, '--json');
    expect({ exitCode, stderr }, words).toEqual({ exitCode: 0, stderr: '' });
    return JSON.parse(stdout) as Result;
  };
  return { ...(JSON.parse(line) as { invitation: string; fingerprint: string; api: string }), folder, run, ask, stop };
}

export type LivePeer = Awaited<ReturnType<typeof livePeer>>;

/** The guest dials, and knows the host as alice. */
export async function introduce(host: LivePeer, guest: LivePeer, name: string): Promise<void> {
  expect(await guest.ask('key-exchange start --peer alice', host.invitation)).toMatchObject({
    status: 'awaitingAcceptance',
  });
  await host.ask(`key-exchange accept --name ${name}`, guest.fingerprint);
  for (const [peer, other] of [
    [host, name],
    [guest, 'alice'],
  ] as const) {
    await eventually(
      async () => (await peer.ask<PeerList>('list')).peers.find((one) => one.name === other)?.status,
    ).toBe('connected');
  }
}

/** The names of a stopped peer's files that contain a text. */
export function filesWith(folder: string, text: string): string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files
    .filter(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text))
    .map(({ name }) => name);
}
