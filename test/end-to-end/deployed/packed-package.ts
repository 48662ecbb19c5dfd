/**
 * Packs Orrery and installs it into an empty folder. Its dependencies are linked, because no test reaches a registry.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../../tidy/sources.ts';

/** Folders of a checkout that the build does not read. */
const leftOut = new Set(['.git', 'node_modules', 'dist', 'runs', 'hunts', 'studies', 'coverage']);

/**
 * Packs a copy of the checkout, because another test may be building in the checkout itself. Gives the package's
 * folder.
 */
export function installPackage(folder: string): string {
  const copy = join(folder, 'checkout');
  for (const name of readdirSync(repositoryRoot)) {
    if (!leftOut.has(name)) cpSync(join(repositoryRoot, name), join(copy, name), { recursive: true });
  }
  symlinkSync(join(repositoryRoot, 'node_modules'), join(copy, 'node_modules'));
  execFileSync('npm', ['pack', '--silent', '--pack-destination', folder], { cwd: copy, stdio: 'pipe' });
  rmSync(copy, { recursive: true });
  const tarball = readdirSync(folder).find((name) => name.endsWith('.tgz'))!;
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { orrery: `file:${tarball}` } }));
  const installed = join(folder, 'node_modules', 'orrery');
  mkdirSync(installed, { recursive: true });
  execFileSync('tar', ['-xzf', join(folder, tarball), '--strip-components=1', '-C', installed]);
  for (const name of Object.keys(JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')).dependencies)) {
    const link = join(folder, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(repositoryRoot, 'node_modules', name), link);
  }
  return installed;
}
