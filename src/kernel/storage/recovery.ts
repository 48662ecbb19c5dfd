/**
 * What a role needs done to an old copy of its storage before a node may start from it (docs/operate/recovery.md).
 *
 * A backup lacks what the node promised, signed, spent or deleted after it was taken. The role's rule amends the copy
 * before it becomes the node's storage, so no crash can separate the old state from the mark that it is old. All worlds
 * apply the same rule.
 */
import type { ValueMap } from '../codec.ts';
import type { Micros } from '../time.ts';

/** A node's records by key, and the durable entries of its vault by handle. */
export type NodeStorage = { readonly records: ValueMap; readonly vault: ValueMap };

export type Restoring = {
  /** The wall clock. */
  readonly atUs: Micros;
  /** Whether all nodes of the role are restored, and their owner gives up what happened after the backups. */
  readonly rewinds: boolean;
};

export interface RecoveryRule {
  /** What the operator must know of a restored node, as a clause after its name. */
  readonly about: string;
  /** Prefixes of keys and handles that no backup holds. */
  readonly omits?: readonly string[];
  /** @internal Prefixes of handles that every backup holds, whatever `omits` says. */
  readonly keptHandles?: readonly string[];
  /** Given the number of the role's nodes, how many of them may be restored at one time without a rewind. */
  readonly atOnceMax?: (nodes: number) => number;
  /** Whether a rewind is safe only if no node of the role keeps its storage. */
  readonly rewindsOnlyAll?: boolean;
  /**
   * The files of a network's folder that a backup of that folder holds too, as paths with `*`. The first file tells
   * one network from another.
   */
  readonly folderFiles?: readonly string[];
  /**
   * Whether `restored` distinguishes a disk that was never written from one that was lost, after a restart under
   * `edition: 4`. Only for a role that never removes its last record.
   */
  readonly asksIfDiskIsUnused?: boolean;
  readonly amend?: (stored: NodeStorage, restoring: Restoring) => NodeStorage;
  /** The vault with which a node joins another network under a new key. It is kept as it is by default. */
  readonly inAnotherNetwork?: (vault: ValueMap) => ValueMap;
}

/** The entries whose keys begin with none of the prefixes. */
export const withoutPrefixes = (map: ValueMap, prefixes: readonly string[]): ValueMap =>
  Object.fromEntries(Object.entries(map).filter(([key]) => !prefixes.some((prefix) => key.startsWith(prefix))));

/** The entries whose keys begin with one of the prefixes. */
export const selectPrefixes = (map: ValueMap, prefixes: readonly string[]): ValueMap =>
  Object.fromEntries(Object.entries(map).filter(([key]) => prefixes.some((prefix) => key.startsWith(prefix))));

/** The part of a node's storage that goes into a backup. */
export const selectForBackup = (
  { omits = [], keptHandles = [] }: RecoveryRule,
  { records, vault }: NodeStorage,
): NodeStorage => ({
  records: withoutPrefixes(records, omits),
  vault: { ...withoutPrefixes(vault, omits), ...selectPrefixes(vault, keptHandles) },
});

/** The storage from which a restored node starts. */
export function restoreStorage(rule: RecoveryRule, backup: NodeStorage, restoring: Restoring): NodeStorage {
  const stored = selectForBackup(rule, backup);
  return rule.amend?.(stored, restoring) ?? stored;
}

/** The rule of a role that promises, signs and spends nothing by what it stores. */
export const asItWas: RecoveryRule = { about: 'goes on from the records of the backup' };
