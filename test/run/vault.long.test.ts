/** A user's roles with a vault, through the command line: every tool works, and none of them keeps a secret. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { EventDetail, Job } from '../../src/explorer/api.ts';
import { decodeEvents } from '../../src/explorer/event-columns.ts';
import { planted } from '../support/actors/whispers.ts';
import { ExplorerClient } from '../support/explorer/explorer-client.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { filesWith, holdsSecret } from '../support/values/secret-search.ts';

const scenario = `name: whispers
roles: { speaker: ./whispers.ts, listener: ./whispers.ts }
nodes: { speaker: 1, listener: 1 }
faults:
  - { id: crash, at: { observe: heard }, kill: { speaker: 1 }, restart: 50ms }
expect:
  - sometimes: heard
`;

function project(folder = temporaryFolder()): {
  folder: string;
  orrery: (line: string, exitCode?: number) => Promise<string>;
} {
  copyFileSync(new URL('../support/actors/whispers.ts', import.meta.url), join(folder, 'whispers.ts'));
  writeFileSync(join(folder, 'whispers.yaml'), scenario);
  return {
    folder,
    async orrery(line, expected = 0) {
      const { exitCode, stdout, stderr } = await orreryHere(line.split(' '), { folder });
      expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(expected);
      expect(
        Object.values(planted).filter((secret) => holdsSecret(Buffer.from(stdout + stderr, 'latin1'), secret)),
      ).toEqual([]);
      return stdout + stderr;
    },
  };
}

test.each(['sim', 'memory', 'tcp'])(
  'a run in the world %s replays, and has secrets only in its vaults',
  async (world) => {
    const { folder, orrery } = project();
    await orrery(
      `run whispers.yaml --out run ${world === 'sim' ? '--pure --twice --set cryptography=real' : `--world ${world}`}`,
    );
    await orrery('replay run');
    await orrery('export run --out run.perfetto');
    const lines = (await orrery('export run --format jsonl --out -'))
      .split('\n')
      .filter((line) => line.includes('"heard"'));
    expect(new Set(lines.flatMap((line) => /"nonce":"(\d+)","intact":true/u.exec(line)?.[1] ?? [])).size).toBe(12);
    expect(filesWith(folder, planted.text)).toEqual([]);
    // A kill may leave the draft of a write.
    const withKey = filesWith(folder, planted.key)
      .map((path) => basename(path))
      .filter((name) => name !== 'vault.new');
    expect(withKey).toEqual(world === 'sim' ? [] : ['vault', 'vault']);
    expect(await orrery('run whispers.yaml --from-journal run', 2)).toContain(
      world === 'sim' ? 'not a live run' : 'no journal holds',
    );
  },
);

test('the explorer shows every step without a secret, and drops a sealed message', async () => {
  const client = new ExplorerClient();
  onTestFinished(() => client.close());
  await project(client.root).orrery('run whispers.yaml --no-report');
  await client.explorer.open(join(client.root, 'runs', 'whispers', '1'));
  await client.serve();
  const run = 'runs/whispers%2F1';
  const { event: numbers } = decodeEvents(await client.bytes(`${run}/events`));
  const details: EventDetail[] = [];
  for (const number of numbers) details.push(await client.json(`${run}/events/${number}`));
  expect(details.filter(({ stateRefusal }) => stateRefusal)).toEqual([]);
  for (const secret of Object.values(planted)) {
    expect(holdsSecret(Buffer.from(JSON.stringify(details)), secret)).toBe(false);
  }
  const { event, words } = details.find(({ kind }) => kind === 'Whisper')!;
  expect([words, details.find(({ cause, kind }) => cause === event && kind === 'vaultDone')!.words]).toEqual([
    'Whisper n=1 from speaker-00, sealed',
    'the vault answered read',
  ]);
  const job = await client.json<Job>(`${run}/branches`, {
    method: 'POST',
    body: { event, edits: [{ kind: 'drop', event }] },
  });
  expect(await client.ended(job)).toMatchObject({ state: 'ended', verdict: 'pass' });
});

test('`why` leads from a sealed message to the answer of the vault', async () => {
  const { folder, orrery } = project();
  const file = join(folder, 'whispers.ts');
  writeFileSync(file, readFileSync(file, 'utf8').replace('node.finish()', 'throw new Error("a bug")'));
  expect(await orrery('why whispers.yaml')).toMatch(
    /from speaker-00, sealed\n.*\* listener-00 the vault answered read/u,
  );
});

test('the example of the manual runs', async () => {
  const { folder, orrery } = project();
  const page = readFileSync(new URL('../../docs/guides/vault.md', import.meta.url), 'utf8');
  for (const [, ending, text] of page.matchAll(/```(\w+)\n(.*?)```/gsu)) {
    writeFileSync(join(folder, `secret.${ending}`), text!);
  }
  expect(await orrery('run secret.yaml --pure --no-report')).toContain('verdict=pass');
});
