/** Who may have what of a job, and whether a signed call still fits the job. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Call } from '../calls.ts';
import type { MarketJob } from '../entries.ts';
import { dutyOf, trialDutyOf, type Duty } from '../jobs/duties.ts';
import type { Wanted } from './messages.ts';

/** `offeredNode` is that of the worker which has the job's offer, if a proof has shown it. */
export function mayHave(job: MarketJob, offeredNode: NodeId | undefined, node: NodeId, wanted: Wanted): boolean {
  const { lease } = job;
  // Members declare their own nodes, so several seats may name the same one.
  const seats = lease?.seats.filter((seat) => seat.node === node) ?? [];
  if (wanted.kind === 'OpeningWanted') {
    return (
      seats.some(({ finding }) => finding === null) &&
      lease?.number === wanted.lease &&
      wanted.place < lease.ends.length
    );
  }
  const isParty = seats.length > 0 || node === job.node || node === lease?.node || node === offeredNode;
  if (wanted.kind === 'BundleWanted' || wanted.state === job.artifact) return isParty;
  return node === job.node && wanted.state === lease?.result;
}

export type JobCall = Extract<Call, { readonly job: string }>;

const dutiesOf: { readonly [Type in Exclude<JobCall['type'], 'cancel'>]: readonly Duty[] } = {
  fund: ['fund'],
  accept: ['answer'],
  decline: ['answer'],
  commit: ['commit'],
  show: ['reveal'],
  seal: ['audit'],
  unseal: ['audit'],
  reveal: ['reveal'],
  attest: ['audit'],
  approve: ['review'],
  dispute: ['audit', 'review'],
  split: ['split'],
  choose: ['choose'],
  witness: ['witness'],
  claim: ['claim'],
};

/** Whether the job still waits for this call of the account in the block of `height`. */
export function isAwaited(job: MarketJob, account: string, call: JobCall, height: number): boolean {
  if (call.type === 'cancel') return (job.status === 'draft' || job.status === 'funded') && height <= job.deadline;
  const duty = dutyOf(job, account, height);
  if (duty === undefined || !dutiesOf[call.type].includes(duty)) return false;
  if (
    call.type === 'dispute' &&
    duty === 'review' &&
    job.lease!.review.includes(call.about === 'delivery' ? 'demanded' : 'disputed')
  ) {
    return false;
  }
  const turn = job.lease === null || duty === 'claim' ? undefined : trialDutyOf(job.lease, account);
  const isOfTrial = turn !== undefined || ['show', 'seal', 'unseal'].includes(call.type);
  if (isOfTrial && turn !== call.type) return false;
  if ('offer' in call) return call.offer === job.offers;
  if ('lease' in call) return call.lease === job.lease!.number;
  return !('move' in call) || (call.move === job.move && (call.type !== 'witness' || call.part === job.parts));
}
