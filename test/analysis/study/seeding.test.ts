/** What the seeds of a study vary, and what a study says if they changed nothing. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { figureName } from '../../../src/analysis/study/measures/define.ts';
import { resolvedStudyText } from '../../../src/analysis/study/resolved-file.ts';
import { commandOfRun } from '../../../src/analysis/study/run-command.ts';
import { summarize } from '../../../src/analysis/study/summary.ts';
import { engine } from '../../../src/cli/built-in-engine.ts';
import { trainingSection } from '../../../src/protocols/learning/training/options.ts';
import { cellLines } from '../../../src/report/study/text.ts';
import { orrery } from '../../cli/console.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { planOf, smallStudy, writeStudy } from './studies.ts';

const rounds = {
  name: 'rounds',
  nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 },
  training: { model: 'bowl', dimensions: 4, rounds: 2 },
  expect: [{ eventually: 'training finished' }],
};
const rates = { rate: { path: 'training.rate', values: [0.1, 0.2] } };

function write(scenario: object, study: object = {}): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'scenario.yaml'), JSON.stringify(scenario));
  const common = { ...smallStudy, scenario: './scenario.yaml', axes: rates, seeds: [4, 7], measures: ['loss'] };
  return writeStudy(folder, { ...common, ...study });
}

/** Writes a study whose section starts from a file of weights. */
function writeWithStart(section: string, words: object, study: object = {}): string {
  const { training: _, ...others } = rounds;
  const training = { dataset: 'csv:rows.csv', model: 'softmax', start: 'start.safetensors' };
  const file = write(
    { ...others, [section]: training, expect: [{ eventually: { accuracy: '>= 0' } }], ...words },
    study,
  );
  writeFileSync(join(dirname(file), 'start.safetensors'), makeStartFile());
  copyFileSync(join(repositoryRoot, 'test/actors/learning/own-roles/rows.csv'), join(dirname(file), 'rows.csv'));
  return file;
}

/** A softmax model of zeros, for 4 inputs and 3 classes. */
function makeStartFile(): Buffer {
  const header = JSON.stringify({
    'layer1.weight': { dtype: 'F32', shape: [3, 4], data_offsets: [0, 48] },
    'layer1.bias': { dtype: 'F32', shape: [3], data_offsets: [48, 60] },
  });
  const length = Buffer.alloc(8);
  length.writeUInt32LE(header.length);
  return Buffer.concat([length, Buffer.from(header), Buffer.alloc(60)]);
}

async function listSeeds(file: string, section = 'training'): Promise<unknown[]> {
  return (await planOf(file)).runs.map(({ scenario }) => scenario.sections[section]!['seed']);
}

describe('the seed of a training', () => {
  test('is that of the run', async () => {
    expect(await listSeeds(write(rounds))).toEqual([4, 7, 4, 7]);
  });

  test.each([
    ['swarm', { 'swarm-peer': 3 }],
    ['gossip-averaging', { 'gossip-learner': 3 }],
    ['asynchronous', { 'parameter-server': 1, 'async-worker': 3 }],
  ])('varies in the section %s, which the scenario need not write', async (section, nodes) => {
    const scenario = { name: 'other', nodes, expect: [{ eventually: { accuracy: '>= 0' } }] };
    const axes = { loss: { path: 'network.loss', values: ['0%'] } };
    expect(await listSeeds(write(scenario, { axes }), section)).toEqual([4, 7]);
  });

  test.each([
    ['chainTraining', 'training-on-chain'],
    ['requesters', 'first-job'],
    ['peerWork', 'peers-train'],
  ])('varies in the section %s of the scenario %s', async (section, name) => {
    const axes = { salt: { path: 'salt', values: [0] } };
    const study = { scenario: join(repositoryRoot, 'scenarios', `${name}.yaml`), axes, measures: ['passed'] };
    expect(await listSeeds(write({}, study), section)).toEqual([4, 7]);
  });

  test('stays for a training that resumes, whose split of the data must not change', () => {
    expect(trainingSection.trainingSeedKey({})).toBe('seed');
    expect(trainingSection.trainingSeedKey({ resume: 'runs/first/1' })).toBeUndefined();
  });

  test.each([
    ['training', rounds.nodes],
    ['swarm', { 'swarm-peer': 3 }],
    ['asynchronous', { 'parameter-server': 1, 'async-worker': 3 }],
  ])('stays in the section %s if it starts from a trained model, unless the study lists it', async (section, nodes) => {
    const axes = { loss: { path: 'network.loss', values: ['0%'] } };
    expect(await listSeeds(writeWithStart(section, { nodes }, { axes }), section)).toEqual([1, 1]);
    expect(
      await listSeeds(writeWithStart(section, { nodes }, { axes, alsoSeeded: [`${section}.seed`] }), section),
    ).toEqual([4, 7]);
  });

  test("varies for a user's own roles", async () => {
    const study = { scenario: join(repositoryRoot, 'examples/learning/ditto.yaml') };
    expect(await listSeeds(write({}, study))).toEqual([4, 7, 4, 7]);
  });

  test.each([
    [{ set: { 'training.seed': 9 } }, [9, 9, 9, 9]],
    [{ axes: { draw: { path: 'training.seed', values: [2, 3] } } }, [2, 2, 3, 3]],
    [{ set: { 'training.seed': 9 }, alsoSeeded: ['training.seed'] }, [4, 7, 4, 7]],
  ])('follows %j', async (study, seeds) => {
    expect(await listSeeds(write(rounds, study))).toEqual(seeds);
  });

  test('is recorded in study.resolved.yaml, also if only some cells vary it', async () => {
    const resolve = async (study: object) => parse(resolvedStudyText(await planOf(write(rounds, study))));
    expect(await resolve({})).toMatchObject({ alsoSeeded: ['training.seed'] });
    const values = [
      { label: 'fixed', set: { 'training.seed': 9 } },
      { label: 'free', set: { 'training.rounds': 3 } },
    ];
    const mixed = await resolve({ axes: { draw: { values } } });
    expect([mixed.alsoSeeded, mixed.alsoSeededInCells]).toEqual([[], { 'draw=free': ['training.seed'] }]);
  });
});

describe('a study whose seeds changed nothing', () => {
  /** Sums up a study whose runs gave these figures. */
  async function summarizeWith(file: string, figureOf: (column: string, seed: number, cell: number) => number) {
    const plan = await planOf(file);
    const entries = plan.runs.map(({ seed, cell }, index) => {
      const figures = plan.measures.map((one) => [
        figureName(one),
        one.isShare ? 1 : figureOf(one.column, seed, cell.index),
      ]);
      return { verdict: 'pass', traceWithoutHeader: `${index}`, measures: Object.fromEntries(figures) } as LedgerEntry;
    });
    return summarize(plan, entries);
  }
  const seeded = { ...rounds, training: { ...rounds.training, seed: 9 } };

  test('says so although the times vary, and marks the figure', async () => {
    const file = write(seeded, { measures: ['loss', 'seconds-a-round'] });
    const summary = await summarizeWith(file, (column, seed) => (column === 'loss' ? 0.5 : seed));
    expect(summary.seedNotes).toEqual([
      'The seeds changed nothing in loss: the runs of a cell have the same training.seed, so they repeat one ' +
        'training, and the intervals say nothing about another. To vary the training, add ' +
        '"alsoSeeded: [training.seed]" to the study, or remove training.seed from the scenario.',
    ]);
    expect(cellLines(summary)[0]).toContain('loss 0.500 ± 0 nats (one training) · seconds-a-round 5.500 (0–24.56) s ·');
  });

  test('names a cell if the seeds changed others', async () => {
    const { seedNotes } = await summarizeWith(write(seeded), (_, seed, cell) => seed * cell);
    expect(seedNotes).toEqual([expect.stringContaining('in loss in 1 of 2 cells, such as rate=0.1:')]);
  });

  test.each([
    [{ set: { 'training.seed': 9 } }, 'or remove training.seed from the scenario.'],
    [
      { axes: { draw: { path: 'training.seed', values: [2, 3] } } },
      'An axis sets training.seed, so one seed is enough.',
    ],
    [{}, 'add a finer measure'],
  ])('has a remedy for %j', async (study, remedy) => {
    expect((await summarizeWith(write(rounds, study), () => 0.5)).seedNotes).toEqual([expect.stringContaining(remedy)]);
  });

  test('says why it keeps the seed of a trained model', async () => {
    const file = writeWithStart('training', {});
    for (const figureOf of [() => 0.5, (_, seed) => seed]) {
      expect((await summarizeWith(file, figureOf)).seedNotes).toEqual([
        expect.stringMatching(/model of training\.start on rows that it has learned\. Only if .*alsoSeeded[^,]*$/u),
      ]);
    }
  });

  test('has a remedy without a training', async () => {
    const { seedNotes } = await summarizeWith(writeStudy(temporaryFolder(), { ...smallStudy, seeds: '1..2' }), () => 2);
    expect(seedNotes).toEqual([expect.stringMatching(/^The seeds changed nothing in last-tick: .* such as chaos/u)]);
  });

  test('is none with one seed, or with figures that vary', async () => {
    expect((await summarizeWith(write(seeded, { seeds: 1 }), () => 0.5)).seedNotes).toEqual([]);
    expect((await summarizeWith(write(rounds), (_, seed) => seed)).seedNotes).toEqual([]);
  });

  test('is warned of narrow intervals if only faults vary a score, unless it has chosen that', async () => {
    const listNotes = async (study: object) =>
      (await summarizeWith(writeWithStart('training', {}, study), (_, seed) => seed)).seedNotes;
    expect(await listNotes({})).toEqual([expect.stringMatching(/intervals of loss may be too narrow\. .*alsoSeeded/u)]);
    expect(await listNotes({ set: { 'training.seed': 9 } })).toEqual([]);
    expect(await listNotes({ measures: ['seconds-a-round'] })).toEqual([]);
  });
});

describe.each(['sim', 'direct'])('in the world %s', (world) => {
  async function runStudy(training: object) {
    const file = write(
      { ...rounds, training: { ...rounds.training, ...training } },
      { set: { world }, axes: { rule: { path: 'training.aggregate', values: ['median'] } } },
    );
    const out = join(temporaryFolder(), 'out');
    const flags = ['--jobs', '1', '--out', out, '--ledger', join(temporaryFolder(), 'ledger.sqlite')];
    const { words } = await orrery(['study', file, ...flags], engine);
    const [columns, ...rows] = readFileSync(join(out, 'runs.csv'), 'utf8')
      .trim()
      .split(/\r?\n/u)
      .map((line) => line.split(','));
    const readColumn = (name: string) => rows.map((row) => row[columns!.indexOf(name)]);
    return { file, said: words.join(' '), page: readFileSync(join(out, 'study.html'), 'utf8'), readColumn };
  }

  test('a written seed repeats one training, and says so', async () => {
    const { said, page, readColumn } = await runStudy({ seed: 9 });
    expect(new Set(readColumn('loss')).size).toBe(1);
    for (const text of [said, page]) expect(text).toContain('The seeds changed nothing in loss');
    expect(page).toContain('± 0 (one training)');
  });

  test('two seeds make two trainings, and the printed command repeats a run', async () => {
    const { file, said, page, readColumn } = await runStudy({});
    expect(new Set(readColumn('loss')).size).toBe(2);
    expect(said + page).not.toContain('changed nothing');

    const plan = await planOf(file);
    const command = commandOfRun(plan, plan.runs.at(-1)!);
    expect(page).toContain(command);
    const out = join(temporaryFolder(), 'run');
    await orrery([...command.split(' ').slice(2), '--no-report', '--out', out], engine);
    expect(readFileSync(join(out, 'verdict.json'), 'utf8')).toContain(readColumn('trace').at(-1));
  });
});
