/** Does to a node's disk and variables what the start script does before it starts a process. */
import type * as Fs from 'node:fs';
import { posix } from 'node:path';
import { fillVariables } from '../placeholders.ts';
import { programFolder, type FileAction, type Start } from '../program.ts';
import type { Runtime } from './runtime.ts';

type FileSystem = typeof Fs;

const globPattern = /[*?[{]/u;

/**
 * Runs `rm`, `cp` and `mkdir` through the program's own `node:fs`, so that they take time and faults can strike them.
 */
export function runFileActions(runtime: Runtime, actions: readonly FileAction[]): void {
  const fs = runtime.library.require<FileSystem>('fs');
  for (const action of actions) {
    const locate = (path: string): string =>
      posix.resolve(action.folder ?? programFolder, fillVariables(path, runtime.process.env));
    // `rm -f $UNSET` removes nothing, and above all not the working directory.
    if (fillVariables(action.path, runtime.process.env) === '') continue;

    const path = locate(action.path);
    if (action.kind === 'copy') copyFromDisk(runtime, fs, locate(action.from), path);
    else if (action.kind === 'restore') restoreFile(runtime, fs, path);
    else if (action.kind === 'remove') removeMatches(fs, path, action.sparesFolders === true);
    else fs.mkdirSync(path, { recursive: true });
  }
}

function removeMatches(fs: FileSystem, pattern: string, sparesFolders: boolean): void {
  const paths = globPattern.test(pattern) ? fs.globSync(pattern).sort() : [pattern];
  for (const path of paths) {
    if (sparesFolders && fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true) continue;
    fs.rmSync(path, { recursive: true, force: true });
  }
}

/** Gives a file the contents that it has in the image, which are those of the file that the script copies there. */
function restoreFile({ program, machine, realm }: Runtime, fs: FileSystem, path: string): void {
  if (machine.names.lookUp(path)?.isFromBundle === true) return;
  const original = Buffer.from(program.bundle.files?.[path] ?? '', 'base64');
  // A run folder keeps the contents of an ignored file only if the run has read them.
  machine.drive.onBundleRead?.(path);
  fs.mkdirSync(posix.dirname(path), { recursive: true });
  fs.writeFileSync(path, realm.bytesOf(original));
}

function copyFromDisk({ machine }: Runtime, fs: FileSystem, source: string, target: string): void {
  if (machine.names.lookUp(source) === undefined) return machine.note(`the start script finds no ${source} to copy`);
  const isIntoFolder = machine.names.lookUp(target) !== undefined && fs.statSync(target).isDirectory();
  copyTree(fs, source, isIntoFolder ? posix.join(target, posix.basename(source)) : target);
}

function copyTree(fs: FileSystem, source: string, target: string): void {
  const isFolder = fs.statSync(source).isDirectory();
  const names = isFolder ? fs.readdirSync(source) : [];
  fs.mkdirSync(isFolder ? target : posix.dirname(target), { recursive: true });
  if (!isFolder) fs.copyFileSync(source, target);
  for (const name of names) copyTree(fs, posix.join(source, name), posix.join(target, name));
}

/** `$NAME`, `${NAME}` and `${NAME:-fallback}`, unless a backslash stands before the dollar sign. */
const referencePattern = /\\\$|\$([A-Za-z_]\w*)|\$\{(\w+)(?::?-([^}]*))?\}/gu;

/** A value with its references replaced, as dotenv-expand does it. `outer` are the names that led to this value. */
function expandValue(value: string, env: NodeJS.ProcessEnv, outer: readonly string[]): string {
  return value.replaceAll(referencePattern, (_, bare?: string, braced?: string, fallback = ''): string => {
    const name = bare ?? braced;
    if (name === undefined) return '$';
    return (outer.includes(name) ? '' : expandValue(env[name] ?? '', env, [...outer, name])) || fallback;
  });
}

/** Loads the files of variables. The first file that has a variable gives its value, unless the process has one. */
export function loadEnvironmentFiles({ machine, process }: Runtime, { envFiles, expandedFiles = [] }: Start): void {
  const { env } = process;
  const unexpanded: string[] = [];
  for (const written of envFiles) {
    const path = fillVariables(written, env);
    const earlier = new Set(Object.keys(env));
    if (machine.names.lookUp(path) !== undefined) process.loadEnvFile(path);
    else machine.note(`there is no file ${path}: give its values under \`env\` of the role`);
    if (expandedFiles.includes(written)) unexpanded.push(...Object.keys(env).filter((name) => !earlier.has(name)));
  }
  const values = unexpanded.map((name) => expandValue(env[name]!, env, [name]));
  for (const [index, name] of unexpanded.entries()) env[name] = values[index];
}
