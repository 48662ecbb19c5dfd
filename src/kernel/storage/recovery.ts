/**
 * Recovery rules, which say how a role's backup must be amended before a node starts from it
 * (docs/operate/recovery.md).
 *
 * A backup lacks what the node promised, signed, spent or deleted after the backup was taken. The role's rule amends
 * the copy before it becomes the node's storage, so a crash cannot leave the old state without the mark that it is old.
 * All worlds apply the same rule.
 */
import type { ValueMap } from '../codec.ts';
import type { Micros } from '../time.ts';

/** A node's records by key, and the durable entries of its vault by handle. */
export type NodeStorage = { readonly records: ValueMap; readonly vault: ValueMap };

export type Restoring = {
  /** The time of the restore, by the wall clock. */
  readonly atUs: Micros;
  /**
   * Whether this is a *rewind*: all nodes of the role are restored, and their owner gives up everything after the
   * backups.
   */
  readonly rewinds: boolean;
};

export interface RecoveryRule {
  /** What the operator must know of a restored node, as a clause after its name. */
  readonly about: string;
  /** Prefixes of keys and handles that no backup holds. */
  readonly omits?: readonly string[];
  /** @internal Prefixes of handles that every backup holds, whatever `omits` says. */
  readonly keptHandles?: readonly string[];
  /** How many of the role's `nodes` may be restored at one time without a rewind. */
  readonly atOnceMax?: (nodes: number) => number;
  /** Whether a rewind is safe only if no node of the role keeps its storage. */
  readonly rewindsOnlyAll?: boolean;
  /**
   * Further files of a network's folder that a backup of that folder includes, as paths with `*`. The first file
   * identifies the network.
   */
  readonly folderFiles?: readonly string[];
  /**
   * Whether the event `restored` distinguishes a disk that was never written from a disk that was lost, after a
   * restart. It is only for a role that never removes its last record.
   */
  readonly asksIfDiskIsUnused?: boolean;
  readonly amend?: (stored: NodeStorage, restoring: Restoring) => NodeStorage;
  /** Converts the vault when a node joins another network under a new key. By default the vault is unchanged. */
  readonly inAnotherNetwork?: (vault: ValueMap) => ValueMap;
}

/** The entries whose keys begin with none of the prefixes. */
export const withoutPrefixes = (map: ValueMap, prefixes: readonly string[]): ValueMap =>
  Object.fromEntries(Object.entries(map).filter(([key]) => !prefixes.some((prefix) => key.startsWith(prefix))));

/** The entries whose keys begin with one of the prefixes. */
export const selectPrefixes = (map: ValueMap, prefixes: readonly string[]): ValueMap =>
  Object.fromEntries(Object.entries(map).filter(([key]) => prefixes.some((prefix) => key.startsWith(prefix))));

/** The part of a node's storage that goes into a backup. */
export function selectForBackup(rule: RecoveryRule, { records, vault }: NodeStorage): NodeStorage {
  const { omits = [], keptHandles = [] } = rule;
  return {
    records: withoutPrefixes(records, omits),
    vault: { ...withoutPrefixes(vault, omits), ...selectPrefixes(vault, keptHandles) },
  };
}

/** The storage from which a restored node starts. */
export function restoreStorage(rule: RecoveryRule, backup: NodeStorage, restoring: Restoring): NodeStorage {
  const stored = selectForBackup(rule, backup);
  return rule.amend?.(stored, restoring) ?? stored;
}

/**
 * The rule that restores a backup unchanged. It suits a role whose records hold no promises, signatures or spending.
 */
export const asItWas: RecoveryRule = { about: 'goes on from the records of the backup' };
