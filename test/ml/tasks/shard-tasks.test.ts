/** The shards of workers divide the training set, also beside attackers that hold no data. */
import { expect, test } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { decodeDataset, encodeDataset } from '../../../src/ml/data/dataset.ts';
import { cutShardsTask, cutShardTask } from '../../../src/ml/tasks/shard-tasks.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { contextOf } from '../federation.ts';

const context = contextOf(new BlobStore(sha256Node));
const rows = [...Array(7).keys()];
const data = {
  channels: 1,
  height: 1,
  width: 1,
  classes: 2,
  values: Float32Array.from(rows),
  labels: Uint8Array.from(rows, (row) => row % 2),
};
const workers = ['worker-00', 'worker-01', 'worker-02'];
const input = {
  model: { name: 'softmax', inputs: 1, classes: 2 },
  train: context.write(encodeDataset(data)),
  seed: 1,
  workers,
};
const cutAll = (keys) => cutShardsTask.run({ ...input, owners: workers, ...keys }, context).shares;
const readRows = ({ shard }) => [...decodeDataset(context.read(shard), 'shard').values];

test('a worker without data claims the average share, and the others get every row once', () => {
  const withoutData = ['worker-01'];
  const [first, empty, last] = cutAll({ withoutData });
  expect(empty).toEqual({ worker: 'worker-01', shard: null, samples: 4 });
  expect([first, last].flatMap(readRows).toSorted()).toEqual(rows);
  expect([first.samples, last.samples]).toEqual([readRows(first).length, readRows(last).length]);
  expect(last).toMatchObject(cutShardTask.run({ ...input, withoutData, worker: 'worker-02' }, context));
});

test('sites get no shard', () => {
  expect(cutAll({ isAtSites: true })).toEqual(workers.map((worker) => ({ worker, shard: null, samples: 1 })));
});

test.each([{ owners: ['worker-03'] }, { workers: [...workers, 'worker-00'] }])('no shard is cut with %j', (keys) => {
  expect(() => cutAll(keys)).toThrow('each is named once');
});
