/** The three commands with which a reader tries a system in an empty folder pass, and print what the page shows. */
import { expect, test } from 'vitest';
import { orrery } from '../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { findMissingLines, readHead } from './examples.ts';
import { blocksOf, commandsOf, readPages } from './pages.ts';

const pages = readPages(repositoryRoot);

test.each([...pages.keys()].filter((path) => /^docs\/systems\/.*README/u.test(path)))('%s', async (path) => {
  const page = pages.get(path)!;
  const commands = commandsOf(blocksOf(page, 'sh')[0]!);
  expect(commands).toHaveLength(3);

  const folder = temporaryFolder();
  let printed = '';
  for (const words of commands) {
    const { exitCode, stdout, stderr } = await orrery(words, { folder, report: true });
    expect(exitCode, `${words.join(' ')}\n${stdout}${stderr}`).toBe(0);
    printed += stderr + stdout;
  }
  expect(findMissingLines(readHead(page).shown, printed), printed).toEqual([]);
});
