/** A person of a data set is no feature, and is whole on one side of the split, at one worker and under one ε. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { parseCsvFiles } from '../../../../src/ml/data/csv-file.ts';
import { decodeDataset, encodeDataset, selectShare, type NumberDataset } from '../../../../src/ml/data/dataset.ts';
import type { OwnOptions } from '../../../../src/ml/data/own-options.ts';
import { splitOwnSamples } from '../../../../src/ml/data/own-samples.ts';
import { samplesOfShares, type Partition } from '../../../../src/ml/data/partitions.ts';
import { holdOut } from '../../../../src/ml/tasks/local-training.ts';
import { dealRows } from '../../../../src/protocols/learning/training/dealt-rows.ts';
import { readMetadata } from '../../../../src/protocols/learning/training/provenance.ts';
import { openLearner } from '../../../../src/protocols/learning/training/restart.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { PrivateProject } from '../../../support/learning/private-project.ts';
import { file } from '../site-files.ts';

/** The feature `who` repeats the person's number, so that a test sees whose a row is. */
type Visit = readonly [id: string | number, who: number, y: string];

const csvOf = (visits: readonly Visit[], id = 'patient_id'): string => [[id, 'who', 'y'], ...visits].join('\n');
const visitsOf = (persons: number, each: number, first = 0): Visit[] =>
  Array.from({ length: persons * each }, (_, row) => {
    const who = first + (row % persons);
    return [`Ann Lee${who}`, who, 'ab'[who % 2]!];
  });

function load(tables: readonly string[], options: OwnOptions = {}, seed = 1) {
  const files = tables.map((table, at) => ({ ...file(table, table[0] === '{' ? 't.jsonl' : 't.csv'), isTest: at > 0 }));
  const all = { label: 'y', features: 'raw', ...options } as const;
  const samples = parseCsvFiles('t', files, all, gunzipSync);
  return { samples, ...splitOwnSamples(samples, all, seed) };
}

const personsIn = (data: unknown): Set<number> => new Set((data as NumberDataset).values);
const areDisjoint = (sets: readonly Set<number>[]): boolean =>
  new Set(sets.flatMap((set) => [...set])).size === sets.reduce((sum, { size }) => sum + size, 0);

describe('the split', () => {
  test('keeps each person on one side under any spelling, and every class in training', async () => {
    const spellings = [(who: number) => `P-${who}`, (who: number) => `p00${who}`];
    const visit = fc.tuple(fc.nat(29), fc.constantFrom(...spellings), fc.constantFrom(...'aaabbc'));
    await fc.assert(
      fc.property(fc.array(visit, { minLength: 60, maxLength: 120 }), fc.nat(), (drawn, seed) => {
        const visits = [...drawn.map(([who, spell, y]): Visit => [spell(who), who, y]), ...visitsOf(10, 2, 30)];
        const { train, test: tested } = load([csvOf(visits)], {}, seed);
        expect(areDisjoint([personsIn(train), personsIn(tested)])).toBe(true);
        expect(train.labels.length + tested.labels.length).toBe(visits.length);
        expect(new Set(train.labels).size).toBe(train.classes);
      }),
      { numRuns: 30 },
    );
  });

  test('holds out a fifth of the persons of each class, in JSON Lines and for texts too', () => {
    const lines = visitsOf(40, 3).map(([user, who, y]) => JSON.stringify({ user, who, y }));
    expect([...load([lines.join('\n')]).test.labels].sort().join('')).toBe('0'.repeat(12) + '1'.repeat(12));
    const texts = load([csvOf(visitsOf(40, 3))], { text: ['who'] });
    expect([texts.train.labels.length, new Set(texts.train.persons).size]).toEqual([96, 32]);
  });

  test('is that of a table without ids if no id repeats, or if person is off', () => {
    const plain = (visits: readonly Visit[]) => load([csvOf(visits, 'remark')], { ignore: ['remark'] }).train;
    expect(load([csvOf(visitsOf(40, 1))]).train).toEqual(plain(visitsOf(40, 1)));
    expect(load([csvOf(visitsOf(9, 4))], { person: 'off', ignore: ['patient_id'] }).train).toEqual(
      plain(visitsOf(9, 4)),
    );
  });

  test('names the key if no person can be spared', () => {
    const alone = visitsOf(10, 2).map(([, who, y]): Visit => ['Ann', who, y]);
    expect(() => load([csvOf(alone)])).toThrow(/1 person, of whom none can be spared.*training\.person/u);
    expect(() => load([csvOf(visitsOf(2, 9))])).toThrow(/2 persons, of whom none can be spared.*training\.person/u);
  });

  test('leaves out rows without an id, and stops if they are most', () => {
    const blanked = (rows: number) =>
      csvOf(visitsOf(20, 3).map(([id, who, y], row): Visit => [row < rows ? '' : id, who, y]));
    expect(load([blanked(4)]).samples.labels).toHaveLength(56);
    expect(() => load([blanked(40)])).toThrow(/40 of 60 rows name no person.*training\.person/u);
  });

  test('holds out whole clients where each is a person, and names none of them', () => {
    const {
      samples,
      train,
      test: tested,
    } = load([csvOf(visitsOf(10, 4))], { partitionBy: 'patient_id', given: 'column' });
    expect([new Set(train.owners), personsIn(tested).size]).toEqual([new Set([0, 1, 2, 3, 4, 5, 6, 7]), 2]);
    expect(JSON.stringify(samples)).not.toMatch(/lee/iu);
  });
});

describe('test data of the user', () => {
  const training = csvOf(visitsOf(20, 2));

  test('lose the rows of persons who are trained on', () => {
    const { samples, test: tested } = load([training, csvOf(visitsOf(6, 1, 18))]);
    expect(personsIn(tested)).toEqual(new Set([20, 21, 22, 23]));
    expect(samples.notes.join()).toContain('2 of 6 test rows belong to 2 persons of the training data');
  });

  test('stop the run if most of them are such rows, or if they do not say whose they are', () => {
    expect(() => load([training, csvOf(visitsOf(6, 1, 15))])).toThrow(/5 of 6 test rows.*training\.person/u);
    expect(() => load([training, 'who,y\n1,a\n2,b'])).toThrow(/do not say whose rows they are.*training\.person/u);
  });

  test('may count their rows from 1 again', () => {
    const counted = (rows: number) =>
      csvOf(
        visitsOf(rows, 1).map(([, who, y]): Visit => [who + 1, who, y]),
        'id',
      );
    expect(load([counted(20), counted(6)]).test.labels).toHaveLength(6);
  });
});

describe('dealing', () => {
  const train = decodeDataset(encodeDataset(load([csvOf(visitsOf(40, 3))]).train), 't');
  const workers = [0, 1, 2].map((index) => makeNodeId('worker', index));

  test.for<Partition>([{ name: 'iid' }, { name: 'shuffled' }, { name: 'sorted' }, { name: 'dirichlet', alpha: 1 }])(
    'by %j gives a person to one worker, which trains or tests on all their rows',
    (partition) => {
      const shares = [...samplesOfShares({ partition, seed: 1, workers, data: 'visits' }, train).values()];
      const parts = shares.map((rows) => holdOut(selectShare(train, rows), 0.3, 1));
      const sets = parts.flatMap(({ data, heldOut }) => [personsIn(data), personsIn(heldOut ?? { values: [] })]);
      expect([areDisjoint(sets), shares.flat().length]).toEqual([true, 96]);
    },
  );

  test("keeps a person whole among the public rows and the shares of a user's own roles", () => {
    const options = {
      train: { blob: 'own' },
      partition: { name: 'iid' },
      seed: 1,
      nodes: [0, 1, 2].map((index) => makeNodeId('worker', index)),
      clientTest: 0.2,
      publicRows: 10,
    };
    const { publicRows, shares } = dealRows(options, train, false);
    const parts = [publicRows, ...[...shares.values()].flatMap((share) => [share.train, share.heldOut])];
    expect([areDisjoint(parts.map((rows) => personsIn(selectShare(train, rows)))), publicRows.length]).toEqual([
      true,
      12,
    ]);
  });
});

describe('a run', () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 2, samplingRate: '50%' };

  function makeRun(training: object, visits = visitsOf(20, 4)) {
    const project = new PrivateProject();
    project.write('visits.csv', csvOf(visits, 'patient_name'));
    const scenario = {
      name: 'visits',
      nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
      training: { dataset: 'csv:visits.csv', label: 'y', model: 'softmax', rounds: 1, ...training },
      expect: [{ eventually: 'training finished' }],
    };
    project.write('visits.yaml', JSON.stringify(scenario));
    return project;
  }
  const run = 'run visits.yaml --no-report --out run';

  test('writes no name into its model, and refuses a model that has learned the names', async () => {
    const project = makeRun({});
    await project.output(`${run} --world direct`);
    expect(project.read('run/model.safetensors')).not.toContain('Lee');

    await project.output('run visits.yaml --no-report --out named --world direct --set training.person=off');
    expect(project.read('named/model.safetensors')).toContain('Ann Lee7');
    const refusal = await project.refusal(`${run} --set training.start=named/model.safetensors`);
    expect(refusal).toMatch(/"patient_name" as a feature.*person: off/u);

    const model = { name: 'softmax', inputs: 21, classes: 2 };
    const marks = readMetadata(readFileSync(project.path('named/model.safetensors')));
    const restarted = {
      role: 'swarm-peer',
      section: { model, modelProvenance: { identifying: ['patient_name'] } },
      records: { weights: { blob: '0'.repeat(64), bytes: 176 } },
      stored: { format: 1, model, marks, periods: [] },
    };
    expect(openLearner(restarted)).toMatch(/"patient_name" as a feature.*person: off/u);
  });

  test('goes on from a training that was split by rows, and says what that means for its score', async () => {
    const project = makeRun({ ignore: ['patient_name'] });
    await project.output(`${run} --world direct --set training.person=off`);
    const resume =
      'run visits.yaml --no-report --out later --world direct --set training.resume=run --set training.rounds=2';
    const { exitCode, stdout, stderr } = await project.orrery(resume);
    expect([exitCode, stdout + stderr]).toEqual([0, expect.stringContaining('The model has no held-out score')]);
  });

  test('refuses a column of persons that the scenario lists as a feature', async () => {
    expect(await makeRun({ categories: ['patient_name'] }).refusal(run)).toMatch(
      /identifies persons.*training\.person/u,
    );
  });

  test('charges each person once under dp-sgd, and not each row', async () => {
    const project = makeRun({ privacy });
    const { observations } = await runScenario(project.path('visits.yaml'));
    const opened = observations.filter(({ kind }) => kind === 'rows-opened');
    expect(opened.map(({ data }) => data['persons'].length)).toEqual([8, 8]);
  });

  test('stops under privacy if the partition divides a person', async () => {
    const visits = visitsOf(20, 4).map(([id, , y], row): Visit => [id, Math.floor(row / 40), y]);
    const project = makeRun({ privacy, partition: 'column', partitionBy: 'who' }, visits);
    project.write('visits.csv', project.read('visits.csv').replaceAll(/$/gmu, ',1').replace('y,1', 'y,x'));
    expect(await project.refusal(run)).toContain('this partition divides the rows of 16 persons');
  });
});
