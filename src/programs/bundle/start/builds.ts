/** Follows the commands that prepare a start: builds, copies of files, and tools that cannot run in a simulation. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { globSync } from '../../../platform/newer-node.ts';
import { isLeftOut, listDataFiles } from '../data-files.ts';
import { isFile, readJson } from '../image/project-files.ts';
import { findOutputFolder } from '../tsconfig.ts';
import { followNode } from './node.ts';
import { refuse, takeTrailing, takeValues, withoutOptions, type Follow, type Shell, type StartPlan } from './plan.ts';

const ignoredTscFlagPattern =
  /^-(?:[bw]|-(?:build|watch|pretty|force|verbose|incremental|skipLibCheck|sourceMap|preserveW\w+))$/u;

/** Notes that a build follows the actions so far. */
function noteBuild({ actions, commands }: StartPlan): void {
  for (const action of [...commands.flatMap((command) => command.actions), ...actions]) action.precedesBuild = true;
}

/** Follows `tsc`. */
export function followTsc({ plan, folder }: Shell, words: string[]): void {
  if (words.includes('--noEmit') || words.includes('--clean')) return;
  const named = takeValues(words, '-p --project');
  const unknown = words.find((word) => /^-|\.tsx?$/u.test(word) && !ignoredTscFlagPattern.test(word));
  if (unknown !== undefined) {
    refuse(`${unknown} after tsc`, "build the project, and give the role the server's command as `start`");
  }

  noteBuild(plan);
  const [first = '.', ...others] = [...named, ...withoutOptions(words)];
  plan.builds.push(
    ...[first, ...others].map((one) => resolve(folder, one, one.endsWith('.json') ? '' : 'tsconfig.json')),
  );
}

/** The files that a pattern matches, and those below a matched folder, each with that match. */
function listMatches({ plan }: Shell, cwd: string, pattern: string, exclude: string[] = []): [string, string][] {
  const matches = globSync(pattern, { cwd, exclude: ['**/node_modules', ...exclude] }).map((one) => resolve(cwd, one));
  // As under `files`, keys and hidden files are taken only by their own names.
  const taken = matches.filter((match) => match === resolve(cwd, pattern) || !isLeftOut(basename(match)));
  return taken
    .sort()
    .flatMap((match) => listDataFiles(plan.root, [match]).map((file): [string, string] => [file, match]));
}

function followRemoval({ plan, folder }: Shell, words: string[], name: string): void {
  if (words.some((word) => word.startsWith('!'))) {
    return void plan.skipped.push(`${name} with an exception: name only the files that it should remove`);
  }
  const sparesFolders = name === 'rm' && !words.some((word) => /^-[a-z]*r|^--recursive$/iu.test(word));
  for (const path of withoutOptions(words)) {
    plan.actions.push({ kind: 'remove', folder, path, ...(sparesFolders && { sparesFolders }) });
  }
}

function followMkdir({ plan, folder }: Shell, words: string[]): void {
  for (const path of withoutOptions(words)) {
    plan.folders.push(resolve(folder, path));
    plan.actions.push({ kind: 'makeFolder', folder, path });
  }
}

function followCopy(shell: Shell, words: string[], name: string): void {
  const { plan, folder } = shell;
  const [levels = '0'] = name === 'copyfiles' ? takeValues(words, '-u --up') : [];
  const exclude = takeValues(words, '-e --exclude');
  const patterns = withoutOptions(words);
  const written = patterns.pop() ?? '';
  const target = resolve(folder, written);
  const isMade = [...plan.folders, ...plan.builds.map(findOutputFolder)].includes(target);

  // A copy that spares existing files, as `cp -n` does, acts only once: when the image is made.
  const repeats = !words.some((word) => /^-[A-Za-z]*[nu]|^--(?:no-clobber|clobber=false|update|soft)/u.test(word));

  const findTarget = (pattern: string, file: string, match: string): string => {
    if (name === 'cpx') return join(target, relative(resolve(folder, dirname(pattern.replace(/[*{].*/u, '_'))), file));
    if (name === 'copyfiles') {
      const isFlat = words.includes('-f') || words.includes('--flat');
      return join(
        target,
        ...relative(folder, file)
          .split(sep)
          .slice(isFlat ? -1 : Number(levels)),
      );
    }
    // A folder of the same name is taken for the result of an earlier build.
    const isFolder =
      (written.endsWith('/') || (existsSync(target) && !isFile(target))) && basename(match) !== basename(target);
    const goesInside = name === 'cp' && !pattern.endsWith('/.') && (isMade || isFolder || pattern.includes('*'));
    return join(target, relative(goesInside ? dirname(match) : match, file));
  };
  for (const pattern of patterns) {
    const matches = listMatches(shell, folder, pattern, exclude);
    for (const [file, match] of matches) {
      const path = findTarget(pattern, file, match);
      plan.copies[path] = file;
      if (repeats) plan.actions.push({ kind: 'copy', folder, path, from: file });
    }
    // An earlier step, or an earlier start of the program, may make the source.
    const mayAppear = matches.length === 0 && name === 'cp' && repeats && !pattern.includes('*');
    if (mayAppear) plan.actions.push({ kind: 'copy', folder, path: written, from: pattern });
  }
}

interface NestAsset {
  readonly include: string;
  readonly exclude?: string;
  readonly outDir?: string;
}

interface NestConfig {
  readonly sourceRoot: string;
  readonly entryFile: string;
  readonly projects: Record<string, Partial<NestConfig>>;
  readonly compilerOptions: {
    readonly tsConfigPath?: string;
    readonly plugins?: (string | { name: string })[];
    readonly assets?: (string | NestAsset)[];
  };
}

function copyNestAsset(shell: Shell, sources: string, config: string, { include, exclude, outDir }: NestAsset): void {
  const { plan, folder } = shell;
  const target = resolve(folder, outDir ?? findOutputFolder(config) ?? 'dist');
  const excluded = new Set(exclude ? listMatches(shell, sources, exclude).map(([file]) => file) : []);
  for (const [file] of listMatches(shell, sources, include)) {
    // Nest drops as many folders as its sources lie deep, also for a file beside them.
    const name = file.split(sep).slice(sources.split(sep).length).join(sep) || basename(file);
    if (!excluded.has(file)) plan.copies[join(target, name)] = file;
  }
}

function followNest(shell: Shell, words: string[]): void {
  const { plan, folder } = shell;
  const args = takeTrailing(words);
  const settings = resolve(folder, takeValues(words, '-c --config')[0] ?? 'nest-cli.json');
  const [path] = takeValues(words, '-p --path');
  const [entry] = takeValues(words, '--entryFile');
  const envFiles = [...shell.envFiles, ...takeValues(words, '--env-file').toReversed()];
  takeValues(words, '-b --builder --webpackPath');
  if (takeValues(words, '-e --exec').length > 0) refuse('the option --exec of nest');
  const [command = '', application = ''] = withoutOptions(words);
  if (command !== 'start' && command !== 'build') refuse(`"nest ${command}"`);

  plan.inputs.push(settings);
  const whole = readJson<NestConfig>(settings);
  const { sourceRoot = 'src', entryFile = 'main', compilerOptions } = { ...whole, ...whole.projects?.[application] };
  const { tsConfigPath, plugins = [], assets = [] } = { ...whole.compilerOptions, ...compilerOptions };
  for (const name of plugins.map((plugin) => (typeof plugin === 'string' ? plugin : plugin.name))) {
    if (name.startsWith('@nestjs/swagger')) {
      plan.skipped.push(`the plugin ${name}: the OpenAPI document has fewer types`);
    } else {
      plan.problems.push(`the plugin ${name} of Nest: run "nest build", and give the role \`start: node dist/main\``);
    }
  }

  const usual = isFile(join(folder, 'tsconfig.build.json')) ? 'tsconfig.build.json' : 'tsconfig.json';
  const config = resolve(folder, path ?? tsConfigPath ?? usual);
  const sources = resolve(folder, sourceRoot);
  noteBuild(plan);
  plan.builds.push(config);
  for (const one of assets) copyNestAsset(shell, sources, config, typeof one === 'string' ? { include: one } : one);
  if (command === 'start') followNode({ ...shell, envFiles }, [join(sources, `${entry ?? entryFile}.ts`), ...args]);
}

function skipBuild({ plan }: Shell, _: string[], name: string): void {
  noteBuild(plan);
  plan.skipped.push(`${name}: if the program needs its output, build the project after each change`);
}

/** The `tsc` of a web page in a folder of its own only checks types. */
function skipFrontEnd(shell: Shell, words: string[], name: string): void {
  const { plan, folder } = shell;
  if (folder !== plan.root) plan.builds.push(...plan.builds.splice(0).filter((config) => dirname(config) !== folder));
  skipBuild(shell, words, name);
}

/** These tools need a native engine or a child process, but their migrations are plain SQL. */
function skipMigration(shell: Shell, words: string[], name: string): void {
  const command = [name, ...withoutOptions(words).slice(0, words[0] === 'db' ? 2 : 1)].join(' ');
  if (command.includes('generate')) return skipBuild(shell, words, command);
  if (command.endsWith('seed')) {
    refuse(`"${command}"`, "give the role a `start` with the seed's own command in its place");
  }
  const files = name === 'prisma' ? './prisma/migrations/*/migration.sql' : './drizzle/*.sql';
  const forPostgres = `give the role postgres the SQL, such as \`program: ${files}\``;
  shell.plan.skipped.push(`${command}: ${forPostgres}, or name a migrated SQLite file under \`files\``);
}

/** The commands that prepare a start. Each key lists names, separated by spaces. */
export const buildCommands: Readonly<Record<string, Follow>> = {
  tsc: followTsc,
  nest: followNest,
  'cp ncp cpx copyfiles': followCopy,
  'mkdir mkdirp': followMkdir,
  'rm rimraf del del-cli': followRemoval,
  'vite react-scripts ng vue-cli-service vue-tsc': skipFrontEnd,
  'webpack rollup parcel esbuild tsup tsdown swc babel ncc gulp tsoa tailwindcss postcss sass': skipBuild,
  'prisma drizzle-kit': skipMigration,
  'sleep wait-on wait-port wait-for wait-for-it wait-for-it.sh pg_isready docker docker-compose': ({ plan }, _, name) =>
    plan.skipped.push(`${name}: the nodes of the scenario start together`),
  // A build follows the `paths` of tsconfig.json by itself. Checks change no program.
  'tsc-alias echo true : chmod clear eslint tslint prettier biome standard husky': () => {},
};
