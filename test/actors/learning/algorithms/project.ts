/** A user's project with a table and a strategy, and what a run of it leaves behind. */
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { temporaryFolderOfFile } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

/** Three classes in the plane. Each line has x, y and the label. */
export const table = Array.from({ length: 240 }, (_, row) => {
  const label = row % 3;
  const [x, y] = [Math.sin(7 * row) + label, Math.cos(11 * row) - (label % 2)];
  return [Number(x.toFixed(2)), Number(y.toFixed(2)), label];
});

export const asCsv = (rows: number[][]) => `x,y,label\n${rows.join('\n')}\n`;
export const rate = 0.2;
export const steps = 3;

/** A batch holds a whole share, so the order of the rows cannot matter. */
const training = {
  dataset: 'csv:rows.csv',
  label: 'label',
  features: 'raw',
  partition: 'dirichlet',
  alpha: 2,
  model: 'softmax',
  start: 'zeros.safetensors',
  rounds: 6,
  localEpochs: steps,
  batch: 1_000,
  rate,
  momentum: 0,
};

/** The source of a strategy with these parts. */
export const defining = (parts: string) =>
  `import { defineStrategy } from 'orrery/ml';\n\nexport default defineStrategy({\n${parts}\n});\n`;

/** Makes a folder with the table, the shipped examples and some further files, for all tests of a file. */
export function makeProject(files: Record<string, string> = {}): string {
  const folder = temporaryFolderOfFile();
  cpSync(join(repositoryRoot, 'examples/learning'), folder, { recursive: true });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(repositoryRoot, join(folder, 'node_modules/orrery'), 'junction');
  symlinkSync(join(repositoryRoot, 'node_modules/@tensorflow'), join(folder, 'node_modules/@tensorflow'), 'junction');
  const zeros = writeSafetensors([
    { name: 'layer1.bias', shape: [3], values: new Float32Array(3) },
    { name: 'layer1.weight', shape: [3, 2], values: new Float32Array(6) },
  ]);
  const all = {
    'package.json': '{ "type": "module" }',
    'rows.csv': asCsv(table),
    'zeros.safetensors': zeros,
    ...files,
  };
  for (const [name, content] of Object.entries(all)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

export const scenarioWith = (keys: object, words: object = {}) => ({
  name: 'algorithm',
  nodes: { worker: 5 },
  training: JSON.parse(JSON.stringify({ ...training, ...keys })),
  expect: [{ eventually: 'training finished' }],
  ...words,
});

/** The numbers of a file of the model softmax: the biases, and then the weights. */
export function numbersIn(file: Uint8Array): number[] {
  const { tensors } = readSafetensors(file);
  return ['layer1.bias', 'layer1.weight'].flatMap((name) => [...tensors.find((one) => one.name === name).values]);
}

const linesOf = (pieces: readonly Uint8Array[] = []) =>
  Buffer.concat(pieces)
    .toString()
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(','));

/** By worker, the training rows that dealt-rows.csv lists, and the number of all its rows. */
function readShares(pieces) {
  const lines = linesOf(pieces).filter(([set]) => set !== 'test');
  const shareOf = (own) => ({
    rows: own.filter(([set]) => set === 'train').map((line) => table[line[3] - 2]),
    count: own.length,
  });
  return new Map(
    Array.from(
      Map.groupBy(lines, ([, node]) => node),
      ([node, own]) => [node, shareOf(own)],
    ),
  );
}

export async function train(folder: string, keys: object, words: object = {}, options: object = {}) {
  const run = await runScenario(scenarioWith(keys, words), { folder, ...options });
  const { modelFile, filesOfNodes = new Map(), rowList, makeAttendanceFile, measures } = run.execution.outcome;
  const byRound = Map.groupBy(linesOf(makeAttendanceFile?.()), ([round]) => round);
  return {
    run,
    measures,
    model: modelFile && numbersIn(modelFile),
    personalOf: (worker: string) => numbersIn(filesOfNodes.get(`${worker}.safetensors`)),
    shares: readShares(rowList),
    attendance: Array.from(byRound.values(), (lines) => lines.map(([, worker]) => worker)),
  };
}

export const distance = (a: number[], b: number[]) => Math.max(...a.map((value, at) => Math.abs(value - b[at])));
