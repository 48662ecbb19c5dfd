/** Bonded stake with the history that votes on proposals need, and the queue of unbonding stake. */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Digest } from '../simplex/votes.ts';
import { isLess, minus, plus } from './amounts.ts';
import type { Draft, Refusal, Sender } from './draft.ts';
import {
  openProposalsKey,
  proposalKey,
  releasesKey,
  stakeKey,
  supplyKey,
  type ProposalEntry,
  type StakeEntry,
} from './entries.ts';

export const unbondingsMax = 16;
/** Accounts outside the validator set that may begin to unbond in one block. */
export const releasesMax = 256;

export const noStake: StakeEntry = { bonded: 0, unbonding: [], past: [], voted: [] };

export const stakeOf = (draft: Draft, account: string): StakeEntry => draft.get(stakeKey(account)) ?? noStake;

export function activeProposals(draft: Draft): (ProposalEntry & { readonly id: Digest })[] {
  return draft
    .need(openProposalsKey)
    .map((id) => ({ ...draft.need(proposalKey(id)), id }))
    .filter(({ status }) => status === 'active');
}

const pastAt = (past: StakeEntry['past'], snapshot: number) => past.find(({ before }) => before > snapshot);

/** The stake after block `snapshot`, which is that of an active proposal or the parent block. */
export const bondedAt = ({ bonded, past }: StakeEntry, snapshot: number): Unsigned =>
  pastAt(past, snapshot)?.bonded ?? bonded;

export function setBonded(draft: Draft, account: string, bonded: Unsigned): void {
  const stake = stakeOf(draft, account);
  const all = [...stake.past, { before: draft.height, bonded: stake.bonded }];
  // A later transaction of this block may still make a proposal, whose snapshot is the parent.
  const snapshots = [draft.height - 1, ...activeProposals(draft).map(({ poll }) => poll!.snapshot)];
  const needed = new Set(snapshots.map((snapshot) => pastAt(all, snapshot)));
  draft.set(stakeKey(account), { ...stake, bonded, past: all.filter((one) => needed.has(one)) });
  const supply = draft.need(supplyKey);
  draft.set(supplyKey, { ...supply, staked: plus(minus(supply.staked, stake.bonded), bonded) });
  draft.emit('stake-changed', { account, before: stake.bonded, bonded });
}

export function bond(draft: Draft, account: string, amount: Unsigned): Refusal {
  const refusal = amount === 0 ? 'zeroAmount' : draft.debit(account, amount);
  if (refusal === undefined) setBonded(draft, account, plus(stakeOf(draft, account).bonded, amount));
  return refusal;
}

/** The stake of a member of the set votes until the next election, so its unbonding period begins only then. */
export function unbond(draft: Draft, { from, id }: Sender, amount: Unsigned): Refusal {
  const stake = stakeOf(draft, from);
  if (amount === 0) return 'zeroAmount';
  if (isLess(stake.bonded, amount)) return 'insufficientStake';
  if (stake.unbonding.length >= unbondingsMax) return 'tooManyUnbondings';
  const isVoting = draft.parent.set.members.some(({ account }) => account === from);
  const due = draft.get(releasesKey(draft.height + draft.parameters.unbondingBlocks)) ?? [];
  if (!isVoting && due.length >= releasesMax) return 'blockFull';
  draft.set(stakeKey(from), {
    ...stake,
    unbonding: [...stake.unbonding, { lock: id, amount, slashed: 0, until: null }],
  });
  setBonded(draft, from, minus(stake.bonded, amount));
  draft.emit('lock-opened', { lock: id, purpose: 'unbonding', account: from, amount });
  if (!isVoting) beginUnbonding(draft, from);
  return undefined;
}

/** Begins the period of all stake of an account that waited for it. */
export function beginUnbonding(draft: Draft, account: string): void {
  const stake = stakeOf(draft, account);
  if (stake.unbonding.every(({ until }) => until !== null)) return;
  const until = draft.height + draft.parameters.unbondingBlocks;
  draft.set(stakeKey(account), {
    ...stake,
    unbonding: stake.unbonding.map((one) => ({ ...one, until: one.until ?? until })),
  });
  const due = draft.get(releasesKey(until)) ?? [];
  if (!due.includes(account)) draft.set(releasesKey(until), [...due, account]);
}

export function releaseUnbonded(draft: Draft): void {
  const { height } = draft;
  for (const account of draft.get(releasesKey(height)) ?? []) {
    const stake = stakeOf(draft, account);
    draft.set(stakeKey(account), { ...stake, unbonding: stake.unbonding.filter(({ until }) => until !== height) });
    for (const { lock, amount, slashed } of stake.unbonding.filter(({ until }) => until === height)) {
      draft.credit(account, amount);
      draft.emit('lock-ended', { lock, purpose: 'unbonding', account, returned: amount, spent: slashed });
    }
  }
  draft.set(releasesKey(height), null);
}
