/** Makes the image of a program: its project's modules, and what they may load of its packages. */
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { grouped } from '../../../kernel/plain-words.ts';
import { programLimits } from '../../limits.ts';
import type { Image } from '../../program.ts';
import { listDataFiles, namesPackage } from '../data-files.ts';
import { isOfPackage } from '../stamps.ts';
import { findOutputFolder } from '../tsconfig.ts';
import { Collector, listPackageFiles } from './collect.ts';
import { buildProject, Compiler, needsModuleFormat, type Output } from './compile.ts';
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
import { planStart, type StartPlan } from './start.ts';

const tooLargeNote =
  `the project has over ${grouped(programLimits.ownModulesMax)} modules, or too many folders: ` +
  'name the folders that the program lists, or loads by computed paths, under `files`';

function findMain({ root, main }: StartPlan, outputs: ReadonlyMap<string, Output>): string {
  for (const ending of ['', '.js', '.ts', `${sep}index.js`, `${sep}index.ts`]) {
    const path = main! + ending;
    if (outputs.has(path)) return path;
    if (isFile(path)) return realpathSync(path);
  }
  const name = relative(root, main!);
  throw new ProgramRefused(`starts ${name}, which does not exist: build the project, or name a file as \`program\``);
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

/** Leaves out what a build replaces: TypeScript, and the output of earlier builds. */
function withoutReplaced(modules: readonly string[], { build }: StartPlan, main: string): readonly string[] {
  if (build === undefined || needsCompiler(main)) return modules;
  const folder = findOutputFolder(build);
  return modules.filter((path) => !needsCompiler(path) && (folder === undefined || !path.startsWith(folder + sep)));
}

/**
 * The image of what `program` names. `inputs` has the files that it is known to load, and gets all that the image
 * depends on. Throws `ProgramRefused`, or the bundler's error.
 */
export async function makeImage(program: string, dataFiles: readonly string[], inputs: Set<string>): Promise<Image> {
  const plan = planStart(program);
  const { root, build, args, env, requires, imports, envFiles } = plan;
  const known = [...inputs].filter((path) => isFile(path) && !isOfPackage(path)).map((path) => realpathSync(path));
  const modules = listOwnModules(root);
  // `--watch` needs these even if the build fails.
  for (const path of [...(modules ?? []), join(root, 'nest-cli.json')].filter(isFile)) inputs.add(path);

  const notes = modules === undefined ? [tooLargeNote] : [];
  const outputs = build === undefined ? new Map<string, Output>() : buildProject(build, inputs, notes);
  const first = findMain(plan, outputs);
  const format = chooseFormat(known.length > 0 ? known : listNeighbours(root, first, modules ?? []));
  const compiler = new Compiler(inputs, format);
  const collector = new Collector({ root, outputs, compiler, inputs });
  const main = collector.findBuilt(first);

  await collector.collect([main, ...known.sort(), ...[resolve(root, 'package.json')].filter(isFile)]);
  await collector.collectNames([...requires, ...imports]);
  for (const written of dataFiles.filter(namesPackage)) await collectNamedPackage(collector, root, written);

  collector.isOptional = true;
  const named = listDataFiles(root, dataFiles).filter(isModuleName);
  await collector.collect([...outputs.keys(), ...withoutReplaced(modules ?? [], plan, main), ...named]);
  const dependencies = modules === undefined ? [] : Object.keys(readManifest(root).dependencies ?? {});
  await collector.collectNames(dependencies.filter((name) => !collector.namedPackages.has(name) && name !== 'orrery'));

  return {
    main: collector.contents.locate(main),
    code: '',
    map: '',
    start: { args, env, requires, imports, envFiles },
    notes,
    ...collector.contents.finish(),
  };
}
