import { expect, test } from 'vitest';
import { licenceProblems } from '../../../tools/release/licences.ts';
import { installedIn, readLock } from '../../../tools/release/lock.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const lock = readLock(repositoryRoot);
const shipped = new Set(installedIn(lock).keys());
const planted = 'node_modules/vitest/node_modules/planted';
const problemsWith = (license: string): string[] =>
  licenceProblems({ ...lock, [planted]: { version: '1.0.0', license } }, shipped);

test('every locked package has an allowed licence or an exception: transitive, optional and development ones too', () => {
  expect(Object.keys(lock).length).toBeGreaterThan(500);
  expect(licenceProblems(lock, shipped)).toEqual([]);
});

test.each([
  'GPL-3.0-only',
  'MIT AND AGPL-3.0-or-later',
  '(MIT OR ISC) AND SSPL-1.0',
  'MPL-2.0',
  'Apache-2.0 WITH LLVM-exception',
  'LicenseRef-own',
  'UNLICENSED',
  'SEE LICENSE IN LICENSE',
  'MIT OR',
  '',
])('a planted package with the licence "%s" is refused by name', (licence) => {
  expect(problemsWith(licence)).toEqual([expect.stringMatching(/^planted@1\.0\.0 /u)]);
});

test.each(['GPL-3.0-only OR MIT', 'MIT AND (ISC OR GPL-2.0-only)', 'MIT OR ISC AND GPL-2.0-only'])(
  '"%s" is allowed',
  (licence) => {
    expect(problemsWith(licence)).toEqual([]);
  },
);

test('a package without a licence is refused', () => {
  expect(licenceProblems({ [planted]: { version: '1.0.0' } }, shipped, [])).toEqual([
    expect.stringContaining('declares no licence'),
  ]);
});

test('an exception ends when users get its package, when the licence changes, and when no package needs it', () => {
  const exceptions = [{ names: /^planted$/u, licence: 'MPL-2.0', reason: 'a tool' }];
  const problems = (license: string, folders: string[]) =>
    licenceProblems({ [planted]: { version: '1.0.0', license } }, new Set(folders), exceptions).join('\n');
  expect(problems('MPL-2.0', [])).toBe('');
  expect(problems('MPL-2.0', [planted])).toContain('users get it');
  expect(problems('BUSL-1.1', [])).toContain('BUSL-1.1, which is not allowed');
  expect(problems('MIT', [])).toContain('No package needs the exception');
});
