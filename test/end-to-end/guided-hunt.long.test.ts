/** From the packed package in an empty folder: a bug of the user's protocol is found, shrunk, explained and fixed. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { seatFind, writeSeatProject } from '../support/bugs/seat-project.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { linkPackage } from './deployed/packed-package.ts';

const userTest = `
import { searchScenario } from 'orrery/testing';
console.log((await searchScenario('seats.yaml', { runs: 100_000 })).hunt);
`;

test('a guided hunt leads from a bug to its fix', () => {
  const folder = temporaryFolder();
  const launcher = join(linkPackage(folder), 'bin', 'orrery.mjs');
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const { NODE_OPTIONS: _, ...env } = process.env;
  const node = (parameters: readonly string[], exitCode: number): string => {
    const { status, stdout, stderr } = spawnSync(process.execPath, parameters, { cwd: folder, env, encoding: 'utf8' });
    expect(status, stdout + stderr).toBe(exitCode);
    return stdout + stderr;
  };
  const orrery = (line: string, exitCode = 0): string => node([launcher, ...line.split(' ')], exitCode);

  writeSeatProject(folder, 'hasty');
  expect(orrery('hunt --search guided --first --jobs 2 --runs 100000', 20)).toContain(seatFind);
  expect(orrery('shrink --out small.yaml')).toContain('shrink=minimal');
  expect(orrery(`run ${seatFind} --no-report`, 20)).toContain('was sold twice');
  expect(orrery(`why ${seatFind}`)).toContain('was sold twice');
  expect(node(['--input-type=module', '--eval', userTest], 0)).toBe('found\n');

  const find = readFileSync(join(folder, seatFind), 'utf8');
  writeSeatProject(folder, 'sound');
  const again = orrery('hunt seats.yaml --search guided --jobs 1 --runs 300');
  expect(again).toContain('1 earlier find no longer fails.');
  expect(again).toContain('hunt=clean scenario=seats runs=300 ');
  expect(readFileSync(join(folder, seatFind), 'utf8')).toBe(find);
  expect(orrery('run small.yaml --no-report')).toContain('verdict=pass');
});
