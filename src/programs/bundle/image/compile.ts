/** Compiles the TypeScript of an image. Builds and decorator metadata are the work of the project's own compiler. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { programLimits } from '../../limits.ts';
import { withExtended } from '../stamps.ts';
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
  /** The field of its source map. */
  readonly mappings: string;
}

/** An option of a tsconfig.json or of one that it extends, with the file that sets it. */
function findOption(config: string, name: string): { readonly value: string; readonly file: string } | undefined {
  for (const file of [...withExtended(config)].filter(isFile)) {
    const text = readFileSync(file, 'utf8').replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//gu, '$1');
    const [, quoted, value = quoted] =
      new RegExp(String.raw`"${name}"\s*:\s*(?:"([^"]*)"|(\w+))`, 'u').exec(text) ?? [];
    if (value !== undefined) return { value, file };
  }
  return undefined;
}

function isOptionSet(path: string, configName: string, option: string): boolean {
  const config = findAbove(dirname(path), configName);
  return config !== undefined && findOption(config, option)?.value === 'true';
}

const hasMetadataOption = (path: string): boolean => isOptionSet(path, 'tsconfig.json', 'emitDecoratorMetadata');

/** Whether a file has decorators, and its project wants their metadata. `text` has no lines of comment. */
export function needsMetadata(path: string, text: string): boolean {
  if (!needsCompiler(path) || !/(?:^|[\s({},;])@[\p{L}_$(]/u.test(text)) return false;
  return hasMetadataOption(path) || isOptionSet(path, '.swcrc', 'decoratorMetadata');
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

/** The folder into which `tsc` builds; undefined if it writes beside the sources. */
export function findOutputFolder(config: string): string | undefined {
  const option = findOption(config, 'outDir');
  return option && resolve(dirname(option.file), option.value.replace(/^\$\{configDir\}/u, dirname(config)));
}

/** TypeScript numbers the errors of its parser from 1000. */
const syntaxErrorPattern = /^.*error TS1[01]\d\d:.*/mu;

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
    const mistake = names.length === 0 ? printed.trim().split('\n')[0] : syntaxErrorPattern.exec(printed)?.[0];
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
  const config = findAbove(dirname(path), 'tsconfig.json');
  const option = (name: string): string | undefined => config && findOption(config, name)?.value;
  const isModern = /^es(?:next|202[2-9]|20[3-9]\d)$/iu.test(option('target') ?? '');
  const useDefineForClassFields = (option('useDefineForClassFields') ?? String(isModern)) === 'true';
  const jsc = {
    target: 'es2022',
    keepClassNames: true,
    parser: { syntax: 'typescript', decorators: true, tsx: path.endsWith('x') },
    transform: { legacyDecorator: true, decoratorMetadata: true, useDefineForClassFields },
  };

  try {
    const { code, map } = (createRequire(path)('@swc/core') as Swc).transformFileSync(path, {
      ...(!isOptionSet(path, '.swcrc', 'decoratorMetadata') && { jsc }),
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
    const hasCompiler = findPackage(dirname(path), 'typescript') !== undefined && hasMetadataOption(path);
    const built = hasCompiler ? this.#findBuilt(path) : undefined;
    if (built !== undefined) return built;
    if (!needsMetadata(path, text)) return compileWithBundler(path, this.#formatOf(path));

    const swc = findPackage(dirname(path), '@swc/core');
    if (swc !== undefined) {
      this.#inputs.add(join(swc, 'package.json')).add(findAbove(dirname(path), '.swcrc') ?? path);
      return compileWithSwc(path, this.#formatOf(path));
    }
    const advice = hasCompiler
      ? 'add the file to `include` of its tsconfig.json'
      : 'run "npm install --save-dev typescript", or install @swc/core';
    const name = relative(this.#root, path);
    throw new ProgramRefused(`needs the project's compiler for emitDecoratorMetadata in ${name}: ${advice}`);
  }

  #findBuilt(path: string): Output | undefined {
    const config = findAbove(dirname(path), 'tsconfig.json')!;
    if (!this.#builds.has(config)) {
      const outputs = [...buildProject(config, this.#inputs).values()];
      this.#builds.set(config, new Map(outputs.map((output) => [output.source, output])));
    }
    return this.#builds.get(config)!.get(path);
  }

  #formatOf(path: string): Format {
    const { type } = readManifest(dirname(findAbove(dirname(path), 'package.json') ?? path));
    if (path.endsWith('.cts')) return 'cjs';
    if (path.endsWith('.mts') || type === 'module') return 'esm';
    return type === 'commonjs' ? 'cjs' : this.#usualFormat;
  }
}
