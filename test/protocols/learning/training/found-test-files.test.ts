/** A continued model may have learned the test data that Orrery finds by name, such as a folder's test.csv. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { makeTable, ResumedProject } from '../../../support/learning/resumed-project.ts';

const withTestData = { testData: 'other.csv' };
const nested = { dataset: 'csv:nested/' };

function makeProject(): ResumedProject {
  const project = new ResumedProject({ dataset: 'csv:flat/', rounds: 1 });
  project.write('other.csv', makeTable(20, 900));
  project.write('flat/train.csv', makeTable(100));
  project.write('flat/test.csv', makeTable(20, 100));
  project.write('nested/train/rows.csv', makeTable(100));
  project.write('nested/test/rows.csv', makeTable(20, 100));
  return project;
}

/** Whether a start from the run `first` has a score, and whether its resumption has one. */
async function findScored(project: ResumedProject, keys: object = {}): Promise<boolean[]> {
  await project.run('started', { ...keys, start: 'first/model.safetensors' });
  await project.run('resumed', { ...keys, rounds: 2 }, '--resume first');
  return ['started', 'resumed'].map((run) => 'evaluation' in project.readJson(`${run}/metrics.json`));
}

test.each<[string, object, object, boolean]>([
  ['held out that file', {}, {}, true],
  ['held out that inner folder', nested, nested, true],
  ['had testData', withTestData, {}, false],
  ['had testData beside an inner folder', { ...nested, ...withTestData }, nested, false],
  ['took each file as a client', { partition: 'files' }, { partition: 'iid' }, false],
])('found test data give a score or none after a training that %s', async (_, before, now, isScored) => {
  const project = makeProject();
  await project.run('first', before);
  expect(await findScored(project, now)).toEqual([isScored, isScored]);
});

test('a test file that was learned gives no score, however few of the rows it has', async () => {
  const project = makeProject();
  // A checkpoint has digests of every third or fourth row of these, and so of none in test.csv.
  project.write('flat/a.csv', makeTable(1, 1002));
  project.write('flat/train.csv', makeTable(1000));
  project.write('flat/test.csv', makeTable(2, 1000));
  await project.run('first', withTestData);
  expect(await findScored(project)).toEqual([false, false]);
});

test('a file that becomes a test file gives no score', async () => {
  const project = makeProject();
  const mixed = { dataset: 'csv:mixed/' };
  for (const [at, name] of ['north', 'south_val', 'test'].entries()) {
    project.write(`mixed/${name}.csv`, makeTable(40, 40 * at));
  }
  await project.run('first', mixed);
  // Beside a file that is named for training, south_val.csv is for testing.
  project.write('mixed/train.csv', makeTable(40, 120));
  expect(await findScored(project, mixed)).toEqual([false, false]);
});

test('after the training files have grown, there is a score if testData names the test file', async () => {
  const project = makeProject();
  await project.run('first', {});
  project.write('flat/more.csv', makeTable(50, 300));
  expect(await findScored(project, { testData: 'flat/test.csv' })).toEqual([true, true]);
});

test('a model that has learned a test file gets no score on it after a training on another folder', async () => {
  const project = makeProject();
  project.write('second/train.csv', makeTable(100, 300));
  project.write('second/test.csv', makeTable(20, 400));
  await project.run('zeroth', withTestData);
  await project.run('first', { dataset: 'csv:second/', start: 'zeroth/model.safetensors', heldOutIsNew: true });
  expect(project.readJson('first/metrics.json')).toHaveProperty('evaluation');
  expect(await findScored(project)).toEqual([false, false]);
});

test('without a checkpoint, means that a model has kept from its first training do not show its rows', async () => {
  const project = makeProject();
  await project.run('zeroth', {});
  await project.run('first', { ...withTestData, start: 'zeroth/model.safetensors' });
  for (const run of ['zeroth', 'first']) rmSync(project.path(`${run}/checkpoint`));
  expect(await findScored(project)).toEqual([false, false]);
  await project.run('unchanged', { rounds: 2 }, '--resume zeroth');
  expect(project.readJson('unchanged/metrics.json')).toHaveProperty('evaluation');
});

/** The arrays of samples with two numbers each, and of their classes. */
function makeTensors(count: number, first: number, ending: string = '') {
  const inputs = Float32Array.from({ length: 2 * count }, (_, at) => ((2 * first + at) * 37) % 1009);
  const labels = Int32Array.from({ length: count }, (_, at) => at % 2);
  return [
    { name: `x${ending}`, shape: [count, 2], values: inputs },
    { name: `y${ending}`, shape: [count], values: labels },
  ];
}

const makeArrays = (count: number, first: number): Uint8Array => writeSafetensors(makeTensors(count, first));

test('an array x_test gives a score on unchanged data or under testData, but not after a new split', async () => {
  const project = new ResumedProject({ dataset: 'safetensors:arrays.safetensors', label: 'y', rounds: 1 });
  const writeSplit = (trained: number): void => {
    const tensors = [...makeTensors(trained, 0, '_train'), ...makeTensors(100 - trained, trained, '_test')];
    project.write('arrays.safetensors', writeSafetensors(tensors));
  };
  writeSplit(80);
  await project.run('first', {});
  await project.run('same', { start: 'first/model.safetensors' });
  writeSplit(90);
  await project.run('named', { start: 'first/model.safetensors', testData: 'arrays.safetensors' });
  for (const run of ['same', 'named']) expect(project.readJson(`${run}/metrics.json`)).toHaveProperty('evaluation');

  writeSplit(60);
  project.ageCheckpoint('first');
  expect(await findScored(project)).toEqual([false, false]);
  expect(project.read('resumed/metrics.json')).not.toContain('keep the earlier');
});

const oneFile = { dataset: 'safetensors:arrays/train.safetensors' };

test.each<[string, object, object, boolean]>([
  ['the same split', oneFile, oneFile, true],
  ['another seed', oneFile, { ...oneFile, seed: 5 }, false],
  ['a test file that it has learned', { testData: 'other.safetensors' }, {}, false],
])('heldOutIsNew gives a checkpoint of 0.5.0 on arrays a score or none with %s', async (_, before, now, isScored) => {
  const project = new ResumedProject({ dataset: 'safetensors:arrays/', label: 'y' });
  project.write('arrays/train.safetensors', makeArrays(100, 0));
  project.write('arrays/test.safetensors', makeArrays(20, 100));
  project.write('other.safetensors', makeArrays(20, 200));
  await project.run('first', { ...before, rounds: 1 });
  project.ageCheckpoint('first');
  await project.run('second', { ...now, rounds: 2, heldOutIsNew: true }, '--resume first');
  expect('evaluation' in project.readJson('second/metrics.json')).toBe(isScored);
});
