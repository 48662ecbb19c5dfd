/** The options that roles get when a training continues from a checkpoint. resume.ts prepares them. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';

/** Where the committee continues. The model of that round is the option `start`. */
export type Resumed = {
  /** The last round of the earlier run. */
  readonly round: number;
  /** The model of the round before it; null where it is not known. */
  readonly modelBefore: BlobRef | null;
  /** The field `carried` of that round's `round-closed`, such as the state of the strategy; empty where it had none. */
  readonly carried: ValueMap;
  /** With early stopping at sites: the best model so far, which they receive unless a later one is better. */
  readonly best?: { readonly round: number; readonly weights: BlobRef };
};

export interface ResumeOptions {
  readonly resumed?: Resumed;
}

/**
 * The field `kept` of a worker's last `worker-state-kept` up to the round of the checkpoint; undefined where there was
 * none.
 */
export function resumedStateOf(config: ValueMap, worker: NodeId): ValueMap | undefined {
  const { resumedWorkers } = config['training'] as { readonly resumedWorkers?: Readonly<Record<NodeId, ValueMap>> };
  return resumedWorkers?.[worker];
}

const smallSections = new WeakMap<ValueMap, ValueMap>();

/** The prepared section without the states of all workers, which would otherwise be in the snapshot of every node. */
export function withoutResumedWorkers(section: ValueMap): ValueMap {
  if (section?.['resumedWorkers'] === undefined) return section;
  const { resumedWorkers: _, ...rest } = section;
  if (!smallSections.has(section)) smallSections.set(section, rest);
  return smallSections.get(section)!;
}
