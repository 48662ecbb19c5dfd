/** Reads how a program starts: from a file, a package's command, or a project's start script. No script is executed. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { projectRootOf } from '../project.ts';
import {
  findAbove,
  findCommandIn,
  isFile,
  listPackages,
  ProgramRefused,
  readJson,
  readManifest,
} from './project-files.ts';

/** What must happen to start a program. Paths are those of the real disk. */
export interface StartPlan {
  readonly root: string;
  /** The first file, perhaps without its extension. If it is a source of the build, its output is meant. */
  main?: string;
  /** The tsconfig.json by which the project is built first. */
  build?: string;
  /** Whether the start script runs it through a compiler, such as tsx. */
  usesCompiler?: boolean;
  readonly args: string[];
  readonly env: Record<string, string>;
  readonly requires: string[];
  readonly imports: string[];
  readonly envFiles: string[];
}

const buildAdvice = 'build the project if it needs that, and name its first file as `program`, with `args`';
const migrationAdvice =
  "name the server's first file as `program`. Give a step before it, such as a migration, a role of its own " +
  'with `restart: on-failure`, or give the role postgres a dump of the migrated tables';

function refuse(what: string, advice = buildAdvice): never {
  throw new ProgramRefused(`cannot be started, because Orrery does not follow ${what}: ${advice}`);
}

/** The file behind a command in node_modules/.bin. That holds scripts of the shell under pnpm and on Windows. */
function findCommand(folder: string, name: string): string | undefined {
  const link = findAbove(folder, join('node_modules', '.bin', name));
  if (link === undefined || !isFile(link)) return undefined;
  if (basename(dirname(realpathSync(link))) !== '.bin') return realpathSync(link);

  const packages = dirname(dirname(link));
  return listPackages(packages)
    .map((one) => findCommandIn(join(packages, one), name))
    .find(Boolean);
}

const wordPattern = /&&|(?:"[^"]*"|'[^']*'|[^\s"'&]|&(?!&))+/gu;
const quotedPattern = /"([^"]*)"|'([^']*)'/gu;

/** The words of each command in a list that `&&` joins. Errors do not quote the script, which may hold secrets. */
function splitCommands(name: string, script: string): string[][] {
  if (script.trim().includes('\n')) refuse('a script of several lines');
  const commands: string[][] = [[]];
  for (const word of script.match(wordPattern) ?? []) {
    const [sign] = /[$`]/u.exec(word) ?? /[|;&<>()*\\]|^#/u.exec(word.replaceAll(quotedPattern, '')) ?? [];
    if (word === '&&') commands.push([]);
    else if (sign !== undefined) refuse(`${sign} in the script "${name}"`);
    else commands.at(-1)!.push(word.replaceAll(quotedPattern, '$1$2'));
  }
  return commands;
}

const listsOfOptions = new Map<string, 'requires' | 'imports' | 'envFiles'>([
  ['-r', 'requires'],
  ['--require', 'requires'],
  ['--import', 'imports'],
  ['--env-file', 'envFiles'],
  ['--env-file-if-exists', 'envFiles'],
]);
/** Options that change nothing in what a simulated program does. */
const idleOptionPattern =
  /^--(?:enable-source-maps|watch|inspect|transpile-only|max.old.space.size|experimental-(?:\w+-types|sqlite))$/u;
/** Preloaded compilers, whose work is done when the image is made. */
const compilerPattern = /^(?:tsx|ts-node|tsconfig-paths|@swc-node|source-map-support)(?:\/|$)/u;

/** Takes the options of Node from the beginning of `words`. */
function takeOptions(plan: StartPlan, words: string[]): void {
  while (words[0]?.startsWith('-')) {
    const [option = '', attached] = words.shift()!.split(/=(.*)/u);
    if (idleOptionPattern.test(option)) continue;
    const list = listsOfOptions.get(option) ?? refuse(`the option ${option} of Node`);
    const value = attached ?? words.shift() ?? '';
    if (compilerPattern.test(value)) plan.usesCompiler = true;
    else plan[list].push(value);
  }
}

function followNode(plan: StartPlan, words: string[]): void {
  takeOptions(plan, words);
  const path = resolve(plan.root, words.shift() ?? '.');
  plan.main = path === plan.root ? resolve(path, readManifest(path).main ?? 'index.js') : path;
  plan.args.push(...words);
}

/** The options of nodemon that have a value, and only say when it restarts the program. */
const watchOptionPattern = /^(?:-[wied]|--(?:watch|ignore|ext|delay))$/u;

/** The words of nodemon that it passes to Node. Its own options may also follow the first file. */
const withoutWatchOptions = (words: readonly string[]): string[] =>
  words.filter((word, index) => ![word, words[index - 1] ?? ''].some((one) => watchOptionPattern.test(one)));

function planBuild(plan: StartPlan, config: string): void {
  if (plan.build !== undefined && plan.build !== config) refuse('a start script that builds two projects');
  plan.build = config;
}

function followCompiler(plan: StartPlan, words: readonly string[]): void {
  const [option = '-p', config = '.', ...rest] = words;
  if (!/^(?:-p|--project|-b|--build)$/u.test(option) || rest.length > 0) refuse(`"tsc ${words.join(' ')}"`);
  planBuild(plan, resolve(plan.root, config, config.endsWith('.json') ? '' : 'tsconfig.json'));
}

interface NestConfig {
  readonly sourceRoot: string;
  readonly entryFile: string;
  readonly compilerOptions: { tsConfigPath?: string; plugins?: unknown[]; assets?: unknown[] };
}

function followNest(plan: StartPlan, words: readonly string[]): void {
  const command = words.filter((word) => word !== '--watch').join(' ');
  if (command !== 'start' && command !== 'build') refuse(`"nest ${command}"`);

  const config = readJson<NestConfig>(join(plan.root, 'nest-cli.json'));
  const { sourceRoot = 'src', entryFile = 'main', compilerOptions = {} } = config;
  for (const key of ['plugins', 'assets'] as const) {
    if (compilerOptions[key]?.length) refuse(`the ${key} in nest-cli.json`);
  }

  const usual = isFile(join(plan.root, 'tsconfig.build.json')) ? 'tsconfig.build.json' : 'tsconfig.json';
  planBuild(plan, resolve(plan.root, compilerOptions.tsConfigPath ?? usual));
  if (command === 'start') plan.main = resolve(plan.root, sourceRoot, `${entryFile}.ts`);
}

/** Gives the program a variable that stands before a command, if that command has started it. An inner one prevails. */
function setVariable(plan: StartPlan, name: string, value: string): void {
  if (plan.main === undefined || name in plan.env) return;
  plan.env[name] = value;
  if (name !== 'NODE_OPTIONS') return;

  // Node preloads the modules of NODE_OPTIONS before those of its command line.
  const [requires, imports] = [plan.requires.splice(0), plan.imports.splice(0)];
  takeOptions(plan, value.trim().split(/\s+/u));
  plan.requires.push(...requires);
  plan.imports.push(...imports);
}

/** `callers` are the names of the scripts that have led to this command. */
function followCommand(plan: StartPlan, [name = '', ...words]: string[], callers: readonly string[]): void {
  if (plan.main !== undefined) refuse('a start script that runs a second program', migrationAdvice);
  const [, variable, value = ''] = /^(\w+)=(.*)/u.exec(name) ?? [];
  if (variable !== undefined) {
    followCommand(plan, words, callers);
    return setVariable(plan, variable, value);
  }
  if (/^(?:cross-env|env|npx|exec)$/u.test(name)) return followCommand(plan, words, callers);
  if (/^(?:cd|export|set|sh|bash)$/u.test(name)) refuse(`the command ${name} of the shell`);

  if (/^(?:npm|pnpm|yarn)$/u.test(name)) {
    const [script = '', ...rest] = words[0] === 'run' ? words.slice(1) : words;
    if (rest.length > 0) refuse(`the words after "${script}" in a command of ${name}`);
    return followScript(plan, script, callers);
  }
  if (name === 'tsx') plan.usesCompiler = true;
  if (name === 'nodemon') return followNode(plan, withoutWatchOptions(words));
  if (name === 'tsx' && words[0] === 'watch') return followNode(plan, words.slice(1));
  if (/^(?:node|tsx|ts-node)$/u.test(name)) return followNode(plan, words);
  if (name === 'tsc') return followCompiler(plan, words);
  if (name === 'nest') return followNest(plan, words);
  // The build of an image begins with nothing, and follows the `paths` of tsconfig.json.
  if (/^(?:rm|rimraf|tsc-alias)$/u.test(name) || name === 'echo') return;

  plan.main =
    findCommand(plan.root, name) ?? refuse(`"${name}", which no installed package offers (run "npm install")`);
  plan.args.push(...words);
}

function followScript(plan: StartPlan, name: string, callers: readonly string[]): void {
  if (name === 'clean') return;
  const manifest = readManifest(plan.root);
  const { scripts = {} } = manifest;
  if (typeof scripts[name] !== 'string') refuse(`the script "${name}", which package.json lacks`);
  if (callers.includes(name)) refuse(`the script "${name}", which calls itself`);

  const ordered = [scripts[`pre${name}`], scripts[name], name === 'start' ? '' : scripts[`post${name}`]];
  for (const words of splitCommands(name, ordered.filter(Boolean).join(' && '))) {
    followCommand(plan, words, [...callers, name]);
  }

  for (const key of ['name', 'version'] as const) {
    const value = manifest[key];
    if (typeof value === 'string') setVariable(plan, `npm_package_${key}`, value);
  }
}

/** Whether `program` names a file, and not a project or a command. */
export const namesFile = (program: string): boolean => isFile(program) && basename(dirname(program)) !== '.bin';

/** Whether `program` names a file, the folder of a project, or the command of an installed package. */
export function isStartable(program: string): boolean {
  if (isFile(program) || isFile(join(program, 'package.json'))) return true;
  return existsSync(dirname(program)) && findCommand(dirname(program), basename(program)) !== undefined;
}

/** The project of an image. That of a file in a package is the one that has installed it. */
export function findImageRoot(program: string): string {
  if (isFile(join(program, 'package.json'))) return realpathSync(program);
  const [outer = program] = program.split(`${sep}node_modules${sep}`);
  if (isFile(outer)) return projectRootOf(outer);
  const folder = realpathSync(existsSync(outer) ? outer : dirname(outer));
  return dirname(findAbove(folder, 'package.json') ?? join(folder, 'package.json'));
}

/** The plan for what a scenario's `program` names, by absolute path. */
export function planStart(program: string): StartPlan {
  const root = findImageRoot(program);
  const plan: StartPlan = { root, args: [], env: {}, requires: [], imports: [], envFiles: [] };
  if (namesFile(program)) return { ...plan, main: realpathSync(program) };

  if (!isFile(join(program, 'package.json'))) {
    const name = basename(program);
    if (/^(?:nest|tsx|ts-node|nodemon)$/u.test(name)) {
      throw new ProgramRefused("starts another process: name the project's folder or its first file as `program`");
    }
    followCommand(plan, [name], []);
  } else if (readManifest(root).scripts?.['start'] !== undefined) followScript(plan, 'start', []);
  else followNode(plan, [isFile(join(root, 'server.js')) ? 'server.js' : '.']);
  return plan.main === undefined ? refuse('a start script that runs no program') : plan;
}
