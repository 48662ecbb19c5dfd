/** On which splits a deployed node restarts, and which one its model files then show. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { openLearner } from '../../../../src/protocols/learning/training/restart.ts';
import type { StoredProvenance } from '../../../../src/protocols/learning/training/stored-provenance.ts';

const model = { name: 'softmax', inputs: 3, classes: 2 };
const encoding = JSON.stringify({
  kind: 'columns',
  shape: [1, 1, 3],
  columns: null,
  label: null,
  predicts: 'classes',
  outputs: ['low', 'high'],
  features: { means: [1, 2, 3], deviations: [1, 1, 1] },
  targets: null,
});
const withWeights = { weights: { blob: '0'.repeat(64), bytes: 32 } };

/** A mark of null stands for a table with `testData`. Throws the reason of a refusal. */
function startNode(
  splitMark: number | null,
  records: ValueMap,
  stored?: StoredProvenance,
  keys: ValueMap = {},
): StoredProvenance {
  const section = { model, ...keys, modelProvenance: { encoding, ...(splitMark !== null && { splitMark }) } };
  const blobs = new BlobStore(sha256Node);
  const opened = openLearner({ role: 'swarm-peer', section, records, stored, blobs, shared: blobs });
  if (typeof opened === 'string') throw new Error(opened);
  return opened.stored() as StoredProvenance;
}

const restartWith = (splits: readonly (number | null)[], stored: StoredProvenance): StoredProvenance =>
  splits.reduce((earlier, split) => startNode(split, withWeights, earlier), stored);

test.each<[string, string | undefined, number | null, (number | null)[]]>([
  ['the same split', '1', 1, [1, 1]],
  ['test data in place of a split', undefined, 1, [null]],
  ['test data, as before', undefined, null, [null]],
])('after restarts with %s, the mark of the split is %s', (_, mark, first, later) => {
  expect(restartWith(later, startNode(first, {})).marks['orrery.split']).toBe(mark);
});

test.each<[string, number | null, (number | null)[]]>([
  ['another split', 1, [2]],
  ['a split in place of test data', null, [1]],
  ['test data, and then the first split', 1, [null, 1]],
])('a restart with %s is refused', (_, first, later) => {
  expect(() => restartWith(later, startNode(first, {}))).toThrow(/held out now.*Nothing was changed: undo/u);
});

test('a training of 0.5.0 goes on with heldOutIsNew, shows no split, and must keep the one that it goes on with', () => {
  const earlier = { format: 1, model, marks: { 'orrery.encoding': encoding }, periods: [] } as StoredProvenance;
  expect(() => restartWith([1], earlier)).toThrow(/Nothing was changed: write heldOutIsNew: true/u);

  const vouched = { heldOutIsNew: true };
  const upgraded = startNode(1, withWeights, earlier, vouched);
  expect(restartWith([1], upgraded).marks).not.toHaveProperty(['orrery.split']);
  expect(() => startNode(2, withWeights, upgraded, vouched)).toThrow('held out now');
});

test('weights without a recorded provenance go on only with test data', () => {
  expect(() => startNode(1, withWeights)).toThrow(/do not show which rows.*testData/u);
  expect(startNode(null, withWeights).marks).not.toHaveProperty(['orrery.split']);
});

test('raw arrays of 0.5.0 go on only with test data that the user names', () => {
  const raw = JSON.stringify({ ...JSON.parse(encoding), features: null });
  const stored = { format: 1, model, marks: { 'orrery.encoding': raw }, periods: [] };
  const blobs = new BlobStore(sha256Node);
  const restart = (split: ValueMap) => {
    const section = { model, modelProvenance: { encoding: raw, ...split } };
    return openLearner({ role: 'swarm-peer', section, records: withWeights, stored, blobs, shared: blobs });
  };
  expect(restart({})).toBeTypeOf('object');
  expect(restart({ isTestFound: true, splitMark: 1 })).toMatch(/do not show which rows.*testData/u);
  expect(restart({ splitMark: 1 })).toMatch(/do not show which rows.*changed: give.*testData/u);
});

test("a trainer's data set takes no testData, so its refusal names test_dataset", () => {
  const section = { model, dataset: 'trainer', modelProvenance: { splitMark: 2 } };
  const blobs = new BlobStore(sha256Node);
  const node = { role: 'swarm-peer', section, records: withWeights, stored: startNode(1, {}), blobs, shared: blobs };
  expect(openLearner(node)).toMatch(/held out now.*a test_dataset/u);
});

test('a node without weights takes the split of its scenario', () => {
  expect(startNode(2, {}, startNode(1, {})).marks['orrery.split']).toBe('2');
});
