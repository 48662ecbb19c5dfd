/** The shape of the manual. test/package.long.test.ts follows the same links in the installed package. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { blocksOf, brokenLinks, commandsOf, linksOf, proseOf, readPages } from './pages.ts';

const pages = readPages(repositoryRoot);
const written = [...pages].filter(([path]) => !/^docs\/(?:reference|gallery)\//u.test(path));

test('links lead to files and headings that exist', () => {
  expect(brokenLinks(repositoryRoot)).toEqual([]);
});

test('a link to a missing file or heading is found', () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'README.md'), '# A `b`, c\n[sound](#a-b-c) [heading](#d) [file](e.md)');
  expect(brokenLinks(folder)).toEqual(['README.md: README.md#d', 'README.md: e.md']);
});

test('the index links every written page', () => {
  const linked = new Set(linksOf('docs/README.md', pages.get('docs/README.md')!).map(({ path }) => path));
  expect(written.map(([path]) => path).filter((path) => !linked.has(path))).toEqual(['README.md']);
});

test('the source files that pages name exist', () => {
  const sourcePath = /(?<=`)(?:src|test|tools|assets|examples|canaries)\/[a-z-]+\/[a-z\d/.-]+(?=`)/gu;
  const named = written.flatMap(([, text]) => proseOf(text).match(sourcePath) ?? []);
  const missing = named.filter((path) => !['', '.ts'].some((end) => existsSync(join(repositoryRoot, path + end))));
  // `echo` is the system that a reader adds.
  expect(missing.filter((path) => !path.includes('/echo'))).toEqual([]);
});

test('pages for users point to no source file, which the package lacks', () => {
  const forUsers = written.filter(([path]) => !/^(?:ARCHITECTURE|docs\/project\/)/u.test(path));
  expect(forUsers.flatMap(([, text]) => proseOf(text).match(/\bsrc\/[a-z-]+\/\S+/gu) ?? [])).toEqual([]);
});

const firstPages = written.map(([path]) => path).filter((path) => /^docs\/systems\/.*README/u.test(path));

test.each(firstPages)('%s begins with three commands, and has design, guarantees and limits', (path) => {
  const text = pages.get(path)!;
  const headings = text.match(/(?<=^## ).*/gmu)!;
  expect(headings[0]).toBe('Try it');
  expect(commandsOf(blocksOf(text, 'sh')[0]!)).toHaveLength(3);
  expect(headings).toEqual(expect.arrayContaining(['Design', 'Guarantees', 'Limits']));
});
