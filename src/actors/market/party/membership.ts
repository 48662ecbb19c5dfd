/**
 * What providers and auditors share as members: their entry, their return from a pause, and the end of their folders.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, least, minus, shareOf } from '../../../protocols/chain/ledger/amounts.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import { marketJobKey, memberKey, type MarketJob, type Member } from '../../../protocols/market/entries.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { dropFolder } from './folders.ts';
import { folderAt, followJobs } from './role.ts';
import { signing, type Party, type Wish } from './state.ts';

/** What every member knows of itself. `memberAt` is the height of the proof of `member`, and 0 before the first. */
export type Bond = {
  readonly account: string;
  readonly member: Member | null;
  readonly memberAt: number;
  /** Whether its owner wants it out of the market, and the call that waits for the save of another wish. */
  readonly isLeaving?: boolean;
  readonly savingIntent?: { readonly call: string; readonly isLeaving: boolean } | null;
};

/** A provider or an auditor. `stake` is what it wants to have staked. */
export type Membership = Party & Bond & { readonly stake: number };

export const takesPart = ({ account }: Party, { offer, lease }: MarketJob): boolean =>
  offer?.worker === account ||
  lease?.worker === account ||
  lease?.seats.some((seat) => seat.account === account) === true;

/**
 * A folder ends when neither its job nor the member's entry shows a part in it, unless the role `holds` something for
 * others.
 */
export function memberProved(
  step: Step,
  own: Own<Membership>,
  key: string,
  value: Value,
  holds: (job: MarketJob) => boolean,
): void {
  const id = folderAt(own.state, key);
  if (key === memberKey(own.state.account)) {
    const member = value as Member | null;
    own.set({ member, memberAt: step.height });
    followJobs(step, own, member?.jobs ?? []);
    for (const listed of member?.jobs ?? []) {
      const { job } = own.state.folders[listed]!;
      if (job !== null && !takesPart(own.state, job)) read(step, marketJobKey(listed));
    }
  } else if (id !== undefined) {
    const job = value as MarketJob | null;
    // After a restart the client may trust a block from before its part began.
    const isOver = job === null || !(takesPart(own.state, job) || holds(job));
    if (isOver && own.state.memberAt > 0 && own.state.member?.jobs.includes(id) !== true) dropFolder(step, own, id);
  }
}

/** A member that the roster has displaced joins again once it has its stake back. */
export const mayJoin = ({ member, memberAt, isLeaving }: Bond): boolean =>
  isLeaving !== true &&
  memberAt > 0 &&
  (member === null || (member.standing === 'left' && member.stake === 0 && member.jobs.length === 0));

/** What a paused member adds to make up for a slash. It keeps half of its balance for fees and deposits. */
export function missingStake(step: Step, { member, stake }: Membership): Unsigned {
  const balance = accountOf(step, step.profile.self).entry?.balance ?? 0;
  return isLess(member!.stake, stake) ? least(minus(stake, member!.stake), shareOf(balance, 1, 2)) : 0;
}

export const memberWish = ({ memberAt }: Membership, name: Call['type'], sign: Wish['sign']): Wish => ({
  name,
  deadline: Infinity,
  shownAt: memberAt,
  sign,
});

/** Whether a former member's stake has become free. */
export function mayWithdraw(step: Step, { member }: Bond): boolean {
  const { freeAt = null, stake = 0, jobs = [] } = member ?? {};
  return freeAt !== null && step.height >= freeAt && stake !== 0 && jobs.length === 0;
}

export const isOnRoster = ({ member }: Bond): boolean => member?.standing === 'active' || member?.standing === 'paused';

export const withdrawalOf = (step: Step, state: Membership): Wish | undefined =>
  mayWithdraw(step, state) ? memberWish(state, 'withdraw', signing({ type: 'withdraw' })) : undefined;
