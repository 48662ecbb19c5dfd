/** Which delivery gives the result of a user's own roles at sites, and which rows each node is dealt. */
import { expect, test } from 'vitest';
import { decodeDataset } from '../../../../src/ml/data/dataset.ts';
import { cutShares } from '../../../../src/protocols/learning/own-roles/shares.ts';
import { OwnSitesWatch } from '../../../../src/protocols/learning/own-roles/site-result.ts';
import { context, writeRows } from '../../../support/learning/small-inputs.ts';

const learners = { role: 'device', count: 2 };
const nodes = ['device-00', 'device-01'];

function findResult(model, ...observations) {
  const section = { sites: {}, aggregate: 'mean', rounds: 2, learners, firstWeights: { blob: 'first' } };
  const watch = new OwnSitesWatch(section, { observe() {}, end: (_, measures) => ({ measures }) });
  for (const observation of observations) {
    watch.observe({ node: nodes[0], role: 'device', honest: true, ...observation });
  }
  return watch.end(model, {}, () => undefined);
}

const deliver = (weights, round, samples, accuracy, honest = true) => ({
  kind: 'model-received',
  honest,
  data: { weights, round, evaluators: [], evaluation: { round, sites: 2, samples, accuracy } },
});

test.each([
  ['more rows', deliver('a', 2, 21, 0.75), 0.75],
  ['as many rows', deliver('a', 2, 20, 0.75), 0.75],
  ['fewer rows', deliver('a', 2, 19, 0.75), 0.5],
  ['an earlier round', deliver('a', 1, 99, 0.75), 0.5],
  ['a later round and fewer rows', deliver('a', 3, 1, 0.75), 0.75],
  ['another model', deliver('b', 2, 99, 0.75), 0.5],
  ['another model of a later round', deliver('b', 3, 99, 0.75), undefined],
  ['a dishonest node', deliver('a', 2, 99, 0.75, false), 0.5],
])('the result has the right accuracy after a second delivery with %s', (_, second, accuracy) => {
  expect(findResult('a', deliver('a', 2, 20, 0.5), second).measures.accuracy).toBe(accuracy);
});

test('the result says whether the model has moved, and why a site first refused', () => {
  const refusals = ['no rows', 'later'].map((reason) => ({ kind: 'site-refused', data: { reason } }));
  const { hasMoved, sites } = findResult('first', ...refusals, deliver('first', 1, 20, 0.5)).stated.document;
  expect([hasMoved, sites[0].site, sites[0].reason]).toEqual([false, nodes[0], 'no rows']);
  expect(findResult('a', deliver('a', 1, 20, 0.5)).stated.document.hasMoved).toBe(true);
});

const ids = [...Array(12).keys()];

function cut(others, labelsAt) {
  const train = writeRows(
    ids.map((id) => [id, 100 + id]),
    ids.map((id) => id % 2),
  );
  const options = { learners, train, test: writeRows([[0, 0]], [0]), partition: { name: 'iid' }, seed: 1, ...others };
  const input = { files: new Map(), write: context.write };
  return cutShares({ raw: { dataset: 'digits', seed: 1 }, options, labelsAt, input, blobs: context });
}
const readValues = (ref) => [...decodeDataset(context.read(ref), 'rows').values];

test('each row is public, trained on or held out, at one node', () => {
  const { ofNodes, public: shared, ...counts } = cut({ publicRows: 4, clientTest: 0.25 });
  const parts = [shared, ...nodes.flatMap((node) => [ofNodes[node].share.train, ofNodes[node].share.heldOut])];
  const dealt = parts.map((part) => readValues(part).filter((value) => value < 100));
  expect(dealt.flat().sort((a, b) => a - b)).toEqual(ids);
  expect(dealt.map(({ length }) => length)).toEqual([4, 3, 1, 3, 1]);
  expect([counts, ofNodes[nodes[1]]]).toMatchObject([
    { publicSamples: 4, testSamples: 1 },
    { samples: 3, heldOutSamples: 1 },
  ]);
});

test('a party has its own columns of all rows, and only one party has the labels', () => {
  const { ofNodes, public: shared } = cut({}, nodes[1]);
  const shares = nodes.map((node) => ofNodes[node].share);
  expect(shares.map(({ train }) => readValues(train))).toEqual([ids, ids.map((id) => 100 + id)]);
  expect(shares.map(({ train }) => decodeDataset(context.read(train), 'rows').labels.includes(1))).toEqual([
    false,
    true,
  ]);
  expect([shared, shares[0].heldOut]).toEqual([undefined, null]);
});

test('the learners of the quadratic model only claim rows', () => {
  expect(cut({ train: null, samplesEach: 3 }).ofNodes[nodes[1]]).toEqual({
    share: { train: null, heldOut: null },
    samples: 3,
    heldOutSamples: 0,
  });
});
