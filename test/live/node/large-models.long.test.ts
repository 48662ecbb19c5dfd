/** Processes of `orrery node` train a large model: over links that keep breaking, and for many rounds. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { limits } from '../../../src/kernel/limits.ts';
import {
  awaitModels,
  modelBytes,
  reconfigure,
  startNode,
  writeLargeNetwork,
} from '../../support/live/large-network.ts';
import { LoopbackProxy, portOf } from '../../support/live/loopback-proxy.ts';
import { skipWithout } from '../../support/platform.ts';
import { needs } from '../../support/python.ts';

it('a round ends although no connection lasts for a whole model', async (context) => {
  needs(context, 'numpy');
  const { folder, nodes } = await writeLargeNetwork(1, 2);
  const proxies: LoopbackProxy[] = [];
  for (const id of ['aggregator-00', 'worker-00']) {
    const proxy = await LoopbackProxy.to(portOf(reconfigure(folder, id).listen[0]!));
    onTestFinished(() => proxy.stop());
    proxy.breaksAfterBytes = 0.7 * modelBytes;
    proxies.push(proxy);
    reconfigure(folder, id, { announce: [proxy.address] });
  }

  const started = new Map(nodes.map((id) => [id, startNode(folder, id)]));
  expect(await awaitModels(started.get('aggregator-00')!, 2)).toHaveLength(2);
  // Both updates and the model between them were cut.
  expect(proxies[0]!.breaks + proxies[1]!.breaks).toBeGreaterThanOrEqual(3);
});

it('the memory of nodes stays level while they drop several times as much', async (context) => {
  skipWithout('linux');
  needs(context, 'numpy');
  const [warmRounds, rounds] = [10, 60];
  const { folder, nodes } = await writeLargeNetwork(1, 1_000_000);
  const started = new Map(nodes.map((id) => [id, startNode(folder, id)]));
  const readPeaksAfter = async (round: number): Promise<number[]> => {
    await awaitModels(started.get('aggregator-00')!, round);
    return ['aggregator-00', 'worker-00'].map((id) => {
      const status = readFileSync(`/proc/${started.get(id)!.pid}/status`, 'utf8');
      return 1_024 * Number(/^VmHWM:\s*(\d+)/mu.exec(status)![1]);
    });
  };

  const early = await readPeaksAfter(warmRounds);
  const late = await readPeaksAfter(rounds);
  // Each node drops at least a model and an update in every round, which is 600 MB in all.
  for (const [index, peak] of late.entries()) {
    expect(peak - early[index]!).toBeLessThan(1.25 * limits.liveBlobBytesReturnedAtOnce);
  }
});
