/** A vertical partition deals columns, and gives the labels to one party. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { deliver, evaluate, fit, job, train } from 'orrery/ml';
import { expect, test } from 'vitest';
import { encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { cutPartyShare, listInputIndices } from '../../../../src/ml/data/vertical-shares.ts';
import { scenarioOf } from '../../../../src/testing/run-scenario.ts';
import { needs, python } from '../../../support/python.ts';
import { colours, makeLister, Numbers, parties, readRowList, runAtAll, writeTable } from './parties.ts';
import { first, flatScenario, runBuiltIn } from './runs.ts';

const [listTrain, listHeldOut, listTest] = ['train', 'heldOut', 'test'].map(makeLister);
const hasShare = (node) => node.options.training.samples > 0;
const listing = { jobs: [listTrain], start: (node) => hasShare(node) && listTrain(node, { round: 1 }) };
const runVertical = (parts, training = {}, words = {}, options = {}) =>
  runAtAll(parts, { ...words, training: { partition: 'vertical', ...training } }, options);

/** The six inputs of the row in a line of the table. */
const wholeRowAt = (line) => [line, ...colours.map((_, at) => Number(at === line % 3)), line + 100, line + 200];
const listLines = (run, set) => readRowList(run).flatMap((row) => (row.set === set ? Number(row.line) : []));
const inputsByNode = (events) =>
  Object.fromEntries(Object.entries(events).map(([node, { trainRows }]) => [node, trainRows.inputs]));

test('all parties have their columns of the same rows and batches, and only the server has the labels', async () => {
  const start = (node) => {
    for (const list of [listTrain, listHeldOut]) list(node, { round: 1 });
    if (node.self === node.options.training.labelsAt) listTest(node, { round: 1 });
  };
  const jobs = [listTrain, listHeldOut, listTest];
  const { run, events } = await runVertical({ jobs, start }, { labelsAt: 'server', clientTest: '20%' });
  expect(inputsByNode(events)).toEqual({ 'party-00': [0, 1, 2, 3], 'party-01': [4], 'party-02': [5], 'server-00': [] });

  for (const [set, count] of Object.entries({ train: 32, heldOut: 8 })) {
    const lines = listLines(run, set);
    const ofServer = events['server-00'][`${set}Rows`];
    expect(ofServer).toMatchObject({ shape: [count, 0], y: lines.map((line) => line % 2) });
    for (const node of parties) {
      const { x, y, batch, inputs } = events[node][`${set}Rows`];
      expect(x).toEqual(lines.flatMap((line) => inputs.map((input) => wholeRowAt(line)[input])));
      expect(batch).toEqual(ofServer.batch);
      expect(y).toContain('this party has no labels, because the vertical partition gives them to server-00');
    }
  }
  const whole = { x: listLines(run, 'test').flatMap(wholeRowAt), inputs: [0, 1, 2, 3, 4, 5] };
  expect(events['server-00'].testRows).toMatchObject(whole);
});

test.each([
  [{ 'party-01': ['c', 'a'] }, { 'party-00': [1, 2, 3], 'party-01': [0, 5], 'party-02': [4] }],
  [
    { 'party-00': [], 'party-02': ['colour..c'] },
    { 'party-00': [], 'party-01': [0], 'party-02': [1, 2, 3, 4, 5] },
  ],
])('the columns %j go by name, and the first learner has the labels', async (columns, inputs) => {
  const { events } = await runVertical(listing, { columns });
  expect(inputsByNode(events)).toEqual(inputs);
  expect(parties.filter((node) => Array.isArray(events[node].trainRows.y))).toEqual(['party-00']);
});

test('a server may have columns beside numbers to predict', async () => {
  const training = {
    labelsAt: 'server-00',
    columns: { server: ['a'] },
    label: 'c',
    predict: 'numbers',
    targets: 'raw',
  };
  const { events } = await runVertical(listing, training);
  const { x, y } = events['server-00'].trainRows;
  expect(y).toEqual(x.map((line) => line + 200));
  expect(events['party-00'].trainRows.y).toContain('no labels');
});

test('a party gets its pixel columns of every channel, and zeros in place of what it does not get', () => {
  const pixels = Uint8Array.from({ length: 24 }, (_, at) => at + 1);
  const images = { channels: 2, height: 2, width: 3, classes: 2, labels: Uint8Array.of(1, 1), pixels };
  const share = cutPartyShare(images, { columns: [0, 2], hasLabels: false });
  const inputs = listInputIndices([2, 2, 3], [0, 2]);
  expect(inputs).toEqual([0, 2, 3, 5, 6, 8, 9, 11]);
  expect([...share.pixels]).toEqual([0, 12].flatMap((row) => inputs.map((input) => pixels[row + input])));
  expect([...share.labels]).toEqual([0, 0]);
  expect(cutPartyShare(images, { columns: [], hasLabels: true })).toMatchObject({
    pixels: new Uint8Array(8),
    labels: images.labels,
  });
  const targets = Float32Array.of(1, 2, 3, 4);
  expect([...cutPartyShare({ ...images, targets }, { columns: [1], hasLabels: false }).targets]).toEqual([0, 0, 0, 0]);
});

test.each([
  [{ columns: { 'party-00': ['d'] } }, 'the features have no column "d": write one of "a", "colour", "b", "c"'],
  [{ columns: { 'party-00': ['c..a'] } }, 'the features have no column "c..a"'],
  [{ columns: { 'party-00': ['a'], 'party-01': ['a'] } }, 'party-00 has the column "a" too'],
  [{ columns: { 'party-00': ['a'], 'party-01': ['b'], 'party-02': ['c'] } }, 'no party has "colour"'],
  [{ columns: { server: ['a'] } }, '"server" is neither a learner nor the party with the labels'],
  [{ columns: { 'party-01': [] } }, 'party-01 would have neither columns nor labels'],
  [{ ignore: ['site', 'a', 'b'] }, 'cannot deal 2 columns to 3 learners'],
  [{ labelsAt: 'party' }, 'training.labelsAt: one node has the labels, and "party" is none'],
  [{ labelsAt: 'party-03' }, '"party-03" is none'],
])('%j is refused', async (training, words) => {
  await expect(runVertical(listing, training)).rejects.toThrow(words);
});

test('another partition warns that it ignores the keys of a vertical one', async () => {
  const { idleKeys } = await scenarioOf(flatScenario({ training: { labelsAt: 'server', columns: {} } }));
  expect(idleKeys.map(({ path }) => path).sort()).toEqual(['training.columns', 'training.labelsAt']);
});

test('the built-in roles refuse the partition', async () => {
  await expect(runBuiltIn({ training: { partition: 'vertical' } })).rejects.toThrow(
    'training.partition: the built-in roles train on whole rows',
  );
});

const guessOdd = job('guessOdd', {
  gives: 'outputs',
  run(_, { rows }) {
    const { shape, values } = rows().x;
    const lines = values.filter((__, at) => at % shape[1] === 0);
    return {
      shape: [shape[0], 2],
      values: Float32Array.from([...lines].flatMap((line) => [1 - (line % 2), line % 2])),
    };
  },
});
const atNode = (id, start) => ({
  jobs: [guessOdd],
  start: (node) => node.self === id && start(node, { round: 1, weights: first(node) }),
});

test.each([
  [
    'party-00',
    train,
    'the job train needs whole rows, and a vertical partition gives no node those: train the columns',
  ],
  ['party-01', fit, 'the job fit needs whole rows'],
  ['party-00', (node, given) => evaluate(node, { ...given, on: 'train' }), 'the job evaluate needs whole rows'],
  ['party-01', (node) => evaluate(node, { round: 1, predict: guessOdd(), on: 'train' }), 'score it at party-00'],
  ['party-01', deliver, "party-01 does not get those: give learning() the option testers: ['party']"],
  ['server-00', deliver, "testers: ['party', 'server']"],
])('a job that %s cannot do is refused with the remedy: %#', async (id, start, words) => {
  const { run } = await runVertical(atNode(id, start));
  expect(run.findings[0].message).toContain(words);
});

test.each([
  ['party-00', 'heldOut', undefined, 8],
  ['party-00', 'test', undefined, 10],
  ['server-00', 'test', ['server'], 10],
])('%s scores a predictor on the %s rows', async (id, on, testers, samples) => {
  const parts = atNode(id, (node) => evaluate(node, { round: 1, predict: guessOdd(), on }));
  const { events } = await runVertical({ ...parts, testers }, { clientTest: '20%' });
  expect(events[id].evaluated).toMatchObject({ accuracy: 1, samples });
});

test('label-flip acts at the party with the labels', async () => {
  const { run, events } = await runVertical(
    listing,
    { labelsAt: 'server' },
    { wrap: { server: { count: 1, as: 'label-flip' } } },
  );
  expect(events['server-00'].trainRows.y).toEqual(listLines(run, 'train').map((line) => 1 - (line % 2)));
});

test.each([
  [{ who: '0..1', as: 'label-flip' }, 'only party-00 has labels to flip'],
  [{ who: '0..0', as: 'backdoor' }, 'a vertical partition gives those to different parties'],
])('the attack %j is refused', async (party, words) => {
  await expect(runVertical(listing, {}, { wrap: { party } })).rejects.toThrow(words);
});

test('a function in Python gets the same columns and batches, and no labels (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const listColumns = job('columns', { on: 'train', gives: { inputs: Numbers, x: Numbers }, run: 'list_columns' });
  const readLabels = job('labels', { on: 'train', gives: { y: Numbers }, run: 'read_labels' });
  const jobs = [listTrain, listColumns, readLabels];
  const start = (node) => {
    for (const begin of jobs) begin(node, { round: 1 });
  };
  const folder = writeTable();
  cpSync(join(import.meta.dirname, 'trainer-jobs.py'), join(folder, 'train.py'));
  const training = { labelsAt: 'server', model: undefined, trainer: `${python} train.py` };
  const { run, events } = await runVertical({ jobs, start }, training, {}, { folder });

  const lines = events['server-00'].trainRows.batch.map((place) => listLines(run, 'train')[place]);
  expect(events['server-00'].labels.y).toEqual(lines.map((line) => line % 2));
  for (const node of [...parties, 'server-00']) {
    const { inputs } = events[node].trainRows;
    const x = lines.flatMap((line) => inputs.map((input) => wholeRowAt(line)[input]));
    expect(events[node].columns).toMatchObject({ inputs, x });
  }
  expect(events['party-01'].jobFailed.reason).toMatch(/this party has no labels.*job\.batches\(job\.x\)/u);
});

test.each([[[]], [[3]], [[0, 1, 2, 3]]])('a job on the columns %j takes the time of all rows', (columns) => {
  const [count, side] = [50, 8];
  const pixels = new Uint8Array(count * side * side);
  const images = { channels: 1, height: side, width: side, classes: 2, pixels, labels: new Uint8Array(count) };
  const model = { name: 'softmax', inputs: side * side, classes: 2 };
  const estimate = (on, rows, party?) =>
    listTrain.definition.task.work({
      model,
      data: { shape: [1, side, side] },
      on,
      rows: { bytes: encodeDataset(rows).length },
      party,
      settings: { epochs: 2, batch: 10 },
    });
  const party = { columns, hasLabels: false };
  for (const on of ['train', 'heldOut']) {
    expect(estimate(on, images)).toBeGreaterThan(count * side * side);
    expect(estimate(on, cutPartyShare(images, party), party)).toBe(estimate(on, images));
  }
});

test.each([
  ['vertical', null],
  ['iid', ['orrery.rows', 'orrery.split']],
])('under the partition %s, the model file has these marks of its rows: %j', async (partition, marks) => {
  const start = (node) => deliver(node, { round: 1, weights: node.options.training.firstWeights });
  const { run } = await runVertical({ ...atNode('party-00', start), testers: ['party'] }, { partition });
  const file = new TextDecoder().decode(run.execution.outcome.modelFile);
  expect(file.match(/orrery\.(?:rows|split)/gu)?.sort() ?? null).toEqual(marks);
});
