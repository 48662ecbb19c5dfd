/** Nodes of 0.4.0 and of today exchange large blobs, also over links that break, and train the same models. */
import { join } from 'node:path';
import { expect, onTestFinished, test, vi, type TestContext } from 'vitest';
import type * as CommandLine from '../../../src/cli/main.ts';
import type * as Starting from '../../../src/live/node/transport/start-transport.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { NodeHere } from '../../support/live/command-here.ts';
import { patternedBytes, startCutLink } from '../../support/live/cut-link.ts';
import { awaitModels, writeLargeNetwork } from '../../support/live/large-network.ts';
import { needs } from '../../support/python.ts';
import { previousRelease } from '../../support/releases/previous-release.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const checkOutRelease = (context: TestContext): string => previousRelease(context, '2926bbf9');

test('a cut transfer from or to a node of 0.4.0 starts again, and arrives whole', async (context) => {
  const path = join(checkOutRelease(context), 'src/live/node/transport/start-transport.ts');
  const { startTransport } = (await import(path)) as typeof Starting;
  for (const oldEnd of ['sender', 'receiver']) {
    const { sender, receiver, proxy, tryFetch } = await startCutLink({ [oldEnd]: startTransport });
    const blob = sender.offer(receiver.id, patternedBytes(12_000_000));
    proxy.breaksAfterBytes = 6_000_000;
    expect(await tryFetch(blob)).toBe(false);

    proxy.breaksAfterBytes = Infinity;
    expect(await tryFetch(blob)).toBe(true);
    expect(sha256Node.hex!(receiver.blobs.get(blob))).toBe(blob.blob);
    expect(proxy.carriedBytes).toBeGreaterThan(18_000_000);
  }
});

test('nodes of 0.4.0 train with new ones, and each round gives the model of 0.4.0 alone', async (context) => {
  needs(context, 'numpy');
  const release = (await import(join(checkOutRelease(context), 'src/cli/main.ts'))) as typeof CommandLine;
  // The folder of a release has no SDK.
  vi.stubEnv('PYTHONPATH', join(repositoryRoot, 'sdk/python'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const rounds = 2;
  const train = async (newIds: readonly string[]): Promise<unknown[]> => {
    const { folder, nodes } = await writeLargeNetwork(2, rounds);
    const start = (id: string) =>
      new NodeHere(join(folder, `${id}.yaml`), [], newIds.includes(id) ? undefined : release.main);
    const started = new Map(nodes.map((id) => [id, start(id)]));
    const models = await awaitModels(started.get('aggregator-00')!, rounds);
    await Promise.all(Array.from(started.values(), (node) => node.stop()));
    const builds = new Set(Array.from(started.values(), ({ lines }) => lines[0]!.code));
    expect(builds.size).toBe(newIds.length === 0 ? 1 : 2);
    return models;
  };

  const expected = await train([]);
  expect(new Set(expected).size).toBe(rounds);
  expect(await train(['worker-00'])).toEqual(expected);
  expect(await train(['aggregator-00', 'worker-01'])).toEqual(expected);
});
