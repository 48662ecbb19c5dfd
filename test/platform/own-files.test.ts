import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { writeResults } from '../../src/platform/own-files.ts';
import { writeFolder } from '../../src/report/study/files.ts';
import { checkWith } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder: string;
beforeEach(() => void (folder = temporaryFolder()));

const at = (name: string): string => join(folder, name);
const read = (name: string): string => readFileSync(at(name), 'utf8');
const kind = { name: 'result', head: /^result/u };
const write = (...names: string[]) => writeResults(names.map((name) => ({ path: at(name), kind, content: 'result' })));

test('each foreign content is kept once, with its permissions, and an earlier result is not', () => {
  for (const text of ['first', 'second', 'first', 'result of yesterday']) {
    writeFileSync(at('out'), text, { mode: 0o600 });
    write('out');
  }
  const files = Object.fromEntries(readdirSync(folder).map((name) => [name, read(name)]));
  expect(files).toEqual({ out: 'result', 'out.before': 'first', 'out.before-2': 'second' });
  checkWith('fileModes', () => expect(statSync(at('out.before')).mode & 0o777).toBe(0o600));
});

test('links, their targets and folders are not taken for copies', () => {
  writeFileSync(at('out.before'), 'mine');
  symlinkSync('out.before', at('out'));
  symlinkSync('out', at('out.before-2'));
  symlinkSync('nowhere', at('out.before-3'));
  mkdirSync(at('out.before-4'));
  write('out');
  expect([read('out'), read('out.before-5')]).toEqual(['result', 'mine']);
});

test('nothing changes if one of the paths is a folder', () => {
  writeFileSync(at('out'), 'mine');
  mkdirSync(at('taken'));
  expect(() => write('out', 'taken')).toThrow('it is a folder');
  expect([readdirSync(folder), read('out')]).toEqual([['out', 'taken'], 'mine']);
});

test('a folder of results is kept each time that the user has added to it', () => {
  const files = new Map([['charts/extra.ts', 'of no known kind']]);
  writeFolder(at('out'), files);
  for (const name of ['charts/notes.txt', 'table.csv.before']) {
    writeFileSync(at(`out/${name}`), 'mine');
    writeFolder(at('out/'), files);
  }
  writeFolder(at('out'), files);
  expect(readdirSync(folder)).toEqual(['out', 'out.before', 'out.before-2']);
  expect([read('out.before/charts/notes.txt'), read('out.before-2/table.csv.before')]).toEqual(['mine', 'mine']);
});
