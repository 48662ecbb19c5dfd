/**
 * Writes the folder with the results of a study, a hunt or a check.
 *
 * The files are written to a temporary folder and moved when all of them are complete; they replace an
 * earlier result. A folder with any other content is refused and stays unchanged.
 */
import { lstatSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isReplaceable, type FileKind } from '../../platform/own-files.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { replaceFolder } from '../../platform/whole-file.ts';
import { chartKind, pageKind, tableKind } from '../file-kinds.ts';

/** File names relative to the folder, with their contents. */
export type Files = ReadonlyMap<string, string>;

/** The kind of results in a folder. Names are relative to it, with `/` as separator. */
export interface ResultsKind {
  /** For messages, such as `a study`. */
  readonly what: string;
  readonly folders?: RegExp;
  readonly files: readonly (readonly [names: RegExp, kind: FileKind])[];
}

const studyResults: ResultsKind = {
  what: 'a study',
  folders: /^charts$/u,
  files: [
    [/^(?:table|small)\.csv$/u, tableKind(['measure', 'unit', 'n', 'mean'])],
    [/^runs\.csv$/u, tableKind(['seed', 'verdict', 'trace'])],
    [/^sensitivity\.csv$/u, tableKind(['measure', 'factor', 'index'])],
    [/^study\.html$/u, pageKind],
    [/^study\.resolved\.yaml$/u, { name: 'study', head: /^# .*Orrery/u }],
    [/^index\.md$/u, { name: 'page', head: /^# [^]*\[table\.csv\]\(table\.csv\)[^]*orrery study /u }],
    [/^(?:charts\/)?[^/]+\.svg$/u, chartKind],
  ],
};

/** The name of the first entry below `root` that is no result of this kind. */
function foreignIn(root: string, kind: ResultsKind, prefix = ''): string | undefined {
  for (const entry of readdirSync(join(root, prefix), { withFileTypes: true })) {
    const name = `${prefix}${entry.name}`;
    if (entry.isDirectory() && kind.folders?.test(name) === true) {
      const below = foreignIn(root, kind, `${name}/`);
      if (below !== undefined) return below;
    } else if (!kind.files.some(([names, file]) => names.test(name) && isReplaceable(join(root, name), file))) {
      return name;
    }
  }
  return undefined;
}

/** Refuses a path that is not a folder, or a folder with anything but results of this kind. Throws `FolderRefused`. */
export function refuseForeignFolder(path: string, kind: ResultsKind = studyResults): void {
  const found = orRefuse('look at', path, () => lstatSync(resolve(path), { throwIfNoEntry: false }));
  if (found === undefined) return;
  if (!found.isDirectory()) throw new FolderRefused(`${path} exists and is not a folder; it stays as it is`, path);
  const foreign = orRefuse('read', path, () => foreignIn(path, kind));
  if (foreign === undefined) return;
  throw new FolderRefused(`${path} holds ${foreign}, which is no part of ${kind.what}; it stays as it is`, path);
}

/** Writes a folder completely, or not at all. Throws `FolderRefused`. */
export function writeFolder(path: string, files: Files, kind: ResultsKind = studyResults): void {
  refuseForeignFolder(path, kind);
  orRefuse('write', path, () => replaceFolder(path, files));
}
