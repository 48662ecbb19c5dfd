/**
 * Why a role file could not be imported, for the person who wrote it: the whole reason, its place, and what to do.
 *
 * Node says most of it, in several forms: in front of the stack where a text cannot be read, in its frames where code
 * threw, and nowhere in the error for the syntax of plain JavaScript.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nearestWord } from '../nearest-word.ts';
import { isInside, sourceRoot } from './stored-roles.ts';

interface Place {
  readonly file: string;
  readonly line: number;
}

/** What to write instead of TypeScript that has to be compiled. Node takes types away, and does no more. */
const insteadOf: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [/\benum\b/u, 'write an object of constants, such as `const Phase = { idle: 0 } as const`'],
  [/\bnamespace\b|\bmodule\b/u, 'write its members at the top of a file of their own'],
  [/\bparameter property\b/u, 'declare the field, and assign it in the constructor'],
  [/\bimport equals\b|\bexport assignment\b/u, 'write `import` and `export default`'],
];

/** The reason, as the end of a sentence. `files` are the role's own file and all that it imports by path. */
export function importWords(error: unknown, files: readonly string[], isOwn: (file: string) => boolean): string {
  const path = files[0]!;
  const { code, message } =
    error instanceof Error ? (error as NodeJS.ErrnoException) : { code: undefined, message: String(error) };
  const missing = missingWords(message, path);
  if (missing !== undefined) return missing;
  // The refusal of a private module (orrery-imports.ts) has its place already, and the stack has no file of the user.
  if (code === 'ERR_MODULE_NOT_FOUND') return message;
  // Code that cannot be parsed is not in the stack trace; the file that imports it is.
  const place =
    error instanceof SyntaxError
      ? (placeOf(error, (file) => files.includes(file)) ?? placeOfSyntax(files))
      : placeOf(error, isOwn);
  const where = place === undefined ? '' : ` (${seenFrom(path, place.file)}:${place.line})`;
  return `${message.trim().replaceAll(/\s+/gu, ' ')}${where}${adviceOn(message, code, place?.file ?? path)}`;
}

function adviceOn(message: string, code: string | undefined, file: string): string {
  if (code === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX') {
    const advice = insteadOf.find(([pattern]) => pattern.test(message))?.[1];
    return `: Node only strips types and does not compile TypeScript${advice === undefined ? '' : `; ${advice}`}`;
  }
  if (!/^Cannot use import statement outside a module|^Unexpected token 'export'/u.test(message)) return '';
  if (extname(file) === '.cts' || extname(file) === '.cjs') {
    return `: ${basename(file)} is a CommonJS file by its name; name it ${basename(file).replace(/\.c(?=[tj]s$)/u, '.m')}`;
  }
  const manifest = manifestOf(file);
  const where = manifest === undefined ? 'a package.json beside it' : relative('.', manifest);
  return `: it is read as CommonJS; write "type": "module" in ${where}`;
}

/** The package.json that says how Node reads a file. */
function manifestOf(file: string): string | undefined {
  for (let folder = dirname(file); ; folder = dirname(folder)) {
    const manifest = join(folder, 'package.json');
    if (existsSync(manifest)) return manifest;
    if (folder === dirname(folder)) return undefined;
  }
}

const missingPattern =
  /^Cannot find (?:module|package) '(?<wanted>[^']+)'(?: imported from (?<by>.+)|\nRequire stack:\n- (?<required>.+))/u;

/** What is imported and not there, with the line that imports it. */
function missingWords(message: string, path: string): string | undefined {
  const found = missingPattern.exec(message)?.groups;
  if (found === undefined) return undefined;
  const importer = (found['by'] ?? found['required'])!.split('\n')[0]!;
  const wanted = found['wanted']!;
  const isPath = wanted.startsWith('/') || wanted.startsWith('.') || /^[a-z]:/iu.test(wanted);
  const line = lineNaming(importer, basename(wanted));
  const where = `${seenFrom(path, importer)}${line === undefined ? '' : `:${line}`}`;
  if (!isPath) return `${where} imports "${wanted}", and no such package is installed: npm install ${wanted}`;
  const missing = `${where} imports ${seenFrom(importer, wanted)}, which does not exist`;
  if (isInside(sourceRoot, resolve(dirname(importer), wanted))) {
    return `${missing}; Orrery's files are private, so import from "orrery" instead`;
  }
  const near = fileNear(join(dirname(importer), relative(dirname(importer), wanted)));
  const meant = near === undefined ? '' : `; did you mean "${seenFrom(importer, near)}"?`;
  return missing + meant;
}

/** The number of the first line of a file that imports `name`. */
export function lineNaming(file: string, name: string): number | undefined {
  try {
    const lines = readFileSync(file, 'utf8').split('\n');
    const index = lines.findIndex((line) => line.includes(name) && /\b(?:from|import|require)\b/u.test(line));
    return index < 0 ? undefined : index + 1;
  } catch {
    return undefined;
  }
}

/** The file of a folder whose name is nearest to one that is not there. */
export function fileNear(path: string): string | undefined {
  try {
    const names = readdirSync(dirname(path), { withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ name }) => name);
    const wanted = basename(path);
    // Unlike compilers, Node does not add file extensions.
    const modules = names.filter((name) => /\.[cm]?[tj]s$/u.test(name));
    const near = modules.find((name) => name.startsWith(`${wanted}.`)) ?? nearestWord(wanted, modules);
    return near === undefined ? undefined : join(dirname(path), near);
  } catch {
    return undefined;
  }
}

const seenFrom = (file: string, other: string): string => {
  const path = relative(dirname(file), other).replaceAll('\\', '/');
  return path.startsWith('.') ? path : file === other ? basename(file) : `./${path}`;
};

/** Node puts the place of what it could not read in front of the stack. */
const headPattern = /^(?<file>(?:file:\/\/|[a-z]:[\\/]|\/).*):(?<line>\d+)\n/iu;
const framePattern = /^\s*at (?:async |.*\()?(?<file>(?:file:\/\/|[a-z]:[\\/]|\/)[^()]+?):(?<line>\d+):\d+\)?$/iu;

function placeOf(error: unknown, isOwn: (file: string) => boolean): Place | undefined {
  const stack = error instanceof Error ? String(error.stack) : '';
  for (const found of [headPattern.exec(stack), ...stack.split('\n').map((line) => framePattern.exec(line))]) {
    if (found === null) continue;
    const file = found.groups!['file']!;
    const path = file.startsWith('file:') ? fileURLToPath(file.replace(/[?#].*$/u, '')) : file;
    if (isOwn(path)) return { file: path, line: Number(found.groups!['line']) };
  }
  return undefined;
}

/** Files that are looked through for a mistake of syntax; each takes a start of Node. */
const checkedFilesMax = 20;

/** The place where Node fails to parse one of these files, from its own check of a file. */
function placeOfSyntax(files: readonly string[]): Place | undefined {
  for (const file of files.slice(0, checkedFilesMax)) {
    const { status, stderr } = spawnSync(process.execPath, ['--check', file], { encoding: 'utf8', timeout: 10_000 });
    const found = status === 0 ? null : headPattern.exec(stderr);
    if (found !== null) return { file, line: Number(found.groups!['line']) };
  }
  return undefined;
}
