/**
 * Gives a post (posts.ts) its number among the requester's ledger jobs. Only one post at a time may count on the next
 * number. A job is *lost* if the ledger has it but the requester's disk lacks its post, as after a backup was restored.
 * A post that matches a lost job takes over that job's number, so that the work is not paid twice.
 */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { jobIdOf, type MarketJob } from '../../../protocols/market/entries.ts';
import { outcomesPerSponsorMax } from '../../../protocols/market/jobs/outcomes.ts';
import type { Prepared } from '../../../protocols/market/posting/tasks.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { putItem, saveItems } from '../party/folders.ts';
import { postIn, postLabel, stopIn, type Post } from './posts.ts';
import { isFiledPiece, shardedPlanIn } from './sharded-posts.ts';
import { isOwnersJob, jobNumberIn, numberLabel, type RequesterState } from './state.ts';

/** Whether an earlier post may still take tokens or a number. */
export function isPosting(state: RequesterState): boolean {
  return Object.entries(state.folders).some(([id, folder]) => {
    if (shardedPlanIn(folder) !== undefined) return false;
    if (jobNumberIn(state, id) === undefined) return true;
    return isOwnersJob(state, id) && (folder.job === null || folder.job.status === 'draft');
  });
}

/** Where a post stands on the ledger. */
type Placement = Pick<Post, 'number' | 'consent' | 'order'>;

/** The jobs among `ids` that the ledger has, but whose posts the requester has lost. */
export const listLostJobs = (state: RequesterState, ids: readonly Digest[]): MarketJob[] =>
  ids
    .flatMap((id) => (isOwnersJob(state, id) && !isFiledPiece(state, id) ? state.folders[id]! : []))
    .filter((folder) => postIn(folder) === undefined && stopIn(folder) === undefined)
    .flatMap(({ job }) => job ?? []);

/** The job of these terms whose post the requester has lost, as after the restoration of a backup. */
export function findLostJob(state: RequesterState, prepared: Prepared): Placement | undefined {
  const isSame = (job: MarketJob): boolean =>
    job.terms.contract === prepared.terms.contract &&
    job.terms.data === prepared.terms.data &&
    job.steps === prepared.steps &&
    (job.done > 0 || job.artifact === prepared.state.blob);

  // A lost piece keeps its folder after its end.
  const ids = 'piece' in prepared ? Object.keys(state.folders).sort() : state.sponsor!.jobs;
  const lost = listLostJobs(state, ids).find(isSame);
  return lost && { number: jobNumberIn(state, lost.id)!, consent: lost.consent, order: null };
}

/**
 * The oldest ledger job, from the number `first` on, of which the requester has no record, because the job ended
 * between a backup and its restoration. A piece provisionally takes that job's number, and gives it up if the job turns
 * out to have another consent or result.
 */
export function findUnrecordedJob(state: RequesterState, first: number, consent: Digest): Placement | undefined {
  const { drafted } = state.sponsor!;
  for (let number = Math.max(first, drafted - outcomesPerSponsorMax); number < drafted; number += 1) {
    const id = jobIdOf(state.account, number);
    const isRecorded = id in state.folders || state.ended.some(({ summary }) => summary.job === id);
    if (!isRecorded && !isFiledPiece(state, id)) return { number, consent, order: null };
  }
  return undefined;
}

/** Forgets an earlier job of this id. It never reached the ledger, and so has left its id free. */
export function forgetUndrafted(own: Own<RequesterState>, id: Digest): void {
  own.set({ ended: own.state.ended.filter(({ summary }) => summary.job !== id) });
}

/** Begins to write a post to the disk, and returns the id of its job. The job is drafted once that has succeeded. */
export function savePost(step: ChainStep, own: Own<RequesterState>, post: Post): Digest {
  const id = jobIdOf(own.state.account, post.number);
  putItem(own, id, postLabel, 0, post);
  putItem(own, id, numberLabel, 0, post.number);
  saveItems(step, own, id, postLabel);
  forgetUndrafted(own, id);
  return id;
}
