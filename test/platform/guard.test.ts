/** A process that is killed leaves no other one behind, and no folder. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { patiently } from '../support/patience.ts';
import { skipWithout } from '../support/platform.ts';

const module = fileURLToPath(new URL('../../src/platform/guard.ts', import.meta.url));

/**
 * Guards the processes that its arguments name, lets the second one go, makes a folder, says where, and waits to be
 * killed.
 */
const program = `
  const { guardProcess, temporaryPlace } = await import(${JSON.stringify(module)});
  const [, letGo] = process.argv.slice(1).map((pid) => guardProcess(Number(pid)));
  letGo();
  console.log(temporaryPlace('test').path);
  setInterval(() => {}, 1_000);
`;

const idle = (): ChildProcess => {
  const child = spawn(process.execPath, ['--eval', 'setInterval(() => {}, 1_000)'], { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
};

test('a process that is killed takes with it those that it guards, stopped ones too, and its temporary folder', async () => {
  skipWithout('shell');
  skipWithout('signals');
  const [free, letGo, stopped] = [idle(), idle(), idle()];
  const ended = [free, stopped].map((child) => once(child, 'exit'));
  stopped.kill('SIGSTOP');
  const words = [
    '--input-type=module',
    '--eval',
    program,
    '--',
    ...[free, letGo, stopped].map(({ pid }) => String(pid)),
  ];
  const run = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [said] = (await once(run.stdout, 'data')) as [Buffer];
  const folder = said.toString().trim();
  expect(existsSync(folder)).toBe(true);
  run.kill('SIGKILL');
  expect(await Promise.all(ended)).toEqual([
    [null, 'SIGKILL'],
    [null, 'SIGKILL'],
  ]);
  await vi.waitUntil(() => !existsSync(folder), patiently);
  expect(letGo).toMatchObject({ exitCode: null, signalCode: null });
});
