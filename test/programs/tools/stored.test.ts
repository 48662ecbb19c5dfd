/** The bundles in run folders are a stored format. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { verdictLineOf } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { storedProject } from '../../support/stored-project.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { counterProject, edit } from './project.ts';

async function run(folder: string, ...words: string[]) {
  const ended = await orreryHere(['run', '--no-report', ...words], { folder });
  return { ...ended, line: verdictLineOf(ended.stdout) };
}

test('a run replays where its project is not', async () => {
  const [folder, elsewhere] = [counterProject(), temporaryFolder()];
  const { line } = await run(folder, 'counter.yaml', '--out', 'run');
  cpSync(join(folder, 'run'), join(elsewhere, 'moved'), { recursive: true });
  const { stdout, stderr } = await orreryHere(['replay', 'moved'], { folder: elsewhere });
  expect(verdictLineOf(stdout)).toMatchObject({ verdict: 'crash', trace: line['trace'], id: line['id'] });
  expect(stderr).toContain('The replay agreed with the stored run.');
});

const storedBundle = 'programs/greeter.bundle';

test.each([
  ['as it was written', (text: string) => text],
  ['with the line ends and the mark of Windows', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
])('a bundle of format 1 runs %s', async (_, change) => {
  const folder = storedProject();
  writeFileSync(join(folder, storedBundle), change(readFileSync(join(folder, storedBundle), 'utf8')));
  const { line, stderr } = await run(folder, 'programs/greeting.yaml', '--out', 'run');
  expect(line['verdict'], stderr).toBe('pass');
  expect(readFileSync(join(folder, 'run/observations')).includes('hello, stored world')).toBe(true);
});

test.each([
  ['"format":1', '"format":2', 'was written by a later Orrery, in format 2, and this one reads format 1'],
  ['hello', 'hullo', 'is damaged or was edited'],
  [/.{20}\n$/u, '', 'is damaged or was edited'],
  [/^.*/u, '[]', 'is not a program that Orrery has stored'],
])('a bundle with %s replaced is refused', async (from, to, words) => {
  const folder = storedProject();
  edit(folder, storedBundle, from, to);
  const { exitCode, stderr } = await run(folder, 'programs/greeting.yaml');
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`./greeter.bundle ${words}`)]);
});
