/** Follows the job of a sponsor by proofs. The sponsor only says where to look. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { jobKey, type JobEntry } from '../../../protocols/chain/ledger/entries.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { JobNamed } from '../../../protocols/chain/training/messages.ts';
import type { Own } from './part.ts';
import { read } from './reader.ts';
import type { ChainStep } from './step.ts';

export type JobView = {
  readonly sponsor: NodeId;
  readonly sponsorKey: string;
  readonly id: Digest | null;
  readonly job: JobEntry | null;
  /** The height of the proof of `job`. */
  readonly shownAt: number;
};

export const nodesOf = (config: ValueMap, role: string): readonly NodeId[] =>
  (config['known'] as Readonly<Record<string, readonly NodeId[]>>)[role]!;

export const firstView = (sponsor: NodeId): JobView => ({ sponsor, sponsorKey: '', id: null, job: null, shownAt: 0 });

export function pollJob(step: ChainStep, { sponsor, id, job }: JobView): void {
  if (id === null) step.send(sponsor, { kind: 'JobWanted' });
  else if (job === null || job.status === 'open') read(step, jobKey(id));
}

export function takeJobName(step: ChainStep, own: Own<JobView>, from: NodeId, { job: id }: JobNamed): void {
  if (from !== own.state.sponsor || own.state.id !== null) return;
  own.set({ id });
  read(step, jobKey(id));
}

/** Returns whether the key is that of the job. */
export function jobProved(step: ChainStep, own: Own<JobView>, key: string, value: Value): boolean {
  const { id, sponsorKey } = own.state;
  if (id === null || key !== jobKey(id)) return false;
  const job = value as JobEntry | null;
  own.set(job?.sponsor === sponsorKey ? { job, shownAt: step.height } : { id: null });
  return true;
}
