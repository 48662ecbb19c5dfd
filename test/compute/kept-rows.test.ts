/** A trainer gets the rows of its jobs once, and each job gets them unchanged. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Schema } from 'orrery';
import { job } from 'orrery/ml';
import { expect, test } from 'vitest';
import type { ProgramRequest } from '../../src/kernel/user-code/programs.ts';
import { KeptRows, keptRowsLimits } from '../../src/platform/subprocesses/kept-rows.ts';
import { runOwnJobs } from '../actors/learning/own-roles/runs.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { checkWith } from '../support/platform.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const trainer = `${python} kept-rows.py`;
const copyTrainer = (folder: string) =>
  copyFileSync(join(import.meta.dirname, 'kept-rows.py'), join(folder, 'kept-rows.py'));

const { Finite } = Schema;
const parts = {
  takes: { fails: Schema.Boolean },
  gives: { bytes: Finite, x: Finite, y: Finite, rows: Finite, isCopy: Schema.Boolean },
};
const spoilOwn = job('own', { ...parts, on: 'train', run: 'spoil' });
const spoilTest = job('test', { ...parts, on: 'test', run: 'spoil' });

/** Runs these jobs of one batch in turn, on a table with 12 inputs. */
async function runInTurn(rows: number, turns: readonly (readonly [typeof spoilOwn, fails?: boolean])[]) {
  const folder = temporaryFolder();
  const lines = Array.from({ length: rows }, (_, row) => `${`${row % 11},`.repeat(12)}${'ab'[row % 2]}`);
  writeFileSync(join(folder, 'rows.csv'), [`${[...'abcdefghijkl']},label`, ...lines].join('\n'));
  copyTrainer(folder);
  let turn = 0;
  const start = (node) => {
    const [begin, fails = false] = turns[turn++] ?? [];
    // The tag makes each input new, so that no kept answer serves it.
    begin?.(node, { round: 1, tag: `turn-${turn}`, fails });
  };
  const next = (_, node) => start(node);
  const on = { own: next, test: next, jobFailed: next };
  const training = { model: undefined, trainer, batch: 8, localSteps: 1 };
  return (await runOwnJobs({ jobs: [spoilOwn, spoilTest], start, on, count: turns.length }, { training }, folder))
    .events;
}

// The larger table is mapped from a file in memory, and the smaller one is copied.
test.for([800, 40_000])(
  'a later job of one batch has a small request among %i rows (needs NumPy)',
  async (rows, context) => {
    needs(context, 'numpy');
    const [first, other, second] = await runInTurn(rows, [[spoilOwn], [spoilTest], [spoilOwn]]);
    expect(first.bytes).toBeGreaterThan(4 * 12 * first.rows);
    expect(other.rows).toBe(rows - first.rows);
    expect(second).toMatchObject({ bytes: 4 * (8 + 1), y: first.y, rows: first.rows });
    expect(second.x).not.toBe(7 * 8 * 12);
    checkWith('linux', () => expect(second.isCopy).toBe(rows === 800));
  },
);

test('the rows of a job that has failed are sent again (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const [first, failed, third] = await runInTurn(500, [[spoilOwn], [spoilOwn, true], [spoilOwn]]);
  expect(failed.type).toBe('jobFailed');
  expect(third).toMatchObject({ bytes: first.bytes, y: first.y });
});

test('each worker of a strategy sends its rows once, and again after its process has ended (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const patient = { quorum: '100%', joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const at = { observe: 'round-evaluated', where: { round: 2 } };
  const project = new TrainerProject(
    { trainer, strategy: 'trainer', trainerProcesses: 'each', rounds: 4, ...patient },
    { faults: [{ id: 'kill', at, kill: { id: 'worker-00' }, restart: '10ms' }] },
  );
  copyTrainer(project.folder);
  const { verdict, stderr } = await project.run();
  expect(verdict, stderr).toBe('pass');
  const calls = Array.from(project.read('run/answers/output.log').matchAll(/sent (\S+) (\S+) (\S+)/gu));
  const listSent = (worker: string) => calls.filter(([, name]) => name === worker).map(([, , isSent]) => isSent);
  expect(listSent('worker-00')).toEqual(['True', 'False', 'True', 'False']);
  expect(listSent('worker-01')).toEqual(['True', 'False', 'False', 'False']);
  expect(new Set(calls.map(([, worker, , sum]) => `${worker} ${sum}`)).size).toBe(2);
});

const requestOf = (number: number, bytes: number): ProgramRequest => ({
  head: { arrays: [] },
  body: [],
  rows: { identity: [new TextEncoder().encode(String(number))], bytes, convert: () => ({ arrays: [{}], parts: [] }) },
});

test.each([
  ['bytes', 3, Math.floor(keptRowsLimits.bytesMax / 3)],
  ['sets', keptRowsLimits.setsMax, 1],
])('at the limit of %s, the least recently used rows are dropped', (_, count, bytes) => {
  const kept = new KeptRows();
  const send = (number: number) => kept.prepare(requestOf(number, bytes)).head;
  const [, second] = Array.from({ length: count }, (__, number) => send(number));
  expect(send(0)).toEqual({ arrays: [], rowsName: expect.any(String) });
  expect(send(count)).toMatchObject({ arrays: [{}], dropsRows: [second!['rowsName']] });
  expect(send(1)).toMatchObject({ arrays: [{}] });
});

test('rows above the limit come with every request', () => {
  const kept = new KeptRows();
  const send = () => kept.prepare(requestOf(0, keptRowsLimits.bytesMax + 1)).head;
  expect([send(), send()]).toEqual([{ arrays: [{}] }, { arrays: [{}] }]);
});
