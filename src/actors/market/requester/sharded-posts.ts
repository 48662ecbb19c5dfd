/**
 * The records of a sharded job, which several providers train at once; protocols/market/posting/shards.ts has the
 * method.
 *
 * A *piece* is one shard in one round. The ledger knows only the pieces, and each open piece has the folder of an
 * ordinary post. The job's own folder holds its plan and the end of each piece, from which its progress follows.
 */
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { plus, shareOf } from '../../../protocols/chain/ledger/amounts.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { JobSummary } from '../../../protocols/market/posting/operations.ts';
import { placesOf, stepsOfPiece, type Place, type Sharding } from '../../../protocols/market/posting/shards.ts';
import type { Prepared } from '../../../protocols/market/posting/tasks.ts';
import type { LeaseShare } from '../../../protocols/market/result/job-result.ts';
import type { Consent } from '../../../protocols/personal-data/consent.ts';
import type { Folder } from '../party/state.ts';
import { blankSummary, openSummary, postIn, stopIn, type JobOrder, type Post } from './posts.ts';
import type { RequesterState } from './state.ts';

export const planLabel = 'plan';
/**
 * The label of the item with the end of a piece. Items are erased in the order of their labels, and this label sorts
 * after `plan`. So a crash never leaves a plan that lacks the ends of its pieces.
 */
export const pieceLabel = (piece: Digest): string => `result ${piece}`;

/**
 * The post of a sharded job. `number` is the number that the requester's next ledger job had at the time of the post.
 */
export type ShardedPlan = Prepared &
  Pick<Post, 'name' | 'asked' | 'number'> & {
    readonly sharding: Sharding;
    /** One manifest for each shard, valid for all its rounds. */
    readonly manifests: readonly Consent[];
    readonly order: Omit<JobOrder, 'manifest'>;
  };

/**
 * A piece that has been posted. `state` is its last model state, and is null unless the piece was funded and has ended.
 */
export type PostedPiece = Place & {
  readonly summary: JobSummary;
  readonly state: BlobRef | null;
  readonly leases?: readonly LeaseShare[];
};

export const shardedIdOf = (account: string, name: string, asked: Digest): Digest =>
  digestOf('market-sharded-job', [account, name, asked]);

export const shardedPlanIn = (folder: Folder | undefined): ShardedPlan | undefined =>
  folder?.items[planLabel]?.value as ShardedPlan | undefined;

/** The open sharded jobs. */
export const shardedIds = ({ folders }: RequesterState): Digest[] =>
  Object.keys(folders)
    .filter((id) => shardedPlanIn(folders[id]) !== undefined)
    .sort();

/** Whether the disk has recorded the end of this ledger job as the end of a piece. */
export function isFiledPiece({ folders, ended }: RequesterState, id: Digest): boolean {
  const label = pieceLabel(id);
  if (Object.values(folders).some(({ items }) => items[label]?.isSaved === true)) return true;
  return ended.some(({ summary }) => summary.sharding?.pieces.some(({ job }) => job === id));
}

/** Whether a folder without a post belongs to a piece, which its sharded job will take up again. */
export function isLostPiece({ folders }: RequesterState, folder: Folder): boolean {
  if (postIn(folder) !== undefined) return false;
  const manifests = Object.values(folders).flatMap((otherFolder) => shardedPlanIn(otherFolder)?.manifests ?? []);
  return manifests.some(({ hash }) => hash === folder.job?.consent);
}

/** The pieces of an open sharded job, oldest first. A piece counts as open until its end is on the disk. */
export function postedPiecesOf({ folders }: RequesterState, id: Digest): PostedPiece[] {
  const { items } = folders[id]!;
  const endedPieces = Object.entries(items)
    .filter(([label, { isSaved }]) => isSaved && label.startsWith(pieceLabel('')))
    .map(([, { value }]) => value as PostedPiece);

  const openPieces = Object.entries(folders).flatMap(([job, folder]): PostedPiece[] => {
    const post = postIn(folder);
    if (post?.piece?.of !== id || items[pieceLabel(job)]?.isSaved === true) return [];
    return [{ ...post.piece.place, summary: openSummary(job, post.number, folder), state: null }];
  });
  return [...endedPieces, ...openPieces].sort((a, b) => a.summary.number - b.summary.number);
}

/** Whether a piece ended as a draft, as it does while the requester is away. It has then cost only a fee. */
export const wasNeverFunded = ({ summary, state }: PostedPiece): boolean =>
  !summary.isOpen && state === null && (summary.done ?? 0) === 0;

/** Whether the piece of a place has yet to be posted. */
export const isVacant = (pieces: readonly PostedPiece[], { round, shard }: Place): boolean =>
  pieces.every((piece) => piece.round !== round || piece.shard !== shard || wasNeverFunded(piece));

/** The tokens that open sharded jobs need for the pieces that they have yet to post. */
export function reservedTokens(state: RequesterState): bigint {
  let reserved = 0n;
  for (const id of shardedIds(state)) {
    if (stopIn(state.folders[id]!) !== undefined) continue;

    const { sharding, order } = shardedPlanIn(state.folders[id])!;
    const pieces = postedPiecesOf(state, id);
    const vacantPlaces = placesOf(sharding).filter((place) => isVacant(pieces, place));
    const steps = vacantPlaces.reduce((sum, place) => sum + stepsOfPiece(sharding, place), 0);
    reserved += toBigInt(shareOf(plus(order.quote.escrow, order.quote.burned), steps, sharding.steps));
  }
  return reserved;
}

const leaseStatuses: ReadonlySet<string> = new Set(['assigned', 'committed', 'revealed', 'disputed', 'resolved']);

/**
 * The status of the oldest piece with a lease. If no piece has a lease, the job is `funded` from its first funded piece
 * on.
 */
function openStatusOf(pieces: readonly PostedPiece[]): string {
  const statuses = pieces.map(({ summary }) => summary.status);
  const hasBegun = pieces.some(({ summary, state }) => summary.status === 'funded' || state !== null || summary.done);
  return statuses.find((status) => leaseStatuses.has(status)) ?? (hasBegun ? 'funded' : 'posting');
}

/** Summarizes an open sharded job as if it were one job. Its model is the mean of the pieces in `averaged`. */
export function shardedSummary(state: RequesterState, id: Digest, averaged: readonly PostedPiece[] = []): JobSummary {
  const folder = state.folders[id]!;
  const { name, number, steps, order, sharding } = shardedPlanIn(folder)!;
  const pieces = postedPiecesOf(state, id);
  const reason = stopIn(folder) ?? null;
  return {
    ...blankSummary(id, pieces[0]?.summary.number ?? number),
    name,
    status: openStatusOf(pieces),
    reason,
    isOpen: true,
    isCancelling: reason !== null,
    done: pieces.reduce((sum, { summary }) => sum + (summary.done ?? 0), 0),
    steps,
    reward: order.reward,
    spent: pieces.reduce<Unsigned>((sum, { summary }) => plus(sum, summary.spent ?? 0), 0),
    sharding: {
      shards: sharding.shards,
      rounds: sharding.rounds,
      pieces: pieces.map(({ summary, round, shard }) => ({ job: summary.job, round, shard })),
      averaged: averaged.map(({ summary }) => summary.job),
    },
  };
}
