/** The public rows, and the list that tells which node has which rows. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { evaluate } from 'orrery/ml';
import { expect, test } from 'vitest';
import { findDataset } from '../../../../src/ml/data/datasets.ts';
import { makeRowFinder } from '../../../../src/ml/data/row-origins.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { storeRowList } from '../../../../src/protocols/learning/training/row-list.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { makeLister, parties, readRowList, runAtAll } from './parties.ts';
import { first } from './runs.ts';

const listers = Object.fromEntries(['train', 'heldOut', 'test', 'public'].map((on) => [on, makeLister(on)]));
const listAll = {
  jobs: Object.values(listers),
  start(node) {
    const sets = node.self === 'server-00' ? ['test', 'public'] : ['train', 'heldOut', 'public'];
    for (const set of sets) listers[set](node, { round: 1 });
  },
};
const setAside = { clientTest: '40%', publicRows: 6, batch: 1 };

/** The first number of each row. */
const firstsOf = ({ x, shape }) => x.filter((_, at) => at % shape[1] === 0);

/** Expects that the list has, in `column`, the first numbers of the rows that each job has seen. */
function expectListed({ run, events }, column: string) {
  const list = readRowList(run);
  const listed = (set, node) =>
    list.filter((row) => row.set === set && row.node === node).map((row) => Number(row[column]));
  expect(listed('test', '')).toEqual(firstsOf(events['server-00'].testRows));
  expect(listed('public', '')).toEqual(firstsOf(events['server-00'].publicRows));
  for (const node of parties) {
    expect(listed('train', node)).toEqual(firstsOf(events[node].trainRows));
    expect(listed('heldOut', node)).toEqual(firstsOf(events[node].heldOutRows));
  }
  expect(new Set(list.map((row) => row[column])).size).toBe(50);
  expect(list).toHaveLength(50);
  return list;
}

test.each([{ partition: 'iid' }, { partition: 'sorted' }, { partition: 'column', partitionBy: 'site', ignore: [] }])(
  'the list has each line of a table once, as the jobs see it under %j',
  async (training) => {
    const list = expectListed(await runAtAll(listAll, { training: { ...setAside, ...training } }), 'line');
    expect(list[0]).toMatchObject({ file: 'table.csv', index: '' });
    if (training.partition !== 'column') return;
    const sitesOfSecond = list.filter(({ node }) => node === 'party-01').map(({ line }) => line % 4);
    expect(new Set(sitesOfSecond)).toEqual(new Set([1]));
  },
);

test('the list has the index of each row of an array, and skips those that are left out', async () => {
  const folder = temporaryFolder();
  const x = Float32Array.from({ length: 102 }, (_, at) => (at === 5 ? NaN : Math.floor(at / 2)));
  const y = Float32Array.from({ length: 51 }, (_, row) => row % 2);
  const tensors = [
    { name: 'x', shape: [51, 2], values: x },
    { name: 'y', shape: [51], values: y },
  ];
  writeFileSync(join(folder, 'arrays.safetensors'), writeSafetensors(tensors, {}));
  const training = { ...setAside, dataset: 'safetensors:arrays.safetensors', ignore: [], missing: 'skip' };
  const list = expectListed(await runAtAll(listAll, { training }, { folder }), 'index');
  expect(list.map(({ index }) => index)).not.toContain('2');
});

test('the rows of a published data set count as in its file', () => {
  const find = (name, part, place) => makeRowFinder(findDataset(name), {}, 569)(part, place).index;
  expect([find('breast-cancer', 'train', 4), find('breast-cancer', 'test', 1), find('mnist-60k', 'test', 1)]).toEqual([
    5, 9, 1,
  ]);
});

test('a long list is stored in pieces, and keeps the name of a file a text', () => {
  const pieces = [];
  const find = (_, index) => ({ file: `=${'a'.repeat(1_000)}`, index });
  storeRowList({ publicRows: [], shares: new Map() }, 5_000, find, (bytes) => pieces.push(bytes));
  const lines = Buffer.concat(pieces).toString().trim().split('\n');
  expect([pieces.length, lines.length]).toEqual([2, 5_001]);
  expect(lines.at(-1)).toMatch(/^test,,"'=a+",,4999$/u);
});

test('all nodes get the public rows in the same batches, which follow the round and the tag', async () => {
  const listPublic = async (label) => {
    const start = (node) => listers.public(node, label);
    const { events } = await runAtAll({ ...listAll, start }, { training: { publicRows: '25%', batch: 4 } });
    for (const node of parties) expect(events[node]).toEqual(events['server-00']);
    return events['server-00'].publicRows;
  };
  const plain = await listPublic({ round: 1 });
  expect(plain.y).toEqual(firstsOf(plain).map((line) => line % 2));
  expect(plain.y).toHaveLength(10);
  for (const label of [{ round: 2 }, { round: 1, tag: 'again' }]) {
    expect((await listPublic(label)).batch).not.toEqual(plain.batch);
  }
});

const scorePublic = { start: (node) => evaluate(node, { round: 1, weights: first(node), on: 'public' }) };

test('any node evaluates on the public rows', async () => {
  const { events } = await runAtAll(scorePublic, { training: { publicRows: 7, features: 'standardised' } });
  expect(events['server-00'].evaluated.samples).toBe(7);
  expect(events['server-00'].evaluated.loss).toBeGreaterThan(0);
  expect(events['party-02']).toEqual(events['server-00']);
});

test('a job on public rows names the key that is missing', async () => {
  const { run } = await runAtAll(scorePublic);
  expect(run.findings[0].message).toContain('write training.publicRows');
});

test.each([40, '100%'])('publicRows: %s leaves no row to the learners, and is refused', async (publicRows) => {
  await expect(runAtAll(scorePublic, { training: { publicRows } })).rejects.toThrow(
    'training.publicRows: the data have 40 training rows',
  );
});
