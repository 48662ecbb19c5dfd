/** Makes the image of a program: its project's modules, and what they may load of its packages. */
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { programLimits } from '../../limits.ts';
import type { Image, Start } from '../../program.ts';
import { listDataFiles, namesPackage } from '../data-files.ts';
import { isOfPackage } from '../stamps.ts';
import { listProjects, type PlannedCommand, type StartPlan } from '../start/plan.ts';
import { findOutputFolder } from '../tsconfig.ts';
import { Collector, listPackageFiles } from './collect.ts';
import { buildProject, Compiler, needsModuleFormat, type Output } from './compile.ts';
import { listFileActions, type FirstDisk } from './file-actions.ts';
import { packageOfName, withoutComments } from './names.ts';
import {
  findAbove,
  isFile,
  isModuleName,
  listOwnModules,
  needsCompiler,
  ProgramRefused,
  readManifest,
} from './project-files.ts';

const tooLargeNote =
  `the project has over ${groupDigits(programLimits.ownModulesMax)} modules, or too many folders: ` +
  'name the folders that the program lists, or loads by computed paths, under `files`';

/** Large tools that projects list under `dependencies`. They are taken only if a module names them. */
const unloaded = new Set(['orrery', 'pm2', 'nodemon', 'prisma', 'drizzle-kit', 'tsx', '@nestjs/cli']);

function findMain(root: string, main: string, outputs: ReadonlyMap<string, Output>): string {
  for (const ending of ['', '.js', '.ts', `${sep}index.js`, `${sep}index.ts`]) {
    const path = main + ending;
    if (outputs.has(path)) return path;
    if (isFile(path)) return realpathSync(path);
  }
  const name = relative(root, main);
  throw new ProgramRefused(
    `starts ${name}, which does not exist: build the project, or give the role another \`start\``,
  );
}

/** The format for the TypeScript among these files, if package.json has no `type`. */
function chooseFormat(paths: readonly string[]): 'cjs' | 'esm' {
  const typed = paths.filter((path) => /\.tsx?$/u.test(path) && isFile(path));
  return typed.some((path) => needsModuleFormat(withoutComments(readFileSync(path, 'utf8')))) ? 'esm' : 'cjs';
}

/** The modules in the top folder of the first file, such as `src`. Scripts and settings of tools lie outside of it. */
function listNeighbours(root: string, first: string, modules: readonly string[]): string[] {
  const [top = ''] = relative(root, dirname(first)).split(sep);
  const isInPackage = isOfPackage(first);
  return [first, ...modules.filter((path) => isInPackage || path.startsWith(join(root, top, sep)))];
}

/** Takes a file or folder below node_modules that `files` names. */
async function collectNamedPackage(collector: Collector, root: string, written: string): Promise<void> {
  const path = findAbove(root, written);
  if (path === undefined) throw new ProgramRefused(`cannot be given its \`files\`: "${written}" is not installed`);

  const name = packageOfName(written.replace(/^.*?node_modules\//u, ''));
  await collector.collectNames(name === undefined ? [] : [name]);
  await collector.collect(isFile(path) ? [realpathSync(path)] : listPackageFiles(realpathSync(path)));
}

/** Leaves out what the builds replace: the output of earlier ones, and TypeScript unless a command runs that. */
function withoutReplaced(modules: readonly string[], builds: readonly string[], runsSources: boolean): string[] {
  const folders = builds.flatMap((config) => findOutputFolder(config) ?? []);
  const keepsSources = runsSources || builds.length === 0;
  return modules.filter((path) =>
    needsCompiler(path) ? keepsSources : !folders.some((folder) => path.startsWith(folder + sep)),
  );
}

function describeStart(command: PlannedCommand, disk: FirstDisk): Start {
  const { args, env, requires, imports, envFiles, expandedFiles, folder } = command;
  const { contents } = disk;
  const { root } = disk.plan;
  const locate = (path: string): string =>
    isAbsolute(path) && path.startsWith(root + sep) ? contents.locate(path) : path;
  const actions = listFileActions(command.actions, disk);
  return {
    args,
    env,
    requires,
    imports,
    envFiles: envFiles.map(locate),
    ...(folder !== root && { folder: contents.locate(folder) }),
    ...(expandedFiles.length > 0 && { expandedFiles: expandedFiles.map(locate) }),
    ...(actions.length > 0 && { actions }),
  };
}

function refuseProblems({ problems }: StartPlan): void {
  const lines = [...new Set(problems)].map((problem) => `cannot be started, because Orrery does not follow ${problem}`);
  if (lines.length > 0) throw new ProgramRefused(lines.join('\n'));
}

/**
 * The image for a plan. `inputs` has the files that it is known to load, and gets all that the image depends on. Throws
 * `ProgramRefused`, or the bundler's error.
 */
export async function makeImage(plan: StartPlan, dataFiles: readonly string[], inputs: Set<string>): Promise<Image> {
  const { root, commands } = plan;
  const known = [...inputs].filter((path) => isFile(path) && !isOfPackage(path)).map((path) => realpathSync(path));
  const projects = listProjects(plan);
  const listed = projects.map(listOwnModules);
  const isTooLarge = listed.includes(undefined);
  const modules = listed.flatMap((paths) => paths ?? []);
  // `--watch` needs these even if the build fails.
  for (const path of [...modules, ...plan.inputs].filter(isFile)) inputs.add(path);
  refuseProblems(plan);

  const notes = isTooLarge ? [tooLargeNote] : [];
  const builds = [...new Set(plan.builds)].map((config) => [config, buildProject(config, inputs, notes)] as const);
  const outputs = new Map(builds.flatMap(([, built]) => [...built]));
  for (const [path, source] of Object.entries(plan.copies)) {
    outputs.set(path, { source, code: '', mappings: '', isCopy: true });
  }

  const firsts = commands.map(({ main }) => findMain(root, main, outputs));
  const first = firsts.findLast(needsCompiler) ?? firsts.at(-1)!;
  const compiler = new Compiler(inputs, chooseFormat(known.length > 0 ? known : listNeighbours(root, first, modules)));
  compiler.usesBabel = commands.some(({ compilers }) => compilers.some((name) => /babel|sucrase|^esm$/u.test(name)));
  for (const [config, built] of builds) compiler.reuse(config, built);
  const collector = new Collector({ root, projects, outputs, compiler, inputs });
  const { contents } = collector;
  const mains = [...firsts.slice(0, -1), collector.findBuilt(firsts.at(-1)!)];

  await collector.collect([...mains, ...known.sort(), ...[resolve(root, 'package.json')].filter(isFile)]);
  for (const { requires, imports, folder } of commands) await collector.collectNames([...requires, ...imports], folder);
  for (const written of dataFiles.filter(namesPackage)) await collectNamedPackage(collector, root, written);

  collector.isOptional = true;
  const named = listDataFiles(root, dataFiles).filter(isModuleName);
  // A tool of migrations may find its TypeScript by itself.
  const runsSources = mains.some(needsCompiler) || mains.slice(0, -1).some(isOfPackage);
  await collector.collect([...outputs.keys(), ...withoutReplaced(modules, plan.builds, runsSources), ...named]);
  const projectsWithAllDependencies = isTooLarge ? [] : projects;
  for (const project of projectsWithAllDependencies) {
    const names = Object.keys(readManifest(project).dependencies ?? {});
    await collector.collectNames(
      names.filter((name) => !collector.namedPackages.has(name) && !unloaded.has(name)),
      project,
    );
  }
  for (const folder of [...plan.folders, ...commands.map((command) => command.folder)]) contents.addFolder(folder);

  const disk = { plan, contents, dataFiles: listDataFiles(root, dataFiles) };
  const steps = commands.slice(0, -1).map((command, index) => ({
    main: contents.locate(mains[index]!),
    ...describeStart(command, disk),
    ...(command.mayFail && { mayFail: command.mayFail }),
  }));
  return {
    main: contents.locate(mains.at(-1)!),
    code: '',
    map: '',
    start: describeStart(commands.at(-1)!, disk),
    ...(steps.length > 0 && { steps }),
    notes,
    ...(plan.skipped.length > 0 && { skipped: [...new Set(plan.skipped)] }),
    ...contents.finish(),
  };
}
