/** What a live node's actor learns of its device. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { act, roleSetup, type RoleEvent } from '../../../../src/authoring/actors/define.ts';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import type { DeviceReading } from '../../../../src/kernel/node/device.ts';
import { unconducted } from '../../../../src/live/node/host/orders.ts';
import { startRosterNode } from '../../../../src/live/service/start/roster-node.ts';
import { scenarioOf } from '../../../../src/testing/run-scenario.ts';
import { roleOf } from '../../../support/actors/planted-role.ts';
import { secretOf } from '../../../support/live/live-nodes.ts';
import { smallLive } from '../../../support/live/live-run.ts';
import { memoryNetwork } from '../../../support/live/memory-network.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const node = 'bootstrap-00';
const devices = [{ nodes: { id: node }, memory: '1 MiB', metered: true, allowance: '1 KiB' }];

it.each([
  [undefined, { isMetered: true, allowanceBytes: 1_024 }],
  [
    { isMetered: true, allowanceBytes: 500 },
    { isMetered: true, allowanceBytes: 500 },
  ],
  [
    { isMetered: false, allowanceBytes: null },
    { isMetered: false, allowanceBytes: null },
  ],
])("the owner's word on the link, %o, comes before the scenario's", async (deviceLimits, link) => {
  const folder = temporaryFolder();
  const { scenario } = await scenarioOf(smallLive, { set: { devices } });
  const [read, ended] = [Promise.withResolvers<DeviceReading>(), Promise.withResolvers<void>()];
  const tell = act<object, RoleEvent>(({ event }) => {
    if ('device' in event) read.resolve(event.device);
    return {};
  });
  const reader = roleOf(
    roleSetup<object, RoleEvent>().createMachine({
      context: {},
      initial: 'waiting',
      states: { waiting: { on: { deviceRead: { actions: tell, target: 'done' } } }, done: { type: 'final' } },
    }),
  );
  const life = await startRosterNode(
    { ...(await memoryNetwork(folder)), scenario },
    {
      specification: { id: node, role: { ...reader, sensesDevice: () => true }, config: {} },
      folder: join(folder, node),
      folderOptions: { secret: secretOf(node) },
      deviceLimits,
      runnerFor: (blobs) => new InlineRunner(blobs),
      standing: unconducted,
      transportOptions: { listen: [] },
      report: ({ kind }) => void (kind === 'ended' && ended.resolve()),
    },
  );
  onTestFinished(() => life.folder.close());
  await ended.promise;
  expect(await read.promise).toMatchObject({ memoryBytes: 1_048_576, ...link });
});
