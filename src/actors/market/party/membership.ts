/**
 * What providers and auditors share as staked members of the market: when they may join or withdraw, how much stake
 * they add after a pause, and when they close the folder of a job.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, least, minus, shareOf } from '../../../protocols/chain/ledger/amounts.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import { marketJobKey, memberKey, type MarketJob, type Member } from '../../../protocols/market/entries.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { dropFolder } from './folders.ts';
import { folderAt, followJobs } from './role.ts';
import { signerFor, type PartyState, type PendingTransaction } from './state.ts';

/**
 * A member's stake and standing, as the ledger shows them. `memberAt` is the height of that proof, and 0 before the
 * first proof.
 */
export type Bond = {
  readonly account: string;
  readonly member: Member | null;
  readonly memberAt: number;
  /** Whether the node's user has told it to leave the market. */
  readonly isLeaving?: boolean;
  /** The call of `market.leave` or `market.join` that waits for the save of a new `isLeaving`. */
  readonly savingIntent?: { readonly call: string; readonly isLeaving: boolean } | null;
};

/** The state of a provider or an auditor. `stake` is the amount that it wants to have staked. */
export type MemberState = PartyState & Bond & { readonly stake: number };

/** Whether a job is offered to the party, or the party is the worker or an auditor of its lease. */
export const takesPartInJob = ({ account }: PartyState, { offer, lease }: MarketJob): boolean =>
  offer?.worker === account ||
  lease?.worker === account ||
  lease?.seats.some((seat) => seat.account === account) === true;

/**
 * Handles a proof of the member's entry or of a job's entry. A job's folder is dropped once neither entry shows the
 * member in that job, unless `holds` says that the member still has something of the job that other parties need.
 */
export function takeMemberProof(
  step: ChainStep,
  own: Own<MemberState>,
  key: string,
  value: Value,
  holds: (job: MarketJob) => boolean,
): void {
  const id = folderAt(own.state, key);
  if (key === memberKey(own.state.account)) {
    const member = value as Member | null;
    own.set({ member, memberAt: step.height });
    followJobs(step, own, member?.jobs ?? []);
    for (const listedJob of member?.jobs ?? []) {
      const { job } = own.state.folders[listedJob]!;
      if (job !== null && !takesPartInJob(own.state, job)) read(step, marketJobKey(listedJob));
    }
  } else if (id !== undefined) {
    const job = value as MarketJob | null;
    // The job's entry alone is not enough to drop its folder. After a restart, the client may trust an old block from
    // before the member joined the job. So the member's entry must not list the job either.
    const isOver = job === null || !(takesPartInJob(own.state, job) || holds(job));
    if (isOver && own.state.memberAt > 0 && own.state.member?.jobs.includes(id) !== true) dropFolder(step, own, id);
  }
}

/** Whether the party should join now. A member that was displaced from the roster first waits for its stake. */
export const mayJoin = ({ member, memberAt, isLeaving }: Bond): boolean =>
  isLeaving !== true &&
  memberAt > 0 &&
  (member === null || (member.standing === 'left' && member.stake === 0 && member.jobs.length === 0));

/** The stake that a paused member adds after a slash. It keeps half of its balance for fees and deposits. */
export function missingStake(step: ChainStep, { member, stake }: MemberState): Unsigned {
  const balance = accountOf(step, step.profile.self).entry?.balance ?? 0;
  return isLess(member!.stake, stake) ? least(minus(stake, member!.stake), shareOf(balance, 1, 2)) : 0;
}

/** A transaction about the membership. It has no deadline, so duties in jobs go first. */
export const memberTransaction = (
  { memberAt }: MemberState,
  name: Call['type'],
  sign: PendingTransaction['sign'],
): PendingTransaction => ({
  name,
  deadline: Infinity,
  shownAt: memberAt,
  sign,
});

/** Whether a former member's stake has become free. */
export function mayWithdrawStake(step: ChainStep, { member }: Bond): boolean {
  const { freeAt = null, stake = 0, jobs = [] } = member ?? {};
  return freeAt !== null && step.height >= freeAt && stake !== 0 && jobs.length === 0;
}

/** Whether the party is a current member, either active or paused. */
export const isOnRoster = ({ member }: Bond): boolean => member?.standing === 'active' || member?.standing === 'paused';

/** The transaction that withdraws a former member's stake, once that stake is free. */
export const withdrawalOf = (step: ChainStep, state: MemberState): PendingTransaction | undefined =>
  mayWithdrawStake(step, state) ? memberTransaction(state, 'withdraw', signerFor({ type: 'withdraw' })) : undefined;
