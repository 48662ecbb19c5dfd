/**
 * Keeps secrets and personal data out of git, by a .gitignore in their own folder, which moves with them.
 *
 * Call these functions before the secret is written. They hide no other file, and only append to a user's .gitignore.
 */
import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, posix, resolve } from 'node:path';

export const gitIgnoreName = '.gitignore';

const heading = '# Orrery keeps secrets and personal data out of git.';

/**
 * Makes an existing folder ignore itself. If it also has files of the user, only `names` are ignored.
 * In a name, `*` stands for any text.
 */
export function keepFolderOutOfGit(folder: string, names: readonly string[] = ['*']): void {
  const isOwn = (entry: string): boolean => names.some((name) => matches(entry, name));
  const isShared = resolve(folder) === process.cwd() || !readdirSync(folder).every(isOwn);
  addRules(folder, isShared ? names.map((name) => `/${name}`) : ['*']);
}

/** Ignores one file and its drafts, in an existing folder that the user chose. */
export function keepFileOutOfGit(file: string): void {
  const rule = makeIgnoreRule(basename(file));
  addRules(dirname(file), [rule, `${rule}.*.tmp`]);
}

/** Ignores files or folders by their paths, with slashes, from an existing folder. */
export function keepPathsOutOfGit(folder: string, paths: readonly string[]): void {
  addRules(
    folder,
    paths.map((path) => makeIgnoreRule(posix.normalize(path))),
  );
}

const makeIgnoreRule = (path: string): string =>
  `/${path}`.replaceAll(/[\\*?[ ]/gu, '\\$&').replaceAll(/[\r\n]/gu, '?');

function matches(entry: string, name: string): boolean {
  return new RegExp(`^${name.replaceAll('.', '\\.').replaceAll('*', '.*')}$`, 'u').test(entry);
}

function addRules(folder: string, rules: readonly string[]): void {
  const file = join(folder, gitIgnoreName);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const lines = text.split(/\r?\n/u);
  const missing = rules.filter((rule) => !lines.includes(rule));
  if (missing.length === 0 || lines.includes('*')) return;
  const separator = lines.at(-1) === '' ? '' : '\n';
  const added = lines.includes(heading) ? missing : [heading, ...missing];
  appendFileSync(file, `${separator}${added.join('\n')}\n`, { mode: 0o600 });
}
