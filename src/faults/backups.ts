/** The steps of the fault `restore` that the simulator and live runs have in common. */
import { asItWas, restoreStorage, type RecoveryRule, type NodeStorage } from '../kernel/storage/recovery.ts';
import type { Micros } from '../kernel/time.ts';
import type { RestoreFault } from './faults.ts';

/** The fields that a node's next `world-restored` observation gains after the node was restored from a backup. */
export type RestoreReport = {
  /** The keys whose latest values may be lost: every key of the replaced disk and of the backup. */
  readonly lost: readonly string[];
  readonly backup: { readonly recoversWithinUs: Micros | null };
};

/**
 * Chooses the rule by which a node is restored. A plain copy takes the backup unchanged. Any other restore follows the
 * role's own rule, which is undefined if the role cannot be restored.
 */
export const chooseRecoveryRule = (rule: RecoveryRule | undefined, { how }: RestoreFault): RecoveryRule | undefined =>
  how === 'plainCopy' ? asItWas : rule;

/** Computes what a node's storage holds once it has been restored from `backup` at the time `atUs`. */
export const computeRestoredStorage = (
  rule: RecoveryRule,
  backup: NodeStorage,
  { how }: RestoreFault,
  atUs: Micros,
): NodeStorage => restoreStorage(rule, backup, { atUs, rewinds: how === 'rewind' });

/** Describes a restore for `world-restored`, given the keys of the replaced disk and the restored storage. */
export const describeRestore = (
  lostKeys: readonly string[],
  { records }: NodeStorage,
  { recoversWithin }: RestoreFault,
): RestoreReport => ({
  lost: [...new Set([...lostKeys, ...Object.keys(records)])].sort(),
  backup: { recoversWithinUs: recoversWithin ?? null },
});
