/** What the simulator and live runs share of the fault `restore`. */
import { asItWas, restoreStorage, type RecoveryRule, type NodeStorage } from '../kernel/storage/recovery.ts';
import type { Micros } from '../kernel/time.ts';
import type { RestoreFault } from './faults.ts';

/** What the next `world-restored` of a node says. `lost` has every key of the lost disk and of the backup. */
export type FromBackup = {
  readonly lost: readonly string[];
  readonly backup: { readonly recoversWithinUs: Micros | null };
};

/** Undefined for a role that cannot be restored. */
export const ruleFor = (rule: RecoveryRule | undefined, { how }: RestoreFault): RecoveryRule | undefined =>
  how === 'plainCopy' ? asItWas : rule;

export const storedAfter = (
  rule: RecoveryRule,
  backup: NodeStorage,
  { how }: RestoreFault,
  atUs: Micros,
): NodeStorage => restoreStorage(rule, backup, { atUs, rewinds: how === 'rewind' });

export const fromBackup = (
  lostKeys: readonly string[],
  { records }: NodeStorage,
  { recoversWithin }: RestoreFault,
): FromBackup => ({
  lost: [...new Set([...lostKeys, ...Object.keys(records)])].sort(),
  backup: { recoversWithinUs: recoversWithin ?? null },
});
