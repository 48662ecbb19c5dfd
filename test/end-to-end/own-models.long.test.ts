/** Whole runs with models of one's own: the layers of docs/learning/data.md, and the file of examples/own-model. */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findSection } from '../docs/sections.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { orrery, verdictIn, verdictLineOf } from './orrery-process.ts';
import { smallText, writeScenario } from './scenario-files.ts';

const shipped = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const guide = findSection(shipped('docs/learning/data.md'), 'Models');
const documented = [...guide.matchAll(/```yaml\n(?<text>[^`]*)\n```/gu)].map((found) => found.groups!['text']!);
const svm = shipped('examples/own-model/linear-svm.ts');
const stored = (folder: string): string => join(folder, 'runs', 'small', '1');

/** A scenario over 240 rows of two small integers, and what `label` makes of them. */
function writeProject(folder: string, words: string, label = (a: number, b: number): number => Number(a > b)): string {
  mkdirSync(folder, { recursive: true });
  const rows = Array.from({ length: 240 }, (_, row) => `${row % 5},${row % 7},${label(row % 5, row % 7)}\n`);
  writeFileSync(join(folder, 'table.csv'), `a,b,label\n${rows.join('')}`);
  writeFileSync(join(folder, 'mine.ts'), svm);
  return writeScenario(folder, smallText.replace('model: bowl', `dataset: "csv:table.csv", batch: 8, ${words}`));
}

test.each(documented)('the digits are learned with %s', async (training) => {
  const folder = temporaryFolder();
  const file = writeScenario(folder, smallText.replace(/training: .*/u, training));
  const ran = await orreryHere(
    ['run', file, '--no-report', '--set', 'training.rounds=3', '--set', 'training.localEpochs=1'],
    { folder },
  );
  expect(ran.exitCode, ran.stderr).toBe(0);
  expect(verdictIn(stored(folder))['accuracy']).toBeGreaterThan(0.85);
});

test.each([
  [
    'predict: numbers, model: { layers: [dense 16, batchnorm, gelu, dropout 0.1, dense 1], loss: huber }',
    (a: number, b: number) => a * b,
  ],
  ['features: tokens, optimizer: adam, rate: 0.03, model: { layers: [embedding 8, layernorm, dense 2] }', undefined],
])('%s is learned, replayed, read back and continued', async (words, label) => {
  const folder = temporaryFolder();
  const file = writeProject(folder, words, label);
  const ran = await orreryHere(['run', file, '--no-report'], { folder });
  expect(ran.exitCode, ran.stderr).toBe(0);
  expect(verdictIn(stored(folder))['accuracy']).toBeGreaterThan(0.85);
  for (const again of [
    ['replay', stored(folder)],
    ['run', join(stored(folder), 'scenario.resolved.yaml'), '--no-report'],
  ]) {
    const { stdout, stderr } = await orreryHere(again, { folder: temporaryFolder() });
    expect(verdictLineOf(stdout), stderr).toMatchObject({ verdict: 'pass', trace: verdictLineOf(ran.stdout)['trace'] });
  }
  const other = temporaryFolder();
  const from = ['--set', 'training.start=runs/small/1/model.safetensors', '--set', 'training.rate=0'];
  const continued = await orreryHere(['run', file, '--no-report', ...from], { folder: other });
  expect(continued.exitCode, continued.stderr).toBe(0);
  expect(verdictIn(stored(other))['accuracy']).toBeGreaterThan(0.85);
});

test('a file is trained on threads, and its run replays after the project is gone', async () => {
  const folder = temporaryFolder();
  const ran = await orrery(['run', writeProject(join(folder, 'project'), 'model: ./mine.ts'), '--threads', '2'], {
    folder,
  });
  expect(ran.exitCode, ran.stderr).toBe(0);
  expect(verdictIn(stored(folder))['accuracy']).toBeGreaterThan(0.9);
  rmSync(join(folder, 'project'), { recursive: true });
  const replayed = await orrery(['replay', stored(folder)], { folder });
  expect(verdictLineOf(replayed.stdout), replayed.stderr).toMatchObject({
    verdict: 'pass',
    trace: verdictLineOf(ran.stdout)['trace'],
  });
});

test('a file is hunted, and each cell of a study trains its own model', async () => {
  const folder = temporaryFolder();
  const hunted = await orrery(['hunt', writeProject(folder, 'model: ./mine.ts'), '--seeds', '3', '--jobs', '1'], {
    folder,
  });
  expect(hunted.exitCode, hunted.stderr).toBe(0);
  writeProject(folder, 'model: { layers: [dense 4, relu, dense 2] }');
  writeFileSync(join(folder, 'contrary.ts'), svm.replace('? 1 : -1', '? -1 : 1'));
  writeFileSync(
    join(folder, 'study.yaml'),
    `name: models
about: Which model learns.
scenario: small.yaml
axes:
  model:
    values:
      - { label: mine, set: { training.model: ./mine.ts } }
      - { label: contrary, set: { training.model: ./contrary.ts } }
      - { label: layers, set: { training.model: { layers: [dense 2] } } }
seeds: 1
measures: [accuracy]
`,
  );
  const studied = await orrery(['study', 'study.yaml', '--jobs', '1'], { folder });
  expect(studied.exitCode, studied.stderr).toBe(0);
  const table = readFileSync(
    join(
      folder,
      globSync('**/table.csv', { cwd: folder }).find((path) => path.includes('models'))!,
    ),
    'utf8',
  );
  const [head, ...rows] = table
    .trim()
    .split(/\r?\n/u)
    .map((line) => line.split(','));
  const meanOf = (label: string): number =>
    Number(rows.find((row) => row.includes(label) && row.includes('accuracy'))?.[head!.indexOf('mean')]);
  expect(
    ['mine', 'contrary', 'layers'].map((label) => Math.round(meanOf(label))),
    table,
  ).toEqual([1, 0, 1]);
});

test.each([
  [
    'model: { layers: [dense 8, rleu, dense 2] }',
    /small\.yaml:4:\d+.*"rleu": there is no such layer; did you mean "relu"/su,
  ],
  ['model: { layers: [{ dense: 2 }] }', /a layer such as "dense 128"/u],
  ['model: mpl', /did you mean .?mlp/iu],
  ['model: ./wrong.ts', /wrong\.ts: the gradient of "bias" is wrong/u],
])('%s is refused in one message', async (words, message) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'wrong.ts'), svm.replace('+= slope;', '-= slope;'));
  const { exitCode, stderr } = await orreryHere(['run', writeProject(folder, words)], { folder });
  expect(stderr).toMatch(message);
  expect(stderr.trim().split('\n')).toHaveLength(1);
  expect(exitCode).toBe(2);
});
