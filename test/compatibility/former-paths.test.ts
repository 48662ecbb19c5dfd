/** Files of a user who works in a checkout import modules by path, and find them after the modules have moved. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { orrery } from '../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

/** The address of a module at its former path, where no file is any more. */
function formerly(path: string): string {
  const file = join(repositoryRoot, 'src', path);
  expect(existsSync(file)).toBe(false);
  return pathToFileURL(file).href;
}

it('loads a model that imports a moved module', async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'majority.ts'),
    `
import { defineModel } from '${pathToFileURL(join(repositoryRoot, 'src/checker/model-file.ts')).href}';
import { majorityOf } from '${formerly('protocols/round-commit/rules.ts')}';
export default defineModel({
  name: 'majority', about: 'Counts to a majority of five.', parameters: {},
  build: () => ({
    init: () => [0], actions: (state) => (state < majorityOf(5) ? ['one more'] : []), next: (state) => state + 1,
    properties: [{ name: 'a majority of five is three', kind: 'sometimes', holds: (state) => state === 3 }], actionText: (action) => action,
  }),
});
`,
  );
  const { stdout, stderr, exitCode } = await orrery(['check', 'majority.ts'], { folder });
  expect(stdout, stderr).toContain('check=pass model=majority unique=4');
  expect(exitCode).toBe(0);
});

it('runs a scenario whose role file imports a moved module', async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'gossiper.ts'),
    `export { gossiper as default } from '${formerly('actors/gossiper.ts')}';\n`,
  );
  writeFileSync(
    join(folder, 'rumours.yaml'),
    `name: rumours
roles: { gossiper: ./gossiper.ts }
nodes: { gossiper: 3 }
expect: [{ sometimes: a rumour was heard from another }]
`,
  );
  const { stdout, stderr, exitCode } = await orrery(['run', 'rumours.yaml'], { folder });
  expect(stdout, stderr).toContain('verdict=pass scenario=rumours');
  expect(exitCode).toBe(0);
});
