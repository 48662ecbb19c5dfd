/**
 * A live network is upgraded node by node: two builds of a role run side by side, and the new one reads the old one's
 * store.
 */
import { renameSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { loadSqlite } from '../../src/live/node/storage/sqlite-module.ts';
import { command } from '../apps/chain/cli/served-ledger.ts';
import { writeLiveNetwork, writeParcelNetwork } from '../support/live/live-network-folder.ts';
import { previousRelease } from '../support/releases/previous-release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { NodeProcess } from './node-process.ts';

it('a courier of the next build goes on where the one before it stopped, beside one that is not upgraded yet', async () => {
  const { folder } = await writeParcelNetwork(temporaryFolder(), 150);
  const depot = new NodeProcess(folder, 'depot-00');
  const old = new NodeProcess(folder, 'courier-01');
  const first = new NodeProcess(folder, 'courier-00');
  const parcelsOf = (life: string): number[] =>
    depot.lines
      .filter(({ message, data }) => message === 'parcel-received' && data!['life'] === life)
      .map(({ data }) => Number(data!['number']));
  await depot.says(() => parcelsOf('courier-00#0').length >= 5);
  expect(await first.signal('SIGTERM')).toBe(0);

  const build = relative(folder, join(repositoryRoot, 'test/contract/next-courier.ts'));
  const next = new NodeProcess(folder, 'courier-00', ['--set', `roles.courier=${build}`]);
  const returned = await next.says(({ message }) => message === 'courier-returned');
  const before = Math.max(...parcelsOf('courier-00#0'));
  expect(Number(returned.data!['note'])).toBeGreaterThanOrEqual(before);
  expect([await next.exited, await old.exited]).toEqual([0, 0]);
  expect(await depot.signal('SIGTERM')).toBe(0);
  expect(Math.min(...parcelsOf('courier-00#1'))).toBe(Number(returned.data!['note']) + 1);
  expect(parcelsOf('courier-01#0')).toHaveLength(150);

  // Logs of both builds can be read as those of one network, and told apart.
  const idsOf = (...nodes: readonly NodeProcess[]): unknown =>
    new Set(nodes.flatMap(({ lines }) => lines.map(({ run }) => run)));
  expect(idsOf(depot, old, first, next)).toEqual(new Set([next.lines[0]!.run]));
  expect([old.lines[0]!.code === first.lines[0]!.code, old.lines[0]!.code === next.lines[0]!.code]).toEqual([
    true,
    false,
  ]);
});

it('a member of the previous release is upgraded and downgraded while its committee trains, and loses no round', async (context) => {
  const release = previousRelease(context, '780e25aaf');
  const { folder, nodes } = await writeLiveNetwork(temporaryFolder(), { aggregators: 2, workers: 1, rounds: 10_000 });
  const [id, backup] = ['aggregator-01', join(temporaryFolder(), 'backup')];
  const old = new Map(nodes.map((node) => [node, new NodeProcess(folder, node, [], {}, release)]));
  const roundsOf = ({ lines }: NodeProcess): number[] =>
    lines.filter(({ message }) => message === 'round-closed').map(({ data }) => Number(data!['round']));
  // The majority of two members is both, so each further round needs the one under test.
  const takesPart = async (member: NodeProcess): Promise<Readonly<Record<string, unknown>>> => {
    const round = Math.max(0, ...roundsOf(old.get('aggregator-00')!)) + 3;
    await member.says(({ message, data }) => message === 'round-closed' && Number(data!['round']) >= round);
    expect(await member.signal('SIGTERM')).toBe(0);
    return member.lines.find(({ message }) => message === 'member-restored')!.data!;
  };
  const storedBy = ({ lines }: NodeProcess): number =>
    Math.max(...lines.filter(({ message }) => message === 'entry-stored').map(({ data }) => Number(data!['index'])));
  let before = old.get(id)!;
  await takesPart(before);
  for (const from of [undefined, release]) {
    const member = new NodeProcess(folder, id, [], {}, from);
    const restored = await takesPart(member);
    expect(restored['returning']).toBe(false);
    expect(restored['index']).toBeGreaterThanOrEqual(storedBy(before));
    expect(member.lines[0]!.code).not.toBe(before.lines[0]!.code);
    before = member;
  }

  // The folder is given a later format, which that release refuses. Today's commands restore the backup for it.
  expect((await command(['backup', folder, '--node', id, '--out', backup, '--json'])).exitCode).toBe(0);
  renameSync(join(folder, 'nodes', id), join(folder, 'later'));
  const records = new (loadSqlite().DatabaseSync)(join(folder, 'later', 'records.sqlite'));
  records.exec('PRAGMA user_version = 2');
  records.close();
  const refusing = new NodeProcess(folder, id, ['--data', 'later'], {}, release);
  expect((await command(['restore', backup, folder, '--rewind', '--json'])).exitCode).toBe(0);
  expect(await takesPart(new NodeProcess(folder, id, [], {}, release))).toMatchObject({ returning: true });
  expect(await refusing.exited).toBe(2);
  expect(refusing.lines.at(-1)!.message).toContain('version 2');
});
