/**
 * An owner's stake under version 4 of the rules. It joins with its first offer, and leaves and withdraws as a provider
 * does.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, least, minus, plus, shareOf, sumOf } from '../../../protocols/chain/ledger/amounts.ts';
import { accountKey } from '../../../protocols/chain/ledger/entries.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import { dataLeaseLimits } from '../../../protocols/market/data-leases/fields.ts';
import { memberKey } from '../../../protocols/market/entries.ts';
import type { Own, ServedOperation, ServedOperations } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { bondOperations, leavingRecord } from '../party/leaving.ts';
import { isOnRoster, mayJoin, mayWithdrawStake, type Bond } from '../party/membership.ts';
import type { DueCall, OwnerState } from './state.ts';

export const noBond: Bond = { account: '', member: null, memberAt: 0 };

/** An owner has none of the settings of workers and auditors. */
const settings = { slots: 0, priceMin: 0, commitment: null } as const;

/** A view of the owner's `bond`, its stake and standing, for the code that it shares with providers and auditors. */
export const ownBond = (own: Own<OwnerState>): Own<Bond> => ({
  get state() {
    return own.state.bond!;
  },
  set: (changes) => own.set({ bond: { ...own.state.bond!, ...changes } }),
});

export function restoreBond(own: Own<OwnerState>, records: ValueMap): void {
  const { bond, account } = own.state;
  if (bond !== undefined) ownBond(own).set({ account, isLeaving: records[leavingRecord] === true });
}

/** Whether the ledger lets the owner offer products and accept leases. */
export const mayTrade = ({ bond }: OwnerState): boolean => bond === undefined || bond.member?.standing === 'active';

/** The price of a round for each lease that the offered products can have at once. */
function fullStakeOf({ offers }: OwnerState): Unsigned {
  const prices = Object.values(offers).map(({ price, isWithdrawn }) => (isWithdrawn ? 0 : price));
  return shareOf(sumOf(prices), dataLeaseLimits.openOfProduct, 1);
}

export function pollBond(step: ChainStep, state: OwnerState): void {
  if (state.bond === undefined) return;

  read(step, memberKey(state.account));
  if (isLess(state.bond.member?.stake ?? 0, fullStakeOf(state))) read(step, accountKey(state.account));
}

/** The call that joins, ends a pause or adds stake. The owner keeps half of its tokens for fees. */
export function stakingCall(step: ChainStep, state: OwnerState, bond: Bond): Call | undefined {
  const staked = bond.member?.stake ?? 0;
  const balance = accountOf(step, step.profile.self).entry?.balance ?? 0;
  const full = fullStakeOf(state);

  // An owner without tokens still tries, so that the ledger's refusal tells its user what is wrong.
  const target = least(full, shareOf(plus(balance, staked), 1, 2)) || 1;
  const stake = isLess(staked, target) ? minus(target, staked) : 0;

  if (mayJoin(bond)) return { type: 'join', role: 'owner', node: step.profile.self, stake, ticket: null, ...settings };
  if (!isOnRoster(bond) || bond.member?.role !== 'owner') return undefined;

  // Each call costs a fee, so an addition must double the stake or complete it.
  const isWorthFee = stake !== 0 && (!isLess(stake, staked) || !isLess(target, full));
  return isWorthFee || bond.member.standing === 'paused' ? { type: 'update', stake, ...settings } : undefined;
}

/** The call that leaves the market, or takes the stake back. */
export function dueOfLeaving(step: ChainStep, { bond, account: id }: OwnerState): DueCall | undefined {
  if (bond?.member?.role !== 'owner') return undefined;

  const at = bond.memberAt;
  if (bond.isLeaving === true && isOnRoster(bond)) return { id, at, call: { type: 'leave' } };
  return mayWithdrawStake(step, bond) ? { id, at, call: { type: 'withdraw' } } : undefined;
}

const servedByOwner = ({ definition, serve }: ServedOperation<Bond>): ServedOperation<OwnerState> => ({
  definition,
  serve(step, own, call, input) {
    if (own.state.bond === undefined) step.decline(call, 'notOnThisChain');
    else serve(step, ownBond(own), call, input);
  },
});

/** `market.standing`, `market.leave` and `market.join`. */
export const stakeOperations: ServedOperations<OwnerState> = Object.fromEntries(
  Object.entries(bondOperations).map(([name, operation]) => [name, servedByOwner(operation)]),
);
