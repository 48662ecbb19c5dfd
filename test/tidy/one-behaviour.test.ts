/** `edition` and `draws` only mark stored files, so no scenario that users read or copy has either key. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { blocksOf, readPages } from '../docs/pages.ts';
import { repositoryRoot } from './sources.ts';

/** Matches the key in YAML, in JSON and in an object of a program, and also its `--set`. */
const mark = /\b(?:edition|draws)["']?(?:: *|=)\d+/u;

const listMarks = (place: string, text: string): string[] =>
  text
    .split('\n')
    .filter((line) => mark.test(line))
    .map((line) => `${place}: ${line.trim()}`);

test.each([
  ['edition: 7', true],
  ['{ name: a, draws: 2 }', true],
  ['"edition": 7', true],
  ['npx orrery run a.yaml --set edition=7', true],
  ['about: The seed draws 3 faults.', false],
])('whether %j has a mark: %s', (line, hasMark) => {
  expect(listMarks('a.yaml', line)).toEqual(hasMark ? [`a.yaml: ${line}`] : []);
});

test('no shipped scenario, study, soak, template or example has a mark', () => {
  const pattern = '{assets,examples,scenarios,sims,test/canaries,tools/bench}/**/*.{yaml,yml,json,ts,md}';
  const files = globSync(pattern, { cwd: repositoryRoot, exclude: ['**/node_modules'] });
  expect(files).toContain(join('scenarios', 'kill-five-workers.yaml'));
  expect(files.flatMap((file) => listMarks(file, readFileSync(join(repositoryRoot, file), 'utf8')))).toEqual([]);
});

test('no scenario or command that the manual prints has a mark', () => {
  const blocks = [...readPages(repositoryRoot)].flatMap(([page, text]) =>
    ['yaml', 'ts', 'js', 'python', 'sh', 'console'].flatMap((language) =>
      blocksOf(text, language).map((block) => ({ page, block })),
    ),
  );
  expect(blocks.length).toBeGreaterThan(100);
  expect(blocks.flatMap(({ page, block }) => listMarks(page, block))).toEqual([]);
});
