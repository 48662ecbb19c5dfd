/**
 * The project of a user of commit 9957945 (test/compatibility/stored): scenarios, roles and what they left, in a copy
 * that a test may change. Its roles import `orrery`, as they do where the package is installed; here that leads to
 * the sources.
 */
import { chmodSync, cpSync, globSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../temporary-folder.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

const manifest = {
  name: 'orrery',
  type: 'module',
  exports: { '.': './source/index.ts', './checker': './source/checker.ts', './testing': './source/testing/testing.ts' },
};

/** Copies the project into a folder that is gone when the test is over. */
export function storedProject(): string {
  const folder = temporaryFolder();
  cpSync(join(root, 'test', 'compatibility', 'stored'), folder, { recursive: true });
  // git keeps no more of a file's mode than whether it can be executed.
  for (const key of globSync('**/identity.pem', { cwd: folder })) chmodSync(join(folder, key), 0o600);
  const installed = join(folder, 'node_modules', 'orrery');
  mkdirSync(installed, { recursive: true });
  writeFileSync(join(installed, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(folder, 'package.json'), '{ "name": "project", "type": "module" }\n');
  symlinkSync(join(root, 'src'), join(installed, 'source'), 'dir');
  symlinkSync(join(root, 'node_modules', 'effect'), join(folder, 'node_modules', 'effect'), 'dir');
  return folder;
}
