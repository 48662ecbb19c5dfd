/** Deployed nodes whose scenario is edited during or after their training. All run in this process, on loopback. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { readAllRecords } from '../../../../src/apps/learning/node/model-records.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { readNodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import { NodeLog } from '../../../../src/live/service/monitoring/node-log.ts';
import { superviseMachine } from '../../../../src/live/service/supervisor/machine.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { version } from '../../../../src/platform/version.ts';
import { openFederated } from '../../../../src/protocols/learning/training/restart.ts';
import type { StoredProvenance } from '../../../../src/protocols/learning/training/stored-provenance.ts';
import { withHash } from '../../../../src/protocols/personal-data/documents.ts';
import { loadNode } from '../../../live/service/start/loading.ts';
import { clinic, privacy, PrivateProject, publicTable } from '../../../support/learning/private-project.ts';
import { writeLiveNetwork } from '../../../support/live/live-network-folder.ts';
import { freePorts } from '../../../support/ports.ts';

const aggregator = 'nodes/aggregator-00';
const reordered = publicTable
  .split('\n')
  .map((line) => line.split(',').toReversed())
  .join('\n');
const scenario = (training: object): string =>
  clinic({ rounds: 1, retryAfter: '200ms', roundTimeout: 'off', ...training }, 1);

class Deployment extends PrivateProject {
  log = '';
  #wake = (): void => {};
  #running: { stop: AbortController; ended: Promise<unknown> }[] = [];

  async load(id: string, training: object, more: object = {}) {
    this.write(`${id}.json`, scenario(training));
    const flags = { scenario: this.path(`${id}.json`), ...more };
    const read = await readNodeConfiguration({ file: this.path(`${id}.yaml`), flags, environment: {}, hostname: '' });
    if (read.kind === 'refused') throw new Error(JSON.stringify(read.problems));
    const { configuration } = read;
    const loaded = await loadNode(configuration, { systems, dataFolders: undefined });
    if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
    return { configuration, loaded };
  }

  async start(id: string, training: object, more: object = {}): Promise<{ ended: Promise<unknown> }> {
    const { configuration, loaded } = await this.load(id, training, more);
    const write = (line: string): void => {
      this.log += `${line}\n`;
      this.#wake();
    };
    const log = new NodeLog({ form: 'text', level: 'info', run: '', code: '', node: id, write });
    const stop = new AbortController();
    const machine = { members: [{ configuration, loaded: loaded.node }] };
    const ended = superviseMachine({ configuration, machine, log, token: undefined }, stop.signal);
    this.#running.push({ stop, ended: ended.catch(() => {}) });
    return { ended };
  }

  async logged(pattern: RegExp): Promise<void> {
    while (!pattern.test(this.log)) await new Promise<void>((resolve) => (this.#wake = resolve));
  }

  async stop(): Promise<void> {
    for (const { stop, ended } of this.#running.splice(0)) {
      stop.abort();
      await ended;
    }
  }

  async train(training: object, ofWorker: object = {}, until: RegExp = /training-finished/u): Promise<void> {
    this.log = '';
    for (const id of ['aggregator-00', 'bootstrap-00', 'client-00']) await this.start(id, training);
    await this.start('worker-00', { ...training, ...ofWorker });
    await this.logged(until);
    await this.stop();
  }

  /** The artifact under a scenario with these settings, or why there is none. */
  async artifact(training: object = {}): Promise<unknown> {
    // A deployed scenario needs no `expect`.
    this.write('edited.yaml', JSON.stringify({ ...JSON.parse(scenario(training)), expect: undefined }));
    rmSync(this.path('model.safetensors'), { force: true });
    await this.output(`privacy model edited.yaml ${aggregator}`);
    const { exitCode, stdout, stderr } = await this.orrery('privacy artifact edited.yaml --model model.safetensors');
    return exitCode === 0 ? JSON.parse(stdout) : stderr;
  }

  model(name: string = `${aggregator}/model.safetensors`) {
    return readSafetensors(new Uint8Array(readFileSync(this.path(name))));
  }
}

async function deployed(): Promise<Deployment> {
  const project = new Deployment();
  onTestFinished(() => project.stop());
  await writeLiveNetwork(project.folder, { workers: 1 });
  await project.consent('ada 007');
  await project.output('privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl --rows rows.csv');
  return project;
}

test('an artifact has the weakest settings that trained its model, and metrics have what was spent', async () => {
  const project = await deployed();
  const noisier = {
    privacy: { ...privacy, noiseMultiplier: 20, delta: 1e-9, clip: 0.1, samplingRate: '25%' },
    seed: 2,
  };
  await project.train({});
  const { spent } = (await project.accounts())['ada']!;
  const truth = {
    private: true,
    epsilon: spent,
    noiseMultiplier: 2,
    delta: 1e-5,
    clip: 1,
    samplingRate: 0.5,
    rounds: 1,
  };
  const artifact = await project.artifact(noisier);
  expect(artifact).toMatchObject(truth);
  project.write('false.json', JSON.stringify(withHash({ ...(artifact as object), noiseMultiplier: 20 })));
  expect(await project.refusal('privacy verify false.json --model model.safetensors')).toContain('2 instead of 20');
  const text = JSON.stringify(artifact);
  project.write('false.json', JSON.stringify(withHash(JSON.parse(text.replaceAll(String(spent), '0.01')))));
  expect(await project.refusal('privacy verify false.json')).toContain('it states ε = 0.01, but its 2 steps cost');
  project.write('false.json', JSON.stringify(withHash(JSON.parse(text.replace('steps = 2', 'steps = 1')))));
  expect(await project.refusal('privacy verify false.json --model model.safetensors')).toContain('2 instead of 1');

  const [port] = await freePorts(1);
  await project.start('worker-00', {}, { control: `127.0.0.1:${port}` });
  await project.logged(/metrics at/u);
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(metrics).toContain(`orrery_privacy_epsilon_spent ${spent}\n`);
  expect(metrics).toContain('orrery_privacy_epsilon_budget 8\n');
  await project.stop();

  // A restart that closes no round changes nothing, and neither does a restore.
  await project.train({ privacy: undefined });
  await project.output('backup aggregator-00.yaml --out backup');
  rmSync(project.path(aggregator), { recursive: true });
  await project.output('restore backup aggregator-00.yaml --rewind');
  expect(await project.artifact({ privacy: undefined })).toMatchObject(truth);

  await project.train({ ...noisier, rounds: 2 }, { privacy: { ...privacy, noiseMultiplier: 1.5 } });
  expect(await project.artifact(noisier)).toMatchObject({
    private: true,
    noiseMultiplier: 1.5,
    delta: 1e-5,
    rounds: 2,
  });

  const folder = openNodeFolder(project.path(aggregator));
  await folder.records.save('orrery/provenance', null, () => new Uint8Array(0));
  folder.close();
  const unrecorded = { private: false, notPrivateBecause: [expect.stringContaining('earlier Orrery')] };
  expect(await project.artifact({ rounds: 2 })).toMatchObject(unrecorded);
  await project.train({ rounds: 3 });
  expect(await project.artifact()).toMatchObject(unrecorded);
});

test('rounds without noise are never called private: not by one site, a restart or a new training', async () => {
  const project = await deployed();
  await project.train({}, { privacy: undefined }, /worker-00 is ignored, because the worker has no noise/u);
  expect(project.log).not.toContain('update-sent');
  await project.train({ privacy: undefined });
  expect(await project.artifact()).toContain('was trained without noise');
  await project.train({ rounds: 2 });
  expect(await project.artifact()).toContain('was trained in part without noise');

  const earlier = project.model();
  project.write('first.safetensors', readFileSync(project.path(`${aggregator}/model.safetensors`)));
  for (const name of ['records.sqlite', 'journal']) rmSync(project.path(`${aggregator}/${name}`), { recursive: true });
  await project.output('privacy reset nodes/worker-00');
  await project.train({ start: 'first.safetensors', heldOutIsNew: true });
  expect(await project.artifact()).toMatchObject({ private: false, firstWeights: 'given' });
  const aside = readdirSync(project.path(`${aggregator}/earlier-models`));
  expect(aside.map((name) => project.model(`${aggregator}/earlier-models/${name}`))).toEqual([earlier]);
});

test('a restart and a resumed run match a reordered table and keep the best model; another model is refused', async () => {
  const project = await deployed();
  const training = { privacy: undefined, consent: undefined, earlyStopping: { patience: 2, minDelta: 100 } };
  project.write('plain.yaml', scenario(training));
  const run = (flags: string) => project.output(`run plain.yaml --no-report --threads 1 ${flags}`);
  await run('--out whole --set training.rounds=9 --set training.saveEvery=1');
  const [best, last] = [
    project.model('whole/checkpoints/1/model.safetensors'),
    project.model('whole/model.safetensors'),
  ];
  expect(best).not.toEqual(last);
  await run('--out live --set training.rounds=9 --world memory --set committee.checkpointEvery=1');
  await project.train(training);
  for (const [edit, words] of [
    [{ model: 'mlp' }, 'holds another model'],
    [{ ignore: ['age'] }, 'columns "age"'],
  ] as const) {
    await expect((await project.start('aggregator-00', { ...training, ...edit })).ended).rejects.toThrow(words);
  }
  expect(project.model()).toEqual(best);
  project.write('public.csv', reordered);
  await project.train({ ...training, rounds: 9 });
  await run('--out resumed --set training.rounds=9 --resume whole/checkpoints/2');
  for (const folder of ['whole', 'live', 'resumed', aggregator]) {
    expect(project.model(`${folder}/best-model.safetensors`), folder).toEqual(best);
    expect(project.model(`${folder}/model.safetensors`), folder).toEqual(last);
  }
  await project.output(`privacy model plain.yaml ${aggregator} --best`);
  expect(project.model('model.safetensors').tensors).toEqual(best.tensors);
  for (const { metadata } of [best, last, project.model('model.safetensors')]) {
    expect(metadata['orrery.version']).toBe(version());
  }
  const unfit = 'run plain.yaml --resume whole --set training.rounds=9 --set training.ignore=[age]';
  expect(await project.refusal(unfit)).toContain('columns "age"');
});

const dealt = { privacy: undefined, consent: undefined };
const [header, ...rows] = publicTable.split('\n');
const otherTables = {
  edited: publicTable.replace('20,60', '21,60'),
  shuffled: [header, ...rows.toReversed()].join('\n'),
  appended: [header, ...rows, '33,70,1.7,west,low'].join('\n'),
};

test('an aggregator does not continue on other rows or another split, but on reordered columns', async () => {
  const project = await deployed();
  await project.train(dealt);
  const expectRefusal = async (changes: object): Promise<void> => {
    project.log = '';
    const { ended } = await project.start('aggregator-00', { ...dealt, rounds: 2, ...changes });
    await expect(Promise.race([ended, project.logged(/listening on/u)])).rejects.toThrow('held out now');
  };
  for (const table of Object.values(otherTables)) {
    project.write('public.csv', table);
    await expectRefusal({});
  }
  project.write('public.csv', reordered);
  await expectRefusal({ seed: 2 });
  await project.train({ ...dealt, rounds: 2 });
});

test("an aggregator does not score a folder's test file that it has trained on under testData", async () => {
  const project = await deployed();
  project.write('parts/train.csv', [header, ...rows.slice(8)].join('\n'));
  project.write('parts/test.csv', [header, ...rows.slice(4, 8)].join('\n'));
  project.write('other.csv', [header, ...rows.slice(0, 4)].join('\n'));
  const found = { ...dealt, dataset: 'csv:parts/' };
  await project.train(found);
  await project.train({ ...found, rounds: 2 });
  await project.train({ ...found, rounds: 3, testData: 'other.csv' });

  project.log = '';
  const { ended } = await project.start('aggregator-00', { ...found, rounds: 4 });
  await expect(Promise.race([ended, project.logged(/listening on/u)])).rejects.toThrow('held out now');
});

/** Trains, and then restarts the aggregator on records that name no split, as those of 0.5.0. */
async function trainWithoutSplit(project: Deployment, training: object) {
  await project.train(training);
  const folder = openNodeFolder(project.path(aggregator));
  const { stored, ...found } = readAllRecords(folder.records);
  const { split, ...unnamed } = stored as StoredProvenance;
  onTestFinished(() => folder.close());
  expect(split).toBeTypeOf('number');
  project.write('parts/train.csv', [header, ...rows.slice(4)].join('\n'));
  project.write('parts/test.csv', [header, ...rows.slice(0, 4)].join('\n'));

  const restartOn = async (table: string, changes: object = {}, records: object = {}) => {
    project.write('public.csv', table);
    const { loaded } = await project.load('aggregator-00', { ...training, ...changes });
    const { sections, shared } = loaded.node.network;
    const section = sections['training']!;
    return openFederated({ ...found, stored: unnamed, ...records, role: 'aggregator', section, shared });
  };
  return { restartOn, unnamed };
}

const withTestData = { dataset: 'csv:parts/train.csv', testData: 'parts/test.csv' };
const cannotTell = /its records do not show which rows its model has learned.*changed: give.*testData.*privacy model/u;

test('the same holds for the records of 0.5.0, which name no split and kept no persons together', async () => {
  const { restartOn } = await trainWithoutSplit(await deployed(), { ...dealt, heldOutIsNew: true });
  for (const table of [otherTables.shuffled, otherTables.appended]) {
    expect(await restartOn(table)).toMatch(/other rows or another split.*held out now/u);
  }
  expect(await restartOn(publicTable, { seed: 2 })).toMatch(/other rows or another split/u);
  const ofPersons = [`${header},patient_id`, ...rows.map((row, at) => `${row},p${at >> 1}`)].join('\n');
  expect(await restartOn(ofPersons)).toMatch(/a person's rows together.*held out now/u);
  expect(await restartOn(publicTable, { dataset: 'csv:parts/' })).toMatch(
    /other rows.*undo.*testData.*trained on every file/u,
  );

  expect(await restartOn(ofPersons, withTestData)).toBeTypeOf('object');
  expect(await restartOn(ofPersons, { person: 'off', ignore: ['patient_id'] })).toBeTypeOf('object');
  for (const table of [publicTable, reordered]) {
    expect(await restartOn(table)).toBeTypeOf('object');
    // The records of a node that trained on other rows in between have the same means.
    expect(await restartOn(table, { heldOutIsNew: undefined })).toMatch(/changed: write heldOutIsNew.*testData/u);
  }
});

test.for([
  ['raw features', { features: 'raw' }],
  ['data that take the scaling of start', { start: 'first/model.safetensors', heldOutIsNew: true }],
] as const)('records of 0.5.0 go on only with testData for %s, whose means show no edit', async ([, keys]) => {
  const project = await deployed();
  project.write('plain.yaml', scenario(dealt));
  if ('start' in keys) await project.output('run plain.yaml --out first');
  const { restartOn } = await trainWithoutSplit(project, { ...dealt, ...keys });

  for (const table of [otherTables.shuffled, publicTable]) expect(await restartOn(table)).toMatch(cannotTell);
  expect(await restartOn(publicTable, { dataset: 'csv:parts/' })).toMatch(cannotTell);
  expect(await restartOn(publicTable, withTestData)).toBeTypeOf('object');

  project.write('nested/train/rows.csv', [header, ...rows.slice(4)].join('\n'));
  project.write('nested/test/rows.csv', [header, ...rows.slice(0, 4)].join('\n'));
  expect(await restartOn(publicTable, { dataset: 'csv:nested/' })).toMatch(cannotTell);
  expect(await restartOn(publicTable, { dataset: 'csv:nested/', testData: 'nested/test/' })).toBeTypeOf('object');
});

test('records go on only with testData if their first rounds had no means, or none that can be compared', async () => {
  const { restartOn, unnamed } = await trainWithoutSplit(await deployed(), dealt);
  const { 'orrery.encoding': text, ...marks } = unnamed.marks;
  const encoding = JSON.parse(text!);
  const constant = { ...encoding.features, deviations: encoding.features.deviations.map(() => 0) };
  const ofConstants = { ...marks, 'orrery.encoding': JSON.stringify({ ...encoding, features: constant }) };
  const earlierRecords = [
    undefined,
    { ...unnamed, periods: [{ terms: null, since: '' }, ...unnamed.periods] },
    { ...unnamed, marks },
    { ...unnamed, marks: { ...marks, 'orrery.dataset': 'trainer' } },
    { ...unnamed, marks: ofConstants },
  ];

  for (const stored of earlierRecords) {
    expect(await restartOn(publicTable, {}, { stored })).toMatch(cannotTell);
    expect(await restartOn(publicTable, withTestData, { stored })).toBeTypeOf('object');
  }
  const ofBuiltInData = { ...unnamed, marks: { ...marks, 'orrery.dataset': 'iris' } };
  expect(await restartOn(publicTable, {}, { stored: ofBuiltInData })).toBeTypeOf('object');
});

test('an aggregator whose model keeps spellings apart names the key with which it goes on', async () => {
  const project = await deployed();
  project.write('public.csv', publicTable.replaceAll(/west(?=,low)/gu, 'West'));
  await project.train({ ...dealt, verbatim: ['site'] });
  await expect((await project.start('aggregator-00', dealt)).ended).rejects.toThrow(/in "site".*under verbatim/u);
});

test('an aggregator without records and the others ignore each other if its table has other rows', async () => {
  const project = await deployed();
  // Raw features have no scaling that would show the difference.
  const openOn = async (table: string) => {
    project.write('public.csv', table);
    const { loaded } = await project.load('aggregator-00', { ...dealt, features: 'raw' });
    const { sections, shared } = loaded.node.network;
    const section = sections['training']!;
    const opened = openFederated({
      role: 'aggregator',
      section,
      shared,
      blobs: shared,
      records: {},
      stored: undefined,
    });
    if (typeof opened === 'string') throw new Error(opened);
    return opened;
  };
  const member = await openOn(publicTable);
  for (const table of [publicTable, ...Object.values(otherTables)]) {
    const joiner = await openOn(table);
    const hearings = [
      member.hear('aggregator-01', joiner.statement()),
      joiner.hear('aggregator-00', member.statement()),
    ];
    expect(hearings).toMatchObject([{ isAccepted: table === publicTable }, { isAccepted: table === publicTable }]);
  }
});

test('rows that were enrolled in another order of columns are not trained on until they are converted', async () => {
  const project = await deployed();
  project.write('public.csv', reordered);
  await project.train({}, {}, /aggregator-00 is ignored, because its columns or classes are in another order/u);
  await project.output('privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl');
  await project.train({});
  expect(await project.artifact()).toMatchObject({ private: true });
});

test('a worker whose rows were enrolled with another scaling is ignored', async () => {
  const project = await deployed();
  project.write(
    'public.csv',
    publicTable.replaceAll(/^\d+/gmu, (age) => String(12 * Number(age))),
  );
  await project.train({}, {}, /aggregator-00 is ignored, because it has another scaling/u);
  expect(project.log).not.toContain('round-closed');
});

test('a worker with other levels of compression is ignored', async () => {
  const project = await deployed();
  const compressing = (levels: number) => ({ compression: { name: 'qsgd', levels } });
  await project.train(compressing(5), compressing(7), /is ignored, because it has the compression qsgd [57]/u);
  expect(project.log).not.toContain('round-closed');
});
