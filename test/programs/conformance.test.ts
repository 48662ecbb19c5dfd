/** Each program in conformance/ prints the same under real Node, and in every way that Orrery can load it. */
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { ownCommandWords } from '../../src/platform/own-processes.ts';
import { skipWithout } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { computedImport, storeBundle } from './ways.ts';

const folder = join(import.meta.dirname, 'conformance');
const names = readdirSync(folder).filter((name) => /\.[cm]?[jt]s$/u.test(name));
/** The simulated machine is a Linux. These programs print what differs on other systems. */
const linuxOnly = /^(?:dgram|fetch|file-watching|files|http-connections|loading|net|net-addresses|process|sqlite)\./u;

async function outputOf(given: string[], cwd: string): Promise<string> {
  const env = { TZ: 'UTC', LC_ALL: 'en_US.UTF-8' };
  return (await promisify(execFile)(process.execPath, given, { cwd, env, maxBuffer: 2 ** 26 })).stdout;
}

/** Copies a program into a project of its own, as the file `main`. Gives the project's folder. */
function writeProject(name: string, main: string, ending = ''): string {
  const project = temporaryFolder();
  const start = `${main.endsWith('.ts') ? 'tsx' : 'node'} ${main}`;
  const text = readFileSync(join(folder, name), 'utf8');
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module', scripts: { start } }));
  writeFileSync(join(project, main), text.replace('../sqlite/', './') + ending);
  if (name === 'sqlite.mjs') cpSync(join(folder, '../sqlite/sql-cases.mjs'), join(project, 'sql-cases.mjs'));
  return project;
}

/** Each gives what a scenario would name as `program`. */
const ways: Readonly<Record<string, (name: string) => string | Promise<string>>> = {
  'a file': (name) => join(folder, name),
  'a file that needs an image': (name) => join(writeProject(name, name, computedImport), name),
  'a project that Node starts': (name) => writeProject(name, name),
  'a stored project in TypeScript': (name) => storeBundle(writeProject(name, 'main.ts')),
};

const wayNames = Object.keys(ways);

/** The lines of each program, by way and then in the order of `names`. All ways share one process, and its warm code. */
async function simulateAll(): Promise<string[][]> {
  const programs = await Promise.all(wayNames.flatMap((way) => names.map(ways[way]!)));
  const words = ownCommandWords(pathToFileURL(join(import.meta.dirname, 'alone.ts'))).slice(1);
  return Object.values(JSON.parse(await outputOf([...words, ...programs], folder)));
}

const realOutputs: Record<string, string> = {};
let simulated: string[][] | undefined;

describe.each(wayNames)('as %s', (way) => {
  test.each(names)('%s prints the same', async (name) => {
    if (linuxOnly.test(name)) skipWithout('linux');
    simulated ??= await simulateAll();
    realOutputs[name] ??= await outputOf([join(folder, name)], temporaryFolder());
    const real = realOutputs[name].trimEnd().split('\n');
    expect(real.length).toBeGreaterThan(1);
    const lines = simulated[wayNames.indexOf(way) * names.length + names.indexOf(name)]!;
    expect(lines.map((line) => line.replaceAll('main.ts', name))).toEqual(real);
  });
});
