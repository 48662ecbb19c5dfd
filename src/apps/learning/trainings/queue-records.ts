/** The files in which a node's steward keeps the list of trainings, why nodes declined them, and a peer's result. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as Schema from 'effect/Schema';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { backupTimeName } from '../../../live/node/storage/node-folder.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { replaceFile, syncFolder } from '../../../platform/whole-file.ts';
import { checkList, emptyList, unsignedProblem, type SignedList } from '../../../protocols/learning/queue/list.ts';
import { PlayResult, type Decline, type OwnResult } from '../../../protocols/learning/queue/supervision.ts';

const fileBytesMax = 64 * 1_048_576;

const listPathIn = (folder: string): string => join(folder, 'trainings.json');
const declinesPathIn = (folder: string): string => join(folder, 'trainings', 'declines.json');
const resultPathIn = (folder: string): string => join(folder, 'trainings', 'result.json');
const restoredPathIn = (folder: string): string => join(folder, 'trainings', 'restored');

const StoredResult = Schema.Struct({ format: Schema.Literal(1), id: Schema.String, result: PlayResult });

const Declines = Schema.Struct({
  format: Schema.Literal(1),
  declines: Schema.Array(Schema.Struct({ number: Schema.Int, node: Schema.String, reason: Schema.String })),
});

/** The value of a JSON file; null if it holds no JSON. */
function readJson(path: string): unknown {
  const stats = statSync(path);
  if (!stats.isFile() || stats.size > fileBytesMax) return null;

  const text = new TextDecoder().decode(orRefuse('read', path, () => readFileSync(path)));
  return parseJson(text) ?? null;
}

/**
 * The stored list. `keys` are those of the registrar, in their order. A list under a replaced key is still read, because
 * the registrar signs it again, and a follower keeps it until it gets that list. Throws `NodeRefused`.
 */
export function readList(folder: string, ...keys: readonly string[]): SignedList {
  const path = listPathIn(folder);
  if (!existsSync(path)) return emptyList;

  const stored = readJson(path);
  let problem: string = unsignedProblem;
  for (const [keyNumber, key] of keys.entries()) {
    const checked = checkList(stored, key, ed25519Node.verify, keyNumber);
    if ('list' in checked) return checked.list;
    problem = checked.problem;
    if (problem !== unsignedProblem) break;
  }
  throw new NodeRefused(`${path} ${problem}. If you move it away, the node gets the list from its peers`);
}

/** Durably replaces the signed list of trainings in a node's folder. Throws `FolderRefused`. */
export function saveList(folder: string, list: SignedList): void {
  replaceFile(listPathIn(folder), `${JSON.stringify(list)}\n`, { flush: true, mode: 0o600 });
  syncFolder(folder);
}

/** Reads why nodes declined trainings. Throws `NodeRefused` if the file is damaged or of a later version. */
export function readDeclines(folder: string): readonly Decline[] {
  const path = declinesPathIn(folder);
  if (!existsSync(path)) return [];

  const stored = readJson(path);
  if (Schema.is(Declines)(stored)) return stored.declines;
  throw new NodeRefused(
    `${path} is damaged, or of a later Orrery: move it away; it only says why nodes declined trainings`,
  );
}

/** Replaces the stored reasons why nodes declined trainings. Throws `FolderRefused`. */
export function saveDeclines(folder: string, declines: readonly Decline[]): void {
  replaceFile(declinesPathIn(folder), `${JSON.stringify({ format: 1, declines })}\n`, { flush: true });
}

/** Reads the result of the training that this peer finished last, if any. Throws `NodeRefused` for a damaged file. */
export function readOwnResult(folder: string): OwnResult | null {
  const path = resultPathIn(folder);
  if (!existsSync(path)) return null;

  const stored = readJson(path);
  if (Schema.is(StoredResult)(stored)) return { id: stored.id, result: stored.result };
  throw new NodeRefused(
    `${path} is damaged, or of a later Orrery: move it away; it only says which training this peer finished last`,
  );
}

/** Stores the result of the training that this peer finished last. Throws `FolderRefused`. */
export function saveOwnResult(folder: string, own: OwnResult): void {
  replaceFile(resultPathIn(folder), `${JSON.stringify({ format: 1, ...own })}\n`, { flush: true });
}

/**
 * Whether a registrar has yet to catch up after a restore. Call it before anything is stored in the folder `trainings`:
 * no backup has that folder, so its absence shows the first start after a restore. Throws `FolderRefused`.
 */
export function openRestoredMark(folder: string): boolean {
  const path = restoredPathIn(folder);
  const isNew = !existsSync(listPathIn(folder)) && !existsSync(join(folder, backupTimeName));
  if (!isNew && !existsSync(dirname(path))) saveRestoredMark(folder, true);
  return existsSync(path);
}

/** Throws `FolderRefused`. */
export function saveRestoredMark(folder: string, isRestored: boolean): void {
  const path = restoredPathIn(folder);
  if (!isRestored) return orRefuse('write', path, () => rmSync(path, { force: true }));
  orRefuse('write', path, () => mkdirSync(dirname(path), { recursive: true }));
  replaceFile(path, '', { flush: true });
}
