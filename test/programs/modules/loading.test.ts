/** Programs that compute the names of modules, or patch the loader, print the same under real Node and simulated. */
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { skipWithout } from '../../support/platform.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { loadingProjects, type Files } from './projects.ts';

const writeProject = (files: Files): string =>
  join(
    realpathSync(folderWith(files)),
    Object.keys(files).find((name) => name.startsWith('main.'))!,
  );

test('each project prints the same', async () => {
  skipWithout('linux');
  const outputOf = async (words: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, words, { cwd: dirname(words[0]!), env: {} })).stdout;
  const mains = new Map(Object.entries(loadingProjects).map(([title, files]) => [title, writeProject(files)]));
  const simulated = JSON.parse(await outputOf([join(import.meta.dirname, '../alone.ts'), ...mains.values()]));

  for (const [title, main] of mains) {
    const real = (await outputOf([main])).replaceAll(dirname(main), '/app');
    expect.soft(simulated[main], title).toEqual(real.trimEnd().split('\n'));
  }
});
