/** `orrery node`: processes that find each other through one address, finish a training, and outlive SIGKILL. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { ValueMap } from '../../src/kernel/codec.ts';
import { entriesOf } from '../../src/live/node/storage/merged-journals.ts';
import { readSafetensors } from '../../src/ml/models/safetensors-reader.ts';
import { writeCountingNode, writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { NodeProcess } from './node-process.ts';
import { launcher } from './orrery-process.ts';
import { shareProcessForNodes } from './warm-command-line.ts';

const startShared = shareProcessForNodes();

/** What the host of a node noted in one of its lives. */
function notedIn(folder: string, node: string, life: number, kind: string): ValueMap[] {
  const entries = [...entriesOf(join(folder, 'nodes', node), node, life)].map(({ entry }) => entry);
  return entries.flatMap((entry) => (entry.entry === 'observed' && entry.kind === kind ? [entry.data] : []));
}

it('finishes a training although its aggregator is killed in the middle, and loses nothing that was saved', async () => {
  const { folder, nodes } = await writeLiveNetwork(temporaryFolder(), { rounds: 6 });
  const running = new Map(nodes.map((id) => [id, new NodeProcess(folder, id)]));
  const aggregator = running.get('aggregator-00')!;
  await aggregator.says(({ message, data }) => message === 'round-closed' && data?.['round'] === 2);
  expect(await aggregator.signal('SIGKILL')).toBe(null);
  running.set('aggregator-00', new NodeProcess(folder, 'aggregator-00'));

  const client = running.get('client-00')!;
  expect(await client.exited, client.rest.join('\n')).toBe(0);
  const finished = await client.says(({ message }) => message === 'client-finished');
  expect(finished.data).toMatchObject({ rounds: 6, stopped: false });
  expect(finished).toMatchObject({
    node: 'client-00',
    frame: 'aggregator-00#1>client-00 TrainingFinished rounds=6 /0',
  });
  const others = nodes.filter((id) => id !== 'client-00').map((id) => running.get(id)!);
  expect(await Promise.all(others.map((node) => node.signal('SIGTERM')))).toEqual([0, 0, 0, 0]);
  expect(new Set([...running.values()].flatMap(({ lines }) => lines.map(({ run }) => run))).size).toBe(1);
  await running.get('aggregator-00')!.says(({ message }) => message.startsWith('wrote the model of round 6 to '));
  expect(() =>
    readSafetensors(readFileSync(join(folder, 'nodes', 'aggregator-00', 'model.safetensors'))),
  ).not.toThrow();

  const acknowledged = notedIn(folder, 'aggregator-00', 0, 'world-save-acknowledged');
  const newest = new Map(
    acknowledged.map(({ key, revision, removed: isGone }) => [String(key), isGone === true ? -1 : Number(revision)]),
  );
  const [restored] = notedIn(folder, 'aggregator-00', 1, 'world-restored');
  const { revisions, removed } = restored as { revisions: Record<string, number>; removed: Record<string, number> };
  expect(newest.size).toBeGreaterThan(0);
  for (const [key, revision] of newest) {
    expect(Math.max(revisions[key] ?? -1, removed[key] ?? -1), key).toBeGreaterThanOrEqual(revision);
  }
});

it('begins another life when its journal has grown long, and its journals stay within their bound', async () => {
  const bytesMax = 128 * 1_024;
  const { folder, nodes } = await writeLiveNetwork(temporaryFolder(), {
    rounds: 20,
    settings: { journalMax: '128 KiB' },
  });
  const running = nodes.map((id) => new NodeProcess(folder, id, [], {}, undefined, startShared));
  const client = running[nodes.indexOf('client-00')]!;
  expect(await client.exited, client.rest.join('\n')).toBe(0);
  const others = running.filter((node) => node !== client);
  expect(await Promise.all(others.map((node) => node.signal('SIGTERM')))).toEqual([0, 0, 0, 0]);
  const journals = join(folder, 'nodes', 'aggregator-00', 'journal');
  const lives = readdirSync(journals).map((name) => Number.parseInt(name, 10));
  expect(lives).not.toContain(0);
  expect(lives.length).toBeGreaterThan(1);
  const sizes = lives.map((life) => statSync(join(journals, `${life}.journal`)).size);
  // A life writes on for a moment when it has taken its share.
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(1.5 * bytesMax);
});

it.skipIf(process.platform === 'win32')(
  'says so when its disk takes no more of the journal (needs a POSIX system)',
  async () => {
    const folder = temporaryFolder();
    writeCountingNode(folder, "'x'.repeat(100_000)");
    // Shells count in pieces of 512 or 1,024 bytes; either has room for the records and not for what is said.
    const limited = [
      '-c',
      'ulimit -f 200 && exec "$0" "$@"',
      process.execPath,
      launcher,
      'node',
      '--config',
      'counting-00.yaml',
    ];
    const { status, stderr } = spawnSync('sh', limited, { cwd: folder, encoding: 'utf8' });
    expect(stderr).toMatch(
      /^\S+ error counting-00 cannot write \S+0\.journal: the file would exceed the size limit\. To make room, raise `ulimit -f`.*\n$/u,
    );
    expect(status).toBe(26);
  },
);
