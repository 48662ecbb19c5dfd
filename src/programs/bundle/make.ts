/** Makes one script of a program and its packages, or else an image. */
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { build, transform, version, type BuildFailure, type BuildOptions, type Message, type Metafile } from 'esbuild';
import { isImage, programFolder, type Bundle, type Image } from '../program.ts';
import { hasMetadataCompiler, hasTopLevelAwait, isAwaitFailure, needsMetadata } from './image/compile.ts';
import { readOutline } from './image/imports.ts';
import { makeLenient } from './image/lenient.ts';
import { makeImage } from './image/make.ts';
import { withoutComments } from './image/names.ts';
import { needsImage } from './image/need.ts';
import { isFile, needsCompiler, ProgramRefused } from './image/project-files.ts';
import { placeless } from './placeless.ts';
import { asInNode, leavingOut } from './plugins.ts';
import { isModule, type Project } from './prelude.ts';
import { nameIn, projectRootOf, simulatedPath, withoutOutside } from './project.ts';
import { isOfPackage } from './stamps.ts';
import { findImageRoot, namesFile, planStart } from './start/scripts.ts';
import { definitions, supportCode, withGlobEndings, withImportErrors } from './support.ts';

const asNodeWould: BuildOptions = {
  bundle: true,
  platform: 'node',
  target: 'node26',
  mainFields: ['main'],
  conditions: ['module-sync', 'node-addons'],
  // What is not in the bundle is then asked of `require`.
  supported: { 'dynamic-import': false },
  keepNames: true,
  ignoreAnnotations: true,
  define: definitions,
};

interface Attempt extends Project {
  readonly isCommonJs: boolean;
  /** Only ES modules have a top-level `await`, and only CommonJS has `with` and other sloppy syntax. */
  readonly format: 'cjs' | 'esm';
  readonly absent: ReadonlySet<string>;
}

/**
 * What the project's files import in vain, or by a pattern. A file may appear there in a folder that no stamp follows,
 * and a bundle with an input that does not exist is not kept.
 */
function openPathsIn({ inputs }: Metafile, root: string): string[] {
  return Object.entries(inputs).flatMap(([name, { imports }]) => {
    const file = resolve(root, name);
    const open = isOfPackage(file) ? [] : imports.filter(({ external, path }) => external && path.startsWith('.'));
    return open.map(({ path }) => resolve(dirname(file), path));
  });
}

/** A script without its first line and its support. */
const bodyOf = (code: string): string => code.slice(code.indexOf('\n'), code.lastIndexOf(`})(${supportCode})`));

/** Node evaluates ES modules at once unless one has a top-level `await`, so only then is the script's function async. */
async function withoutNeedlessAsync(code: string): Promise<string> {
  return (await hasTopLevelAwait(bodyOf(code))) ? code : code.replace('async function', 'function');
}

async function tryBundle({ root, main, isCommonJs, format, absent }: Attempt, inputs: Set<string>): Promise<Bundle> {
  const entry = JSON.stringify(`./${nameIn(root, main)}`);
  // A first file that asks about itself replaces this `require.main` by its own module.
  const asMain = `__orrery.file(${JSON.stringify(simulatedPath(root, main))}, { isMain: true }, { exports: {} });`;
  const head = isCommonJs ? 'function (require) {' : "async function (require) { 'use strict';";
  const folders = new Set<string>();
  const { outputFiles, metafile } = await build({
    ...asNodeWould,
    // The exports of the first file have no place in a script.
    stdin: { contents: isCommonJs ? `${asMain} require(${entry});` : `import ${entry};`, resolveDir: root },
    absWorkingDir: root,
    outfile: 'bundle.js',
    write: false,
    metafile: true,
    format,
    sourcemap: 'external',
    sourcesContent: false,
    // The support lies outside of the function, where a program's own `URL` or `Map` does not hide the global one.
    banner: { js: `((__orrery_support) => ${head} const __orrery = __orrery_support(require);` },
    footer: { js: `})(${supportCode})` },
    plugins: [asInNode({ root, main }, inputs, folders), leavingOut(absent)],
    logLevel: 'silent',
  });
  for (const path of openPathsIn(metafile, root)) inputs.add(path);
  const textOf = (name: string): string => outputFiles.find(({ path }) => path.endsWith(name))!.text;
  folders.delete(programFolder);
  const files = Object.fromEntries([...folders].sort().map((folder) => [`${folder}/`, '']));
  const code = isCommonJs ? textOf('bundle.js') : await withoutNeedlessAsync(textOf('bundle.js'));
  return {
    main: simulatedPath(root, main),
    ...placeless(withGlobEndings(withImportErrors(code)), textOf('bundle.js.map')),
    ...(isCommonJs && { isCommonJs }),
    ...(folders.size > 0 && { files }),
  };
}

const absentIn = ({ text }: Message): string | undefined => /^Could not resolve "(.*)"$/u.exec(text)?.[1];

/** Another attempt that may get over these errors. */
function mendAttempt(attempt: Attempt, errors: readonly Message[]): Attempt | undefined {
  const absent = new Set([...attempt.absent, ...errors.flatMap((error) => absentIn(error) ?? [])]);
  const hasAwait = isAwaitFailure({ errors });
  return absent.size > attempt.absent.size || hasAwait
    ? { ...attempt, absent, ...(hasAwait && { format: 'esm' }) }
    : undefined;
}

function wordsOf(error: Message): string {
  const { text, location } = error;
  const place = location === null ? '' : ` (${withoutOutside(location.file)}:${location.line})`;
  const absent = absentIn(error);
  if (absent === undefined) return text + place;
  return `${text}${place}: ${absent.startsWith('.') ? 'correct the path' : 'run "npm install", or correct the name'}`;
}

async function makeScript(file: string, inputs: Set<string>): Promise<Bundle> {
  const root = projectRootOf(file);
  const main = realpathSync(file);
  const isCommonJs = !(await isModule(main));
  let attempt: Attempt = { root, main, isCommonJs, format: isCommonJs ? 'cjs' : 'esm', absent: new Set() };
  for (;;) {
    try {
      return await tryBundle(attempt, inputs);
    } catch (error) {
      const { errors = [] } = error as Partial<BuildFailure>;
      const next = mendAttempt(attempt, errors);
      if (next === undefined) throw error;
      attempt = next;
    }
  }
}

/** Only a project or command that plain Node starts is held to all of Node's rules for imports. */
async function makeFittingImage(
  program: string,
  dataFiles: readonly string[],
  inputs: Set<string>,
  start?: string,
): Promise<Image> {
  const plan = planStart(program, start);
  const image = await makeImage(plan, dataFiles, inputs);
  const isTyped = [image, ...(image.steps ?? [])].some(({ main }) => needsCompiler(main));
  const isLenient = namesFile(program) || isTyped || plan.commands.some(({ compilers }) => compilers.length > 0);
  return isLenient ? makeLenient(image, plan.root, inputs) : image;
}

/** The bundler's errors for modules that Node can run, but that cannot share one script. */
const mixedModulesPattern = /with the "esm" output format|require call is not allowed|^No matching export in ".*json"/u;

/** Whether the first file has become CommonJS, although a module that it imports has a top-level `await`. */
async function cannotAwait({ compiled, main }: Image, { code, isCommonJs }: Bundle): Promise<boolean> {
  const first = compiled[main];
  if (isCommonJs || first === undefined || readOutline(first).isModule || (await hasTopLevelAwait(first))) return false;
  return hasTopLevelAwait(bodyOf(code));
}

async function bundleFile(
  file: string,
  dataFiles: readonly string[],
  inputs: Set<string>,
  warnings: string[],
): Promise<Bundle> {
  let script: Bundle;
  try {
    script = await makeScript(file, inputs);
  } catch (error) {
    if (!(error as Partial<BuildFailure>).errors?.every(({ text }) => mixedModulesPattern.test(text))) throw error;
    return makeFittingImage(file, dataFiles, inputs);
  }
  if (!needsImage(script, inputs)) return script;

  let obstacle = 'imports a top-level `await` into CommonJS: write "type": "module" into its package.json';
  const imageInputs = new Set(inputs);
  try {
    const image = await makeFittingImage(file, dataFiles, imageInputs);
    if (!(await cannotAwait(image, script))) {
      for (const path of imageInputs) inputs.add(path);
      return image;
    }
  } catch (error) {
    if (!(error instanceof ProgramRefused)) throw error;
    obstacle = error.message;
  }
  const losses = 'computed imports, patches of `require` and decorator metadata';
  warnings.push(`runs as one script, without ${losses}, because its image ${obstacle}`);
  return script;
}

/** The warning for decorators that the bundler has compiled, although their project asks for metadata. */
function listMetadataWarnings(bundle: Bundle, root: string, inputs: ReadonlySet<string>): string[] {
  const lacking = [...inputs].sort().find((path) => {
    if (isOfPackage(path) || !needsCompiler(path) || !isFile(path)) return false;
    if (!needsMetadata(path, withoutComments(readFileSync(path, 'utf8')))) return false;
    if (!isImage(bundle)) return !hasMetadataCompiler(path) && bundle.code.includes('__decorate');
    return bundle.compiled[simulatedPath(root, path)]?.includes('__decorateClass');
  });
  if (lacking === undefined) return [];

  const advice = hasMetadataCompiler(lacking)
    ? 'add the file to `include` of its tsconfig.json'
    : 'run "npm install --save-dev typescript", or install @swc/core';
  const loss = 'so injection and validation by types do not work';
  return [`runs without emitDecoratorMetadata in ${nameIn(root, lacking)}, ${loss}: ${advice}`];
}

/** Starts esbuild's process. If its binary is missing or does not run here, gives the end of a sentence about that. */
async function startBundler(): Promise<string | undefined> {
  try {
    await transform('');
    return undefined;
  } catch (error) {
    const [reason] = String((error as Error).message)
      .trim()
      .split(/\.?(?:\n|$)/u);
    return (
      `cannot be bundled, because esbuild does not start on ${process.platform}-${process.arch} (${reason}): ` +
      `run "npm install --include=optional", or name a binary of esbuild ${version} in ESBUILD_BINARY_PATH`
    );
  }
}

/**
 * The bundle of what `program` names, or what is wrong with it. That, and each of the `warnings` that it adds, is the
 * end of a sentence. It fills `inputs`.
 */
export async function makeBundle(
  program: string,
  dataFiles: readonly string[],
  inputs: Set<string>,
  warnings: string[] = [],
  start?: string,
): Promise<Bundle | string> {
  // The bundler's process starts in the working directory of its import, which may be gone by a later program.
  const startFailure = await startBundler();
  if (startFailure !== undefined) return startFailure;
  try {
    const bundle = namesFile(program)
      ? await bundleFile(program, dataFiles, inputs, warnings)
      : await makeFittingImage(program, dataFiles, inputs, start);
    warnings.push(...listMetadataWarnings(bundle, findImageRoot(program), inputs));
    return bundle;
  } catch (error) {
    if (error instanceof ProgramRefused) return error.message;
    const [first] = (error as Partial<BuildFailure>).errors ?? [];
    if (first === undefined) throw error;
    return `cannot be bundled: ${wordsOf(first)}`;
  }
}
