/**
 * Compiles the tests that assert types. `npm run check` leaves tests out, and Node erases their types, so only this
 * compilation lets such an assertion fail.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from './support/temporary-folder.ts';
import { isCode, readSources, repositoryRoot } from './tidy/sources.ts';

const typeAssertion = /@ts-expect-error|\b(?:expectTypeOf|assertType)\b/u;

/** Two false assertions, which show that the compiler judges both kinds. */
const planted = `import { expectTypeOf } from ${JSON.stringify(join(repositoryRoot, 'node_modules/vitest/dist/index.js'))};
expectTypeOf<number>().toEqualTypeOf<string>();
// @ts-expect-error The next line has no error.
export const count: number = 1;
`;

test('the assertions on types hold, and false ones are found', () => {
  const files = [...readSources()]
    .filter(({ path, text }) => path.startsWith('test/') && isCode(path) && typeAssertion.test(text))
    .map(({ path }) => join(repositoryRoot, path));
  expect(files).toContain(join(repositoryRoot, 'test/authoring/actors/handlers/role-types.test.ts'));

  const folder = temporaryFolder();
  const typeRoots = [join(repositoryRoot, 'node_modules/@types')];
  const settings = {
    extends: join(repositoryRoot, 'tsconfig.json'),
    compilerOptions: { incremental: false, tsBuildInfoFile: null, typeRoots },
    files: [...files, 'planted.mts'],
    include: [],
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(settings));
  writeFileSync(join(folder, 'planted.mts'), planted);

  const compiler = join(repositoryRoot, 'node_modules/typescript/bin/tsc');
  const words = [compiler, '-p', '.', '--singleThreaded', '--pretty', 'false'];
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder, encoding: 'utf8' });
  expect(stderr).toBe('');
  expect(stdout.match(/^\S.*/gmu)).toEqual([
    expect.stringMatching(/^planted\.mts\(2,\d+\): error /u),
    expect.stringMatching(/^planted\.mts\(3,\d+\): error .*Unused/u),
  ]);
});
