/** Hands an actor's save to its world's disk. */
import { usesVault } from '../crypto/vault.ts';
import { assert } from '../kernel/assert.ts';
import type { SaveCommand } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';
import { admittedSave, changesOf } from '../kernel/storage/saves.ts';
import { vaultRecord } from '../kernel/vault.ts';
import type { HostPorts } from './ports.ts';

type SavingNode = Parameters<typeof usesVault>[0] & { readonly id: NodeId };

export function carrySave(node: SavingNode, { observer, store }: HostPorts, command: SaveCommand): void {
  assert(
    changesOf(command).every(([key]) => key !== vaultRecord) || !usesVault(node),
    'the record "$vault" belongs to the vault: save under another key',
  );
  const save = admittedSave(command);
  observer.command(node.id, save, 0, undefined);
  store.save(node.id, save);
}
