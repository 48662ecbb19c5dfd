/**
 * Simulates self-dealing. One participant, the *dealer*, owns the last sponsor, the last worker, the last validator and
 * a quarter of the auditors. Its jobs pay too little for any other worker, and declare more gas than they need.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import { accountKey, entryAt, turnsKey } from '../../../protocols/chain/ledger/entries.ts';
import { leaderOf } from '../../../protocols/chain/simplex/votes.ts';
import { slotsMax, type Calls } from '../../../protocols/market/calls.ts';
import { statementsOf, tokensOf } from '../../../protocols/market/economy/profits.ts';
import { slotsOf, type Side } from '../../../protocols/market/economy/strategies.ts';
import { arrivalsOf, type Workload } from '../../../protocols/market/economy/workload.ts';
import type { Member } from '../../../protocols/market/entries.ts';
import type { Floor, Market, Trader } from './floor.ts';
import type { MarketplaceOptions } from './options.ts';

/** The blocks that the dealer's validator has proposed, and their rewards and fees. */
export type Dealt = { readonly blocks: number; readonly tokens: number };

export const nothingDealt: Dealt = { blocks: 0, tokens: 0 };

export function isDealer(options: MarketplaceOptions, side: Side, index: number): boolean {
  const count = options[`${side}s`];
  return options.dealerJobs !== undefined && index >= count - (side === 'auditor' ? count >> 2 : 1);
}

/** The dealer spreads its jobs over the time in which those of the other sponsors arrive. */
export function sponsorArrivals(workload: Workload, options: MarketplaceOptions, index: number): number[] {
  const { sponsors, dealerJobs: length } = options;
  if (length === undefined) return arrivalsOf(workload, index, sponsors);
  if (!isDealer(options, 'sponsor', index)) return arrivalsOf(workload, index, sponsors - 1);
  const blocks = workload.jobs / workload.jobsPerBlock;
  return Array.from({ length }, (_, job) => 1 + Math.floor((job * blocks) / length));
}

/**
 * If there is a dealer, the other workers ask for at least their cost, so that the dealer's cheap jobs go only to its
 * own worker.
 */
export function workerSettingsOf({ setting }: Floor, me: Trader): Omit<Calls['update'], 'stake'> {
  if (me.deals) return { slots: slotsMax, priceMin: 0, commitment: null };
  const priceMin = setting.options.dealerJobs === undefined ? 0 : Math.ceil(setting.workload.cost);
  return { slots: slotsOf(me, setting.workload.slots), priceMin, commitment: null };
}

/**
 * The dealer's worker credits its work to the dealer's validator. The other workers are spread over the other
 * validators.
 */
export function creditWork(floor: Floor, me: Trader, account: string, member: Member): void {
  const { members, turns } = floor.ledger.set;
  if (turns === undefined || member.credits !== undefined || floor.entry(turnsKey)!.workBps === 0) return;
  const others = Math.max(1, members.length - (floor.setting.options.dealerJobs === undefined ? 0 : 1));
  const seat = me.deals ? members.length - 1 : floor.participants.indexOf(me) % others;
  floor.call(account, { type: 'credit', validator: members[seat]!.account });
}

export function withBlockDealt(dealt: Dealt, parent: Ledger, child: Ledger): Dealt {
  const { members } = parent.set;
  if (leaderOf(parent.set, child.header.view) !== members.length - 1) return dealt;
  const balanceIn = ({ state }: Ledger): number =>
    tokensOf(entryAt(state, accountKey(members.at(-1)!.account))!.balance);
  return { blocks: dealt.blocks + 1, tokens: dealt.tokens + balanceIn(child) - balanceIn(parent) };
}

export function dealerResultsOf({ participants, ledger, profits, dealt }: Market): ValueMap {
  if (dealt === undefined) return {};
  const { height } = ledger.header;
  const names = new Set(participants.filter(({ deals }) => deals).map(({ name }) => name));
  const own = statementsOf({ ...profits, height }).filter(({ name }) => names.has(name));
  // The dealer has no use for the models that it ordered, so their worth is taken out of its profit.
  const traded = own.reduce((sum, { profit, received }) => sum + profit - received, 0);
  return {
    'dealer-blocks': (100 * dealt.blocks) / height,
    'dealer-income': dealt.tokens / height,
    'dealer-profit': (dealt.tokens + traded) / height,
  };
}
