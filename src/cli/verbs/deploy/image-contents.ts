/** Finds what an image needs of the project: its packages, the scenarios' own code, and what the user includes. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, posix, resolve } from 'node:path';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { textOf } from '../../../deploy/edited-files.ts';
import { pythonLibraries, imageFolder, type BroughtFile, type ImageContents } from '../../../deploy/image.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { roleFilesOf } from '../../../scenario/roles/role-files.ts';
import { filesNamedBy, isInside, isSecret } from '../../../scenario/roles/stored-roles.ts';
import { namedProgram } from '../../../scenario/subprocesses/programs.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { isOwnRepository, pathInImage } from '../../../terminal/deployment-folder.ts';
import { contentOf } from '../../../terminal/deployment-record.ts';
import type { DeployFlags } from '../../../terminal/surroundings.ts';
import { siblingsOf, trainerPaths } from '../../watch/inputs.ts';
import { isFromHub, type DeploymentData } from './deployment-data.ts';
import { listsHubLibrary, refuseMissingPackages, type PythonCode } from './python-packages.ts';

export interface ImagedScenario {
  readonly file: string;
  readonly loaded: LoadedScenario;
  readonly data: DeploymentData;
  /** Further paths that the image must have. */
  readonly paths: readonly string[];
}

export interface FoundContents {
  readonly contents: ImageContents;
  /** The tarballs that the deployment's folder gets. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly words: readonly string[];
  /** Whether the trainer may load a pretrained model from the hub. */
  readonly trainerFetches: boolean;
}

export const isInProject = (path: string): boolean => isInside(process.cwd(), resolve(path));
const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();
const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();
const isModule = (path: string): boolean => /\.[cm]?[jt]s$/u.test(path);

function listed(path: string): string {
  const inImage = pathInImage(path);
  if (inImage === '') {
    throw new CommandRefused(`${path} is the whole project, which has secrets: name a folder within it`);
  }
  if (/[\p{Cc}\\]/u.test(inImage)) {
    throw new CommandRefused(`a Dockerfile cannot name ${JSON.stringify(inImage)}: rename it`);
  }
  return isFolder(path) ? `${inImage}/` : inImage;
}

export function imageContents(scenarios: readonly ImagedScenario[], { out, include = [] }: DeployFlags): FoundContents {
  const missing = include.find((path) => !existsSync(path));
  if (missing !== undefined) throw new CommandRefused(`--include ${missing} does not exist`);
  const packages = localPackages();
  const code = ownCode(scenarios.flatMap(({ file, loaded }) => roleFilesOf(loaded.scenario, file)));
  const programs = scenarios.flatMap(programOf);
  const wanted = [...code.files, ...[...programs, ...scenarios].flatMap(({ paths }) => paths)];
  const python = programs.find(({ isPython }) => isPython);
  const requirements = [python?.folder ?? '.', '.']
    .map((folder) => join(folder, 'requirements.txt'))
    .filter((path) => python !== undefined && isFile(path) && isInProject(path))
    .slice(0, 1)
    .map(listed);
  const unchecked = programs.flatMap((one) => (one.isPython ? refuseMissingPackages(one, requirements[0]) : []));
  const tools = [...(python === undefined ? [] : pythonLibraries), ...(packages.needsGit ? ['git'] : [])];
  const needsCertificates = tools.length > 0 || scenarios.some(({ data }) => data.items.some(isFromHub));
  const named = [...code.secrets, ...programs.flatMap(({ left }) => left), ...wanted.flatMap(mentionedBy)];
  const withheld = [...new Set(named)]
    .filter((path) => !wanted.some((copied) => resolve(copied) === path) && basename(path) !== 'package.json')
    .filter((path) => !include.some((given) => isInside(resolve(given), path)));
  return {
    contents: {
      // A script of package.json may need an included file while npm installs.
      packages: [...[...packages.inside, ...include].map(listed), ...requirements],
      files: wanted.filter(isInProject).map(listed).sort(),
      brought: packages.brought,
      deployment: isInProject(out) ? pathInImage(out) : undefined,
      dataFolders: dataFoldersIn(scenarios, include),
      debianPackages: needsCertificates ? ['ca-certificates', ...tools] : [],
      ...(python && { pip: ['numpy', ...requirements.flatMap((path) => ['--requirement', path])] }),
      needsDev: packages.needsDev === true,
      hasNpmrc: existsSync('.npmrc') && !isOwnRepository(),
    },
    files: packages.tarballs,
    words: [
      ...packages.words,
      ...wanted
        .filter((path) => !isInProject(path))
        .map((path) => `The image lacks ${path}: move it into the project.`),
      ...withheld.map((path) => `The image lacks ${path}, which may be secret or private. --include adds it.`),
      ...unchecked,
    ],
    trainerFetches: requirements.some(listsHubLibrary),
  };
}

/** Data are found in an included folder, and where the scenario finds them on this machine. */
function dataFoldersIn(scenarios: readonly ImagedScenario[], include: readonly string[]): string[] {
  const beside = scenarios.flatMap(({ file, data, paths }) =>
    data.items.flatMap(({ name, path, kind }) => {
      if (path === undefined || kind === 'model') return [];
      const folder = resolve(path, ...name.split('/').map(() => '..'));
      // A scenario that is in the image finds the files beside it, which a data folder would hide from other scenarios.
      return paths.includes(file) && kind === 'own' && folder === resolve(dirname(file)) ? [] : [folder];
    }),
  );
  const included = include.map((path) => (isFolder(path) ? path : dirname(path)));
  return [...beside, ...included].filter(isInProject).map(pathInImage);
}

/** Modules with all that they load by path, and each package.json that says how Node reads them. */
function ownCode(modules: readonly string[]): { files: string[]; secrets: string[] } {
  const files = new Set(modules);
  const secrets = new Set<string>();
  for (const file of files) {
    if (!isModule(file) || !isInProject(file)) continue;
    const text = readFileSync(file, 'utf8');
    for (const loaded of [...filesNamedBy(file, text, 'loads'), ...resolvedBy(file, text)]) {
      if (!/[\\/]node_modules[\\/]/u.test(loaded)) (isSecret(basename(loaded)) ? secrets : files).add(loaded);
    }
    for (let folder = dirname(file); folder !== process.cwd(); folder = dirname(folder)) {
      if (isFile(join(folder, 'package.json'))) files.add(join(folder, 'package.json'));
    }
  }
  return { files: [...files].filter((file) => !/[\\/]node_modules[\\/]/u.test(file)), secrets: [...secrets] };
}

/** The files whose names are strings in a source file, which may therefore read them. */
function mentionedBy(file: string): string[] {
  if (!isFile(file) || !(isModule(file) || file.endsWith('.py'))) return [];
  const names = readFileSync(file, 'utf8').match(/(?<=['"`])[\w./-]{1,200}\.\w+(?=['"`])/gu) ?? [];
  return names
    .flatMap((name) => [resolve(dirname(file), name), resolve(name)])
    .filter((path) => !isModule(path) && isInProject(path) && isFile(path));
}

/** The files behind `import '#name'` and behind `require('./name')` without an extension. */
function resolvedBy(file: string, text: string): string[] {
  const specifiers = /\b(?:(?:from|import)\s*\(?\s*['"](?=#)|require\(\s*['"](?=[.#]))([^'"\n]+)/gu;
  return [...text.matchAll(specifiers)].flatMap(([, name = '']) => {
    try {
      return [createRequire(file).resolve(name)];
    } catch {
      return []; // The words may be in a comment.
    }
  });
}

interface ProgramCode extends PythonCode {
  /** Files that the program names, and that are not copied. */
  readonly left: readonly string[];
  readonly isPython: boolean;
}

function programOf({ file, loaded, data }: ImagedScenario): ProgramCode[] {
  const program = namedProgram(loaded.scenario, loaded.registry);
  if (program === undefined) return [];
  const folder = resolve(dirname(file), loaded.scenario.programFolder ?? '.');
  const named = trainerPaths(loaded, file, data.files);
  // A script may import its neighbours only when it trains.
  const unreported = siblingsOf(named.filter((path) => !isModule(path))).filter((path) => !isSecret(basename(path)));
  // Other files that the command names may be data.
  const scripts = [...named, ...unreported]
    .filter((path) => /(?:\.(?:py|sh|r|jl|[cm]?[jt]s|ya?ml|toml|json)|[\\/][^.\\/]+)$/iu.test(path))
    .filter((path) => isInProject(path) && isFile(path) && !/(?:^|\/)\./u.test(pathInImage(path)));
  const isPython = /\bpython|\.py\b/iu.test(program.command) || scripts.some((path) => path.endsWith('.py'));
  const code = scripts.filter((path) => path.endsWith('.py') || !isSecret(basename(path)));
  const left = named.filter((path) => isInProject(path) && isFile(path) && !code.includes(path));
  const { files, secrets } = ownCode(code);
  const { privacy } = loaded.scenario.sections[program.section] as {
    readonly privacy?: { readonly mechanism?: string };
  };
  const run = { scripts: named.filter((path) => code.includes(path)), isPrivate: privacy?.mechanism === 'dp-sgd' };
  return [{ folder, paths: files, left: [...left, ...secrets], isPython, ...run }];
}

const LockFile = Schema.fromJsonString(
  Schema.Struct({
    packages: Schema.Record(
      Schema.String,
      Schema.Struct({
        resolved: Schema.optionalKey(Schema.String),
        link: Schema.optionalKey(Schema.Boolean),
        dev: Schema.optionalKey(Schema.Boolean),
      }),
    ),
  }),
);

interface LocalPackages {
  readonly inside: string[];
  readonly brought: BroughtFile[];
  readonly tarballs: Map<string, Uint8Array>;
  readonly words: string[];
  needsGit: boolean;
  needsDev?: boolean;
}

/** The packages that come from no registry. A tarball gets the place in the image at which the lock file expects it. */
function localPackages(): LocalPackages {
  const found: LocalPackages = { inside: [], brought: [], tarballs: new Map(), words: [], needsGit: false };
  if (isOwnRepository()) return found;
  const text = textOf(contentOf('package-lock.json') ?? '');
  const lock = Option.getOrUndefined(Schema.decodeUnknownOption(LockFile)(text));
  if (lock === undefined) {
    found.words.push('The image installs from package-lock.json: run npm install, and deploy again.');
  }
  found.needsDev = lock?.packages['node_modules/orrery']?.dev === true;
  for (const { resolved = '', link = false, dev = false } of Object.values(lock?.packages ?? {})) {
    if (dev && !found.needsDev) continue;
    found.needsGit ||= resolved.startsWith('git');
    if (link || resolved.startsWith('file:')) addPackage(found, resolved.replace(/^file:/u, ''));
  }
  return found;
}

function addPackage({ inside, brought, tarballs, words }: LocalPackages, path: string): void {
  if (existsSync(path) && isInProject(path)) {
    inside.push(path);
  } else if (isFile(path)) {
    const name = `packages/${brought.length + 1}-${basename(path)}`;
    tarballs.set(name, readFileSync(path));
    brought.push({ name, target: posix.resolve(imageFolder, path) });
  } else {
    const why = isFolder(path) ? 'a folder outside of the project: run npm pack there' : 'which is gone: get it again';
    words.push(`The image cannot install ${path}, ${why}, install the tarball here, and deploy again.`);
  }
}
