/** The commands with which a reader begins work in an empty folder. */
import { expect, test } from 'vitest';
import { orrery } from '../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { blocksOf, commandsOf, readPages } from './pages.ts';

const pages = readPages(repositoryRoot);

async function expectThreeToPass(block: string, folder: string): Promise<void> {
  expect(commandsOf(block)).toHaveLength(3);
  for (const words of commandsOf(block)) {
    const { exitCode, stdout, stderr } = await orrery(words, { folder });
    expect(exitCode, `${words.join(' ')}\n${stdout}${stderr}`).toBe(0);
  }
}

test.each([...pages.keys()].filter((path) => /^docs\/systems\/.*README/u.test(path)))('%s', async (path) => {
  await expectThreeToPass(blocksOf(pages.get(path)!, 'sh')[0]!, temporaryFolder());
});
