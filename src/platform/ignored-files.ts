/** Decides which files git ignores. It reads git's rules itself, so it needs neither git nor a repository. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, relative, resolve, sep } from 'node:path';

interface Rule {
  /** The folder in which the pattern begins. */
  readonly base: string;
  readonly pattern: RegExp;
  readonly isNegated: boolean;
  readonly isForFolders: boolean;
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

/** Two stars as a whole step, other stars, a class in brackets, or one character, which may be escaped. */
const globTokenPattern = /(?<=^|\/)\*{2,}(?:\/|$)|\*+|\[[!^]?\]?(?:\[:\w+:\]|[^\]])*\]|\\?./gu;
const namedClasses: Readonly<Record<string, string>> = { digit: '0-9', lower: 'a-z', upper: 'A-Z', alpha: 'a-zA-Z' };

function translateToken(token: string): string {
  if (token.startsWith('*')) return token.endsWith('/') ? '(?:.*/)?' : '[^/]*';
  if (token === '?') return '[^/]';
  if (!/^\[./u.test(token)) return token.replace(/^\\(?=.)/u, '').replace(/[$()*+.?[\\\]^{|}]/u, '\\$&');

  const members = token
    .slice(1, -1)
    .replace(/^!/u, '^')
    .replaceAll(/\[:(\w+):\]/gu, (_, name: string) => namedClasses[name] ?? 'a-zA-Z0-9');
  return `(?!/)[${members.replaceAll(']', '\\]')}]`;
}

function parseRule(base: string, line: string): Rule[] {
  const written = line.replace(/(?<!\\) +$/u, '');
  if (written === '' || written.startsWith('#')) return [];

  const glob = written.replaceAll(/^!|\/$/gu, '');
  const anchored = glob.includes('/') ? glob.replace(/\/\*\*$/u, '/**/*').replace(/^\//u, '') : `**/${glob}`;
  try {
    const pattern = new RegExp(`^${anchored.replaceAll(globTokenPattern, translateToken)}$`, 'u');
    return [{ base, pattern, isNegated: written.startsWith('!'), isForFolders: written.endsWith('/') }];
  } catch {
    return []; // A range such as [z-a] matches nothing.
  }
}

function readRules(base: string, file: string): Rule[] {
  const lines = readText(file).split(/\r?\n/u);
  return lines.flatMap((line) => parseRule(base, line));
}

/** The rules of the user and of info/exclude. In a worktree or submodule, `.git` is a file that names the folder. */
function readRepositoryRules(root: string): Rule[] {
  const own = resolve(root, /^gitdir: (.+)/u.exec(readText(join(root, '.git')))?.[1] ?? '.git');
  const shared = resolve(own, readText(join(own, 'commondir')).trim());
  const settings = join(process.env['XDG_CONFIG_HOME'] || join(homedir(), '.config'), 'git');

  const configs = [join(shared, 'config'), join(homedir(), '.gitconfig'), join(settings, 'config')];
  const named = /^\s*excludesfile\s*=\s*"?([^"#;\r\n]+)/imu.exec(configs.map(readText).join('\n'))?.[1];
  const ofUser = named?.trim().replace(/^~/u, homedir) ?? join(settings, 'ignore');
  return [resolve(root, ofUser), join(shared, 'info', 'exclude')].flatMap((file) => readRules(root, file));
}

function isExcluded(rules: readonly Rule[], path: string, isFolder: boolean): boolean {
  const matches = ({ base, pattern, isForFolders }: Rule): boolean =>
    (isFolder || !isForFolders) && pattern.test(relative(base, path).replaceAll(sep, '/'));
  return rules.findLast(matches)?.isNegated === false;
}

/** The rules of git, as they are when first needed. A file that was added against a rule still counts as ignored. */
export class IgnoreRules {
  /** By folder, the rules for its entries, the weakest first. */
  readonly #rules = new Map<string, readonly Rule[] | 'ignored'>();

  /** Whether an absolute path is ignored. What lies in node_modules is not the user's, and does not count. */
  ignores(path: string, isFolder = false): boolean {
    if (path.split(sep).includes('node_modules')) return false;
    const rules = this.#rulesIn(dirname(path));
    return rules === 'ignored' || isExcluded(rules, path, isFolder);
  }

  #rulesIn(folder: string): readonly Rule[] | 'ignored' {
    if (!this.#rules.has(folder)) {
      const outer = this.#inherit(folder);
      const rules = outer === 'ignored' ? outer : [...outer, ...readRules(folder, join(folder, '.gitignore'))];
      this.#rules.set(folder, rules);
    }
    return this.#rules.get(folder)!;
  }

  #inherit(folder: string): readonly Rule[] | 'ignored' {
    if (existsSync(join(folder, '.git'))) return readRepositoryRules(folder);
    if (folder === dirname(folder)) return [];
    return this.ignores(folder, true) ? 'ignored' : this.#rulesIn(dirname(folder));
  }
}
