/**
 * The types and summaries of *posts*: the jobs that a requester's owner has asked for with `market.post`. Their numbers
 * follow those of the scenario's jobs.
 *
 * An open post is an item of its job's folder, and an ended one is a record of its own. Each is written once, so a torn
 * write loses nothing that was confirmed.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { hasEnded } from '../../../protocols/market/entries.ts';
import type { JobSummary, PostInput, Quote } from '../../../protocols/market/posting/operations.ts';
import type { Place } from '../../../protocols/market/posting/shards.ts';
import type { KeptModel, Prepared } from '../../../protocols/market/posting/tasks.ts';
import type { Consent } from '../../../protocols/personal-data/consent.ts';
import type { Folder } from '../party/state.ts';

export const postLabel = 'post';
/** The item that makes a job end early. Its value is the reason. */
export const stopLabel = 'stop';
export const bySponsor = 'bySponsor';

/** What a job is drafted and funded with. */
export type JobOrder = {
  readonly manifest: Consent;
  readonly reward: number;
  readonly baseFeeMax: number;
  readonly lifeBlocks: number;
  readonly quote: Quote;
};

/** The record of an open post. `order` is null if the ledger had the job already, and only its post was lost. */
export type Post = Prepared & {
  readonly name: string;
  /** The digest of the input that asked for it. */
  readonly asked: Digest;
  readonly number: number;
  readonly consent: Digest;
  readonly order: JobOrder | null;
  /** Set for a piece of the sharded job `of`. Its name and quote are then that job's. */
  readonly piece?: { readonly of: Digest; readonly place: Place };
};

/** The record of a job that has ended. */
export type EndedJob = {
  readonly summary: JobSummary;
  readonly asked: Digest | null;
  readonly model: KeptModel | null;
  /** The states of `summary.sharding.averaged`, by which the model is proved. */
  readonly averaged?: readonly BlobRef[];
};

/** A post that is not on the disk yet. `calls` wait for it, and the last of them came at `calledAt`. */
export type PostApplication = Pick<Post, 'name' | 'asked'> & {
  readonly input: PostInput;
  readonly pieces: readonly BlobRef[];
  readonly calls: readonly string[];
  readonly calledAt: Micros;
  readonly prepared: Prepared | 'underWay' | null;
  /** The proved entries of the ledger by which the post is judged, by key; null before its turn. */
  readonly entries: ValueMap | null;
  /** The id of its job, once the post is being saved. */
  readonly job: Digest | null;
};

export type Posts = {
  /** What `market.upload` has brought, oldest first. */
  readonly materials: readonly { readonly upload: Digest; readonly pieces: readonly BlobRef[] }[];
  /** Oldest first. The requester works only on the first. */
  readonly applications: readonly PostApplication[];
  /** Calls of `market.cancel` that wait for a save. */
  readonly cancellations: readonly { readonly call: string; readonly job: Digest }[];
  /** The ended job whose record is being written, and the status period in which such a write last failed. */
  readonly filing: EndedJob | null;
  readonly filingFailedIn: number;
  readonly ended: readonly EndedJob[];
};

export const noPosts: Posts = {
  materials: [],
  applications: [],
  cancellations: [],
  filing: null,
  filingFailedIn: -1,
  ended: [],
};

export const postIn = ({ items }: Folder): Post | undefined => items[postLabel]?.value as Post | undefined;
export const stopIn = ({ items }: Folder): string | undefined => items[stopLabel]?.value as string | undefined;

export const blankSummary = (job: Digest, number: number): JobSummary => ({
  job,
  number,
  name: null,
  status: 'unknown',
  reason: null,
  isOpen: false,
  isCancelling: false,
  done: null,
  steps: null,
  reward: null,
  spent: null,
  model: null,
  endedAt: null,
  accuracy: null,
});

export function openSummary(id: Digest, number: number, folder: Folder): JobSummary {
  const post = postIn(folder);
  const reason = stopIn(folder) ?? null;
  const open = {
    ...blankSummary(id, number),
    name: post?.name ?? null,
    reason,
    isOpen: true,
    isCancelling: reason !== null,
  };
  if (folder.job === null) {
    return { ...open, status: 'posting', steps: post?.steps ?? null, reward: post?.order?.reward ?? null };
  }
  const { status, done, steps, reward, spent, artifact: model } = folder.job;
  return { ...open, status: hasEnded(status) ? 'ending' : status, done, steps, reward, spent, model };
}
