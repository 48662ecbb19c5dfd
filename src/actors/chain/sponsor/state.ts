/** The state of a sponsor. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { JobEntry } from '../../../protocols/chain/ledger/entries.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { ChainTrainingOptions } from '../../../protocols/chain/training/options.ts';
import type { ChainStep } from '../client/step.ts';
import { accountOf } from '../client/wallet.ts';

/** `record` holds it on disk. */
export type HeldModel = {
  readonly record: string;
  readonly round: number;
  readonly weights: BlobRef;
  readonly accuracy: number;
};
export type Update = { readonly worker: NodeId; readonly update: BlobRef; readonly samples: number };

/**
 * The making of the model of `round`, from the first task to the order that names it. Round 0 has the first weights.
 */
export type Making = {
  readonly round: number;
  readonly base: Digest;
  readonly updates: readonly Update[];
  readonly weights: BlobRef | null;
  readonly isSaved: boolean;
};

export type State = {
  readonly options: ValueMap;
  readonly vectorBytes: number;
  readonly contributors: readonly NodeId[];
  readonly keys: readonly string[];
  /** The samples of each contributor's shard; null until they are counted. */
  readonly shares: { readonly [node: NodeId]: number } | null;
  /** On disk: the current model, and those that a transaction may still make current. */
  readonly models: readonly HeldModel[];
  readonly job: JobEntry | null;
  /** The height of the proof of `job`, and that at which the last order ended. */
  readonly shownAt: number;
  readonly endedAt: number;
  readonly openedAt: Micros;
  /** What proofs have shown of the open round. A declined contribution is null. */
  readonly named: { readonly [node: NodeId]: { readonly update: Digest; readonly samples: number } | null };
  /** The newest update that each contributor sent. */
  readonly given: { readonly [node: NodeId]: { readonly round: number; readonly update: BlobRef } };
  /** Contributors that missed the last round and have been silent since. No round waits for them. */
  readonly absent: readonly NodeId[];
  /** By contributor, the round whose model it got last, and in which status period. */
  readonly served: { readonly [node: NodeId]: { readonly round: number; readonly at: number } };
  readonly making: Making | null;
  /** The status period before which it makes no model, after a failure. */
  readonly restUntil: number;
};

/** Each model has a record of its own, because a crash can tear the record that is being written. */
export const modelRecords = ['model/0', 'model/1', 'model/2', 'model/3', 'model/4', 'model/5'];
export const jobLabel = 'job';

export const optionsOf = ({ options }: State): ChainTrainingOptions => options as unknown as ChainTrainingOptions;
export const jobIdOf = (step: ChainStep): Digest | null =>
  accountOf(step, step.profile.self).purse.ended[jobLabel] ?? null;
export const currentOf = ({ models, job }: State): HeldModel | undefined =>
  models.find(({ weights }) => weights.blob === job?.model);
