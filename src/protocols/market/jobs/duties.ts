/**
 * What the market expects of an account, read from the entries that any light client can prove, and the calls that
 * follow from them.
 */
import type { Digest } from '../../chain/simplex/votes.ts';
import { chunkBytes, partBytes, type CallOf, type Opened } from '../calls.ts';
import { hasEnded, type Beacon, type Dispute, type Lease, type MarketJob, type TrialTurn } from '../entries.ts';
import type { MarketParameters } from '../parameters.ts';
import { checkpointProof, rootOfCheckpoints } from '../work-proof/commitments.ts';
import type { Span } from '../work-proof/terms.ts';

export type Turn = 'split' | 'choose' | 'witness' | 'referee';

/**
 * `answer` is accept or decline; `audit` is attest or dispute; `review` is approve or dispute. The others are calls.
 * In a trial, `reveal` and `audit` stand for the call that `trialDutyOf` names.
 */
export type Duty =
  | 'fund'
  | 'answer'
  | 'commit'
  | 'reveal'
  | 'audit'
  | 'review'
  | 'split'
  | 'choose'
  | 'witness'
  | 'claim';

export const defenderOf = ({ defenders, lost }: Dispute): string => defenders[lost]!;

/** The steps that lead to the middle of a range. */
export const firstHalfOf = ({ first, steps }: Span): Span => ({ first, steps: steps >> 1 });

export function disputeTurnOf({ subject, range, middle, isUploaded }: Dispute): Turn {
  if (isUploaded) return 'referee';
  if (subject === 'delivery' || range.steps === 1) return 'witness';
  return middle === null ? 'split' : 'choose';
}

/**
 * A reviewer that gets no opening has to repeat the lease. A worker that skipped it took no time, so a newcomer's time
 * counts too.
 */
export function repetitionBlocks(
  { steps, commitment }: Lease,
  stepGas: number,
  { leaseBlocks, newcomerSpeed }: MarketParameters,
): number {
  return Math.max(commitment!.blocks, Math.min(leaseBlocks, Number(BigInt(steps * stepGas) / BigInt(newcomerSpeed))));
}

/** Whether the block of this height takes a claim. */
export const isOverdue = ({ status, deadline, dispute }: MarketJob, height: number): boolean =>
  !hasEnded(status) && height > deadline && dispute?.isUploaded !== true;

function dutyInDispute(dispute: Dispute, account: string): Duty | undefined {
  const turn = disputeTurnOf(dispute);
  return turn !== 'referee' && account === (turn === 'choose' ? dispute.challenger : defenderOf(dispute))
    ? turn
    : undefined;
}

/** The call that the trial of an unrevealed lease expects of the account. */
export function trialDutyOf({ trial, result, worker, seats }: Lease, account: string): TrialTurn | undefined {
  if (trial === undefined || result !== null) return undefined;
  const { turn } = trial;
  if (turn === 'show' || turn === 'reveal') return account === worker ? turn : undefined;
  const seat = seats.find((other) => other.account === account);
  if (seat?.finding !== null) return undefined;
  const given = turn === 'seal' ? seat.seal : seat.root;
  return given === undefined ? turn : undefined;
}

/**
 * Whether an open seat belongs to a trial. A panel that is seated after the reveal attests as under version 1 of the
 * rules.
 */
export const sitsInTrial = ({ result, seats }: Lease, account: string): boolean =>
  result === null || seats.some((seat) => seat.account === account && seat.dissents === true);

/** `height` is that of the next block. */
export function dutyOf(job: MarketJob, account: string, height: number): Duty | undefined {
  const { status, sponsor, offer, lease, dispute } = job;
  if (isOverdue(job, height)) return 'claim';
  if (status === 'draft') return account === sponsor ? 'fund' : undefined;
  if (lease === null) return offer?.worker === account ? 'answer' : undefined;
  if (dispute !== null) return dutyInDispute(dispute, account);
  if (lease.result === null && lease.trial !== undefined) {
    if (trialDutyOf(lease, account) === undefined) return undefined;
    return account === lease.worker ? 'reveal' : 'audit';
  }
  if (lease.result === null) {
    if (account !== lease.worker) return undefined;
    return lease.commitment === null ? 'commit' : lease.challenge === null ? undefined : 'reveal';
  }
  if (account === sponsor) return lease.review.includes('approved') ? undefined : 'review';
  return lease.seats.some((seat) => seat.account === account && seat.finding === null) ? 'audit' : undefined;
}

export const owesSecret = ({ open }: Beacon, account: string): boolean =>
  open !== null && open.secrets[open.members.indexOf(account)] === null;

/** `digests` are those of the lease's checkpoints. */
export function revealOf(job: Digest, { number, challenge }: Lease, digests: readonly Digest[]): CallOf<'reveal'> {
  const opened = (index: number): Opened => ({ digest: digests[index]!, proof: checkpointProof(digests, index) });
  const ends = challenge!.segments.map((index) => ({ before: opened(index), after: opened(index + 1) }));
  return { type: 'reveal', job, lease: number, result: opened(digests.length - 1), ends };
}

/** The reveal under version 2 of the rules. `secret` is the one behind the commitment. */
export function hiddenRevealOf(
  job: Digest,
  lease: Lease,
  digests: readonly Digest[],
  secret: Digest,
): CallOf<'reveal'> {
  return { ...revealOf(job, lease, digests), hidden: { root: rootOfCheckpoints(digests), secret } };
}

/** The part that the ledger expects next. `bytes` is the witness of the disputed step, or the result for a delivery. */
export function nextPartOf({ id: job, move, parts: part }: MarketJob, bytes: Uint8Array): CallOf<'witness'> {
  const chunks = [] as Uint8Array[];
  const end = Math.min(bytes.length, (part + 1) * partBytes);
  for (let at = part * partBytes; at < end; at += chunkBytes) chunks.push(bytes.slice(at, at + chunkBytes));
  return { type: 'witness', job, move, part, chunks, isLast: end === bytes.length };
}
