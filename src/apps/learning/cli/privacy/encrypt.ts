/** `orrery privacy encrypt`: encrypts the vault of a stopped node, changes its passphrase, or removes it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readPassphrase, variablesOf } from '../../../../live/node/storage/encryption.ts';
import { rewriteVaultFile } from '../../../../live/node/storage/vault-file.ts';
import { memberFoldersIn } from '../../../../live/service/machine/member-places.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { refusalOf, StoppedWorker } from './worker-folder.ts';

export interface EncryptFlags {
  readonly remove?: boolean;
}

/** The members of a machine share one process, and so one passphrase. */
export function encrypt(given: string, { remove = false }: EncryptFlags, { terminal }: Surroundings): number {
  const members = memberFoldersIn(given).filter((folder) => existsSync(join(folder, 'vault')));
  // A member that has finished has released its own folder, while its machine may still run.
  const machine = members.length > 0 ? new StoppedWorker(given) : undefined;
  try {
    for (const folder of members.length > 0 ? members : [given]) rewriteVault(folder, remove, terminal);
  } finally {
    machine?.close();
  }
  return exitCodes.pass;
}

function rewriteVault(folder: string, remove: boolean, terminal: Terminal): void {
  const path = join(folder, 'vault');
  const variables = variablesOf('VAULT').join(' or ');
  if (!existsSync(path)) {
    const advice = `name the folder that \`data\` gives. A node that starts with ${variables} encrypts its new vault`;
    throw new CommandRefused(`${folder} has no vault: ${advice}`);
  }
  const node = new StoppedWorker(folder);
  try {
    const passphrase = remove ? undefined : (readPassphrase('NEW_VAULT') ?? readPassphrase('VAULT'));
    if (passphrase === undefined && !remove) throw new CommandRefused(`there is no passphrase: set ${variables}`);
    rewriteVaultFile(folder, passphrase);
  } catch (error) {
    throw refusalOf(error);
  } finally {
    node.close();
  }
  terminal.result(
    remove
      ? `${path} is not encrypted. Start its node without ${variables}.`
      : `${path} is encrypted. Its node and every command that opens it need this passphrase in ${variables}.`,
  );
}
