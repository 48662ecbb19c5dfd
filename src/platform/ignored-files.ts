/**
 * Decides which files git ignores, with neither git nor a repository. The package `ignore` matches the patterns of one
 * file. This module finds the files that apply to a path, and gives them git's order of precedence.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { dirname, join, relative, resolve, sep } from 'node:path';
import type ignore from 'ignore';

/** The patterns of one file, such as a .gitignore. */
interface RuleFile {
  /** The folder in which the patterns begin. */
  readonly base: string;
  readonly matcher: ignore.Ignore;
}

/** Loads the package on first use, because most runs read no file of the user and so never ask. */
function createMatcher(): ignore.Ignore {
  const create = createRequire(import.meta.url)('ignore') as typeof ignore;
  return create({ ignoreCase: false });
}

/** Like git, this takes a file that cannot be read for an empty one. */
function readText(path: string): string {
  try {
    const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() === true;
    return isFile ? new TextDecoder().decode(readFileSync(path)) : '';
  } catch {
    return '';
  }
}

function readRules(base: string, file: string): RuleFile[] {
  const text = readText(file);
  return text === '' ? [] : [{ base, matcher: createMatcher().add(text) }];
}

/** The rules of the user and of info/exclude. In a worktree or submodule, `.git` is a file that names the folder. */
function readRepositoryRules(root: string): RuleFile[] {
  const own = resolve(root, /^gitdir: (.+)/u.exec(readText(join(root, '.git')))?.[1] ?? '.git');
  const shared = resolve(own, readText(join(own, 'commondir')).trim());
  const settings = join(process.env['XDG_CONFIG_HOME'] || join(homedir(), '.config'), 'git');

  const configs = [join(shared, 'config'), join(homedir(), '.gitconfig'), join(settings, 'config')];
  const named = /^\s*excludesfile\s*=\s*"?([^"#;\r\n]+)/imu.exec(configs.map(readText).join('\n'))?.[1];
  const userIgnoreFile = named?.trim().replace(/^~/u, homedir) ?? join(settings, 'ignore');
  return [resolve(root, userIgnoreFile), join(shared, 'info', 'exclude')].flatMap((file) => readRules(root, file));
}

function matchPath({ base, matcher }: RuleFile, path: string, isFolder: boolean): ignore.TestResult {
  const name = relative(base, path).replaceAll(sep, '/');
  return matcher.test(isFolder ? `${name}/` : name);
}

/** The strongest file that has a pattern for the path decides. */
function isExcluded(rules: readonly RuleFile[], path: string, isFolder: boolean): boolean {
  const results = rules.map((file) => matchPath(file, path, isFolder));
  return results.findLast(({ ignored, unignored }) => ignored || unignored)?.ignored === true;
}

/**
 * Adapts a file's rules to the entries of a folder that git does not ignore. If these rules exclude the folder, a
 * stronger file has included it again. The matcher cannot know that, and would exclude every entry with the folder.
 */
function enterFolder(file: RuleFile, folder: string): RuleFile {
  if (!matchPath(file, folder, true).ignored) return file;
  const depth = relative(file.base, folder).split(sep).length;
  const includeFoldersAtDepth = `!/${'*/'.repeat(depth)}`;
  return { base: file.base, matcher: createMatcher().add(file.matcher).add(includeFoldersAtDepth) };
}

/** The rules of git, as they are when first needed. A file that was added against a rule still counts as ignored. */
export class IgnoreRules {
  /** By folder, the rules for its entries, the weakest first. */
  readonly #rules = new Map<string, readonly RuleFile[] | 'ignored'>();

  /** Whether an absolute path is ignored. What lies in node_modules is not the user's, and does not count. */
  ignores(path: string, isFolder = false): boolean {
    if (path.split(sep).includes('node_modules')) return false;
    if (path === dirname(path)) return false; // No pattern can name the root of the file system.
    const rules = this.#rulesIn(dirname(path));
    return rules === 'ignored' || isExcluded(rules, path, isFolder);
  }

  #rulesIn(folder: string): readonly RuleFile[] | 'ignored' {
    if (!this.#rules.has(folder)) {
      const outer = this.#inherit(folder);
      const rules = outer === 'ignored' ? outer : [...outer, ...readRules(folder, join(folder, '.gitignore'))];
      this.#rules.set(folder, rules);
    }
    return this.#rules.get(folder)!;
  }

  #inherit(folder: string): readonly RuleFile[] | 'ignored' {
    if (existsSync(join(folder, '.git'))) return readRepositoryRules(folder);
    if (folder === dirname(folder)) return [];
    const outer = this.#rulesIn(dirname(folder));
    if (outer === 'ignored' || this.ignores(folder, true)) return 'ignored';
    return outer.map((file) => enterFolder(file, folder));
  }
}
