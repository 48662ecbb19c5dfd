/** `orrery run` trains on each table that `orrery data show` accepts, and refuses any other in the same words. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** A table whose last column is the label. */
function tableOf(rows: number, columns: number, cellAt: (row: number, column: number) => unknown, classes = 2): string {
  const places = [...Array(columns).keys()];
  const header = [...places.map((column) => `feature ${column}`), 'label'];
  const lineAt = (row: number): unknown[] => [...places.map((column) => cellAt(row, column)), `kind ${row % classes}`];
  return `${[header, ...Array.from({ length: rows }, (_, row) => lineAt(row))].join('\n')}\n`;
}

const numberAt = (row: number, column: number): number => (row * 37 + column * column) % 101;
const categoryAt = (row: number, column: number): string => `category ${(row * (column + 1)) % 97}`;

async function showAndRun(table: string) {
  const folder = temporaryFolder();
  const scenario = {
    name: 'edge',
    nodes: { bootstrap: 1, aggregator: 1, worker: 6, client: 1 },
    training: { dataset: 'csv:rows.csv', rounds: 1, hidden: 4 },
    expect: [{ eventually: 'training finished' }],
  };
  writeFileSync(join(folder, 'rows.csv'), table);
  writeFileSync(join(folder, 'edge.yaml'), JSON.stringify(scenario));
  const shown = await orreryHere(['data', 'show', 'rows.csv', '--workers', '6'], { folder });
  const run = await orreryHere(['run', 'edge.yaml', '--no-report', '--threads', '1'], { folder });
  return { shown, run };
}

test.each([
  ['131,072 training rows', () => tableOf(163_840, 1, numberAt)],
  ['4,096 columns', () => tableOf(20, 4_096, numberAt)],
  ['3,880 categories', () => tableOf(200, 40, categoryAt)],
  ['1,000 classes', () => tableOf(3_000, 1, numberAt, 1_000)],
  ['categories longer than a frame', () => tableOf(30, 1, (row) => 'uvw'[row % 3]!.repeat(70_000))],
  ['fewer rows than workers', () => tableOf(5, 1, numberAt)],
])('both accept %s', async (_, make) => {
  const { shown, run } = await showAndRun(make());
  expect([shown.exitCode, run.exitCode], shown.stderr + run.stderr).toEqual([0, 0]);
});

test.each([
  ['4 rows', () => tableOf(4, 1, numberAt), '4 rows are too few'],
  ['4,097 columns', () => tableOf(20, 4_097, numberAt), 'more than 4096'],
  ['4,171 categories', () => tableOf(200, 43, categoryAt), 'make 4171 features'],
  ['a class for each row', () => tableOf(300, 1, numberAt, 300), '300 different labels'],
  [
    'more than 2 GB of features',
    () => tableOf(170_000, 40, (row, column) => `c${(row * (column + 1)) % 97}`),
    'that fit: take fewer or smaller',
  ],
])('both refuse %s', async (_, make, reason) => {
  const { shown, run } = await showAndRun(make());
  for (const { exitCode, stderr } of [shown, run]) {
    expect(stderr).toContain(reason);
    expect(exitCode).toBe(2);
  }
});
