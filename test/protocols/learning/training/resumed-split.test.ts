/** A continued training states no score on rows that its model may have trained on. */
import { expect, test } from 'vitest';
import { atSites, makeTable, ResumedProject } from '../../../support/learning/resumed-project.ts';

type Change = (project: ResumedProject) => object | void;

const unchanged: Change = () => {};
const aged: Change = (project) => project.ageCheckpoint('first');
const writing =
  (name: string, text: string): Change =>
  (project) =>
    project.write(name, text);

/** Whether a run's measures.csv has a value of this measure. */
function hasColumn(project: ResumedProject, run: string, measure: string): boolean {
  const [head, ...rows] = project.read(`${run}/measures.csv`).trimEnd().split('\n');
  return rows.some((row) => row.split(',')[head!.split(',').indexOf(measure)] !== '');
}

/** Trains three times, with the change before the second run. Returns whether each later run states a score. */
async function findScored(training: object, change: Change): Promise<boolean[]> {
  const project = new ResumedProject(training);
  await project.run('first', { rounds: 1 });
  const keys = change(project) ?? {};
  const printed = await project.run('second', { rounds: 2, ...keys }, '--resume first');
  const bounded = { expect: [{ eventually: { accuracy: '>= 0' } }] };
  const third = await project.attempt('third', { rounds: 3, ...keys }, '--resume second', bounded);

  const { evaluation, warnings = [] } = project.readJson('second/metrics.json');
  const isWarned = warnings.some((warning: string) => warning.includes('has no held-out score'));
  expect(warnings.join()).not.toContain('heldOutIsNew');
  const hasMeasure = /accuracy \d/u.test(printed);
  return [
    evaluation !== undefined,
    !isWarned,
    hasMeasure,
    hasColumn(project, 'second', 'accuracy'),
    third.exitCode === 0,
  ];
}

test.each<[string, object, Change]>([
  ['another seed', {}, () => ({ seed: 5 })],
  ['further rows', {}, writing('table.csv', makeTable(130))],
  ['a table of other rows', {}, writing('table.csv', makeTable(100, 500))],
  [
    'test data that it has learned',
    {},
    (project) => (project.write('seen.csv', makeTable(50)), { testData: 'seen.csv' }),
  ],
  ['a checkpoint of 0.5.0 and another split', {}, (project) => (aged(project), { seed: 5 })],
  ['the same with heldOutIsNew', {}, (project) => (aged(project), { seed: 5, heldOutIsNew: true })],
  ['another share of held-out rows at a site', atSites, writing('sites/site-0/policy.yaml', 'heldOut: 40%')],
  ['a checkpoint of 0.5.0 at sites', atSites, aged],
])('there is no score after %s', async (_, training, change) => {
  expect(await findScored(training, change)).toEqual([false, false, false, false, false]);
});

test.each<[string, object, Change]>([
  ['the same table', {}, unchanged],
  ['the same table, a checkpoint of 0.5.0 and heldOutIsNew', {}, (project) => (aged(project), { heldOutIsNew: true })],
  [
    'a table of other rows, and test data',
    {},
    (project) => {
      project.write('table.csv', makeTable(100, 500));
      project.write('unseen.csv', makeTable(20, 700));
      return { testData: 'unseen.csv' };
    },
  ],
  ['the same sites', atSites, unchanged],
])('there is a score with %s', async (_, training, change) => {
  expect(await findScored(training, change)).toEqual([true, true, true, true, true]);
});

test('a model that 0.5.0 continued on other rows keeps its first means, so equal means give no score', async () => {
  const project = new ResumedProject({});
  await project.run('first', { rounds: 1 });
  project.write('table.csv', makeTable(130));
  await project.run('second', { rounds: 2 }, '--resume first');
  project.ageCheckpoint('second');
  project.write('table.csv', makeTable(100));
  await project.run('third', { rounds: 3 }, '--resume second');

  const { evaluation, warnings } = project.readJson('third/metrics.json');
  expect(evaluation).toBeUndefined();
  expect(warnings.join()).toMatch(/heldOutIsNew: true beside dataset if the model has only ever trained on these/u);
  expect(warnings.join()).not.toContain('keep the earlier');
});

/** Each of 40 patients has three visits. */
const visits = makeTable(120)
  .split('\n')
  .map((line, row) => `${row === 0 ? 'patient_id' : `p${row % 40}`},${line}`)
  .join('\n');

test.each<[string, object, boolean]>([
  ['persons whose rows it has split', { dataset: 'csv:visits.csv' }, false],
  ['persons and an inner folder test/', { dataset: 'csv:visits/' }, true],
  ['sites', atSites, false],
])('a checkpoint of 0.5.0 with %s is not told to keep its unchanged data', async (_, training, isScored) => {
  const project = new ResumedProject(training);
  project.write('visits.csv', visits);
  project.write('visits/train/rows.csv', visits);
  project.write('visits/test/rows.csv', visits.replaceAll(/^p(?=\d)/gmu, 'q').replaceAll(/,(?=\d+,k)/gu, '1,'));
  await project.run('first', { rounds: 1 });
  project.ageCheckpoint('first');
  await project.run('second', { rounds: 2, heldOutIsNew: true }, '--resume first');
  expect('evaluation' in project.readJson('second/metrics.json')).toBe(isScored);
  expect(project.read('second/metrics.json')).not.toContain('keep the earlier');
});

const [header, ...tableRows] = makeTable(100).split('\n');
/** Every place keeps its label. */
const reordered = [header, ...tableRows.slice(2), ...tableRows.slice(0, 2)].join('\n');
const ofAuc = { statistics: 'auc', rounds: undefined, localEpochs: undefined };
const asCategories = { ignore: ['a'], categories: ['b'] };

test.each<[string, object, object, boolean]>([
  ['the same split', { seed: 5 }, { seed: 5 }, true],
  ['a table of other rows', { dataset: 'csv:other.csv' }, {}, false],
  ['a table of other rows, with heldOutIsNew', { dataset: 'csv:other.csv' }, { heldOutIsNew: true }, true],
  ['another seed, with heldOutIsNew', {}, { seed: 5, heldOutIsNew: true }, false],
  ['the table before it was reordered', {}, { dataset: 'csv:reordered.csv' }, false],
  ['the table before it lost a row', {}, { dataset: 'csv:shortened.csv' }, false],
  ['the table before a cell was corrected', {}, { dataset: 'csv:corrected.csv' }, false],
  ['categories before they were reordered', asCategories, { ...asCategories, dataset: 'csv:reordered.csv' }, false],
  ['a private training', { privacy: { mechanism: 'dp-sgd', epsilon: 50 } }, { dataset: 'csv:grown.csv' }, false],
  ['the default seed', {}, { seed: 5 }, false],
  ['a seed of its own', { seed: 5 }, {}, false],
  ['the table before it grew', {}, { dataset: 'csv:grown.csv' }, false],
  ['the table before it grew, with test data', {}, { dataset: 'csv:grown.csv', testData: 'other.csv' }, true],
  ['raw features and another seed', { features: 'raw' }, { features: 'raw', seed: 5 }, false],
  ['raw features and the same split', { features: 'raw' }, { features: 'raw' }, true],
  [
    'a split by rows',
    { dataset: 'csv:visits.csv', person: 'off', ignore: ['patient_id'] },
    { dataset: 'csv:visits.csv' },
    false,
  ],
])('a start from a model of %s', async (_, before, now, isScored) => {
  const project = new ResumedProject({ rounds: 1 });
  project.write('other.csv', makeTable(100, 500));
  project.write('visits.csv', visits);
  project.write('grown.csv', makeTable(130));
  project.write('reordered.csv', reordered);
  project.write('shortened.csv', makeTable(99, 1));
  project.write('corrected.csv', makeTable(130).replace('\n0,0,', '\n1,0,'));
  await project.run('first', before);
  await project.run('second', { ...now, start: 'first/model.safetensors' });
  expect('evaluation' in project.readJson('second/metrics.json')).toBe(isScored);
  expect(hasColumn(project, 'second', 'accuracy')).toBe(isScored);
});

test.each([
  [{ dataset: 'csv:other.csv' }, true],
  [{ seed: 5 }, false],
])('after a start with %o, heldOutIsNew is advised: %s', async (keys, isAdvised) => {
  const project = new ResumedProject({ rounds: 1 });
  project.write('other.csv', makeTable(100, 500));
  await project.run('first', {});
  await project.run('second', { ...keys, start: 'first/model.safetensors' });
  expect(project.read('second/metrics.json').includes('heldOutIsNew')).toBe(isAdvised);
});

test('a resumed run does not score the rows that the model under its start has learned', async () => {
  const project = new ResumedProject({ rounds: 1 });
  project.write('other.csv', makeTable(100, 500));
  project.write('unseen.csv', makeTable(20, 700));
  await project.run('first', {});
  await project.run('second', { dataset: 'csv:other.csv', testData: 'unseen.csv', start: 'first/model.safetensors' });
  await project.run('third', { rounds: 2, seed: 5 }, '--resume second');
  expect(project.readJson('third/metrics.json')).not.toHaveProperty('evaluation');
});

test('a withheld score fails its bound, and only remedies that work are advised', async () => {
  const project = new ResumedProject({ rounds: 1 });
  const readRemedies = (run: string) =>
    project.read(`${run}/metrics.json`).match(/testData|keep the earlier|heldOutIsNew/gu);
  await project.run('first', {});
  project.write('table.csv', reordered);
  const bounded = { expect: [{ atEnd: { accuracy: '>= 0' } }] };
  const { exitCode, stderr } = await project.attempt('second', { start: 'first/model.safetensors' }, '', bounded);
  expect([exitCode, stderr]).toEqual([20, expect.stringMatching(/✗.*\s+the\s+model\s+has\s+no\s+held-out/u)]);
  expect(readRemedies('second')).toEqual(['testData', 'keep the earlier', 'heldOutIsNew']);

  const start = 'second/model.safetensors';
  await project.run('third', { start });
  await project.run('resumed', { rounds: 2 }, '--resume third');
  expect(['third', 'resumed'].map(readRemedies)).toEqual([['testData'], ['testData']]);
  project.write('other.csv', makeTable(100, 500));
  await project.run('tested', { start, testData: 'other.csv' });
  expect(project.readJson('tested/metrics.json')).toHaveProperty('evaluation');
});

test('simulated sites score the model of start only while they hold out the same rows', async () => {
  const project = new ResumedProject({ ...atSites, rounds: 1 });
  await project.run('first', {});
  const start = 'first/model.safetensors';
  const findScores = async (out: string, keys: object = {}): Promise<boolean[]> => {
    await project.run(out, { start, ...keys });
    const auc = await project.attempt(`${out}-auc`, { start, ...keys, ...ofAuc });
    expect(auc.stderr.includes('heldOutIsNew')).toBe(auc.exitCode !== 0);
    return ['evaluation' in project.readJson(`${out}/metrics.json`), auc.exitCode === 0];
  };

  expect(await findScores('same')).toEqual([true, true]);
  project.write('sites/site-0/rows.csv', reordered);
  expect(await findScores('edited')).toEqual([false, false]);
  expect(project.read('edited/metrics.json')).not.toContain('testData');
  expect(await findScores('stated', { heldOutIsNew: true })).toEqual([true, true]);
});

test('a model that has no score passes that on, and a private model has no marks of its rows', async () => {
  const project = new ResumedProject({ rounds: 1 });
  await project.run('first', {});
  project.write('table.csv', makeTable(130));
  await project.run('second', { start: 'first/model.safetensors' });
  await project.run('third', { start: 'second/model.safetensors' });
  expect(project.readJson('third/metrics.json')).not.toHaveProperty('evaluation');

  await project.run('private', { privacy: { mechanism: 'dp-sgd', epsilon: 50 } });
  const hasMarks = (run: string): boolean => /orrery\.(?:rows|split)/u.test(project.read(`${run}/model.safetensors`));
  expect([hasMarks('first'), hasMarks('private')]).toEqual([true, false]);
});

test('a withheld ε meets no bound, and no withheld figure has a chart', async () => {
  const project = new ResumedProject({ rounds: 1 });
  await project.run('first', {});
  const privacy = { mechanism: 'dp-sgd', epsilon: 50, noiseMultiplier: 1.5, samplingRate: '20%' };
  const changes = { privacy, seed: 5, start: 'first/model.safetensors' };
  const { exitCode, stderr } = await project.attempt('second', changes, '', {
    expect: [{ sometimes: 'round-closed' }, { always: { epsilon: '<= 50' } }],
  });
  expect([exitCode === 0, stderr]).toEqual([false, expect.stringMatching(/the\s+model\s+has\s+no\s+ε/u)]);
  expect(stderr).not.toMatch(/epsilon (?:was )?\d/u);
  expect(hasColumn(project, 'second', 'epsilon')).toBe(false);

  const readReport = async (run: string): Promise<string> => {
    await project.output(`report ${run}`);
    return project.read(`${run}/report.html`);
  };
  expect(await readReport('first')).toMatch(/accuracy by/iu);
  expect(await readReport('second')).not.toMatch(/(?:accuracy|epsilon) by/iu);
});

test.each([
  ['heldOut: 20%', true],
  ['heldOut: 40%', false],
])("under %s, the summary and the report show the sites' own scores: %s", async (policy, isShown) => {
  const project = new ResumedProject(atSites);
  await project.run('first', { rounds: 1 });
  project.write('sites/site-0/policy.yaml', policy);
  const printed = await project.run('second', { rounds: 2 }, '--resume first');
  await project.output('report second');
  const texts = [printed, project.read('second/report.html')];
  expect(texts.map((text) => /calibrationError|Did joining pay/u.test(text))).toEqual([isShown, isShown]);
});
