/**
 * Under version 2 of the rules an open job remembers where the unaudited work of each worker began, so that redo.ts can
 * undo it.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Key } from '../../chain/ledger/entries.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books } from '../books.ts';
import type { Lease, MarketJob } from '../entries.ts';

/** A job as it was before a worker's first unaudited lease. */
export type Mark = {
  readonly worker: string;
  /** The number of that lease. */
  readonly lease: number;
  readonly done: number;
  readonly artifact: Digest;
  readonly holder: NodeId;
  readonly spent: Unsigned;
  /** What the worker's unaudited leases in this job have locked together. It repays no more, unless it is banned. */
  readonly staked: Unsigned;
  /** Whether the job goes back to here when its running lease ends. */
  readonly isConvicted: boolean;
};

/** Marks of one job. The sponsor keeps a model for each. */
export const marksMax = 32;

/** The open jobs in which a worker has a mark. */
export const markedKey = (worker: string): Key<readonly Digest[]> => `market/marked/${worker}`;

/** Oldest first. */
export const marksOf = (job: MarketJob): readonly Mark[] => job.unaudited ?? [];

/** The models from which the job may have to continue. */
export const neededStatesOf = (job: MarketJob): Digest[] => [job, ...marksOf(job)].map(({ artifact }) => artifact);

/** Whether the node made one of those models. */
export const isHolder = (job: MarketJob, node: NodeId): boolean =>
  [job, ...marksOf(job)].some(({ holder }) => holder === node);

/** Whether the job could not remember unaudited work of this worker. Its lease is then audited. */
export const lacksRoomFor = (job: MarketJob, worker: string): boolean =>
  marksOf(job).length >= marksMax && !marksOf(job).some((mark) => mark.worker === worker);

/** Whether an auditor has confirmed the work. An auditor that dissented has only conceded. */
export const isAudited = ({ challenge, seats }: Lease): boolean =>
  challenge!.cause !== null && seats.some(({ finding, dissents }) => finding === 'sound' && dissents !== true);

/** The job with only its oldest `count` marks. */
export function withOldestMarks(books: Books, job: MarketJob, count: number): MarketJob {
  if (job.unaudited === undefined) return job;
  for (const { worker } of job.unaudited.slice(count)) books.remove(markedKey(worker), job.id);
  return { ...job, unaudited: job.unaudited.slice(0, count) };
}
