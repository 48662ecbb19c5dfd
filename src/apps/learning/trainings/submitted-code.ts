/**
 * The code that a submitted training brings: its form in the travelling scenario, its digest, and its folder at a node.
 *
 * It travels as text under the scenario's key `code`, so the registrar's signature and an owner's approval cover it as they
 * cover the scenario. Nothing here imports or runs it.
 */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { compareText } from '../../../kernel/ids.ts';
import { abridged, printable } from '../../../kernel/text/plain-words.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { findPackage } from '../../../scenario/roles/code-listing.ts';
import { sourceRoot, toWebForm } from '../../../scenario/roles/stored-roles.ts';
import { TrainingRefused } from './submission.ts';

const filesMax = 500;
/** With the escapes of JSON, so many bytes of usual code fit a scenario. */
export const codeBytesMax = 768 * 1024;

const SubmittedCode = Schema.Struct({
  /** The text of each file, by its path from the folder of the scenario. */
  files: Schema.Record(Schema.String, Schema.String),
  /** The npm packages that the files import. They are not sent. */
  packages: Schema.optionalKey(Schema.Array(Schema.String.check(Schema.isPattern(/^(?:@\w[\w.-]*\/)?\w[\w.-]*$/u)))),
});
export type SubmittedCode = typeof SubmittedCode.Type;

function refuse(message: string): never {
  throw new TrainingRefused([{ at: { file: 'the scenario' }, path: 'code', message: printable(message) }]);
}

/** A name that means the same on every system, is not hidden, and leads nowhere else. */
const plainName = /^[\p{L}\p{N}_][\p{L}\p{N}_.@+-]{0,99}$/u;
const isPlainName = (name: string): boolean => plainName.test(name) && !/^(?:node_modules|__pycache__)$/iu.test(name);

/** Python or JavaScript ends a line at each of these, and with it a comment, where a reader sees the line go on. */
const hiddenLineEnd = /\r(?!\n)|[\u2028\u2029]/u;
/** In its first two lines, a Python file can name another encoding (PEP 263), which gives its text another meaning. */
const declaredEncoding = /^\uFEFF?(?:.*\r?\n)??[ \t\f]*#.*?coding[:=][ \t]*([-\w.]+)/u;

/** What an owner reads must be what runs. */
function refuseHiddenCode(path: string, text: string): void {
  const index = text.search(hiddenLineEnd);
  if (index >= 0) {
    const line = text.slice(0, index).split('\n').length;
    refuse(`line ${line} of ${path} has a line break that an owner would not see: end lines with LF or CRLF`);
  }
  const encoding = declaredEncoding.exec(text)?.[1] ?? 'utf-8';
  if (!/^(?:utf[-_]?8|ascii)$/iu.test(encoding)) refuse(`${path} declares the encoding ${encoding}: use UTF-8`);
}

/** Throws `TrainingRefused` unless these files can be written into a folder of their own, and nowhere else. */
export function checkCode({ files }: SubmittedCode): void {
  const paths = Object.keys(files);
  if (paths.length === 0 || paths.length > filesMax) refuse(`it has ${paths.length} files: send from 1 to ${filesMax}`);
  const odd = paths.find((path) => path.length > 300 || !path.split('/').every(isPlainName));
  if (odd !== undefined) refuse(`"${abridged(odd, 100)}" is no plain path inside the folder of the scenario`);
  const binary = paths.find((path) => files[path]!.includes('\0') || !files[path]!.isWellFormed());
  if (binary !== undefined) refuse(`${binary} is no text, so no owner could read it`);
  for (const path of paths) refuseHiddenCode(path, files[path]!);
  // Some file systems ignore the case of letters, so that one file would replace another after its approval.
  const folded = paths.map((path) => path.normalize('NFC').toLowerCase());
  const clash = folded.findIndex((path, at) =>
    folded.some((other, place) => place !== at && `${other}/`.startsWith(`${path}/`)),
  );
  if (clash >= 0) refuse(`${paths[clash]} has the name of another file or folder`);
}

/** Separates a travelling scenario from its code, if it has any. Throws `TrainingRefused`. */
export function splitCode({ code, ...words }: ValueMap): { readonly words: ValueMap; readonly code?: SubmittedCode } {
  if (code === undefined) return { words };
  if (!Schema.is(SubmittedCode)(code)) refuse('expected { files: { PATH: TEXT }, packages: [NAME] }');
  checkCode(code);
  return { words, code };
}

/** The SHA-256 of the lines `SHA256  PATH` of all files, in the order of their paths. */
export function digestOfCode({ files }: SubmittedCode): string {
  const paths = Object.keys(files).sort(compareText);
  return hash('sha256', paths.map((path) => `${hash('sha256', files[path]!)}  ${path}\n`).join(''));
}

export const folderOfCode = (nodeFolder: string, code: SubmittedCode): string =>
  join(nodeFolder, 'trainings', 'code', digestOfCode(code).slice(0, 16));

/** Writes the files, and removes whatever else their folder has. Throws `FolderRefused`. */
export function writeCode(nodeFolder: string, code: SubmittedCode): string {
  const folder = folderOfCode(nodeFolder, code);
  // Without this file, Node would read a TypeScript file as CommonJS.
  replaceFile(join(dirname(folder), 'package.json'), '{ "type": "module" }\n');
  orRefuse('write', folder, () => {
    const entries = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
    for (const entry of entries.filter((one) => !one.isDirectory())) {
      const path = join(entry.parentPath, entry.name);
      if (!entry.isFile() || !Object.hasOwn(code.files, toWebForm(relative(folder, path)))) {
        rmSync(path, { force: true });
      }
    }
  });
  for (const [path, text] of Object.entries(code.files)) replaceFile(join(folder, path), text);
  return folder;
}

/** The real folder of each package of the code, among those of the owner or of Orrery. Throws `TrainingRefused`. */
export function findPackages({ packages = [] }: SubmittedCode, ownersFolder: string): Map<string, string> {
  const find = (name: string): string =>
    findPackage(ownersFolder, name) ?? findPackage(sourceRoot, name) ?? refuse(`it lacks the npm package ${name}`);
  return new Map(packages.map((name) => [name, find(name)]));
}

/** Lets the code in a folder import these packages. Throws `FolderRefused`. */
export function linkPackages(folder: string, packages: ReadonlyMap<string, string>): void {
  for (const [name, target] of packages) {
    const link = join(dirname(folder), 'node_modules', name);
    orRefuse('write', link, () => {
      mkdirSync(dirname(link), { recursive: true });
      rmSync(link, { force: true });
      symlinkSync(target, link, 'junction');
    });
  }
}
