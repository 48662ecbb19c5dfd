/** The commands with which a reader begins work in an empty folder. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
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

test('the role and the scenario of the README', async () => {
  const folder = temporaryFolder();
  const readme = pages.get('README.md')!;
  writeFileSync(join(folder, 'counter.mts'), blocksOf(readme, 'ts')[0]!);
  writeFileSync(join(folder, 'counting.yaml'), blocksOf(readme, 'yaml')[1]!);
  await expectThreeToPass(blocksOf(readme, 'sh')[3]!, folder);
});
