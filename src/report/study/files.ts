/**
 * Writes the folder of a study's or hunt's results.
 *
 * The files are written to a temporary folder and moved when all of them are complete; they replace an
 * earlier result. A folder with any other content is refused and stays unchanged.
 */
import { lstatSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';

/** File names relative to the folder, with their contents. */
export type Files = ReadonlyMap<string, string>;

/** The kind of results in a folder: its name for messages, and the permitted file names. */
export interface ResultsKind {
  readonly what: string;
  readonly names: RegExp;
}

const studyNames = /^(?:(?:table|runs|small|sensitivity)\.csv|study\.html|study\.resolved\.yaml|index\.md|charts|[a-z0-9.-]+\.svg)$/u;
const studyResults: ResultsKind = { what: 'a study', names: studyNames };

/** Refuses a path that is not a folder, or a folder with files that no study (or hunt) wrote. Throws `FolderRefused`. */
export function refuseForeignFolder(path: string, { what, names }: ResultsKind = studyResults): void {
  const found = orRefuse('look at', path, () => lstatSync(path, { throwIfNoEntry: false }));
  if (found === undefined) return;
  if (!found.isDirectory()) throw new FolderRefused(`${path} exists and is not a folder; it stays as it is`, path);
  const foreign = orRefuse('read', path, () => readdirSync(path)).find((name) => !names.test(name));
  if (foreign !== undefined) throw new FolderRefused(`${path} holds ${foreign}, which is no part of ${what}; it stays as it is`, path);
}

/** Writes a folder completely, or not at all. Throws `FolderRefused`. */
export function writeFolder(path: string, files: Files, kind: ResultsKind = studyResults): void {
  refuseForeignFolder(path, kind);
  const temporary = `${path}.${process.pid}.tmp`;
  orRefuse('write', path, () => {
    rmSync(temporary, { recursive: true, force: true });
    try {
      for (const [name, content] of files) {
        const file = join(temporary, name);
        mkdirSync(dirname(file), { recursive: true });
        writeFileSync(file, content);
      }
      rmSync(path, { recursive: true, force: true });
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { recursive: true, force: true });
    }
  });
}
