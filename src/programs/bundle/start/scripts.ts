/** Reads how a program starts: from a file, a package's command, or a project's start script. No script is executed. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { programLimits } from '../../limits.ts';
import { findAbove, isFile, ProgramRefused, readManifest } from '../image/project-files.ts';
import { projectRootOf } from '../project.ts';
import { buildCommands } from './builds.ts';
import { findCommand, followInstalled, followNode } from './node.ts';
import {
  collectProblem,
  findProject,
  refuse,
  takeLeading,
  withoutOptions,
  type Follow,
  type PlannedCommand,
  type Shell,
  type StartPlan,
} from './plan.ts';
import { expandWord, quoteWords, splitCommands } from './shell.ts';
import { projectOptions, takeProjects } from './workspaces.ts';
import { wrapperCommands } from './wrappers.ts';

const assignmentPattern = /^(\w+)=(.*)/su;

/** The variables that npm makes of `config` in package.json: one for each value, named by its path. */
function flattenSettings(name: string, value: unknown): Record<string, string> {
  if (value === null || value === false) return { [name]: '' };
  if (typeof value !== 'object') return { [name]: String(value) };
  return Object.assign({}, ...Object.entries(value).map(([key, part]) => flattenSettings(`${name}_${key}`, part)));
}

/** Follows the script `clean` only as far as it changes files. Its other commands would only prepare a build. */
function followCleaning(shell: Shell, scripts: Readonly<Record<string, string>>): void {
  const plan: StartPlan = { ...shell.plan, commands: [], builds: [], actions: [], problems: [] };
  for (const name of ['preclean', 'clean', 'postclean']) {
    collectProblem(plan, () => followScript({ ...shell, plan }, scripts[name] ?? '', `the script "${name}"`));
  }
  shell.plan.actions.push(...plan.commands.flatMap(({ actions }) => actions), ...plan.actions);
  if (plan.commands.length + plan.problems.length === 0) return;
  shell.plan.skipped.push('parts of the script "clean": only its commands for files, such as `rm`, are followed');
}

/** Follows a script of package.json, with those before and after it. */
function followNamed(shell: Shell, name: string, args: readonly string[] = []): void {
  const folder = findProject(shell.folder);
  const manifest = readManifest(folder);
  const usual = isFile(join(folder, 'server.js')) ? 'node server.js' : 'node .';
  const scripts: Record<string, string> = { start: usual, ...manifest.scripts };
  if (name === 'clean') return followCleaning({ ...shell, folder }, scripts);
  if (typeof scripts[name] !== 'string') refuse(`the script "${name}", which package.json lacks`);

  const env = { ...shell.env };
  for (const key of ['name', 'version'] as const) {
    const value = manifest[key];
    if (typeof value === 'string' && manifest.scripts?.[name] !== undefined) env[`npm_package_${key}`] = value;
  }
  Object.assign(env, flattenSettings('npm_package_config', manifest.config ?? {}));
  shell.plan.inputs.push(join(folder, 'package.json'));
  for (const one of [`pre${name}`, name, ...(name === 'start' ? [] : [`post${name}`])]) {
    const script = (scripts[one] ?? '') + (one === name ? quoteWords(args) : '');
    if (script !== '') followScript({ ...shell, folder, env }, script, `the script "${one}"`);
  }
}

/** Follows npm, npx, Yarn or pnpm. Only npm has options after the name of a script. */
function followManager(shell: Shell, words: string[], manager: string): void {
  if (words[0] === 'workspace' || words[0] === 'workspaces') words[0] = `--${words[0]}`;
  const valued = manager === 'pnpm' ? projectOptions : `-w -p --package ${projectOptions}`;
  const options = takeLeading(words, valued);
  const verb = /^(?:run|run-script|exec|dlx)$/u.test(words[0] ?? '') ? words.shift() : undefined;
  options.push(...takeLeading(words, valued));
  const [name = 'install', ...args] = words;
  if (verb === undefined && /^(?:i|install|ci|rebuild)$/u.test(name)) return;

  if (manager === 'npm') options.push(...args.splice(0, args.includes('--') ? args.indexOf('--') : Infinity));
  if (args[0] === '--') args.shift();
  const folders = takeProjects(shell.folder, options, manager) ?? [shell.folder];
  if (manager === 'npm') args.unshift(...withoutOptions(options));

  for (const folder of folders) {
    const isScript = readManifest(findProject(folder)).scripts?.[name] !== undefined;
    const isCommand = manager === 'npx' || verb === 'exec' || verb === 'dlx';
    if (!isCommand && !isScript && (folders.length > 1 || options.includes('--if-present'))) continue;
    if (!isCommand && (isScript || manager === 'npm' || /^(?:start|clean)$/u.test(name))) {
      followNamed({ ...shell, folder }, name, args);
    } else followCommand({ ...shell, folder }, [name.replace(/(?<=.)@.*/u, ''), ...args]);
  }
}

function followShell(shell: Shell, words: string[]): void {
  const options = takeLeading(words).join('');
  const [first = '', ...args] = words;
  const opening = options.includes('e') ? 'set -e\n' : '';
  if (options.includes('c')) return followScript(shell, opening + first, 'a command of the shell');

  const file = resolve(shell.folder, first);
  if (!isFile(file)) refuse(`${basename(file)}, which does not exist`);
  shell.plan.inputs.push(file);
  const text = readFileSync(file, 'utf8').replace(/^#!.* -e.*/u, 'set -e');
  followScript(shell, opening + text.replaceAll('"$@"', () => quoteWords(args)), basename(file));
}

const commands: Readonly<Record<string, Follow>> = {
  ...buildCommands,
  'node node-dev tsx ts-node ts-node-esm ts-node-dev tsnd babel-node sucrase-node esno vite-node jiti': followNode,
  'npm npx pnpm yarn': followManager,
  'sh bash': followShell,
  cd: (shell, [path = '.']) => (shell.folder = resolve(shell.folder, path)),
  // `set` is how Windows sets a variable.
  'export set SET': (shell, words) =>
    followCommand(
      shell,
      words.filter((word) => assignmentPattern.test(word)),
    ),
  'turbo nx lerna next nuxt bun deno': (_, __, name) =>
    refuse(name, 'give the role a `start` that runs the server with Node, such as `start: npm start -w api`'),
};

function lookUp<Value>(table: Readonly<Record<string, Value>>, name: string): Value | undefined {
  return Object.entries(table).find(([names]) => names.split(' ').includes(name))?.[1];
}

function followCommand(shell: Shell, [written, ...words]: readonly string[]): void {
  if (written === undefined) return;
  const [, variable, value = ''] = assignmentPattern.exec(written) ?? [];
  if (variable !== undefined) {
    // Assignments without a command last for the rest of the script.
    const env = words.every((word) => assignmentPattern.test(word)) ? shell.env : { ...shell.env };
    return followCommand({ ...shell, env: Object.assign(env, { [variable]: value }) }, words);
  }
  if (written.includes('\0')) refuse('a variable in the name of a command');

  const name = /node_modules\/\.bin\/|wait-for/u.test(written) ? basename(written) : written;
  if (name === 'node' && words[0] === '--run') return followManager(shell, words.slice(1), 'yarn');
  const unwrap = lookUp(wrapperCommands, name);
  const follow = lookUp(commands, name);
  if (unwrap === undefined) {
    if (follow === undefined && name.endsWith('.sh')) return followShell(shell, [name, ...words]);
    (follow ?? followInstalled)(shell, words, name);
    if (name.startsWith('wait-for') && words.includes('--')) followCommand(shell, words.slice(words.indexOf('--') + 1));
    return;
  }

  const wrapped = unwrap(shell, words, name);
  for (const { script, env, ...changes } of wrapped) {
    const inner = { ...shell, ...changes, env: { ...shell.env, ...env } };
    followScript(inner, wrapped.length > 1 ? `${script} &` : script, `the command of ${name}`);
  }
}

/** What may follow `|`, since it only formats the log, and what may follow `||`. */
const followers = new Map([
  ['|', /^(?:npx )?(?:\S*\/)?(?:pino(?:-\w+)?|bunyan|tee|cat)(?: |$)/u],
  ['||', /^(?:true|:|echo|exit)(?: |$)/u],
]);

/** Follows each command of a script. `place` names the script in errors. */
function followScript(outer: Shell, script: string, place: string): void {
  const { plan, callers } = outer;
  const key = `${outer.folder} ${script}`;
  if (callers.includes(key) || callers.length >= programLimits.scriptDepthMax) refuse(`${place}, which calls itself`);
  const shell = { ...outer, env: { ...outer.env }, callers: [...callers, key] };
  const written = splitCommands(script);
  const keyword = written.find(({ words }) => /^(?:if|for|while|until|case|\[\[?|test|source|\.)$/u.test(words[0]!));
  if (keyword !== undefined) refuse(`"${keyword.words[0]}" in ${place}`);

  const stopsAtErrors = /\bset -\w*e/u.test(script);
  let firstOfPipeline = 0;
  for (const [index, { words, operator }] of written.entries()) {
    const operatorBefore = written[index - 1]?.operator ?? '';
    const follower = followers.get(operatorBefore);
    if (follower === undefined) firstOfPipeline = plan.commands.length;
    collectProblem(plan, () => {
      if (follower === undefined) {
        followCommand(
          shell,
          words.map((word) => expandWord(word, shell.env, place)),
        );
      } else if (!follower.test(words.join(' '))) refuse(`${operatorBefore} in ${place}`);
    });

    const isExcused = operatorBefore === '||' && (words[0] !== 'exit' || words[1] === '0');
    const goesOn = operator === ';' && !stopsAtErrors && operatorBefore !== '||' && index < written.length - 1;
    for (const command of plan.commands.slice(firstOfPipeline)) {
      if (isExcused || goesOn) command.mayFail = true;
      if (operator === '&') command.isInBackground = true;
    }
  }
}

/** Whether `program` names a file, and not a project or a command. */
export const namesFile = (program: string): boolean => isFile(program) && basename(dirname(program)) !== '.bin';

/** Whether `program` names a file, files of SQL, the folder of a project, or the command of an installed package. */
export function isStartable(program: string): boolean {
  if (isFile(program) || isFile(join(program, 'package.json')) || /\*.*\.sql$/iu.test(program)) return true;
  return existsSync(dirname(program)) && findCommand(dirname(program), basename(program)) !== undefined;
}

/** The project of an image. For a file in a package, it is the project that has installed the package. */
export function findImageRoot(program: string): string {
  if (isFile(join(program, 'package.json'))) return realpathSync(program);
  const [outer = program] = program.split(`${sep}node_modules${sep}`);
  if (isFile(outer)) return projectRootOf(outer);
  const folder = realpathSync(existsSync(outer) ? outer : dirname(outer));
  return dirname(findAbove(folder, 'package.json') ?? join(folder, 'package.json'));
}

/** Follows the script `build` too, if the start needs a file that only it makes. A deployment would have run it. */
function followMissingBuild(shell: Shell): void {
  const { plan } = shell;
  const unbuilt = plan.commands.find(({ main }) => !['', '.js', '.ts'].some((ending) => existsSync(main + ending)));
  if (unbuilt === undefined || plan.builds.length > 0) return;
  if (readManifest(findProject(unbuilt.folder)).scripts?.['build'] === undefined) return;

  // A build's own processes cannot add modules to an image.
  const processes: PlannedCommand[] = [];
  followNamed({ ...shell, plan: { ...plan, commands: processes, actions: [] }, folder: unbuilt.folder }, 'build');
  if (processes.length > 0) refuse('a build that runs a program of its own', 'run "npm run build" first');
}

/** The plan for what a scenario's `program` names, by absolute path, with all its problems. `start` is the role's. */
export function planStart(program: string, start?: string, { isForeign = false } = {}): StartPlan {
  const root = findImageRoot(program);
  const plan: StartPlan = {
    root,
    isForeign,
    commands: [],
    builds: [],
    copies: {},
    folders: [],
    actions: [],
    inputs: [],
    skipped: [],
    problems: [],
  };
  const shell: Shell = { plan, folder: root, env: {}, envFiles: [], expandedFiles: [], callers: [] };
  const isProject = isFile(join(program, 'package.json'));
  if (!isProject && !namesFile(program) && /^(?:nest|tsx|ts-node|nodemon|pm2)$/u.test(basename(program))) {
    throw new ProgramRefused("starts another process: name the project's folder or its first file as `program`");
  }

  collectProblem(plan, () => {
    if (isProject && start === undefined) followNamed(shell, 'start');
    else if (isProject) followScript(shell, start!, "the role's `start`");
    else if (namesFile(program)) followNode(shell, [realpathSync(program)]);
    else followInstalled(shell, [], basename(program));
    followMissingBuild(shell);
    if (plan.commands.length + plan.problems.length > 0) return;
    refuse('a start script that runs no program', "give the role the server's command as `start`");
  });
  return plan;
}
