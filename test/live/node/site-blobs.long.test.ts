/** A site's rows and its unmasked update lie in the store from which it serves its masked one. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { BlobExchange } from '../../../src/live/node/transport/blob-exchange.ts';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import { patients, SiteProject, tableSites } from '../../support/learning/site-project.ts';

function rowsIn(bytes: Uint8Array): number {
  try {
    return decodeDataset(bytes, 'a blob').labels.length;
  } catch {
    return 0;
  }
}

test('an aggregator that knows every hash gets the masked update of a site, but not its rows or its update', async () => {
  const { fetch } = BlobExchange.prototype;
  const puts = [vi.spyOn(BlobStore.prototype, 'put'), vi.spyOn(BlobStore.prototype, 'putHashed')] as const;
  const shares = vi.spyOn(BlobStore.prototype, 'share');
  const held = { served: [] as Uint8Array[], withheld: [] as Uint8Array[] };

  // Whenever the aggregator fetches from a site, it also asks for all else that the site holds.
  const fetches = vi.spyOn(BlobExchange.prototype, 'fetch');
  fetches.mockImplementation(async function (this: BlobExchange, peer, named) {
    await fetch.call(this, peer, named);
    if (!peer.startsWith('worker')) return;

    const first = shares.mock.calls.findIndex(([value]) => JSON.stringify(value).includes(named[0]!.blob));
    const store = shares.mock.contexts[first] as BlobStore;
    const known: BlobRef[] = [
      ...puts[0].mock.results.map(({ value }) => value),
      ...puts[1].mock.calls.map(([ref]) => ref),
    ];
    for (const ref of known.filter((one) => store.has(one))) {
      const bytes = store.get(ref);
      await fetch.call(this, peer, [ref]).then(
        () => held.served.push(bytes),
        () => held.withheld.push(bytes),
      );
    }
  });
  onTestFinished(() => [...puts, shares, fetches].forEach((spy) => spy.mockRestore()));

  const training = { ...tableSites, rounds: 1, roundTimeout: '120s', secureAggregation: {} };
  const nodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
  const project = new SiteProject(training, [patients(200), patients(210), patients(220)], { nodes });
  expect(await project.run('--world', 'memory')).toMatchObject({ verdict: 'pass' });

  // Two classes, each with a bias and weights for age and sex.
  const updateBytes = 4 * 2 * 3;
  const withheldRows = new Set(held.withheld.map(rowsIn).filter((rows) => rows > 100));
  expect(withheldRows.size).toBe(3);
  expect(held.served.filter((bytes) => rowsIn(bytes) > 0)).toEqual([]);
  const weightsIn = (blobs: readonly Uint8Array[]): Set<string> =>
    new Set(blobs.filter(({ length }) => length === updateBytes).map(String));
  const models = weightsIn(held.served);
  expect(models.size, 'the first and the last model').toBeLessThanOrEqual(2);
  expect([...weightsIn(held.withheld)].filter((weights) => !models.has(weights)).length).toBeGreaterThanOrEqual(3);
  expect(held.served).not.toEqual([]);
});
