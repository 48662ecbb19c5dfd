/** A module that `--set` names may lie in the working folder, while its scenario lies elsewhere. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const scenario = `name: far
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, rounds: 1 }
expect: [{ eventually: training finished }]
`;
const sound = 'export const aggregate = (updates) => updates[0];';
const throwing = "export const aggregate = () => { throw new Error('the rule of the working folder'); };";

function writeProject(files: Record<string, string>): string {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'far'));
  const all = { 'package.json': '{"type":"module"}', 'far/far.yaml': scenario, ...files };
  for (const [path, text] of Object.entries(all)) writeFileSync(join(folder, path), text);
  return folder;
}

const run = ['run', 'far/far.yaml', '--no-report', '--set', 'training.aggregate=./mine.ts'];

test('a run, its replay and a hunt find the module in the working folder', async () => {
  const folder = writeProject({ 'mine.ts': sound });
  const hunt = ['hunt', 'far/far.yaml', '--seeds', '1', '--jobs', '1', '--set', 'training.aggregate=./mine.ts'];
  for (const command of [[...run, '--out', 'run'], ['replay', 'run'], hunt]) {
    const { exitCode, stdout, stderr } = await orreryHere(command, { folder });
    expect(exitCode, stdout + stderr).toBe(0);
  }
});

test('a module beside the scenario goes first', async () => {
  const folder = writeProject({ 'mine.ts': throwing, 'far/mine.ts': sound });
  expect((await orreryHere(run, { folder })).exitCode).toBe(0);
});

test('a module that neither folder has is refused', async () => {
  const { exitCode, stderr } = await orreryHere(run, { folder: writeProject({}) });
  expect(exitCode).toBe(2);
  expect(stderr).toContain('./mine.ts does not exist');
});
