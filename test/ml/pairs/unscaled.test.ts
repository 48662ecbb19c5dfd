/** A batch normalisation of unscaled columns, in each way of training, against a plain loop. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { Way } from '../../../tools/reference/learning-options.ts';
import { scenarioWith, trainedTensors, useProject } from './trial.ts';

const folder = useProject();

/** The variances of the columns are about 1e10, 1e-6 and 1e16, and differ from worker to worker. */
const scales = [1e5, 1e-3, 1e8];
const tables = [4, 5, 6, 8, 10, 13].map((rows, worker) =>
  Array.from({ length: rows }, (_, row) =>
    scales.map((scale, column) => Math.fround(scale * (1 + (((row + 1) * (worker + column + 2)) % 13) / 4))),
  ),
);
/** Each step takes all rows of a worker. After two rounds, nothing is left of the first variance of 1. */
const steps = 110;

beforeAll(() => {
  const textOf = (rows: number[][]): string =>
    ['income,dose,time,label', ...rows.map((row, index) => `${row.join()},${'ab'[index % 2]}`)].join('\n');
  mkdirSync(join(folder(), 'unscaled'));
  for (const [worker, rows] of tables.entries()) {
    writeFileSync(join(folder(), 'unscaled', `site-${worker}.csv`), textOf(rows));
  }
  writeFileSync(join(folder(), 'unscaled-test.csv'), textOf(tables[0]!));
  const rule =
    '(updates) => updates[0].map((_, at) => updates.reduce((sum, one) => sum + one[at], 0) / updates.length)';
  writeFileSync(join(folder(), 'average.mjs'), `export const aggregate = ${rule};`);
});

const addUp = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** What the running mean and variance of a column come to at each worker, as in PyTorch. */
function statisticsOf(column: number): { running_mean: number; running_var: number }[] {
  return tables.map((rows) => {
    const values = rows.map((row) => row[column]!);
    const mean = addUp(values) / values.length;
    return { running_mean: mean, running_var: addUp(values.map((value) => (value - mean) ** 2)) / (values.length - 1) };
  });
}

const rowCounts = tables.map(({ length }) => length);
const byRows = (values: number[]): number =>
  addUp(values.map((value, worker) => value * rowCounts[worker]!)) / addUp(rowCounts);
const evenly = (values: number[]): number => addUp(values) / values.length;
const median = (values: number[]): number => evenly(values.toSorted((a, b) => a - b).slice(2, 4));

const unscaled = {
  dataset: 'csv:unscaled/',
  testData: 'unscaled-test.csv',
  features: 'raw',
  model: { layers: ['batchnorm', 'dense 2'] },
  rate: 0.001,
};

const scenarioOf = (way: Way, words: object): Record<string, unknown> =>
  scenarioWith(way, {
    ...unscaled,
    ...(way === 'training' ? { localEpochs: steps } : { localSteps: steps }),
    ...words,
  });

/** Checks each running statistic, given those of all workers. */
async function checkStatistics(
  scenario: Record<string, unknown>,
  check: (found: number, ofWorkers: number[]) => void,
): Promise<void> {
  const tensors = await trainedTensors(scenario, folder());
  for (const name of ['running_mean', 'running_var'] as const) {
    for (const column of scales.keys()) {
      const ofWorkers = statisticsOf(column).map((statistics) => statistics[name]);
      check(tensors[`0.${name}`]![column]!, ofWorkers);
    }
  }
}

test.each<[Way, object, (values: number[]) => number]>([
  ['training', {}, byRows],
  ['training', { secureAggregation: 'secagg' }, byRows],
  ['training', { secureAggregation: 'lightsecagg', strategy: 'scaffold' }, byRows],
  ['training', { compression: 'int8', strategy: 'fedadam' }, byRows],
  ['training', { aggregate: 'krum', byzantine: 1 }, median],
  ['training', { aggregate: './average.mjs' }, evenly],
  ['asynchronous', { buffer: 6, rounds: 3 }, evenly],
  ['swarm', {}, byRows],
  ['swarm', { compression: 'sign', aggregate: 'median', byzantine: 1 }, median],
  ['gossip-averaging', {}, evenly],
])('%s with %j learns the mean and the variance of each column', async (way, words, merge) => {
  // The other ways shuffle the rows of all steps together, so their batches differ a little from the whole table.
  const tolerance = way === 'training' ? 1e-3 : 0.3;
  await checkStatistics(scenarioOf(way, words), (found, ofWorkers) => {
    expect(Math.abs(found / merge(ofWorkers) - 1)).toBeLessThan(tolerance);
  });
});

test.each([
  [{ aggregate: 'multi-krum', byzantine: 1 }, 'min-max'],
  [{ aggregate: 'trimmed-mean', byzantine: 1 }, 'sign-flip'],
])('under %j, an attack by %s leaves them among those of the workers', async (words, as) => {
  const scenario = { ...scenarioOf('training', words), wrap: { worker: { count: 1, as } } };
  await checkStatistics(scenario, (found, ofWorkers) => {
    expect(found).toBeGreaterThan(0.999 * Math.min(...ofWorkers));
    expect(found).toBeLessThan(1.001 * Math.max(...ofWorkers));
  });
});
