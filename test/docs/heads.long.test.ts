/** The commands of the README and at the head of each guide print what these pages show, from the packed package. */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { installPackage } from '../end-to-end/deployed/packed-package.ts';
import { User } from '../end-to-end/journeys/user.ts';
import { ended } from '../end-to-end/orrery-process.ts';
import { skipWithout } from '../support/platform.ts';
import { needs, python } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { findMissingLines, readCommands, readFiles, readHead, type ShownCommand } from './examples.ts';
import { followedGuides } from './heads.ts';
import { readPages } from './pages.ts';

const pages = readPages(repositoryRoot);
const installation = mkdtempSync(join(tmpdir(), 'orrery-heads-'));
const programs = join(installation, 'bin');

beforeAll(() => {
  const installed = installPackage(installation, ['fast-check']);
  const { bin } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')) as { bin: Record<string, string> };
  mkdirSync(programs);
  for (const [name, path] of Object.entries(bin)) symlinkSync(join(installed, path), join(programs, name));
  // The real npx would ask a registry for a missing command.
  writeFileSync(join(programs, 'npx'), '#!/bin/sh\nexec "$@"\n', { mode: 0o755 });
});
beforeEach(() => skipWithout('shell'));
afterAll(() => rmSync(installation, { recursive: true, force: true }));

function saveFiles(...texts: string[]): string {
  const user = new User(installation);
  for (const [name, text] of texts.flatMap(readFiles)) user.write(name, text);
  return user.folder;
}

/** Runs a command, compares its output, and returns that. A command whose output is not shown must succeed. */
async function follow(folder: string, { line, shown }: ShownCommand): Promise<string> {
  const path = [programs, dirname(process.execPath), dirname(python), process.env['PATH']].join(delimiter);
  const env = { PATH: path, HOME: folder, TMPDIR: tmpdir(), CHECKOUT: repositoryRoot };
  const { exitCode, stdout, stderr } = await ended(spawn('/bin/sh', ['-c', line], { cwd: folder, env }));
  const printed = stderr + stdout;
  expect.soft(findMissingLines(shown, printed), `${line}\n${printed}`).toEqual([]);
  expect.soft(shown.length > 0 || exitCode === 0, `${line} ended with ${exitCode}\n${printed}`).toBe(true);
  return printed;
}

/** `.ci/run` runs those of npm. The others are in the tests of the guides to Flower and to services. */
const needsProject = /^npm |^npx orrery (?:hunt \. |why$|hunt shop)/u;

test('README', async () => {
  const readme = pages.get('README.md')!;
  const folder = saveFiles(readme);
  const commands = readCommands(readme).filter(({ line }) => !needsProject.test(line));
  expect(commands.length).toBeGreaterThan(15);
  for (const command of commands) await follow(folder, command);
});

test.for(Object.entries(followedGuides))('%s', async ([guide, { filesOf, setUp, suffix, pythonModule }], context) => {
  if (pythonModule !== undefined) needs(context, pythonModule);
  const page = pages.get(`docs/${guide}.md`)!;
  const folder = saveFiles(page, filesOf === undefined ? '' : pages.get(`docs/${filesOf}.md`)!);
  if (setUp !== undefined) await follow(folder, { line: setUp, shown: [] });

  const { commands, shown } = readHead(page);
  let printed = '';
  for (const command of commands) {
    printed += await follow(folder, { ...command, line: `${command.line} ${suffix ?? ''}` });
  }
  expect(findMissingLines(shown, printed), printed).toEqual([]);
});
