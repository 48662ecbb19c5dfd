/** Compiles the TypeScript of an image. Builds and decorator metadata are the work of the project's own compiler. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { programLimits } from '../../limits.ts';
import { findOption, findOutputFolder, readConfig, withExtended, withReferenced } from '../tsconfig.ts';
import {
  findAbove,
  findCommandIn,
  findPackage,
  isFile,
  needsCompiler,
  ProgramRefused,
  readManifest,
} from './project-files.ts';

/** JavaScript that was made of the file `source`. */
export interface Output {
  readonly source: string;
  readonly code: string;
  /** The field `mappings` of its source map. */
  readonly mappings: string;
}

/** The tsconfig.json that asks for the decorator metadata of a file, if one does. */
function findMetadataConfig(path: string): string | undefined {
  const nearest = findAbove(dirname(path), 'tsconfig.json');
  const configs = nearest === undefined ? [] : withReferenced(nearest);
  return configs.find((config) => findOption(config, 'emitDecoratorMetadata')?.value === true);
}

/** Whether a .swcrc asks for the decorator metadata of a file. It holds one configuration, or a list of them. */
function hasSwcMetadata(path: string): boolean {
  type SwcConfig = { jsc: { transform?: { decoratorMetadata?: boolean } } };
  const file = findAbove(dirname(path), '.swcrc');
  const configs = file === undefined ? [] : [readConfig<SwcConfig>(file)].flat();
  return configs.some(({ jsc }) => jsc?.transform?.decoratorMetadata === true);
}

/** Whether TypeScript has `import.meta` or a top-level `await`, which CommonJS lacks. `text` has no lines of comment. */
export const needsModuleFormat = (text: string): boolean =>
  /\bimport\.meta\b|^(?!\s)(?:(?!\basync\b).)*\bawait\b/mu.test(text);

/** Whether a file has decorators, and its project wants their metadata. `text` has no lines of comment. */
export function needsMetadata(path: string, text: string): boolean {
  if (!needsCompiler(path) || !/(?:^|[\s({},;])@[\p{L}_$(]/u.test(text)) return false;
  return findMetadataConfig(path) !== undefined || hasSwcMetadata(path);
}

function makeOutput(source: string, code: string, map: string): Output {
  const { mappings } = JSON.parse(map) as { mappings: string };
  return { source, code: code.replace(/^\/\/# sourceMappingURL=.*\s*$/mu, ''), mappings };
}

/** Runs `tsc` so that it writes only into `folder`, and gives what it has printed. Types are not checked. */
function runCompiler(compiler: string, config: string, folder: string, ...further: string[]): string {
  const [major = 0, minor = 0] = (readManifest(compiler).version ?? '').split('.').map(Number);
  const switchedOff = 'noEmit noEmitOnError emitDeclarationOnly inlineSourceMap declaration declarationMap composite';
  const words = [
    ['--project', config, '--outDir', folder, '--sourceMap', '--pretty', 'false', '--incremental', 'false'],
    switchedOff.split(' ').flatMap((name) => [`--${name}`, 'false']),
    ['tsBuildInfoFile', 'declarationDir', 'sourceRoot', 'mapRoot', 'outFile'].flatMap((name) =>
      findOption(config, name) === undefined ? [] : [`--${name}`, 'null'],
    ),
    major > 5 || (major === 5 && minor >= 6) ? ['--noCheck'] : [],
    further,
  ].flat();

  const options = { cwd: dirname(config), encoding: 'utf8', timeout: programLimits.compileMsMax } as const;
  const { stdout, stderr, error } = spawnSync(process.execPath, [findCommandIn(compiler, 'tsc')!, ...words], options);
  if (error !== undefined) throw new ProgramRefused(`cannot be compiled: tsc did not finish (${error.message})`);
  return stdout + stderr;
}

function readOutput(path: string): Output {
  if (path.endsWith('.json')) return { source: '', code: readFileSync(path, 'utf8'), mappings: '' };
  const map = readFileSync(`${path}.map`, 'utf8');
  const [source] = (JSON.parse(map) as { sources: [string] }).sources;
  return makeOutput(resolve(dirname(path), source), readFileSync(path, 'utf8'), map);
}

/** The errors of TypeScript's parser, and those of a tsconfig.json that it cannot read. `tsc` writes despite them. */
const fatalErrorPattern = /^.*error TS(?:1[01]\d\d|1327|5083|6053):.*/mu;

/** TypeScript 6 demands the `rootDir` that earlier versions inferred. The starter project of Fastify lacks it. */
const missingRootPattern = /error TS5011: .* is '(.+?)'\./u;

/**
 * What the project's `tsc` would write, by path. The project is not changed. Its files are added to `inputs`, and
 * `notes` gets what its user should know.
 */
export function buildProject(config: string, inputs: Set<string>, notes: string[] = []): Map<string, Output> {
  const compiler = findPackage(dirname(config), 'typescript');
  if (compiler === undefined) throw new ProgramRefused('is built by tsc, which is not installed: run "npm install"');
  for (const path of [...withExtended(config), join(compiler, 'package.json')]) inputs.add(path);

  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'orrery-tsc-')));
  try {
    const printed = runCompiler(compiler, config, folder);
    const [, rootDir] = missingRootPattern.exec(printed) ?? [];
    if (rootDir !== undefined) {
      notes.push(`tsc fails until ${basename(config)} has "rootDir": "${rootDir}", which this run assumes`);
      for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true });
      runCompiler(compiler, config, folder, '--rootDir', rootDir);
    }

    const written = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const names = written.filter((name) => /\.(?:[cm]?js|json)$/u.test(name) && isFile(join(folder, name))).sort();
    const mistake = names.length === 0 ? printed.trim().split('\n')[0] : fatalErrorPattern.exec(printed)?.[0];
    if (mistake !== undefined) throw new ProgramRefused(`cannot be compiled: ${mistake || 'tsc has written nothing'}`);

    const outputFolder = findOutputFolder(config);
    const outputs = new Map<string, Output>();
    for (const name of names) {
      const output = readOutput(join(folder, name));
      if (outputFolder !== undefined) outputs.set(join(outputFolder, name), output);
      else if (output.source !== '') outputs.set(output.source.replace(/tsx?$/u, 'js'), output);
    }
    return outputs;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

type Format = 'cjs' | 'esm';

function compileWithSwc(path: string, format: Format): Output {
  type Swc = { transformFileSync(path: string, options: object): { code: string; map: string } };
  const config = findMetadataConfig(path);
  const option = (name: string): unknown => config && findOption(config, name)?.value;
  const isModern = /^es(?:next|202[2-9]|20[3-9]\d)$/iu.test(String(option('target')));
  const useDefineForClassFields = option('useDefineForClassFields') ?? isModern;
  const jsc = {
    target: 'es2022',
    keepClassNames: true,
    parser: { syntax: 'typescript', decorators: true, tsx: path.endsWith('x') },
    transform: { legacyDecorator: true, decoratorMetadata: true, useDefineForClassFields },
  };

  try {
    const { code, map } = (createRequire(path)('@swc/core') as Swc).transformFileSync(path, {
      ...(!hasSwcMetadata(path) && { jsc }),
      module: { type: format === 'esm' ? 'es6' : 'commonjs' },
      sourceMaps: true,
    });
    return makeOutput(path, code, map);
  } catch (error) {
    throw new ProgramRefused(`cannot be compiled by @swc/core: ${String(error).trim()}`);
  }
}

async function compileWithBundler(path: string, format: Format): Promise<Output> {
  const { outputFiles } = await build({
    entryPoints: [path],
    absWorkingDir: dirname(path),
    outfile: 'compiled.js',
    format,
    platform: 'node',
    target: 'node24',
    keepNames: true,
    sourcemap: 'external',
    write: false,
    logLevel: 'silent',
  });
  const textOf = (ending: string): string => outputFiles.find((file) => file.path.endsWith(ending))!.text;
  return makeOutput(path, textOf('.js'), textOf('.map'));
}

/** Compiles the files that a program loads as TypeScript. */
export class Compiler {
  readonly #root: string;
  readonly #inputs: Set<string>;
  readonly #usualFormat: Format;
  /** The outputs of each tsconfig.json, by their sources. */
  readonly #builds = new Map<string, ReadonlyMap<string, Output>>();

  /** `usualFormat` is for files whose package.json has no `type`. */
  constructor(root: string, inputs: Set<string>, usualFormat: Format) {
    this.#root = root;
    this.#inputs = inputs;
    this.#usualFormat = usualFormat;
  }

  /** `text` is that of the file, without lines of comment. */
  async compile(path: string, text: string): Promise<Output> {
    const config = findPackage(dirname(path), 'typescript') && findMetadataConfig(path);
    const built = config ? this.#buildOnce(config).get(path) : undefined;
    if (built !== undefined) return built;
    if (!needsMetadata(path, text)) return compileWithBundler(path, this.#formatOf(path, text));

    const swc = findPackage(dirname(path), '@swc/core');
    if (swc !== undefined) {
      this.#inputs.add(join(swc, 'package.json'));
      return compileWithSwc(path, this.#formatOf(path, text));
    }
    const advice = config
      ? `add the file to \`include\` of its ${basename(config)}`
      : 'run "npm install --save-dev typescript", or install @swc/core';
    const name = relative(this.#root, path);
    throw new ProgramRefused(`needs the project's compiler for emitDecoratorMetadata in ${name}: ${advice}`);
  }

  #buildOnce(config: string): ReadonlyMap<string, Output> {
    if (!this.#builds.has(config)) {
      const outputs = [...buildProject(config, this.#inputs).values()];
      this.#builds.set(config, new Map(outputs.map((output) => [output.source, output])));
    }
    return this.#builds.get(config)!;
  }

  #formatOf(path: string, text: string): Format {
    const { type } = readManifest(dirname(findAbove(dirname(path), 'package.json') ?? path));
    if (path.endsWith('.cts')) return 'cjs';
    if (path.endsWith('.mts') || type === 'module') return 'esm';
    if (type === 'commonjs') return 'cjs';
    return needsModuleFormat(text) ? 'esm' : this.#usualFormat;
  }
}
