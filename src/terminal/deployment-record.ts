/**
 * Changes the files of a deployment's folder, and keeps the record of what `orrery deploy` wrote there.
 *
 * While files are written, the record lists both their old and their new versions,
 * so the command can be repeated after a kill or a full disk.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { decide, digestOf, textOf, Version, versionOf, type Content, type Decision } from '../deploy/edited-files.ts';
import { withKeptSettings } from '../deploy/kept-settings.ts';
import { KeyHistory } from '../deploy/site-keys.ts';
import { counted, printable } from '../kernel/text/plain-words.ts';
import { isShareFile } from '../live/service/data/share-files.ts';
import { tokenFile } from '../live/service/network/key-files.ts';
import { keepFileOutOfGit } from '../platform/git-ignore.ts';
import { keepFile, type OnKept } from '../platform/own-files.ts';
import { orRefuse } from '../platform/refused.ts';
import { createFile, replaceFile } from '../platform/whole-file.ts';
import { CommandRefused } from './command-refused.ts';

/**
 * This name has no extension, because `kubectl apply -f FOLDER` takes every JSON file for a manifest, even a hidden
 * one.
 */
const recordName = '.orrery-deploy';
const formerRecordName = '.orrery-deploy.json';
export const recordNames: readonly string[] = [recordName, formerRecordName];

const DeploymentRecord = Schema.Struct({
  format: Schema.Literal(1),
  /** Whether the folder held a deployment before it had a record. */
  hasUnrecordedFiles: Schema.Boolean,
  files: Schema.Record(Schema.String, Schema.Array(Version)),
  /** By target and node: the volume, and the folder in it, that has the node's records. */
  volumes: Schema.optionalKey(Schema.Record(Schema.String, Schema.Record(Schema.String, Schema.String))),
  keys: Schema.optionalKey(KeyHistory),
});
export type DeploymentRecord = typeof DeploymentRecord.Type;

/** The bytes of a file; undefined if there is none. */
export function contentOf(file: string): Buffer | undefined {
  const stats = orRefuse('read', file, () => statSync(file, { throwIfNoEntry: false }));
  if (stats === undefined) return undefined;
  if (!stats.isFile()) throw new CommandRefused(`${file} is no file: move it away, or name another folder`);
  return orRefuse('read', file, () => readFileSync(file));
}

const readmeStart = /^A (?:live network|hunt) of /mu;

/** The roster of the containers, and those of the machines. */
export function rosterNamesIn(folder: string): string[] {
  const machines = existsSync(folder) ? readdirSync(folder) : [];
  return ['roster.json', ...machines.map((machine) => `${machine}/roster.json`)].filter((name) =>
    existsSync(join(folder, name)),
  );
}

export function readRecord(folder: string): DeploymentRecord {
  const file = join(folder, recordNames.find((name) => existsSync(join(folder, name))) ?? recordName);
  const content = contentOf(file);
  if (content === undefined) {
    const hasReadme = readmeStart.test(textOf(contentOf(join(folder, 'README.txt')) ?? ''));
    const hasUnrecordedFiles = hasReadme || (existsSync(join(folder, 'keys')) && rosterNamesIn(folder).length > 0);
    return { format: 1, hasUnrecordedFiles, files: {} };
  }
  const record = Schema.decodeUnknownOption(Schema.fromJsonString(DeploymentRecord))(textOf(content));
  if (Option.isSome(record)) return record.value;
  throw new CommandRefused(`${file} is damaged, or of a later Orrery: remove it, and deploy again`);
}

/** Keeps the earlier content of a file beside it, and gives the copy's path. */
export function keepCopy(file: string, content: Content, mode: number = 0o666): string {
  const copy = `${file}.${digestOf(content).slice(0, 6)}.old`;
  if (mode === 0o600) keepFileOutOfGit(copy);
  if (contentOf(copy) === undefined) createFile(copy, content, { mode, flush: true });
  return copy;
}

interface Change extends Decision {
  readonly name: string;
  readonly found: Content | undefined;
  /** The record does not say whether the file was edited, so a copy of it is kept. */
  readonly isUnrecorded: boolean;
}

/** Each generated file that begins with a comment has always had that comment. A scenario's comments are the user's. */
function looksGenerated(name: string, found: Content, wanted: Content): boolean {
  if (name === 'README.txt') return readmeStart.test(textOf(found));
  const heading = typeof wanted === 'string' ? /^#.*/u.exec(wanted)?.[0] : undefined;
  return heading === undefined || /^(?:scenario|node)\.yaml$/u.test(basename(name)) || textOf(found).includes(heading);
}

/** What happens to a file. */
function changeOf(folder: string, record: DeploymentRecord, name: string, wanted: Content): Change {
  const found = contentOf(join(folder, name));
  const change = { name, found, content: wanted, isUnrecorded: false, kept: [] };
  if (found === undefined) return change;
  const versions = record.files[name] ?? [];
  if (versions.length === 0 && record.hasUnrecordedFiles && looksGenerated(name, found, wanted)) {
    const merged =
      typeof wanted === 'string' ? withKeptSettings(new Map([[name, wanted]]), folder, () => textOf(found)) : undefined;
    return { ...change, content: merged?.files.get(name) ?? wanted, isUnrecorded: true };
  }
  return { ...change, ...decide(name, found, wanted, versions) };
}

const andOthers = ({ length }: readonly unknown[]): string =>
  length === 1 ? '' : ` and ${counted(length - 1, 'other file')}`;

/** Keeps the user's side of a conflict. The copy of a token or of a share is a secret too. */
function keepConflicting(file: string, found: Content, onKept: OnKept): void {
  if (basename(file) === tokenFile) onKept(`The earlier token is in ${keepCopy(file, found, 0o600)}.`);
  else if (isShareFile(file)) onKept(`The earlier file is in ${keepCopy(file, found, 0o600)}.`);
  else keepFile(file, onKept);
}

/**
 * Removes the shares that the record has and the deployment no longer does, and gives lines for the user. Such a file
 * would bring rows that now belong to another node to its machine.
 */
function removeFormerShares(folder: string, names: readonly string[], record: DeploymentRecord): string[] {
  const removed: string[] = [];
  const warnings: string[] = [];
  for (const name of names) {
    const file = join(folder, name);
    const found = contentOf(file);
    if (found === undefined) continue;
    if (record.files[name]!.some(({ digest }) => digest === digestOf(found))) {
      orRefuse('write', file, () => rmSync(file));
      removed.push(file);
    } else warnings.push(`warning: no node reads ${file} any more. It stays, because orrery deploy did not write it.`);
  }
  if (removed.length === 0) return warnings;
  return [
    `Removed ${removed[0]}${andOthers(removed)} of earlier shares. Remove their copies on other machines too.`,
    ...warnings,
  ];
}

/** Writes the files, and gives lines for the user. `writeSecrets` runs first, once all of them have been read. */
export function changeFolder(
  folder: string,
  record: DeploymentRecord,
  files: ReadonlyMap<string, Content>,
  writeSecrets: () => void = () => {},
): string[] {
  const changes = [...files].map(([name, wanted]) => changeOf(folder, record, name, wanted));
  const during = { ...record.files };
  const after = { ...record.files };
  for (const { name, content, isUnrecorded, conflict } of changes) {
    const version = versionOf(name, files.get(name) ?? content);
    after[name] = [version];
    // The record must not claim a file of the user, or a repetition after a kill would take it for an edit to keep.
    if (!isUnrecorded && (conflict === undefined || name in record.files)) {
      during[name] = [...(during[name] ?? []).filter(({ digest }) => digest !== version.digest), version];
    }
  }
  const save = (versions: DeploymentRecord['files']): void =>
    replaceFile(join(folder, recordName), `${JSON.stringify({ ...record, files: versions })}\n`, { flush: true });
  save(during);
  rmSync(join(folder, formerRecordName), { force: true });
  writeSecrets();
  const copies: string[] = [];
  const conflicts: string[] = [];
  for (const { name, content, found, isUnrecorded, conflict } of changes) {
    if (found !== undefined && digestOf(found) === digestOf(content)) continue;
    const options = basename(name) === tokenFile || isShareFile(name) ? { mode: 0o600 } : {};
    if (found !== undefined && isUnrecorded) copies.push(keepCopy(join(folder, name), found, options.mode));
    if (found !== undefined && conflict !== undefined) {
      keepConflicting(join(folder, name), found, (kept) => conflicts.push(`${name} ${printable(conflict)}. ${kept}`));
    }
    replaceFile(join(folder, name), content, options);
  }
  const formerShares = Object.keys(record.files).filter((name) => isShareFile(name) && !files.has(name));
  const removals = removeFormerShares(folder, formerShares, record);
  for (const name of formerShares) delete after[name];
  save(after);
  const edited = Map.groupBy(
    changes.filter(({ kept }) => kept.length > 0),
    ({ kept }) => printable(kept.join(', ')),
  );
  const lines = [...edited].map(([kept, all]) => `Kept ${kept} in ${join(folder, all[0]!.name)}${andOthers(all)}.`);
  lines.push(...conflicts, ...removals);
  if (copies.length === 0) return lines;
  const kept = `What was replaced is in ${copies[0]}${andOthers(copies)}: repeat any edits of yours.`;
  return [...lines, `${folder} had no record of what orrery deploy wrote. ${kept}`];
}
