/** Reads the commands that only start another one: watchers, supervisors, and loaders of variables. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path, { basename, dirname, join, resolve } from 'node:path';
import { runInNewContext } from 'node:vm';
import { parse } from 'yaml';
import { readEntry, writeEntry } from '../../../platform/code-cache/store.ts';
import { isFile, needsCompiler, readJson, readManifest } from '../image/project-files.ts';
import { followTsc } from './builds.ts';
import { valuedOptions } from './node.ts';
import { refuse, takeLeading, takeTrailing, takeValues, withoutOptions, type Shell } from './plan.ts';
import { quoteWords } from './shell.ts';

/** A script that a wrapper runs, with what it changes for that script. */
type Wrapped = Partial<Pick<Shell, 'folder' | 'env' | 'envFiles' | 'expandedFiles'>> & { readonly script: string };

/** Gives the scripts that a command runs side by side. `words` follow its name. */
export type Unwrap = (shell: Shell, words: string[], name: string) => Wrapped[];

const toTexts = (values: object = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));

const watchFlagPattern = /^-(?:[LqVIC]|-(?:legacy-watch|quiet|verbose|no-stdin|exitcrash|no-update-notifier)?)$/u;

const unwrapNodemon: Unwrap = ({ folder }, words) => {
  type Config = { exec?: string; script?: string; env?: object; execMap?: Record<string, string> };
  const settings = resolve(folder, takeValues(words, '--config')[0] ?? 'nodemon.json');
  const { main = 'index.js', nodemonConfig = {} } = readJson<{ main: string; nodemonConfig: Config }>(
    join(folder, 'package.json'),
  );
  const config = isFile(settings) ? readJson<Config>(settings) : nodemonConfig;
  const [exec = config.exec] = takeValues(words, '-x --exec');
  takeValues(words, '-w --watch -i --ignore -e --ext -d --delay -s --signal');

  const rest = words.filter((word) => !watchFlagPattern.test(word));
  const options = takeLeading(rest, valuedOptions);
  if (rest.length === 0 && (exec === undefined || config.script !== undefined)) rest.push(config.script ?? main);
  const runner = exec ?? config.execMap?.[path.extname(rest[0] ?? '').slice(1)] ?? 'node';
  return [{ script: runner + quoteWords([...options, ...rest]), env: toTexts(config.env) }];
};

interface Pm2App {
  readonly name?: string;
  readonly script?: string;
  readonly cwd?: string;
  readonly args?: string | string[];
  readonly node_args?: string | string[];
  readonly interpreter_args?: string | string[];
  readonly [variables: `env${string}`]: object | undefined;
}

const settingsMsMax = 5_000;

/** Remembers the settings that the user runs. Throws for others that a run folder names: `node:vm` is no sandbox. */
function admitSettings(file: string, text: string, isForeign: boolean): void {
  const key = `pm2 ${file}`;
  const digest = hash('sha256', text);
  if (readEntry(key, digest) !== undefined) return;
  if (isForeign) throw new Error(`${file} has not been run on this machine`);
  writeEntry(key, digest, new Uint8Array());
}

/** PM2 evaluates its JSON too. The settings see no variable of the real machine. */
function readPm2Apps(file: string, isForeign: boolean): Pm2App[] {
  const module = { exports: {} as { apps?: Pm2App | Pm2App[] } };
  const require = (name: string): unknown => (/^(?:node:)?path$/u.test(name) ? path : undefined);
  const globals = { module, exports: module.exports, require, process: { env: {} }, __dirname: dirname(file) };
  try {
    const text = readFileSync(file, 'utf8');
    if (/\.ya?ml$/u.test(file)) module.exports = parse(text) as object;
    else {
      admitSettings(file, text, isForeign);
      runInNewContext(file.endsWith('.json') ? `module.exports = ${text}` : text, globals, { timeout: settingsMsMax });
    }
    return [module.exports.apps ?? (module.exports as Pm2App)].flat();
  } catch {
    return refuse(`${basename(file)}, which is missing, invalid or needs other modules`);
  }
}

const unwrapPm2: Unwrap = ({ plan, folder }, words, name) => {
  const args = takeTrailing(words);
  const [mode] = takeValues(words, '--env');
  const [only] = takeValues(words, '--only');
  const nodeOptions = takeValues(words, '--node-args').join(' ');
  takeValues(words, '-n --name -i --instances --interpreter --max-memory-restart -l --log -o --output -e --error');
  const verbPattern = /^(?:start(?:Or\w+)?|restart|reload)$/u;
  const file = withoutOptions(words).find((word) => !verbPattern.test(word)) ?? 'ecosystem.config.js';
  if (/^(?:logs?|save|delete|stop|kill|flush|monit|list|status)$/u.test(file)) return [];
  plan.skipped.push(`${name}: each node has one process, which only the role's \`restart\` starts again`);

  const isSettings = /\.(?:json|ya?ml|config\.c?js)$/u.test(file);
  const apps: Pm2App[] = isSettings
    ? readPm2Apps(resolve(folder, file), plan.isForeign)
    : [{ script: file, args, node_args: nodeOptions }];
  const asScript = (given?: string | string[] | null): string =>
    Array.isArray(given) ? quoteWords(given.map(String)) : ` ${given ?? ''}`;
  return apps
    .filter((app) => only === undefined || app.name === only)
    .map((app) => {
      const { script = '.', cwd = '.' } = app;
      const runner = (needsCompiler(script) ? 'tsx' : 'node') + asScript(app.node_args ?? app.interpreter_args);
      const command = /^(?:npm|yarn|pnpm)$|^[\w-]+ |\.sh$/u.test(script) ? script : runner + quoteWords([script]);
      const env = toTexts({ NODE_APP_INSTANCE: 0, ...app['env'], ...app[`env_${mode}`] });
      return { script: command + asScript(app.args), folder: resolve(folder, cwd), env };
    });
};

const unwrapDotenv: Unwrap = (shell, words, name) => {
  if (words[0] === 'run') words.shift();
  const options = takeLeading(words, '-e -f --file --env-file -v --env -c');
  const files = takeValues(options, name === 'dotenv' ? '-e' : '-f --file --env-file');
  const variables = name === 'env-cmd' ? [] : takeValues(options, '-v -e --env');
  if (options.includes('-e')) {
    refuse('the environments of env-cmd', 'give the role their values as `env`, and a `start`');
  }

  const [mode] = takeValues(options, '-c');
  const cascade = mode === '--' ? ['.local'] : [`.${mode}.local`, '.local', `.${mode}`];
  const endings = mode === undefined ? [''] : [...cascade, ''];
  const named = (files.length > 0 ? files : ['.env']).flatMap((file) => endings.map((ending) => file + ending));
  const paths = named.map((file) => resolve(shell.folder, file));
  const expands = name !== 'env-cmd' && !options.includes('--no-expand');
  const expandedFiles = [...shell.expandedFiles, ...(expands ? paths : [])];
  return [{ script: quoteWords([...variables, ...words]), envFiles: [...shell.envFiles, ...paths], expandedFiles }];
};

/** The commands for the scripts whose names match a pattern such as `build:*`, which arguments may follow. */
function listScripts({ folder }: Shell, pattern: string): string[] {
  if (!pattern.includes('*')) return [`npm run ${pattern}`];
  const names = Object.keys(readManifest(folder).scripts ?? {}).filter((name) => path.posix.matchesGlob(name, pattern));
  return names.map((name) => `npm run${quoteWords([name])}`);
}

const unwrapRunAll: Unwrap = (shell, words, name) => {
  const parallelFrom = name === 'run-p' ? 0 : words.findIndex((word) => word === '-p' || word === '--parallel');
  const scripts = words.flatMap((word, index) => {
    const operator = parallelFrom >= 0 && index >= parallelFrom ? '&' : '&&';
    return word.startsWith('-') ? [] : listScripts(shell, word).map((script) => `${script} ${operator} `);
  });
  return [{ script: scripts.join('') }];
};

const unwrapConcurrently: Unwrap = (shell, words) => {
  takeValues(words, '-n --names -c --prefix-colors -p --prefix -s --success --restart-tries');
  const scripts = withoutOptions(words).flatMap((word) => {
    const [, pattern] = /^(?:npm|yarn|pnpm):(.*)/u.exec(word) ?? [];
    return pattern === undefined ? word : listScripts(shell, pattern);
  });
  return scripts.map((script) => ({ script }));
};

/** The commands that start another one. Each key lists names, separated by spaces. */
export const wrapperCommands: Readonly<Record<string, Unwrap>> = {
  'cross-env env exec shx dumb-init': (_, words) => [{ script: quoteWords(words) }],
  'cross-env-shell': (_, words) => [{ script: words.join(' ') }],
  'dotenv dotenvx env-cmd': unwrapDotenv,
  nodemon: unwrapNodemon,
  'pm2 pm2-runtime pm2-dev forever': unwrapPm2,
  'npm-run-all run-s run-p': unwrapRunAll,
  concurrently: unwrapConcurrently,
  'tsc-watch': (shell, words) => {
    const scripts = takeValues(words, '--onSuccess');
    followTsc(
      shell,
      words.filter((word) => word !== '--noClear'),
    );
    return scripts.map((script) => ({ script }));
  },
};
