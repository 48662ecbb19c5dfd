/** A live network is upgraded node by node: two builds of a role run side by side, and the new one reads the old one's store. */
import { join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { writeParcelNetwork } from '../support/live-network-folder.ts';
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
  const idsOf = (...nodes: readonly NodeProcess[]): unknown => new Set(nodes.flatMap(({ lines }) => lines.map(({ run }) => run)));
  expect(idsOf(depot, old, first, next)).toEqual(new Set([next.lines[0]!.run]));
  expect([old.lines[0]!.code === first.lines[0]!.code, old.lines[0]!.code === next.lines[0]!.code]).toEqual([true, false]);
});
