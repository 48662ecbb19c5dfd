/** Which split the model files of a deployed node show after it has restarted. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { openLearner } from '../../../../src/protocols/learning/training/restart.ts';
import type { StoredProvenance } from '../../../../src/protocols/learning/training/stored-provenance.ts';

const model = { name: 'softmax', inputs: 3, classes: 2 };
const withWeights = { weights: { blob: '0'.repeat(64), bytes: 32 } };

function startNode(splitMark: number | null, records: ValueMap, stored?: StoredProvenance): StoredProvenance {
  const section = { model, modelProvenance: splitMark === null ? {} : { splitMark } };
  const blobs = new BlobStore(sha256Node);
  const opened = openLearner({ role: 'swarm-peer', section, records, stored, blobs, shared: blobs });
  if (typeof opened === 'string') throw new Error(opened);
  return opened.stored() as StoredProvenance;
}

test.each<[string, string | undefined, number | null, (number | null)[]]>([
  ['the same split', '1', 1, [1, 1]],
  ['another split', undefined, 1, [2]],
  ['another split, twice', undefined, 1, [2, 2]],
  ['another split, and then the first one', undefined, 1, [2, 1]],
  ['a split, where the first start had none', undefined, null, [1]],
  ['no split, and then the first one', undefined, 1, [null, 1]],
])('after restarts with %s, the mark of the split is %s', (_, mark, first, later) => {
  const stored = later.reduce((earlier, split) => startNode(split, withWeights, earlier), startNode(first, {}));
  expect(stored.marks['orrery.split']).toBe(mark);
});

test('weights without a recorded provenance show no split', () => {
  expect(startNode(1, withWeights).marks).not.toHaveProperty(['orrery.split']);
});

test('a node without weights takes the split of its scenario', () => {
  expect(startNode(2, {}, startNode(1, {})).marks['orrery.split']).toBe('2');
});
