/**
 * The profit accounts of a market's participants, folded from observations: the ledger's events say what they were paid
 * and charged, and they say themselves what their work cost. Amounts are floating-point numbers, since no validator has
 * to agree on them.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { handlerOf } from '../../../kernel/properties.ts';
import type { Events } from '../../chain/ledger/events.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Side, Strategy } from './strategies.ts';

export type Effort = 'training' | 'opening' | 'check' | 'dispute' | 'ticket';

/** What participants observe of themselves. */
export type Reports = {
  /** Before the account's first transaction. All accounts of one participant give the same `name`. */
  'participant-declared': {
    name: NodeId;
    account: string;
    side: Side;
    strategy: Strategy;
    worth: number;
    interestPpm: number;
  };
  'effort-spent': { account: string; on: Effort; gas: number; cost: number };
  /** Before the call that commits or confirms the work. */
  'work-falsified': { account: string; job: Digest; lease: number };
};

export const reportWords: Readonly<Record<keyof Reports, string>> = {
  'participant-declared':
    'a participant of the market named one of its accounts, its strategy, and what work and capital are worth to it',
  'effort-spent':
    'a participant trained, opened, checked, disputed or solved a ticket: the gas, and its cost in tokens',
  'work-falsified': 'a worker committed to false work, or an auditor confirmed it knowingly',
};

type Sums = {
  /** What the market paid it. */
  readonly earned: number;
  /** Base fees, slashes, forfeited deposits, and what its escrows paid out. */
  readonly charged: number;
  readonly fees: number;
  readonly effort: number;
  /** What the true work of its jobs is worth to a sponsor. */
  readonly received: number;
  /** Its stakes, escrows and deposits, and the sum of each change of them times its height. */
  readonly held: number;
  readonly heldSince: number;
  /** Transfers from other accounts, less those to others. */
  readonly transferred: number;
  /** By how much its free balances have changed. */
  readonly gained: number;
  /**
   * The leases that it falsified, what they paid it, and what it was slashed for fraud, less the bounties that its ring
   * won back.
   */
  readonly cheats: number;
  readonly spoils: number;
  readonly slashed: number;
};

type Account = Omit<Reports['participant-declared'], 'account'> & Sums;

/** `cheaters` are those of its current lease, and `spoiltBy` is the first false lease on which its model rests. */
type OpenJob = {
  readonly pay: number;
  readonly lease: number;
  readonly cheaters: readonly string[];
  readonly spoiltBy: number | null;
  readonly wasSpoilt: boolean;
};

/** `book` replaces the entries of these maps, and changes no entry. `booked` has the next index of each height. */
export type Profits = {
  height: number;
  booked: { [height: string]: number };
  owners: { [account: string]: NodeId };
  accounts: { [name: NodeId]: Account };
  jobs: { [job: Digest]: OpenJob };
  /** The account of the latest charge, from which a bounty comes. */
  charged: string;
  /** The jobs that ended with false work in their model, those that convictions rid of it, and the undone steps. */
  spoiltJobs: number;
  savedJobs: number;
  redoneSteps: number;
};

export const noProfits = (): Profits => ({
  height: 0,
  booked: {},
  owners: {},
  accounts: {},
  jobs: {},
  charged: '',
  spoiltJobs: 0,
  savedJobs: 0,
  redoneSteps: 0,
});

const noSums: Sums = {
  earned: 0,
  charged: 0,
  fees: 0,
  effort: 0,
  received: 0,
  held: 0,
  heldSince: 0,
  transferred: 0,
  gained: 0,
  cheats: 0,
  spoils: 0,
  slashed: 0,
};
const noJob: OpenJob = { pay: 0, lease: 0, cheaters: [], spoiltBy: null, wasSpoilt: false };

export const tokensOf = (amount: Unsigned): number => (typeof amount === 'number' ? amount : Number(toBigInt(amount)));

export const ownerOf = ({ accounts, owners }: Profits, account: string): Account | undefined =>
  accounts[owners[account] ?? ''];

function add(profits: Profits, account: string, changes: Partial<Sums>): void {
  const before = ownerOf(profits, account);
  if (before === undefined) return;
  const after = { ...before };
  for (const name of Object.keys(changes) as (keyof Sums)[]) after[name] += changes[name]!;
  profits.accounts[before.name] = after;
}

const holding = (held: number, height: number): Partial<Sums> => ({ held, heldSince: held * height });

type Bookings = {
  [Kind in keyof (Events & Reports)]?: (data: (Events & Reports)[Kind] & { height: number }, profits: Profits) => void;
};

const bookings: Bookings = {
  'participant-declared'({ name, account, side, strategy, worth, interestPpm }, profits) {
    profits.owners[account] = name;
    profits.accounts[name] ??= { name, side, strategy, worth, interestPpm, ...noSums };
  },
  'effort-spent': ({ account, cost }, profits) => add(profits, account, { effort: cost }),
  'work-falsified'({ account, job, lease }, profits) {
    const before = profits.jobs[job] ?? noJob;
    const cheaters = before.lease === lease ? before.cheaters : [];
    if (cheaters.includes(account)) return;
    profits.jobs[job] = { ...before, lease, cheaters: [...cheaters, account] };
    add(profits, account, { cheats: 1 });
  },
  'transaction-finalized'({ from, fee, to, amount }, profits) {
    const sent = to === null ? 0 : tokensOf(amount ?? 0);
    add(profits, from, { fees: tokensOf(fee), transferred: -sent });
    if (to !== null) add(profits, to, { transferred: sent });
  },
  'balance-changed': ({ account, before, balance }, profits) =>
    add(profits, account, { gained: tokensOf(balance) - tokensOf(before) }),
  'member-joined': ({ account, stake, height }, profits) => add(profits, account, holding(tokensOf(stake), height)),
  'member-staked': ({ account, amount, height }, profits) => add(profits, account, holding(tokensOf(amount), height)),
  'member-withdrew': ({ account, amount, height }, profits) =>
    add(profits, account, holding(-tokensOf(amount), height)),
  'lock-opened': ({ account, amount, height }, profits) => add(profits, account, holding(tokensOf(amount), height)),
  'lock-ended'({ account, purpose, returned, spent, height }, profits) {
    // A forfeited deposit is also reported as a charge.
    const charged = purpose === 'escrow' ? tokensOf(spent) : 0;
    add(profits, account, { ...holding(-tokensOf(returned) - tokensOf(spent), height), charged });
  },
  'market-paid'({ account, amount, job, for: earning }, profits) {
    const isFalse =
      (earning === 'work' || earning === 'audit') && profits.jobs[job ?? '']?.cheaters.includes(account) === true;
    add(profits, account, { earned: tokensOf(amount), spoils: isFalse ? tokensOf(amount) : 0 });
    const isInRing = [account, profits.charged].every((one) => ownerOf(profits, one)?.strategy === 'colluding');
    if (earning === 'bounty' && isInRing) add(profits, profits.charged, { slashed: -tokensOf(amount) });
  },
  'market-charged'({ account, amount, for: charge, height }, profits) {
    const ofStake = charge === 'baseFee' || charge === 'deposit' ? 0 : tokensOf(amount);
    profits.charged = account;
    add(profits, account, {
      charged: tokensOf(amount),
      slashed: charge === 'silence' ? 0 : ofStake,
      ...holding(-ofStake, height),
    });
  },
  'lease-ended'({ job, lease, outcome, pay }, profits) {
    const before = profits.jobs[job] ?? noJob;
    const spoils = outcome === 'paid' && before.lease === lease && before.cheaters.length > 0;
    profits.jobs[job] = {
      ...before,
      pay: before.pay + tokensOf(pay),
      cheaters: before.lease > lease ? before.cheaters : [],
      spoiltBy: before.spoiltBy ?? (spoils ? lease : null),
      wasSpoilt: before.wasSpoilt || spoils,
    };
  },
  'job-rewound'({ job, lease, worker, steps, pay, repaid, height }, profits) {
    const before = profits.jobs[job] ?? noJob;
    const spoiltBy = before.spoiltBy !== null && before.spoiltBy < lease ? before.spoiltBy : null;
    profits.jobs[job] = { ...before, pay: before.pay - tokensOf(pay), spoiltBy };
    profits.redoneSteps += steps;
    const lost = tokensOf(repaid);
    add(profits, worker, { charged: lost, slashed: lost, ...holding(-lost, height) });
  },
  'job-closed'({ job, sponsor }, profits) {
    const { pay, spoiltBy, wasSpoilt } = profits.jobs[job] ?? noJob;
    const isSpoilt = spoiltBy !== null;
    if (isSpoilt) profits.spoiltJobs += 1;
    else if (wasSpoilt) profits.savedJobs += 1;
    add(profits, sponsor, { received: isSpoilt ? 0 : pay * (ownerOf(profits, sponsor)?.worth ?? 0) });
    delete profits.jobs[job];
  },
};

export const bookedKinds: readonly string[] = Object.keys(bookings);

/**
 * Every validator reports a block's events in their order. This is true for the first report of one, and for what is no
 * such event.
 */
export function isFirstReport(booked: Profits['booked'], { height, index }: ValueMap): boolean {
  if (typeof height !== 'number' || typeof index !== 'number') return true;
  if (index < (booked[height] ?? 0)) return false;
  booked[height] = index + 1;
  return true;
}

/** Books an observation, in place. False if it is a repeated report. */
export function book(profits: Profits, kind: string, data: ValueMap): boolean {
  if (!isFirstReport(profits.booked, data)) return false;
  if (typeof data.height === 'number') profits.height = Math.max(profits.height, data.height);
  handlerOf(bookings, kind)?.(data, profits);
  return true;
}

/** `discrepancy` is what its balances and locked tokens have gained beyond the bookings, and is 0 between blocks. */
export type Statement = Omit<Account, 'worth' | 'interestPpm' | 'heldSince' | 'transferred' | 'gained'> & {
  readonly interest: number;
  readonly profit: number;
  readonly discrepancy: number;
};

/** In the order of the names. */
export function statementsOf({ accounts, height }: Profits): Statement[] {
  return Object.keys(accounts)
    .sort()
    .map((name) => {
      const { worth: _, interestPpm, heldSince, transferred, gained, ...account } = accounts[name]!;
      const cash = account.earned - account.charged - account.fees;
      const interest = ((account.held * height - heldSince) * interestPpm) / 1_000_000;
      const discrepancy = gained + account.held - transferred - cash;
      return { ...account, interest, profit: cash + account.received - account.effort - interest, discrepancy };
    });
}

export type StrategyStatement = { readonly side: Side; readonly strategy: Strategy; readonly heads: number } & {
  readonly [Sum in (typeof meanSums)[number]]: number;
};

const meanSums = ['earned', 'received', 'charged', 'fees', 'effort', 'interest', 'cheats', 'profit'] as const;

/** The means over the participants of each side and strategy. */
export function perHead(statements: readonly Statement[]): StrategyStatement[] {
  return Array.from(Map.groupBy(statements, ({ side, strategy }) => `${side} ${strategy}`).values(), (group) => {
    const means = Object.fromEntries(
      meanSums.map((name) => [name, group.reduce((sum, one) => sum + one[name], 0) / group.length]),
    );
    return { side: group[0]!.side, strategy: group[0]!.strategy, heads: group.length, ...means } as StrategyStatement;
  });
}
