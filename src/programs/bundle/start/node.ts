/** Follows the commands that start a process: Node, the runners of TypeScript, and the commands of packages. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { findAbove, findCommandIn, isFile, listPackages, readManifest } from '../image/project-files.ts';
import { refuse, takeLeading, takeValues, type PlannedCommand, type Shell } from './plan.ts';

/** The file behind a command in node_modules/.bin. That holds scripts of the shell under pnpm and on Windows. */
export function findCommand(folder: string, name: string): string | undefined {
  const link = findAbove(folder, join('node_modules', '.bin', name));
  if (link === undefined || !isFile(link)) return undefined;
  if (basename(dirname(realpathSync(link))) !== '.bin') return realpathSync(link);

  const packages = dirname(dirname(link));
  return listPackages(packages)
    .map((one) => findCommandIn(join(packages, one), name))
    .find(Boolean);
}

/** Options of Node and of the runners that change nothing in a simulated program: with a value, and without. */
const ignoredOptions =
  '-P --project --tsconfig --watch-path --ignore-watch --ignore --include --exclude --extensions -x';
const ignoredFlags = String.raw`enable-source-maps watch.* inspect.* max.(old|semi).space.size trace-.*
  (no|disable)-warnings?
  no-deprecation experimental-(\w+-types|sqlite|modules|json-modules|fetch) .*specifier-resolution dns-result-order
  unhandled-rejections=(strict|throw) harmony -T transpile-?[oO]nly files esm swc pretty log-error respawn exit-child
  poll rs cls clear(-screen)? (no-)?notify no-deps no-cache quiet debug`;
const ignoredFlagPattern = new RegExp(`^(--)?(${ignoredFlags.replaceAll(/\s+/gu, '|')})(=|$)`, 'u');
const loaderOptions = '--loader --experimental-loader';
const envFileOptions = '--env-file --env-file-if-exists';

/** The options of Node and of the runners that have a value. */
export const valuedOptions = `-r --require --import ${envFileOptions} ${loaderOptions} ${ignoredOptions}`;

/** Preloaded compilers, whose work is done when the image is made. */
const compilerPattern =
  /^(?:tsx|ts-node|tsconfig-paths|@swc-node|@?(?:swc|babel|sucrase|esbuild)[/-]register|esm|source-map-support)(?:\/|$)/u;

function applyOptions({ plan, envFiles }: Shell, command: PlannedCommand, options: string[]): void {
  const takeModules = (names: string): string[] => {
    const modules = takeValues(options, names);
    command.compilers.push(...modules.filter((name) => compilerPattern.test(name)));
    return modules.filter((name) => !compilerPattern.test(name));
  };
  command.requires.push(...takeModules('-r --require'));
  command.imports.push(...takeModules('--import'));
  // The files of a loader such as dotenv prevail. Of Node's own, the last one does.
  command.envFiles.splice(envFiles.length, 0, ...takeValues(options, envFileOptions).toReversed());
  if (takeModules(loaderOptions).length > 0) options.push('--loader');

  takeValues(options, ignoredOptions);
  for (const option of options.filter((one) => /^-.*\w/u.test(one) && !ignoredFlagPattern.test(one))) {
    plan.problems.push(`the option ${option.split('=')[0]} of Node: give the role a \`start\` without it`);
  }
}

/** Follows `node`, or a runner such as `tsx`. */
export function followNode(shell: Shell, words: string[], name = 'node'): void {
  const { plan, folder, env, expandedFiles } = shell;
  if (plan.commands.some(({ isInBackground }) => isInBackground)) {
    refuse('two programs at once', 'give each a role of its own, with its command as `start`');
  }
  const lists = { args: [], requires: [], imports: [], envFiles: [...shell.envFiles], expandedFiles };
  const compilers = /^(?:node|node-dev|ts-node)$/u.test(name) ? [] : [name];
  const actions = plan.actions.splice(0);
  const command: PlannedCommand = { main: '', folder, env: { ...env }, compilers, actions, ...lists };
  applyOptions(shell, command, env['NODE_OPTIONS']?.match(/\S+/gu) ?? []);
  applyOptions(shell, command, takeLeading(words, valuedOptions));
  if (name === 'tsx' && words[0] === 'watch') {
    words.shift();
    applyOptions(shell, command, takeLeading(words, valuedOptions));
  }

  const path = resolve(folder, words.shift() ?? '.');
  if (path.includes('\0')) refuse('a variable in the name of the first file');
  command.main = path === folder ? resolve(path, readManifest(path).main ?? 'index.js') : path;
  command.args.push(...words);
  plan.commands.push(command);
}

/** Follows the command of an installed package. */
export function followInstalled(shell: Shell, words: string[], name: string): void {
  // These variants only register ts-node.
  const plain = name.replace(/^typeorm-ts-node-\w+$/u, 'typeorm');
  const file = name.includes('/') ? resolve(shell.folder, name) : findCommand(shell.folder, plain);
  if (file === undefined) {
    refuse(`"${name}", which no installed package offers`, 'run "npm install", or give the role a `start` without it');
  }
  // No module names these settings.
  const settings = join(shell.folder, '.sequelizerc');
  if (name.startsWith('sequelize') && isFile(settings)) shell.plan.copies[settings] = settings;
  followNode(shell, [file, ...words], plain === name ? 'node' : name);
}
