/** Makes one script of a program and its packages, or else an image. */
import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { build, transform, type BuildFailure, type BuildOptions, type Message, type Metafile } from 'esbuild';
import { programFolder, type Bundle } from '../program.ts';
import { makeImage } from './image/make.ts';
import { needsImage } from './image/need.ts';
import { ProgramRefused } from './image/project-files.ts';
import { namesFile } from './image/start.ts';
import { placeless } from './placeless.ts';
import { asInNode, leavingOut } from './plugins.ts';
import { isModule, type Project } from './prelude.ts';
import { nameIn, projectRootOf, simulatedPath, withoutOutside } from './project.ts';
import { isOfPackage } from './stamps.ts';
import { definitions, supportCode, withImportErrors } from './support.ts';

const asNodeWould: BuildOptions = {
  bundle: true,
  platform: 'node',
  target: 'node24',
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

async function bundled({ root, main, isCommonJs, format, absent }: Attempt, inputs: Set<string>): Promise<Bundle> {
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
  return {
    main: simulatedPath(root, main),
    ...placeless(withImportErrors(textOf('bundle.js')), textOf('bundle.js.map')),
    ...(isCommonJs && { isCommonJs }),
    ...(folders.size > 0 && { files }),
  };
}

const absentIn = ({ text }: Message): string | undefined => /^Could not resolve "(.*)"$/u.exec(text)?.[1];

/** Another attempt that may get over these errors. */
function mended(attempt: Attempt, errors: readonly Message[]): Attempt | undefined {
  const absent = new Set([...attempt.absent, ...errors.flatMap((error) => absentIn(error) ?? [])]);
  const hasAwait = errors.some(({ text }) => text.startsWith('Top-level await is currently not supported'));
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
  const [root, main] = [projectRootOf(file), realpathSync(file)];
  const isCommonJs = !(await isModule(main));
  let attempt: Attempt = { root, main, isCommonJs, format: isCommonJs ? 'cjs' : 'esm', absent: new Set() };
  for (;;) {
    try {
      return await bundled(attempt, inputs);
    } catch (error) {
      const { errors = [] } = error as Partial<BuildFailure>;
      const next = mended(attempt, errors);
      if (next === undefined) throw error;
      attempt = next;
    }
  }
}

/** The bundle of what `program` names, or what is wrong with it, as the end of a sentence. It fills `inputs`. */
export async function makeBundle(
  program: string,
  dataFiles: readonly string[],
  inputs: Set<string>,
): Promise<Bundle | string> {
  // The bundler's process starts in the working directory of its import, which may be gone by a later program.
  await transform('');
  try {
    const script = namesFile(program) ? await makeScript(program, inputs) : undefined;
    if (script !== undefined && !needsImage(script, inputs)) return script;
    return await makeImage(program, dataFiles, inputs);
  } catch (error) {
    if (error instanceof ProgramRefused) return error.message;
    const [first] = (error as Partial<BuildFailure>).errors ?? [];
    if (first === undefined) throw error;
    return `cannot be bundled: ${wordsOf(first)}`;
  }
}
