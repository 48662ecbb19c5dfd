/**
 * Marks a folder whose vault has privacy budgets or consents, so that the loss of that vault is noticed.
 *
 * Other nodes may start again with an empty vault. A node with this mark must not, because it would regain the budget
 * that it has spent, and forget revocations.
 */
import { lstatSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VaultEntry } from '../../../crypto/vault.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { syncFolder } from '../../../platform/whole-file.ts';
import { vaultMarkName } from './node-folder.ts';
import { VaultFileRefused } from './refused.ts';

/** These handles are part of the stored format. */
const irreplaceableHandle = /^(?:site\/account$|personal\/)/u;

function hasEntry(path: string): boolean {
  return orRefuseAs(VaultFileRefused, 'read', path, () => lstatSync(path, { throwIfNoEntry: false })) !== undefined;
}

/** Whether the folder's vault has had budgets or consents. Only the mark's name counts, so no damage undoes it. */
export const isVaultMarked = (folder: string): boolean => hasEntry(join(folder, vaultMarkName));

/** Whether such a vault is gone. */
export const isVaultLost = (folder: string): boolean => isVaultMarked(folder) && !hasEntry(join(folder, 'vault'));

/** Marks the folder if the entries of its stored vault need that. Throws `VaultFileRefused`. */
export function markVault(folder: string, entries: readonly VaultEntry[]): void {
  if (!entries.some(({ handle }) => irreplaceableHandle.test(handle)) || isVaultMarked(folder)) return;
  const path = join(folder, vaultMarkName);
  orRefuseAs(VaultFileRefused, 'write', path, () => {
    writeFileSync(path, '', { mode: 0o600 });
    syncFolder(folder);
  });
}

/** Throws `VaultFileRefused` if a vault with budgets or consents is gone. */
export function refuseLostVault(folder: string): void {
  if (!isVaultLost(folder)) return;
  const path = join(folder, 'vault');
  const loss = `${path} is gone, with this node's privacy budgets and consents: put it back, or restore a backup`;
  const onPurpose = `To begin again without the record of what was spent, remove ${join(folder, vaultMarkName)}`;
  throw new VaultFileRefused(`${loss}. ${onPurpose}`, path);
}
