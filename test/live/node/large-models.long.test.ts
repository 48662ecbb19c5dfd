/** Nodes of `orrery node` train a large model: over links that keep breaking, and for many rounds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { NodeHere } from '../../support/live/command-here.ts';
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
  // At the full rate, the first model would have the bytes of the only update, and the worker would not fetch it.
  const { folder, nodes } = await writeLargeNetwork(1, 2, { serverRate: 0.5 });
  const proxies: LoopbackProxy[] = [];
  for (const id of ['aggregator-00', 'worker-00']) {
    const proxy = await LoopbackProxy.to(portOf(reconfigure(folder, id).listen[0]!));
    onTestFinished(() => proxy.stop());
    proxy.breaksAfterBytes = 0.7 * modelBytes;
    proxies.push(proxy);
    reconfigure(folder, id, { announce: [proxy.address] });
  }

  const started = new Map(nodes.map((id) => [id, new NodeHere(join(folder, `${id}.yaml`))]));
  expect(await awaitModels(started.get('aggregator-00')!, 2)).toHaveLength(2);
  // Both updates and the model between them were cut.
  expect(proxies[0]!.breaks + proxies[1]!.breaks).toBeGreaterThanOrEqual(3);
});

const returnedBytes = 32 * 1_024 * 1_024;
const urlOf = (path: string): string => new URL(`../../../src/${path}`, import.meta.url).href;
const lowering = `import { limits } from ${JSON.stringify(urlOf('kernel/limits.ts'))};
  limits.liveBlobBytesReturnedAtOnce = ${returnedBytes};`;

/**
 * Makes a node collect every few rounds. Under the real limit, a timer of ten seconds would come first, and the peaks
 * would depend on the machine's speed. The loader comes first, so that the node gets the same module.
 */
const lowerLimit = {
  NODE_OPTIONS: `--import=${urlOf('platform/code-cache/loader.ts')} --import=data:text/javascript,${encodeURIComponent(lowering)}`,
};

it('nodes return the memory of the blobs that they drop', async (context) => {
  skipWithout('linux');
  needs(context, 'numpy');
  const [warmRounds, rounds] = [10, 34];
  const { folder } = await writeLargeNetwork(1, 1_000_000);
  for (const id of ['bootstrap-00', 'client-00']) void new NodeHere(join(folder, `${id}.yaml`));
  const started = new Map(['aggregator-00', 'worker-00'].map((id) => [id, startNode(folder, id, lowerLimit)]));
  const readPeaksAfter = async (round: number): Promise<number[]> => {
    await awaitModels(started.get('aggregator-00')!, round);
    return ['aggregator-00', 'worker-00'].map((id) => {
      const status = readFileSync(`/proc/${started.get(id)!.pid}/status`, 'utf8');
      return 1_024 * Number(/^VmHWM:\s*(\d+)/mu.exec(status)![1]);
    });
  };

  const early = await readPeaksAfter(warmRounds);
  const late = await readPeaksAfter(rounds);
  // A node keeps what it has sent for twenty seconds, so on a fast machine the aggregator still has all these models.
  // The worker's updates repeat. Without collections, the nodes would grow by about 370 MB and 210 MB.
  const lentBytes = (rounds - warmRounds) * modelBytes;
  expect(late[0]! - early[0]!).toBeLessThan(lentBytes + 3 * returnedBytes);
  expect(late[1]! - early[1]!).toBeLessThan(4 * returnedBytes);
});
