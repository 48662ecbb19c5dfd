/** What all kinds of jobs have in common, and the columns in which commands and pages show it. */
import type { ViewCell, ViewTable, ViewTone } from '../../../authoring/actors/system-view.ts';
import { compareText } from '../../../kernel/ids.ts';
import { groupDigits } from '../../../kernel/text/plain-words.ts';

export type JobSummary = {
  readonly job: string;
  /** `rounds` for a job of the ledger itself. A module names its own kinds. */
  readonly kind: string;
  readonly sponsor: string;
  readonly status: string;
  readonly unit: 'rounds' | 'steps';
  readonly done: number;
  readonly total: number;
  /** The last block for the next move; null once the job has ended. */
  readonly dueAt: number | null;
  /** Null while the job is open, and where the height was not kept. */
  readonly endedAt: number | null;
  /** In words; null once the job has ended. */
  readonly waitsFor: string | null;
  /** Why it ended, where that was kept. */
  readonly reason: string | null;
  readonly model: string | null;
  /** The pay for all its work. */
  readonly totalReward: bigint;
  readonly escrow: bigint;
  readonly spent: bigint;
};

export const isOpenJob = ({ waitsFor }: JobSummary): boolean => waitsFor !== null;

export const roundAwaited = (closed: number): string => `the sponsor to close round ${closed + 1} with contributions`;

/** Open jobs come first, and then those that ended last. */
export function compareJobs(a: JobSummary, b: JobSummary): number {
  if (isOpenJob(a) !== isOpenJob(b)) return isOpenJob(a) ? -1 : 1;
  return (b.endedAt ?? 0) - (a.endedAt ?? 0) || compareText(a.job, b.job);
}

export function deadlineWords({ dueAt, endedAt }: JobSummary): string {
  if (dueAt !== null) return `block ${dueAt}`;
  return endedAt === null ? '' : `ended in block ${endedAt}`;
}

/** A number up to 2^53, and text with all its digits from there on. */
export const tokensCell = (tokens: bigint): ViewCell =>
  Number.isSafeInteger(Number(tokens)) ? Number(tokens) : groupDigits(String(tokens));

function toneOf(job: JobSummary): ViewTone {
  if (isOpenJob(job)) return 'alert';
  return job.done === job.total ? 'good' : 'quiet';
}

/** How a table names jobs and accounts. */
export interface Naming {
  readonly job: (id: string) => ViewCell;
  readonly account: (account: string) => ViewCell;
}

export const jobColumns: readonly string[] = [
  'job',
  'status',
  'done',
  'deadline',
  'kind',
  'sponsor',
  'escrow',
  'spent',
  'note',
];

export const jobsTable = (jobs: readonly JobSummary[], naming: Naming): ViewTable => ({
  title: 'Jobs',
  columns: jobColumns,
  rows: jobs
    .toSorted(compareJobs)
    .map((job) => [
      naming.job(job.job),
      { text: job.status, tone: toneOf(job) },
      { text: `${job.done} of ${job.total}` },
      { text: deadlineWords(job) },
      job.kind,
      naming.account(job.sponsor),
      tokensCell(job.escrow),
      tokensCell(job.spent),
      noteOn(job),
    ]),
});

function noteOn({ waitsFor, reason, done, total }: JobSummary): string {
  if (waitsFor !== null) return `waits for ${waitsFor}`;
  return done === total ? '' : (reason ?? '');
}
