/**
 * Summarises and formats jobs for all commands: the ledger's own training jobs, and those of modules such as the
 * market.
 */
import { deadlineWords, roundAwaited, type JobSummary } from '../../../actors/chain/explorer/job-summary.ts';
import type { ViewCell, ViewTable } from '../../../authoring/actors/system-view.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import { alignRows } from '../../../kernel/text/aligned-lines.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { jobKey, type JobEntry } from '../../../protocols/chain/ledger/entries.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { ModuleView } from './module-view.ts';
import { ChainFailed } from './outcomes.ts';
import type { State } from './state.ts';

/** Summarises a training job of the ledger itself, whose progress is counted in rounds. */
export function summaryOfRounds(job: string, entry: JobEntry): JobSummary {
  const { sponsor, status, model, round, rounds, deadline } = entry;
  const reward = toBigInt(entry.reward);
  return {
    job,
    kind: 'rounds',
    sponsor,
    status,
    unit: 'rounds',
    done: round,
    total: rounds,
    dueAt: status === 'open' ? deadline : null,
    endedAt: status === 'expired' ? deadline : null,
    waitsFor: status === 'open' ? roundAwaited(round) : null,
    reason: null,
    model,
    totalReward: reward * BigInt(rounds),
    escrow: toBigInt(entry.escrow),
    spent: reward * BigInt(round),
  };
}

export const jobsIn = (state: State, views: readonly ModuleView[]): JobSummary[] => [
  ...state.under(jobKey('')).map(([id, entry]) => summaryOfRounds(id, entry)),
  ...views.flatMap((view) => view.jobs(state)),
];

/** A summary with its amounts as decimal strings, because JSON has no BigInt. */
export const summaryJson = (job: JobSummary): ValueMap => ({
  ...job,
  totalReward: String(job.totalReward),
  escrow: String(job.escrow),
  spent: String(job.spent),
});

/** The rows with which the view of one job begins. */
export const summaryRows = (job: JobSummary): string[][] =>
  [
    ['job', job.job],
    ['kind', job.kind],
    ['sponsor', job.sponsor],
    ['status', job.status],
    ['waits for', job.waitsFor ?? ''],
    ['reason', job.done === job.total ? '' : (job.reason ?? '')],
    [`${job.unit} done`, `${job.done} of ${job.total}`],
    ['deadline', deadlineWords(job)],
    ['current model', job.model ?? ''],
    ['reward', String(job.totalReward)],
    ['escrow', `${job.escrow} left, ${job.spent} spent`],
  ].filter(([, text]) => text !== '');

function textOf(cell: ViewCell): string {
  if (typeof cell !== 'object') return printable(String(cell));
  return 'text' in cell ? printable(cell.text) : '';
}

/** A table of the explorer for the terminal. One without rows has no lines. */
export const linesOf = ({ columns, rows }: ViewTable): string[] =>
  rows.length === 0 ? [] : alignRows([columns, ...rows.map((row) => row.map(textOf))]);

export const isIdPrefix = (text: string): boolean => /^[0-9a-f]{6,64}$/iu.test(text);

export function idPrefixOf(text: string): string {
  if (isIdPrefix(text)) return text.toLowerCase();
  throw new CommandRefused(
    `"${printable(text.slice(0, 80))}" is not the id of a job: give its 64 hex digits, or at least the first 6`,
  );
}

/** The one id that begins with `prefix`. */
export function completedId(prefix: string, ids: readonly string[]): string {
  const found = [...new Set(ids)].filter((id) => id.startsWith(prefix));
  if (found.length > 1) throw new CommandRefused(`${found.length} ids begin with ${prefix}: give more digits`);
  if (found.length === 1) return found[0]!;
  throw new ChainFailed(
    'declined',
    'unknownJob',
    `the chain has no job that begins with ${prefix}, or no longer has it`,
  );
}
