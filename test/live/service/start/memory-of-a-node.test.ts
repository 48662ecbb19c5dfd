/** What a live node holds in memory while models come and go. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { act, compute, roleSetup, type RoleEvent } from '../../../../src/authoring/actors/define.ts';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import type { TaskDefinition } from '../../../../src/kernel/node/tasks.ts';
import type { BlobRef, BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { unconducted, type NodeReport } from '../../../../src/live/node/host/orders.ts';
import { LentBlobs } from '../../../../src/live/node/host/sender-port.ts';
import { startRosterNode } from '../../../../src/live/service/start/roster-node.ts';
import { roleOf } from '../../../support/actors/planted-role.ts';
import { secretOf } from '../../../support/live/live-nodes.ts';
import { memoryNetwork } from '../../../support/live/memory-network.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const node = 'bootstrap-00';
const [modelBytes, modelsMax] = [256 * 1_024, 100];

type Made = { readonly count: number; readonly model: BlobRef };

/** Makes a model from the one before, which has to be there. */
const successor: TaskDefinition = {
  name: 'test/successor',
  version: 1,
  work: () => 1,
  small: () => true,
  run: (input, { read, write }) => {
    const { key, before } = input as { key: number; before: Made | null };
    const bytes = before === null ? new Uint8Array(modelBytes).fill(key) : read(before.model).slice();
    const count = (before?.count ?? 0) + 1;
    bytes[0] = count;
    return { count, model: write(bytes) };
  },
};

/** Trains two models side by side, and remembers only the last of each. */
const trainer = roleOf(
  roleSetup<{ made: number }, RoleEvent>().createMachine({
    context: { made: 0 },
    initial: 'training',
    states: {
      training: {
        on: {
          restored: {
            actions: act(() => ({
              commands: [1, 2].map((key) => compute(successor.name, String(key), { key, before: null })),
            })),
          },
          computed: [
            { guard: ({ context }) => context.made === 2 * modelsMax - 1, target: 'done' },
            {
              actions: act<{ made: number }, RoleEvent>(({ context, event }) => {
                const { key, result } = event as unknown as { key: string; result: Made };
                const commands =
                  result.count === modelsMax
                    ? []
                    : [compute(successor.name, key, { key: Number(key), before: result })];
                return { context: { made: context.made + 1 }, commands };
              }),
            },
          ],
        },
      },
      done: { type: 'final' },
    },
  }),
);

test('models that nobody needs any more are freed early, and none that the actor has yet to hear of', async () => {
  const folder = temporaryFolder();
  const network = await memoryNetwork(folder);
  const ended = Promise.withResolvers<NodeReport>();
  let kept: BlobStore | undefined;
  const life = await startRosterNode(
    { ...network, registry: { ...network.registry, tasks: new Map([[successor.name, successor]]) } },
    {
      specification: { id: node, role: trainer, config: {} },
      folder: join(folder, node),
      folderOptions: { secret: secretOf(node) },
      runnerFor: (blobs) => new InlineRunner((kept = blobs)),
      standing: unconducted,
      report: (report) => void (report.kind === 'ended' && ended.resolve(report)),
      transportOptions: { listen: [] },
    },
  );
  onTestFinished(() => life.folder.close());
  expect(await ended.promise).toMatchObject({ how: 'finished' });
  expect(kept!.residentBytesPeak).toBeLessThan(limits.liveBlobBytesBeforeCollection + 8 * modelBytes);
});

test('a blob that a frame named stays while its receiver may ask for it, and no longer', () => {
  let now = 0;
  const lent = new LentBlobs(() => now);
  const refs = ['a', 'b'].map((digit) => ({ blob: digit.repeat(64), bytes: 2_000 }));
  lent.lend({ kind: 'RoundOpened', model: refs[0]! });
  now = 15_000_000;
  lent.lend({ kind: 'RoundOpened', model: refs[1]! });
  expect([...lent.values()]).toEqual(refs);
  now = 21_000_000;
  expect([...lent.values()]).toEqual([refs[1]]);
  lent.lend({ kind: 'RoundOpened', model: refs[1]! });
  now = 40_000_000;
  expect([...lent.values()]).toEqual([refs[1]]);
  now = 41_000_000;
  expect([...lent.values()]).toEqual([]);
});
