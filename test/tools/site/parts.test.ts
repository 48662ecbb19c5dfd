/** The parts of `npm run site` that need none of its libraries. */

import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readContents } from '../../../tools/site/contents.ts';
import { writeSite } from '../../../tools/site/output.ts';
import { readSidebar } from '../../../tools/site/sidebar.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { writeSmallManual } from './small-manual.ts';

test('the sidebar follows the lists and tables of the index, and only names a section without new pages', () => {
  const index = `# Manual
## Start
1. [First
   step](a.md) says how.
## Guides
| to | read |
|---|---|
| find bugs | [\`hunt\`](b.md#seeds), [again](a.md), [elsewhere](https://example.org) |
| [Chain](chain/) | [keys](../c.md) |
## Glossary
| seed | See [hunts](b.md). |`;
  const link = (text, path, anchor?) => ({ text, path, anchor });
  expect(readSidebar(index)).toEqual([
    { title: 'Start', groups: [{ links: [link('First step', 'docs/a.md')] }] },
    {
      title: 'Guides',
      groups: [
        { label: 'find bugs', links: [link('hunt', 'docs/b.md', 'seeds'), link('again', 'docs/a.md')] },
        { links: [link('Chain', 'docs/chain'), link('keys', 'c.md')] },
      ],
    },
    { title: 'Glossary', groups: [] },
  ]);
});

test.each([
  ['docs/guide.md', '[a](missing.md)', 'missing.md'],
  ['docs/guide.md', '![a](missing.png)', 'missing.png'],
  ['docs/guide.md', '<picture><source media="print" srcset="dark.svg"></picture>', 'dark.svg'],
  ['docs/guide.md', '<img alt="a" src="light.svg">', 'light.svg'],
  ['CHANGELOG.md', '[a](docs/guide.md#missing)', 'guide.md#missing'],
  ['SECURITY.md', '[a](#missing)', 'SECURITY.md#missing'],
  ['sdk/README.md', '[a](missing.c)', 'missing.c'],
  ['SECURITY.md', '[above the repository](..)', 'SECURITY.md: ..'],
])('in %s, the link %s is broken', (page, text, named) => {
  const root = writeSmallManual({ 'README.md': '[SDK](sdk/README.md)', 'sdk/README.md': '# SDK', [page]: text });
  expect(() => readContents(root)).toThrow(named);
});

test('a linked file or folder gets a page, without hidden or ignored files', () => {
  const root = writeSmallManual({
    'README.md': '[studies](sims/) [manual](docs) [schema](large.json)',
    '.gitignore': '*.log\nruns/\n',
    'large.json': '1'.repeat(200_001),
    'sims/a.yaml': 'name: ```',
    'sims/.env': 'private',
    'sims/a.log': 'private',
    'sims/runs/b.yaml': 'private',
  });
  const { pages, files, addresses } = readContents(root);
  expect([...files.keys()]).toEqual(['sims/a.yaml', 'large.json']);
  expect(addresses.get('docs')).toBe('docs/index.html');
  expect(addresses.get('sims')).toBe('sims/index.html');
  expect(pages.get('sims/a.yaml')!.markdown).toContain('````yaml\nname: ```\n````');
  expect(pages.get('large.json')!.markdown).toContain('too large');
});

test('a build removes what only the earlier build wrote, and keeps the files of others', () => {
  const folder = temporaryFolder();
  writeSite(folder, new Map(Object.entries({ 'index.html': 'first', 'docs/old.html': 'first' })));
  writeFileSync(join(folder, 'docs', 'notes.txt'), 'mine');
  writeSite(folder, new Map([['index.html', 'second']]));
  expect(readFileSync(join(folder, 'index.html'), 'utf8')).toBe('second');
  expect(readdirSync(join(folder, 'docs'))).toEqual(['notes.txt']);
});

test('a build writes nothing if a file of somebody else is in its way', () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'index.html'), 'mine');
  const files = new Map(Object.entries({ 'a.html': 'site', 'index.html': 'site' }));
  expect(() => writeSite(folder, files)).toThrow('No earlier build wrote');
  expect(readFileSync(join(folder, 'index.html'), 'utf8')).toBe('mine');
  expect(existsSync(join(folder, 'a.html'))).toBe(false);
});
