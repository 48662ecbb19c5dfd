/** Compiles the TypeScript of an image. Builds and decorator metadata are the work of the project's own compiler. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join, parse, relative, resolve, sep } from 'node:path';
import { build, transform, type BuildFailure, type Plugin } from 'esbuild';
import { programLimits } from '../../limits.ts';
import { isOfPackage } from '../stamps.ts';
import { findOption, findOutputFolder, findPathOption, readTsconfig, withReferenced } from '../tsconfig.ts';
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
  /** Set for a copy of `source`, which has no `code`. */
  readonly isCopy?: true;
}

/** The tsconfig.json that asks for the decorator metadata of a file, if one does. */
function findMetadataConfig(path: string): string | undefined {
  const nearest = findAbove(dirname(path), 'tsconfig.json');
  const configs = nearest === undefined ? [] : withReferenced(nearest);
  return configs.find((config) => findOption(config, 'emitDecoratorMetadata') === true);
}

/** Whether a .swcrc asks for the decorator metadata of a file. It holds one configuration, or a list of them. */
function hasSwcMetadata(path: string): boolean {
  type SwcConfig = { jsc: { transform?: { decoratorMetadata?: boolean } } };
  const file = findAbove(dirname(path), '.swcrc');
  const configs = file === undefined ? [] : [readTsconfig(file).config as Partial<SwcConfig>].flat();
  return configs.some(({ jsc }) => jsc?.transform?.decoratorMetadata === true);
}

/** Where a statement at the top of a formatted file begins. */
const statementStartPattern = /^(?=(?:const|let|var|export|try|if|for|while|switch) |[\w.]+\()/mu;

/** Whether TypeScript has `import.meta` or a top-level `await`, which CommonJS lacks. `text` has no lines of comment. */
export function needsModuleFormat(text: string): boolean {
  if (/\bimport\.meta\b|^(?!\s)(?:(?!\basync\b).)*\bawait\b/mu.test(text)) return true;
  const statements = text.replaceAll(/'.*?'|".*?"|`[^`]*`|\/\/.*|\/\*.*/gu, '').split(statementStartPattern);
  return statements.some((statement) => /\basync\b|\sawait /u.exec(statement)?.[0].trim() === 'await');
}

/** Whether the bundler has failed because CommonJS has no top-level `await`. */
export const isAwaitFailure = (error: unknown): boolean =>
  (error as Partial<BuildFailure>).errors?.some(({ text }) => text.startsWith('Top-level await is')) === true;

/** Whether JavaScript has an `await` outside of all functions. */
export async function hasTopLevelAwait(code: string): Promise<boolean> {
  if (!code.includes('await')) return false;
  return transform(code, { format: 'cjs', logLevel: 'silent' }).then(() => false, isAwaitFailure);
}

/** Whether JavaScript has what only a compiler reads: an import with `assert`, or decorators in the project's code. */
function hasCompiledSyntax(path: string, text: string): boolean {
  if (/\.json['"]\s*assert\s*\{/u.test(text)) return true;
  return !isOfPackage(path) && /^[ \t]*@[\w$]/mu.test(text) && /\bclass [\w$]+ (?:\{|extends)/u.test(text);
}

/** The format that the name of a file or its package.json states. */
export function findDeclaredFormat(path: string): Format | undefined {
  if (/\.c[jt]s$/u.test(path)) return 'cjs';
  if (/\.m[jt]s$/u.test(path)) return 'esm';
  const { type } = readManifest(dirname(findAbove(dirname(path), 'package.json') ?? path));
  if (type === 'module') return 'esm';
  return type === 'commonjs' ? 'cjs' : undefined;
}

/** Whether a file has decorators, and its project wants their metadata. `text` has no lines of comment. */
export function needsMetadata(path: string, text: string): boolean {
  if (!needsCompiler(path) || !/(?:^|[\s({},;])@[\p{L}_$(]/u.test(text)) return false;
  const nearest = findAbove(dirname(path), 'tsconfig.json');
  const mistake = nearest === undefined ? undefined : readTsconfig(nearest).mistake;
  if (mistake !== undefined) throw new ProgramRefused(`cannot be compiled: ${nearest} cannot be read (${mistake})`);
  return findMetadataConfig(path) !== undefined || hasSwcMetadata(path);
}

/** Whether the project of a file has installed a compiler that can emit decorator metadata. */
export const hasMetadataCompiler = (path: string): boolean =>
  ['typescript', '@swc/core'].some((name) => findPackage(dirname(path), name) !== undefined);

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
 * `notes` gets what its user should know. `further` are options of `tsc`.
 */
export function buildProject(
  config: string,
  inputs: Set<string>,
  notes: string[] = [],
  further: readonly string[] = [],
): Map<string, Output> {
  const compiler = findPackage(dirname(config), 'typescript');
  if (compiler === undefined) throw new ProgramRefused('is built by tsc, which is not installed: run "npm install"');
  for (const path of [...readTsconfig(config).files, join(compiler, 'package.json')]) inputs.add(path);

  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'orrery-tsc-')));
  try {
    // `tsc` writes the output of a file outside of `rootDir` into the project, so it gets a root that holds all files.
    const ownRoot = findPathOption(config, 'rootDir');
    const top = parse(config).root;
    const printed = runCompiler(compiler, config, folder, ...further, ...(ownRoot ? ['--rootDir', top] : []));
    const [, rootDir] = missingRootPattern.exec(printed) ?? [];
    if (rootDir !== undefined) {
      notes.push(`tsc fails until ${basename(config)} has "rootDir": "${rootDir}", which this run assumes`);
      for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true });
      runCompiler(compiler, config, folder, ...further, '--rootDir', rootDir);
    }

    const written = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const names = written.filter((name) => /\.(?:[cm]?js|json)$/u.test(name) && isFile(join(folder, name))).sort();
    const mistake = names.length === 0 ? printed.trim().split('\n')[0] : fatalErrorPattern.exec(printed)?.[0];
    if (mistake !== undefined) throw new ProgramRefused(`cannot be compiled: ${mistake || 'tsc has written nothing'}`);

    const outputFolder = findOutputFolder(config);
    const outputs = new Map<string, Output>();
    for (const name of names) {
      const output = readOutput(join(folder, name));
      const place = ownRoot ? relative(ownRoot, join(top, name)) : name;
      if (outputFolder !== undefined && !place.startsWith(`..${sep}`)) outputs.set(join(outputFolder, place), output);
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
  const option = (name: string): unknown => config && findOption(config, name);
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

/** The bundler would take a file without exports for CommonJS, only because it has `require.main === module`. */
const keepingModuleFormat: Plugin = {
  name: 'ES module',
  setup: (bundler) =>
    bundler.onLoad({ filter: /./ }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      return text.includes('require.main') ? { contents: `${text}\nexport {};`, loader: 'default' } : undefined;
    }),
};

async function compileWithBundler(path: string, format?: Format): Promise<Output> {
  const isAsBabel = format === 'cjs' && !needsCompiler(path);
  const { outputFiles } = await build({
    entryPoints: [path],
    absWorkingDir: dirname(path),
    outfile: 'compiled.js',
    ...(format && { format }),
    ...(isAsBabel && { supported: { 'dynamic-import': false } }),
    plugins: format === 'esm' ? [keepingModuleFormat] : [],
    platform: 'node',
    target: 'node26',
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
  /** Whether the project's JavaScript with imports becomes CommonJS, as under Babel. */
  usesBabel = false;
  readonly #inputs: Set<string>;
  readonly #usualFormat: Format;
  /** The outputs of each run of `tsc`, by their sources. */
  readonly #builds = new Map<string, ReadonlyMap<string, Output>>();

  /** The configurations that the builds of the start script are or extend, with their outputs by source. */
  readonly #started = new Map<string, ReadonlyMap<string, Output>>();

  /** `usualFormat` is for files whose package.json has no `type`. */
  constructor(inputs: Set<string>, usualFormat: Format) {
    this.#inputs = inputs;
    this.#usualFormat = usualFormat;
  }

  /** Offers a build of the start script, which may spare a second run of `tsc`. */
  reuse(config: string, outputs: ReadonlyMap<string, Output>): void {
    const bySource = new Map(Array.from(outputs.values(), (output) => [output.source, output]));
    for (const one of readTsconfig(config).files) this.#started.set(one, bySource);
  }

  #needsBabel(path: string, text: string): boolean {
    if (!this.usesBabel || isOfPackage(path) || findDeclaredFormat(path) === 'esm') return false;
    return /^[ \t]*(?:import|export)\b/mu.test(text);
  }

  /** Whether a file of JavaScript must be compiled. */
  takesJavaScript(path: string, text: string): boolean {
    return hasCompiledSyntax(path, text) || this.#needsBabel(path, text);
  }

  /** `text` is that of the file, without lines of comment. */
  async compile(path: string, text: string): Promise<Output> {
    if (!needsCompiler(path)) return compileWithBundler(path, this.#needsBabel(path, text) ? 'cjs' : undefined);
    const format = this.#formatOf(path, text);
    const config = findPackage(dirname(path), 'typescript') && findMetadataConfig(path);
    const built = config ? await this.#compileWithTsc(config, path, format) : undefined;
    if (built !== undefined) return built;

    const swc = needsMetadata(path, text) ? findPackage(dirname(path), '@swc/core') : undefined;
    if (swc !== undefined) {
      this.#inputs.add(join(swc, 'package.json'));
      return compileWithSwc(path, format);
    }
    try {
      return await compileWithBundler(path, format);
    } catch (error) {
      if (!isAwaitFailure(error)) throw error;
      return compileWithBundler(path, 'esm');
    }
  }

  /** A project that tsx starts may have settings with which the output of `tsc` would not run. Those are overridden. */
  async #compileWithTsc(config: string, path: string, format: Format): Promise<Output | undefined> {
    const built = this.#started.get(config)?.get(path) ?? this.#buildOnce(config).get(path);
    if (built === undefined || !built.code.includes('(exports, "__esModule"')) return built;

    const { code } = built;
    if (format === 'esm') {
      const needsModule = findDeclaredFormat(path) === 'esm' || /\bimport\.meta\b/u.test(code);
      if (needsModule || (await hasTopLevelAwait(code))) {
        return this.#buildOnce(config, '--module', 'esnext', '--moduleResolution', 'bundler').get(path);
      }
    }
    // With that option, the result of `import * as` could no longer be called.
    const lacksInterop = /_\d+\.default\b/u.test(code) && !/__import(?:Default|Star)\b/u.test(code);
    const callsNamespace = /\bconst (\w+) = require\([^]*\b\1\(/u;
    return lacksInterop && !callsNamespace.test(code) ? this.#buildOnce(config, '--esModuleInterop').get(path) : built;
  }

  #buildOnce(config: string, ...options: string[]): ReadonlyMap<string, Output> {
    const key = [config, ...options].join(' ');
    if (!this.#builds.has(key)) {
      const outputs = [...buildProject(config, this.#inputs, [], options).values()];
      this.#builds.set(key, new Map(outputs.map((output) => [output.source, output])));
    }
    return this.#builds.get(key)!;
  }

  #formatOf(path: string, text: string): Format {
    if (path.endsWith('.cts')) return 'cjs';
    if (needsModuleFormat(text)) return 'esm';
    const assignsExports = /^[ \t]*(?:module\.exports\b|exports\.|export *=)/mu.test(text);
    return findDeclaredFormat(path) ?? (assignsExports ? 'cjs' : this.#usualFormat);
  }
}
