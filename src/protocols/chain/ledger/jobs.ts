/**
 * Training jobs: escrow, contributions, and the rounds that pay for them.
 *
 * A contribution is kept with its contributor, not with its job, so strangers have no list of the job to fill. Only
 * those that the sponsor accepts are paid.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import { merkleTree } from '../../../crypto/merkle.ts';
import { encode } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { compareText } from '../../../kernel/ids.ts';
import { checkedScale } from '../../../kernel/numbers/integers.ts';
import type { Digest } from '../simplex/votes.ts';
import { minus, shareOf, sumOf } from './amounts.ts';
import type { Draft, Refusal, Sender } from './draft.ts';
import { contributionsKey, deadlinesKey, jobKey, roundKey, type Earner, type JobEntry } from './entries.ts';
import { moveReputation } from './reputation.ts';
import type { ActionOf } from './transactions.ts';

export const jobBlocksMax = 100_000_000;
/** Jobs with the same deadline. */
export const deadlinesMax = 64;
/** Contributions of one account to open rounds. */
export const contributionsMax = 8;
/** The latest rounds of a job that stay in the state. */
export const roundsKept = 64;

/** The Merkle root over a round's accepted contributions, in the order of their accounts. */
export function roundEvidence(
  job: Digest,
  round: number,
  base: Digest,
  accepted: readonly Omit<Earner, 'pay'>[],
): Digest {
  const leaves = accepted.map(({ account, update, samples }) =>
    encode(['contribution', job, round, base, account, update, samples]),
  );
  return toHex(merkleTree(sha256Pure, leaves).root);
}

export function postJob(
  draft: Draft,
  { from, id }: Sender,
  { model, rounds, reward, deadline }: ActionOf<'post-job'>,
): Refusal {
  if (reward === 0) return 'zeroAmount';
  if (deadline <= draft.height) return 'deadlinePassed';
  if (deadline > draft.height + jobBlocksMax) return 'deadlineTooFar';
  const due = draft.get(deadlinesKey(deadline)) ?? [];
  if (due.length >= deadlinesMax) return 'deadlineCrowded';
  const escrow = checkedScale(reward, rounds);
  if (escrow === undefined) return 'overflow';
  draft.set(jobKey(id), { sponsor: from, status: 'open', model, round: 0, rounds, reward, escrow, deadline });
  draft.set(deadlinesKey(deadline), [...due, id]);
  draft.emit('job-posted', { job: id, sponsor: from, model, rounds, reward, deadline });
  draft.emit('lock-opened', { lock: id, purpose: 'escrow', account: from, amount: escrow });
  return draft.debit(from, escrow);
}

/** Why a round is not the open one of its job. */
function roundRefusal(draft: Draft, { job: id, round }: { readonly job: Digest; readonly round: number }): Refusal {
  const job = draft.get(jobKey(id));
  if (job === undefined) return 'unknownJob';
  if (job.status !== 'open') return 'jobEnded';
  return round === job.round + 1 ? undefined : 'wrongRound';
}

export function contribute(draft: Draft, account: string, action: ActionOf<'contribute'>): Refusal {
  const { job, round, base, update, samples } = action;
  const refusal = roundRefusal(draft, action);
  if (refusal !== undefined) return refusal;
  if (base !== draft.need(jobKey(job)).model) return 'wrongBase';
  const open = (draft.get(contributionsKey(account)) ?? []).filter((one) => roundRefusal(draft, one) === undefined);
  if (open.some((one) => one.job === job)) return 'alreadyContributed';
  if (open.length >= contributionsMax) return 'tooManyContributions';
  draft.set(contributionsKey(account), [...open, { job, round, update, samples }]);
  draft.emit('contribution-recorded', { job, round, account, update, samples });
  return undefined;
}

function endJob(draft: Draft, id: Digest, status: 'finished' | 'expired'): void {
  const job = draft.need(jobKey(id));
  const { sponsor, escrow, round, model, reward, deadline } = job;
  draft.set(jobKey(id), { ...job, status, escrow: 0 });
  draft.setList(
    deadlinesKey(deadline),
    draft.need(deadlinesKey(deadline)).filter((other) => other !== id),
  );
  draft.credit(sponsor, escrow);
  draft.emit('lock-ended', {
    lock: id,
    purpose: 'escrow',
    account: sponsor,
    returned: escrow,
    spent: shareOf(reward, round, 1),
  });
  draft.emit('job-ended', { job: id, status, round, model, refund: escrow });
}

/** Divides the reward by samples. What rounding leaves goes to the treasury. */
function payRound(
  draft: Draft,
  id: Digest,
  job: JobEntry,
  model: Digest,
  accepted: readonly Omit<Earner, 'pay'>[],
): void {
  const round = job.round + 1;
  const base = job.model;
  const total = sumOf(accepted.map(({ samples }) => samples));
  const contributors = accepted.map((one) => ({ ...one, pay: shareOf(job.reward, one.samples, total) }));
  const paid = sumOf(contributors.map(({ pay }) => pay));
  const evidence = roundEvidence(id, round, base, accepted);
  draft.set(jobKey(id), { ...job, model, round, escrow: minus(job.escrow, job.reward) });
  draft.set(roundKey(id, round), { model, base, evidence, height: draft.height, contributors });
  if (round > roundsKept) draft.set(roundKey(id, round - roundsKept), null);
  draft.addTo('treasury', minus(job.reward, paid));
  draft.emit('job-round-closed', { job: id, round, model, base, evidence, contributors: contributors.length, paid });
  for (const earner of contributors) {
    draft.credit(earner.account, earner.pay);
    draft.emit('contributor-paid', { job: id, round, ...earner });
    moveReputation(draft, earner.account, 1, earner.pay);
  }
}

export function closeRound(draft: Draft, sender: string, action: ActionOf<'close-round'>): Refusal {
  const { job: id, round, model } = action;
  const refusal = roundRefusal(draft, action);
  if (refusal !== undefined) return refusal;
  const job = draft.need(jobKey(id));
  if (sender !== job.sponsor) return 'notSponsor';
  if (action.accepted.length === 0) return 'noContributors';
  if (new Set(action.accepted).size < action.accepted.length) return 'duplicateContributor';
  const accepted: Omit<Earner, 'pay'>[] = [];
  for (const account of action.accepted.toSorted(compareText)) {
    const all = draft.get(contributionsKey(account)) ?? [];
    const found = all.find((one) => one.job === id && one.round === round);
    if (found === undefined) return 'unknownContribution';
    draft.setList(
      contributionsKey(account),
      all.filter((one) => one !== found),
    );
    accepted.push({ account, update: found.update, samples: found.samples });
  }
  payRound(draft, id, job, model, accepted);
  if (round === job.rounds) endJob(draft, id, 'finished');
  return undefined;
}

export function expireJobs(draft: Draft): void {
  for (const id of draft.get(deadlinesKey(draft.height)) ?? []) endJob(draft, id, 'expired');
}
