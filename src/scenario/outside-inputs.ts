/**
 * Digests of what runs read besides their scenario, role files and data files: the packages that roles import, the data
 * of a user's project, and the packages and data that a trainer states. Hunts and studies add them to the keys of their
 * results, so that they take no result from before a change.
 *
 * The digests hold no path or time of this machine, because the workers of a queue must get the same.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve, sep } from 'node:path';
import { toHex } from '../kernel/encoding/bytes.ts';
import { parseJson } from '../kernel/values/plain-values.ts';
import { sha256Node } from '../platform/sha256.ts';
import { isToolFolder } from '../platform/subprocesses/folder-copy.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';
import { codeOf, roleFilesOf } from './roles/role-files.ts';
import { namedProgram, programOf } from './subprocesses/programs.ts';

/** Beyond these limits of one folder, only the sizes of files count, and further files do not count. */
const readBytesMax = 64 * 1024 * 1024;
const entriesMax = 20_000;

const importedPackage = /\b(?:from|import|require)\s*\(?\s*['"](?<name>(?:@[\w.-]+\/)?\w[\w.-]*)['"/]/gu;
const packageFile = /\.(?:[cm]?[jt]s|json|wasm)$/u;
const projectFiles = [
  /(?:^|\/)data(?:sets?)?\//iu,
  /\.(?:[ct]sv|parquet|arrow|feather|jsonl|np[yz]|h5|pkl|pth?|safetensors|jpe?g|png|tiff?|dcm|nii|wav|flac)$/iu,
  /(?:conf|param|setting).*\.(?:ya?ml|json|toml|ini|cfg)$/iu,
];
/** Hidden entries belong to tools, and the others are Orrery's results. */
const skippedName = /^(?:\..*|runs|hunts|studies)$/u;

const digestOfText = (text: string): string => toHex(sha256Node(new TextEncoder().encode(text)));

/** One line for each file below `root` that counts. Links are followed, because large data often lie behind one. */
function describeFiles(root: string, counts: (path: string) => boolean): string[] {
  const lines: string[] = [];
  const seenFolders = new Set<string>();
  const paths = [''];
  let bytes = 0;
  for (const path of paths) {
    const whole = join(root, path);
    try {
      const stats = statSync(whole);
      if (stats.isFile() && counts(path)) {
        bytes += stats.size;
        lines.push(`${path} ${bytes > readBytesMax ? stats.size : toHex(sha256Node(readFileSync(whole)))}`);
      }
      if (!stats.isDirectory() || (path !== '' && isToolFolder(whole))) continue;
      if (seenFolders.has(realpathSync(whole))) continue;
      seenFolders.add(realpathSync(whole));
      const names = readdirSync(whole).filter((name) => !skippedName.test(name));
      for (const name of names.sort().slice(0, entriesMax - paths.length)) paths.push(path ? `${path}/${name}` : name);
    } catch {
      // A run cannot read a broken link or a closed folder either.
    }
  }
  return lines;
}

/** The real folder of the package that a file gets under this name. Orrery's own code is in every key already. */
function findPackage(name: string, file: string): string[] {
  const searched = name === 'orrery' ? [] : (createRequire(file).resolve.paths(name) ?? []);
  const folder = searched.map((outer) => join(outer, name)).find((path) => existsSync(join(path, 'package.json')));
  return folder === undefined ? [] : [realpathSync(folder)];
}

/**
 * Describes the packages of role files, with their dependencies. An installed package is known by its version. A linked
 * one, as in a workspace, is known by its files, because it is edited under one version.
 */
function describePackages(roleFiles: readonly string[]): string[] {
  const imported = roleFiles
    .flatMap((path) => [...codeOf(path)])
    .flatMap(({ file, text }) => [...text.matchAll(importedPackage)].flatMap(([, name]) => findPackage(name!, file)));
  const folders = new Set(imported);
  const lines: string[] = [];
  for (const folder of folders) {
    const manifest = join(folder, 'package.json');
    const { name, version, dependencies, peerDependencies } = Object(parseJson(readFileSync(manifest, 'utf8')));
    const isInstalled = folder.split(sep).includes('node_modules');
    lines.push([name, version, ...(isInstalled ? [] : describeFiles(folder, (path) => packageFile.test(path)))].join());
    const needed = Object.keys({ ...dependencies, ...peerDependencies });
    for (const further of needed.flatMap((other) => findPackage(other, manifest))) folders.add(further);
  }
  return [...new Set(lines)].sort();
}

function describeProject(scenario: ResolvedScenario, registry: Registry, file: string): string[] {
  const project = namedProgram(scenario, registry)?.pythonProject;
  if (project === undefined) return [];
  const folder = resolve(dirname(file), scenario.programFolder ?? '.', project);
  return describeFiles(folder, (path) => projectFiles.some((pattern) => pattern.test(path)));
}

/** The digest, in the form of the digests of data files. The map is empty if the scenario has no such inputs. */
export function digestOutsideInputs(
  scenario: ResolvedScenario,
  registry: Registry,
  file: string,
  files: ReadonlyMap<string, Uint8Array>,
): Readonly<Record<string, string>> {
  const program = programOf(files);
  const ofTrainers = [program, ...(program?.further ?? [])].flatMap((one) => one?.outsideInputs ?? []);
  const lines = [
    ...describePackages(roleFilesOf(scenario, file)),
    ...describeProject(scenario, registry, file),
    ...ofTrainers,
  ];
  return lines.length === 0 ? {} : { '/outside inputs': digestOfText(lines.join('\n')) };
}
