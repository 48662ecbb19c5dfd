/** Keeps bundles between commands, so that a second command and the workers of a hunt do not load the bundler. */
import { hash } from 'node:crypto';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { readEntry, writeEntry } from '../../platform/code-cache/store.ts';
import { programLimits } from '../limits.ts';
import { isImage, type Bundle } from '../program.ts';
import { listDataFiles } from './data-files.ts';
import { isFile, listOwnModules, ProgramRefused } from './image/project-files.ts';
import { nameIn, projectRootOf } from './project.ts';
import { isOfPackage, stampOfInputs } from './stamps.ts';
import { listProjects } from './start/plan.ts';
import { findImageRoot, planStart } from './start/scripts.ts';

export interface FoundBundle {
  readonly bundle: Bundle;
  /** SHA-256 of the bundle, in hexadecimal. */
  readonly digest: string;
  /** For debuggers: the texts of the program's own files, without packages, by their paths in the project. */
  readonly texts: Readonly<Record<string, string>>;
  /** How the bundle differs from the real program. Each warning is the end of a sentence. */
  readonly warnings?: readonly string[];
}

interface Entry {
  readonly inputs: readonly string[];
  readonly stamp: string;
  readonly found: FoundBundle;
}

/** The clock of a file system runs behind that of a process by up to this much. */
const tickMs = 20;

export const digestOfBundle = (bundle: Bundle): string => hash('sha256', JSON.stringify(bundle), 'hex');

/** Programs share a limited number of entries, so that the cache does not grow with each temporary project. */
const keyOf = (file: string): string =>
  `bundle ${hash('sha256', file, 'buffer').readUInt32LE() % programLimits.cachedBundlesMax}`;

let bundlerStamp: string | undefined;

/** The label of a cache entry. It identifies the program's path, and the version of the code that bundles it. */
function labelOf(file: string): string {
  if (bundlerStamp === undefined) {
    const names = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' });
    const bundlerFiles = names.map((name) => join(import.meta.dirname, name)).filter(isFile);
    const files = [...bundlerFiles, createRequire(import.meta.url).resolve('esbuild/package.json')];
    bundlerStamp = hash('sha256', Buffer.concat(files.map((path) => readFileSync(path))), 'hex');
  }
  return `${file} ${bundlerStamp} ${process.env['NODE_PATH'] ?? ''}`;
}

/** The folder that is `/app` for the bundle of `file`. */
export const rootOfBundle = (file: string, bundle: Bundle): string =>
  isImage(bundle) ? findImageRoot(file) : projectRootOf(file);

/**
 * A stamp that changes when the bundle's inputs do. For an image it also covers the start script, and which modules its
 * projects have.
 */
function stampOf(
  file: string,
  dataFiles: readonly string[],
  start: string | undefined,
  { inputs, found }: Omit<Entry, 'stamp'>,
): string {
  if (!isImage(found.bundle)) return stampOfInputs(inputs);
  try {
    const plan = planStart(file, start);
    const names = JSON.stringify([
      plan,
      listProjects(plan).map(listOwnModules),
      dataFiles,
      listDataFiles(plan.root, dataFiles),
    ]);
    return stampOfInputs(inputs) + hash('sha256', names, 'base64');
  } catch (error) {
    if (error instanceof ProgramRefused) return error.message;
    throw error;
  }
}

/** The text of a source file. It is empty for a data file, because the bundle already holds that file's content. */
const textOf = (path: string): string => (/\.[cm]?[jt]sx?$/u.test(path) ? readFileSync(path, 'utf8') : '');

function textsOf(root: string, inputs: readonly string[]): FoundBundle['texts'] {
  const projectFiles = inputs.filter(
    (path) => !isOfPackage(path) && statSync(path, { throwIfNoEntry: false })?.isFile(),
  );
  return Object.fromEntries(projectFiles.map((path) => [nameIn(root, path), textOf(path)]));
}

/** The bundle of the program in `file`, or what is wrong with it. The files that it needs are added to `inputs`. */
export async function bundleOf(
  file: string,
  inputs: Set<string>,
  dataFiles: readonly string[] = [],
  start?: string,
): Promise<FoundBundle | string> {
  // Several roles may start one project in different ways.
  const name = start === undefined ? file : `${file} ${hash('sha256', start)}`;
  const bytes = readEntry(keyOf(name), labelOf(name));
  const cachedEntry = bytes === undefined ? undefined : (JSON.parse(bytes.toString()) as Entry);
  const validEntry =
    cachedEntry?.stamp === (cachedEntry && stampOf(file, dataFiles, start, cachedEntry)) ? cachedEntry : undefined;
  for (const path of validEntry?.inputs ?? [file].filter(isFile)) inputs.add(path);
  if (validEntry !== undefined) return validEntry.found;
  const { makeBundle } = await import('./make.ts');
  const startMs = Date.now();
  const warnings: string[] = [];
  const bundle = await makeBundle(file, dataFiles, inputs, warnings, start);
  if (typeof bundle === 'string') return bundle;
  const paths = [...inputs].sort();
  const found = { bundle, digest: digestOfBundle(bundle), texts: textsOf(rootOfBundle(file, bundle), paths) };
  // A bundle with warnings is not cached, because no stamp would notice the remedy, such as a newly installed compiler.
  if (warnings.length > 0) return { ...found, warnings };
  const entry: Entry = { inputs: paths, stamp: stampOf(file, dataFiles, start, { inputs: paths, found }), found };
  // If a file changed during bundling, its stamp may not match the text in the bundle, so the bundle is not cached.
  const isSettled = (path: string): boolean =>
    (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? Infinity) < startMs - tickMs;
  if (paths.every(isSettled)) writeEntry(keyOf(name), labelOf(name), Buffer.from(JSON.stringify(entry)));
  return found;
}
