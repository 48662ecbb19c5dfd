/**
 * The files of a network's folder that its roles want in a backup, such as wallets. They travel among the files of one
 * node, so they are checked and encrypted with it.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import * as Schema from 'effect/Schema';
import { decode, encode } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { readBackedUp, type BackedUpNode } from '../../live/node/storage/backup.ts';
import { gitIgnoreName } from '../../platform/git-ignore.ts';
import { globSync } from '../../platform/newer-node.ts';
import { orRefuse } from '../../platform/refused.ts';
import { createFile, isDraft } from '../../platform/whole-file.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { keepSecretsOutOfGit } from '../../terminal/deployment-folder.ts';
import type { ConfiguredNode } from './configured-nodes.ts';

const entryName = 'network-folder';
const fileBytesMax = 64 * 1_048_576;

const staysInside = (path: string): boolean => path.split(/[/\\]/u).every((name) => !['', '..'].includes(name));

const FolderFiles = Schema.Array(
  Schema.Struct({ path: Schema.String.check(Schema.makeFilter(staysInside)), bytes: Schema.Uint8Array }),
);
export type FolderFiles = typeof FolderFiles.Type;

function bytesOf(file: string): Uint8Array {
  const stat = orRefuse('read', file, () => statSync(file));
  if (!stat.isFile() || stat.size > fileBytesMax) {
    throw new CommandRefused(`${file} is no file of at most 64 MiB: move it away`);
  }
  return new Uint8Array(orRefuse('read', file, () => readFileSync(file)));
}

/** Reads the files in `folder` that the roles' recovery rules name. Returns none if the first of them is missing. */
export function readFolderFiles(folder: string, nodes: readonly ConfiguredNode[]): FolderFiles {
  const patterns = [...new Set(nodes.flatMap(({ rule }) => rule?.folderFiles ?? []))];
  if (patterns[0] === undefined || !existsSync(join(folder, patterns[0]))) return [];
  const paths = new Set(patterns.flatMap((pattern) => globSync(pattern, { cwd: folder }).sort()));
  return [...paths].map((path) => ({ path: path.replaceAll(sep, '/'), bytes: bytesOf(join(folder, path)) }));
}

/** The files and folders at the top, for a message. */
export const namesOf = (files: FolderFiles): string =>
  [...new Set(files.map(({ path }) => path.split('/')[0]))].join(', ');

export const asFilesOfNode = (files: FolderFiles): Record<string, Uint8Array> => ({ [entryName]: encode(files) });

export function folderFilesIn(backup: string, [first]: readonly BackedUpNode[]): FolderFiles {
  const bytes = readBackedUp(backup, first!).files?.[entryName];
  const files: unknown = bytes === undefined ? [] : decode(bytes);
  if (Schema.is(FolderFiles)(files)) return files;
  throw new CommandRefused(`${backup} is damaged (it holds no list of files): use another backup`);
}

function isEmpty(folder: string): boolean {
  if (!existsSync(folder)) return true;
  return statSync(folder).isDirectory() && readdirSync(folder).every((name) => name === gitIgnoreName || isDraft(name));
}

type Missing = Readonly<Record<'beforeChecks' | 'afterChecks' | 'leftOut', FolderFiles>>;

const isKey = (path: string): boolean => /\.(?:wallet|pem)$/u.test(path);

/**
 * The files that the folder lacks, by when a restore writes them. Its checks need the configuration. Keys may have been
 * removed on purpose, so a refused restore writes them only into an empty folder. Another network's folder gets none.
 */
export function missingFolderFiles(folder: string, files: FolderFiles): Missing {
  const none: Missing = { beforeChecks: [], afterChecks: [], leftOut: [] };
  const [first] = files;
  if (first === undefined) return none;
  if (orRefuse('read', folder, () => isEmpty(folder))) return { ...none, beforeChecks: files };
  const missing = files.filter(({ path }) => !existsSync(join(folder, path)));
  const mark = join(folder, first.path);
  if (!existsSync(mark) || !equalBytes(bytesOf(mark), first.bytes)) return { ...none, leftOut: missing };
  return {
    ...none,
    beforeChecks: missing.filter(({ path }) => !isKey(path)),
    afterChecks: missing.filter(({ path }) => isKey(path)),
  };
}

export function restoreFolderFiles(folder: string, missing: FolderFiles, tell: (words: string) => void): void {
  if (missing.length === 0) return;
  keepSecretsOutOfGit(folder);
  for (const { path, bytes } of missing) {
    const file = join(folder, path);
    orRefuse('write', file, () => mkdirSync(dirname(file), { recursive: true, mode: 0o700 }));
    createFile(file, bytes, { mode: 0o600, flush: true });
  }
  tell(`The missing files of ${folder} are restored: ${namesOf(missing)}.`);
}
