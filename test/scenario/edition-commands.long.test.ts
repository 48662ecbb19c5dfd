/** Editions as users meet them: in commands, studies and tests. */
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { newestEdition } from '../../src/kernel/editions.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { systemsOnDemand as systems } from '../../src/scenario/systems-on-demand.ts';
import { runScenario, scenarioOf } from '../../src/testing/run-scenario.ts';
import { editionsFolder } from '../compatibility/edition-pins.ts';
import { storedFolder } from '../compatibility/projects.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const unnamed = `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, rounds: 1 }
expect: [{ eventually: training finished }]
`;
const notice =
  'small.yaml names no edition, so it has the defaults of edition 1. ' +
  `Write "edition: ${newestEdition}" for the newest defaults, or "edition: 1" to keep these.`;
const study = (more = '') => `name: sizes
about: Rounds by size.
scenario: small.yaml
axes: { size: { path: nodes.worker, values: [1, 2] }${more} }
seeds: 1..2
measures: [rounds]
`;

function projectWith(files: Record<string, string>) {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const orrery = (line: string) => orreryHere(line.split(' '), { folder });
  return { folder, orrery, read: (path: string) => readFileSync(join(folder, path), 'utf8') };
}

const noticesIn = (text: string): string[] => text.split('\n').filter((line) => line.includes('names no edition'));

test.each([
  'run small.yaml --no-report',
  'run small.yaml --no-report --quiet --json',
  'hunt small.yaml --seeds 1..3 --jobs 1',
  'study study.yaml --jobs 1',
  'why small.yaml',
  'deploy small.yaml --target compose --out deployed',
])('orrery %s tells a file without an edition once, on standard error', async (line) => {
  const { orrery } = projectWith({ 'small.yaml': unnamed, 'study.yaml': study() });
  const { stdout, stderr } = await orrery(line);
  expect(noticesIn(stderr), stderr).toEqual([notice]);
  expect(noticesIn(stdout)).toEqual([]);
});

test('nothing is told where the file or a flag names an edition, nor of a stored run', async () => {
  const { orrery } = projectWith({ 'small.yaml': unnamed, 'old.yaml': `${unnamed}draws: 1\n` });
  const lines = ['run small.yaml --set edition=1 --out first', 'run old.yaml', 'run first/scenario.resolved.yaml'];
  for (const line of lines) {
    const { exitCode, stderr } = await orrery(`${line} --no-report`);
    expect([exitCode, noticesIn(stderr)], line).toEqual([0, []]);
  }
});

test('both spellings give the same id and trace, in a file and in --set', async () => {
  const { orrery } = projectWith({ 'new.yaml': `${unnamed}edition: 5\n`, 'old.yaml': `${unnamed}draws: 3\n` });
  const identify = async (words: string) =>
    /trace=\w+ id=\w+/u.exec((await orrery(`run ${words} --no-report`)).stdout)![0];
  const fifth = await identify('new.yaml');
  const third = await identify('old.yaml');
  expect(third).not.toBe(fifth);
  expect(await identify('old.yaml --set edition=5')).toBe(fifth);
  expect(await identify('new.yaml --set draws=3')).toBe(third);
});

test('a hunt knows its earlier runs after the key is respelled', async () => {
  const { orrery } = projectWith({ 'new.yaml': `${unnamed}edition: 5\n`, 'old.yaml': `${unnamed}draws: 3\n` });
  const hunt = async (words: string) => JSON.parse((await orrery(`hunt ${words} --seeds 1..2 --jobs 1 --json`)).stdout);
  expect(await hunt('old.yaml')).toMatchObject({ known: 0 });
  expect(await hunt('new.yaml --set draws=3')).toMatchObject({ known: 2 });
  expect(await hunt('new.yaml')).toMatchObject({ known: 0 });
  expect(await hunt('old.yaml --set edition=5')).toMatchObject({ known: 2 });
});

test("a study's axis overrides the other spelling", async () => {
  const files = {
    'small.yaml': `${unnamed}draws: 3\n`,
    'study.yaml': study(', age: { path: edition, values: [2, 6] }'),
  };
  const { orrery, folder, read } = projectWith(files);
  const { exitCode, stderr } = await orrery('study study.yaml --jobs 1');
  expect(exitCode, stderr).toBe(0);
  const [resolved] = globSync('**/study.resolved.yaml', { cwd: folder });
  expect(parse(read(resolved!))).toMatchObject({ edition: [2, 6], draws: [2, 6] });
});

test('a simulation that submits a training has the same trace with either spelling', async () => {
  const text = readFileSync(join(editionsFolder, 'approved-training.yaml'), 'utf8');
  const traceOf = async (written: string, set = {}) =>
    (await runScenario(text.replace('draws: 5', written), { folder: editionsFolder, set })).trace;
  const trace = await traceOf('draws: 5');
  expect(await traceOf('edition: 5')).toBe(trace);
  expect(await traceOf('draws: 3', { edition: 5 })).toBe(trace);
});

test.each([
  ['', 4, [expect.stringContaining('has the defaults of edition 4')]],
  ['edition: 6', 6, []],
  ['draws: 5', 5, []],
])('a scenario of a Flower project with %j has edition %i', async (written, edition, notices) => {
  const { folder } = projectWith({ 'app.yaml': `flower: { project: means }\n${written}\n` });
  cpSync(join(storedFolder, 'e45463cb/means'), join(folder, 'means'), { recursive: true });
  const load = (file: string) => loadScenario({ file: join(folder, file), overrides: [], systems });

  const { scenario, notes } = await load('app.yaml');
  expect([scenario.draws, noticesIn(notes.join('\n'))]).toEqual([edition, notices]);
  // A project's own file has no place for the key.
  expect(noticesIn((await load('means/pyproject.toml')).notes.join('\n'))).toEqual([]);
});

test('a test that sets one spelling overrides the other', async () => {
  expect((await scenarioOf(`${unnamed}draws: 3\n`, { set: { edition: 6 } })).scenario.draws).toBe(6);
  expect((await scenarioOf(`${unnamed}edition: 6\n`, { set: { draws: 3 } })).scenario.draws).toBe(3);
});

test.each([
  [4, 'With "edition: 5", the hunt of cookies would learn'],
  [5, 'It took'],
])('the hunt of a service learns from a run without faults from edition 5 on: %i', async (edition, sentence) => {
  const { folder, orrery } = projectWith({});
  cpSync(editionsFolder, folder, { recursive: true });
  const { stderr } = await orrery(
    `hunt cookies.yaml --set edition=${edition} --set workload.calls=2 --seeds 1 --jobs 1`,
  );
  expect(stderr).toContain(sentence);
});
