/** What an open job of the market waits for, in words. */
import { toBigInt } from '../../../../kernel/numbers/integers.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { isLess } from '../../../../protocols/chain/ledger/amounts.ts';
import { marketKey, memberKey, rosterKey, type MarketJob, type Member } from '../../../../protocols/market/entries.ts';
import { dutyOf, isOverdue, type Duty } from '../../../../protocols/market/jobs/duties.ts';
import type { MarketParameters } from '../../../../protocols/market/parameters.ts';
import { payOf, priceOf, stakeFor } from '../../../../protocols/market/pricing/prices.ts';
import type { State } from '../../../chain/cli/state.ts';

type Listed = Member & { readonly account: string };

/** Who could take or audit a job. */
export interface Supply {
  readonly parameters: MarketParameters;
  /** The members that have not left. */
  readonly members: readonly Listed[];
}

/** The market's parameters with its listed workers and auditors; undefined if the chain has no market. */
export function supplyIn(state: State): Supply | undefined {
  const parameters = state.entry(marketKey);
  if (parameters === null) return undefined;
  const accounts = [rosterKey('worker'), rosterKey('auditor')].flatMap((key) => state.entry(key) ?? []);
  const members = accounts.flatMap((account) => {
    const member = state.entry(memberKey(account));
    return member === null ? [] : [{ ...member, account }];
  });
  return { parameters, members };
}

/** The first condition of protocols/market/jobs/offers.ts that no member meets. */
function lackOf(job: MarketJob, { parameters, members }: Supply): string {
  const active = members.filter(({ standing }) => standing === 'active');
  const auditors = active.filter(({ role }) => role === 'auditor').length;
  if (auditors < parameters.panel) return `auditors: ${auditors} active, ${parameters.panel} needed`;
  const price = priceOf(job, parameters);
  const stake = stakeFor(payOf(job, { first: job.done, steps: 1 }), parameters);
  if (stake === undefined) return 'a provider: no stake can cover its reward';
  const conditions: readonly (readonly [lack: string, isMet: (member: Listed) => boolean])[] = [
    ['none is active', ({ role, account }) => role === 'worker' && account !== job.sponsor],
    [`none does ${job.speedMin} gas a block`, ({ speed }) => speed >= job.speedMin],
    [`all ask more than its ${toBigInt(price)} a unit`, ({ priceMin }) => !isLess(price, priceMin)],
    [`none has the stake of ${toBigInt(stake)} for one step`, (member) => !isLess(member.stake, stake)],
    ['all that suit have declined or failed it', ({ account }) => !job.passedOver.includes(account)],
    ['all that suit are busy', ({ jobs, slots }) => jobs.length < slots],
    ['their stakes are locked', (member) => toBigInt(member.stake) - toBigInt(member.locked) >= toBigInt(stake)],
  ];
  let suited = active;
  for (const [lack, isMet] of conditions) {
    suited = suited.filter(isMet);
    if (suited.length === 0) return `a provider: ${lack}`;
  }
  return 'the ledger to offer it';
}

function deedOf(duty: Duty, { lease }: MarketJob): string {
  const deeds: Readonly<Record<Duty, string>> = {
    fund: 'fund it',
    answer: 'accept it',
    commit: `train ${counted(lease?.steps ?? 0, 'step')}`,
    reveal: 'show its work',
    audit: 'audit',
    review: 'approve',
    split: 'answer a dispute',
    choose: 'narrow its dispute',
    witness: 'send its evidence',
    claim: 'claim the deadline',
  };
  return deeds[duty];
}

/** `height` is that of the last block. */
export function awaitedBy(job: MarketJob, height: number, supply: Supply | undefined): string {
  const { sponsor, offer, lease, dispute } = job;
  if (isOverdue(job, height + 1)) return 'the ledger to act on the missed deadline';
  const held = lease ?? offer;
  const parties = new Map((lease?.seats ?? []).map(({ account, node }) => [account, node]));
  if (held !== null) {
    const node = lease?.node ?? supply?.members.find(({ account }) => account === held.worker)?.node;
    parties.set(held.worker, node ?? 'a provider');
  }
  parties.set(sponsor, 'the sponsor');
  const owed = [...parties].flatMap(([account, name]) => {
    const duty = dutyOf(job, account, height + 1);
    return duty === undefined ? [] : [`${name} to ${deedOf(duty, job)}`];
  });
  if (owed.length > 0) return owed.join(', ');
  if (dispute !== null) return 'the ledger to decide a dispute';
  if (lease !== null) return lease.challenge === null ? "the auditors' beacon" : 'the end of the review';
  return supply === undefined ? 'a provider' : lackOf(job, supply);
}
