/** Chooses how a new backup is encrypted. It holds secret keys, so it is plain only on request. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { BackupKey } from '../../live/node/storage/backup.ts';
import { passphraseInFile, readPassphrase, variablesOf } from '../../live/node/storage/encryption.ts';
import { keepFileOutOfGit } from '../../platform/git-ignore.ts';
import { isFolder } from '../../platform/site-folders.ts';
import { createFile } from '../../platform/whole-file.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';

interface KeyRequest {
  /** The first folder or configuration file that the command names. */
  readonly place: string | undefined;
  /** Whether the backup is meant to replace that whole folder, with its wallets. */
  readonly holdsFolder: boolean;
  readonly isPlain: boolean;
}

const keyBytes = 32;

function refuse(why: string): never {
  const choices = `set ${variablesOf('BACKUP').join(' or ')}, or add --unencrypted`;
  throw new CommandRefused(`a backup holds secret keys, and ${why}: ${choices}`);
}

/** The key lies with the configuration, because a restore needs that too, and no backup holds it. */
function locateKeyFile(place: string): string {
  const folder = isFolder(place) ? place : dirname(place);
  return resolve(isFolder(join(folder, 'keys')) ? join(folder, 'keys') : folder, 'backup.key');
}

function makeKeyFile(file: string): void {
  try {
    keepFileOutOfGit(file);
    createFile(file, `${randomBytes(keyBytes).toString('hex')}\n`, { mode: 0o600, flush: true });
  } catch {
    refuse(`${file} cannot be written to encrypt it`);
  }
}

/**
 * The user's passphrase, or else a key file that is made once for all backups of the place. Undefined for a plain backup.
 * Throws `CommandRefused` and `NodeFolderRefused`.
 */
export function chooseBackupKey({ place, holdsFolder, isPlain }: KeyRequest): BackupKey | undefined {
  if (isPlain) return undefined;
  const passphrase = readPassphrase('BACKUP');
  if (passphrase !== undefined) return { passphrase };
  if (place === undefined) refuse('no folder is named that could keep its key');
  if (holdsFolder) refuse(`this one holds the wallets, so its key must outlast the loss of ${place}`);

  const keyFile = locateKeyFile(place);
  if (!existsSync(keyFile)) makeKeyFile(keyFile);
  return { passphrase: passphraseInFile(keyFile), keyFile };
}
