/** The published packages that long tests run as programs. The root's `npm ci` leaves them out. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../tidy/sources.ts';

export const packagesFolder = join(repositoryRoot, 'test', 'programs', 'packages');

/** The packages of a lock file, with their digests. Those for particular platforms are not all installed. */
function contentsOf(lockFile: string): string {
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as {
    packages: Record<string, { integrity?: string; os?: string[] }>;
  };
  const lines = Object.entries(packages).map(([path, { integrity, os }]) => path && !os && `${path} ${integrity}`);
  return lines.filter(Boolean).sort().join('\n');
}

/** npm lists what it has installed in a lock file of its own. */
function isInstalled(folder: string): boolean {
  const list = join(folder, 'node_modules', '.package-lock.json');
  return existsSync(list) && contentsOf(list) === contentsOf(join(folder, 'package-lock.json'));
}

/** Installs a folder's packages unless they are there. Two test files may do so at once, so each has a draft. */
export function installPackagesOf(folder: string): void {
  const installed = join(folder, 'node_modules');
  if (isInstalled(folder)) return;
  const drafts = join(repositoryRoot, 'node_modules', '.cache');
  mkdirSync(drafts, { recursive: true });
  const draft = mkdtempSync(join(drafts, 'packages-'));
  try {
    for (const name of ['.npmrc', 'package.json', 'package-lock.json']) {
      copyFileSync(join(folder, name), join(draft, name));
    }
    execFileSync('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--prefix', draft], {
      cwd: draft,
      stdio: 'pipe',
    });
    if (isInstalled(folder)) return;
    if (existsSync(installed)) renameSync(installed, join(draft, 'outdated'));
    renameSync(join(draft, 'node_modules'), installed);
  } catch (error) {
    if (!isInstalled(folder)) throw error;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Installs those of `packagesFolder`. */
export const installPackages = (): void => installPackagesOf(packagesFolder);
