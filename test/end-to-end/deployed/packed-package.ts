/** The packed package, which a run of the tests builds and installs once, without a registry. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../../tidy/sources.ts';
import { makeOnce } from '../../tiers/made-once.ts';

/** Folders of a checkout that the build does not read. */
const leftOut = new Set(['.git', 'node_modules', 'dist', 'runs', 'hunts', 'studies', 'coverage', 'test']);

/** Packs a copy of the checkout, so that the checkout itself stays as it is. */
function packInto(folder: string): void {
  const copy = join(folder, 'checkout');
  for (const name of fs.readdirSync(repositoryRoot)) {
    if (!leftOut.has(name)) fs.cpSync(join(repositoryRoot, name), join(copy, name), { recursive: true });
  }
  fs.symlinkSync(join(repositoryRoot, 'node_modules'), join(copy, 'node_modules'));
  execFileSync('npm', ['pack', '--loglevel=error', '--pack-destination', folder], { cwd: copy, stdio: 'pipe' });
  fs.rmSync(copy, { recursive: true });
}

/** The path of the tarball. ORRERY_TEST_TARBALL names one that is built already. */
export function packedTarball(): string {
  const given = process.env['ORRERY_TEST_TARBALL'];
  if (given !== undefined) return given;
  const folder = makeOnce('package', packInto);
  return join(folder, fs.readdirSync(folder)[0]!);
}

/**
 * Installs the package into an empty folder, and gives the package's own folder. Only its declared dependencies and
 * `others` are linked from the checkout, so a library that the build forgot is missing here too.
 */
export function installPackage(folder: string, others: readonly string[] = []): string {
  const installed = join(folder, 'node_modules', 'orrery');
  fs.mkdirSync(installed, { recursive: true });
  fs.cpSync(packedTarball(), join(folder, 'orrery.tgz'));
  fs.writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { orrery: 'file:orrery.tgz' } }));
  execFileSync('tar', ['-xzf', join(folder, 'orrery.tgz'), '--strip-components=1', '-C', installed]);

  const { dependencies, optionalDependencies } = JSON.parse(fs.readFileSync(join(installed, 'package.json'), 'utf8'));
  for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...others]) {
    const [target, link] = [join(repositoryRoot, 'node_modules', name), join(folder, 'node_modules', name)];
    if (!fs.existsSync(target)) continue; // It is for another platform.
    fs.mkdirSync(dirname(link), { recursive: true });
    fs.symlinkSync(target, link);
  }
  return installed;
}

/**
 * A folder in which the package and `others` are installed for all tests of the run, so no test may change it. Commands
 * from this folder share one code cache, which each separate installation would have to fill first.
 */
export function sharedInstallation(others: readonly string[] = []): string {
  packedTarball(); // Packing first keeps its time from being subtracted twice from the cost of the test file.
  return makeOnce(['installation', ...others].join('+'), (folder) => installPackage(folder, others));
}

/** Lets a project import and start the package of the shared installation, and gives the package's own folder. */
export function linkPackage(project: string): string {
  const packages = join(sharedInstallation(), 'node_modules');
  fs.symlinkSync(packages, join(project, 'node_modules'));
  fs.writeFileSync(join(project, 'package.json'), '{}');
  return join(packages, 'orrery');
}
