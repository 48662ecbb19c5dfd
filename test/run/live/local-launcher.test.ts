/** Nodes of one process that are told things while they begin or leave. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { TaskRunner } from '../../../src/host/task-runner.ts';
import { unconducted } from '../../../src/live/node/host/orders.ts';
import { entriesOf } from '../../../src/live/node/storage/merged-journals.ts';
import { castOf } from '../../../src/live/service/network/live-network.ts';
import { startRosterNode } from '../../../src/live/service/start/roster-node.ts';
import type { HearReport } from '../../../src/run/live/fault-injection/launcher.ts';
import { LocalLauncher } from '../../../src/run/live/local-launcher.ts';
import { secretOf } from '../../support/live/live-nodes.ts';
import { memoryNetwork } from '../../support/live/memory-network.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const node = 'bootstrap-00';
const runnerFor = (): TaskRunner => ({
  begin: () => {
    throw new Error('a bootstrap computes nothing');
  },
});

interface Launched {
  readonly launcher: LocalLauncher;
  /** That of the node. */
  readonly folder: string;
}

/** Hosts the bootstrap of a small network. */
async function launch(
  hear: (here: Launched, ...heard: Parameters<HearReport>) => void,
  awaited: readonly string[] = [],
): Promise<Launched> {
  const folder = temporaryFolder();
  const launcher: LocalLauncher = new LocalLauncher({
    network: await memoryNetwork(folder),
    folder,
    secrets: new Map([[node, secretOf(node)]]),
    runnerFor,
    hear: (id, report) => hear({ launcher, folder: join(folder, id) }, id, report),
  });
  await launcher.start(node, { ...unconducted, awaited });
  return { launcher, folder: join(folder, node) };
}

test('an order that answers the news of a start finds the node', async () => {
  const jumpUs = 3_600_000_000;
  const { launcher, folder } = await launch((here, id, { kind }) => {
    if (kind === 'started') here.launcher.order(id, { kind: 'clock', jumpUs, driftPpm: 0 });
  });
  await new Promise((done) => setImmediate(done));
  await launcher.close();
  const first = [...entriesOf(folder, node, 0)].map(({ entry }) => entry).find(({ entry }) => entry === 'input');
  expect(first).toMatchObject({
    input: { event: { type: 'start' }, at: expect.toSatisfy((at: number) => at >= jumpUs) as unknown },
  });
});

test('a node that is killed in its first moment is known to have begun', async () => {
  const kinds: string[] = [];
  await launch((here, id, { kind }) => {
    if (kind !== 'started') return;
    for (const { entry } of entriesOf(here.folder, id, 0)) kinds.push(entry.entry);
  });
  expect(kinds).toContain('life');
});

test('a node that is killed while it leaves is dead, and nobody hears that it has left', async () => {
  const heard: string[] = [];
  const { launcher } = await launch((_here, _id, { kind }) => void heard.push(kind));
  const leaving = launcher.stop(node);
  await launcher.kill(node);
  await leaving;
  expect(heard).not.toContain('ended');
});

test('whoever closes a launcher waits for nodes that are leaving by themselves', async () => {
  const heard: string[] = [];
  const { launcher } = await launch((_here, _id, { kind }) => void heard.push(kind));
  const leaving = launcher.stop(node);
  await launcher.close();
  expect(heard).toContain('ended');
  await leaving;
});

test('what a fault waits for is in the journal before the node can die for it', async () => {
  const { promise: observed, resolve } = Promise.withResolvers<void>();
  const { launcher, folder } = await launch(
    (_here, _id, { kind }) => {
      if (kind === 'observed') resolve();
    },
    ['bootstrap-started'],
  );
  await observed;
  // The node stands still, and would be killed now.
  const kinds = [...entriesOf(folder, node, 0)].map(({ entry }) =>
    entry.entry === 'observed' ? entry.kind : entry.entry,
  );
  expect(kinds).toContain('bootstrap-started');
  await launcher.close();
});

test('a life that cannot begin leaves nobody at its address', async () => {
  const folder = temporaryFolder();
  const network = await memoryNetwork(folder);
  const specification = castOf(network).get(node)!;
  const listen = network.peers.find(({ id }) => id === node)!.addresses;
  const begin = (report: () => void) =>
    startRosterNode(network, {
      specification,
      runnerFor,
      report,
      standing: unconducted,
      transportOptions: { listen },
      folder: join(folder, node),
      folderOptions: { secret: secretOf(node) },
    });
  await expect(
    begin(() => {
      throw new Error('something is wrong behind the open door');
    }),
  ).rejects.toThrow('behind the open door');
  const life = await begin(() => {});
  await life.node.stop();
  life.folder.close();
});
