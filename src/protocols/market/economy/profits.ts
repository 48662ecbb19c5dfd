/**
 * The profit accounts of a market's participants, folded from observations. The ledger's events say what participants
 * were paid and charged, and the participants report what their work cost. Amounts are floating-point numbers, since no
 * validator has to agree on them.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { handlerOf } from '../../../kernel/properties.ts';
import type { Events } from '../../chain/ledger/events.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Side, Strategy } from './strategies.ts';

export type Effort = 'training' | 'opening' | 'check' | 'dispute' | 'ticket';

/** What participants observe about themselves. */
export type Reports = {
  /** Observed before the account's first transaction. All accounts of one participant give the same `name`. */
  'participant-declared': {
    name: NodeId;
    account: string;
    side: Side;
    strategy: Strategy;
    worth: number;
    interestPpm: number;
  };
  'effort-spent': { account: string; on: Effort; gas: number; cost: number };
  /** Observed before the call that commits or confirms the work. */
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
  /** What the market has paid the participant. */
  readonly earned: number;
  /** Base fees, slashes, forfeited deposits, and what the participant's escrows have paid out. */
  readonly charged: number;
  readonly fees: number;
  readonly effort: number;
  /** For a sponsor: the worth of the true work in its jobs. */
  readonly received: number;
  /** The participant's stakes, escrows and deposits. */
  readonly held: number;
  /** The sum of each change of `held` times the height of that change, from which the interest is computed. */
  readonly heldSince: number;
  /** Incoming transfers less outgoing transfers. */
  readonly transferred: number;
  /** The change of the participant's free balances. */
  readonly gained: number;
  /**
   * `cheats` counts the leases that the participant falsified, and `spoils` is what they paid. `slashed` is what it
   * lost for fraud, less the bounties that its colluders won back.
   */
  readonly cheats: number;
  readonly spoils: number;
  readonly slashed: number;
};

type Account = Omit<Reports['participant-declared'], 'account'> & Sums;

/**
 * `cheaters` are the accounts that falsified the job's current lease. `spoiltBy` is the first false lease on which the
 * job's model rests.
 */
type OpenJob = {
  readonly pay: number;
  readonly lease: number;
  readonly cheaters: readonly string[];
  readonly spoiltBy: number | null;
  readonly wasSpoilt: boolean;
};

/**
 * `book` replaces the entries of these maps, and never mutates an entry. `booked` has, for each height, the index of
 * the next event to book.
 */
export type Profits = {
  height: number;
  booked: { [height: string]: number };
  owners: { [account: string]: NodeId };
  accounts: { [name: NodeId]: Account };
  jobs: { [job: Digest]: OpenJob };
  /** The account of the latest charge, from which a bounty comes. */
  charged: string;
  /**
   * `spoiltJobs` ended with false work in their model, and convictions removed such work from `savedJobs`.
   * `redoneSteps` counts the steps that convictions have undone.
   */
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

function addToSums(profits: Profits, account: string, changes: Partial<Sums>): void {
  const owner = ownerOf(profits, account);
  if (owner === undefined) return;
  const updatedOwner = { ...owner };
  for (const name of Object.keys(changes) as (keyof Sums)[]) updatedOwner[name] += changes[name]!;
  profits.accounts[owner.name] = updatedOwner;
}

const lockChange = (held: number, height: number): Partial<Sums> => ({ held, heldSince: held * height });

type Bookings = {
  [Kind in keyof (Events & Reports)]?: (data: (Events & Reports)[Kind] & { height: number }, profits: Profits) => void;
};

const bookings: Bookings = {
  'participant-declared'({ name, account, side, strategy, worth, interestPpm }, profits) {
    profits.owners[account] = name;
    profits.accounts[name] ??= { name, side, strategy, worth, interestPpm, ...noSums };
  },
  'effort-spent': ({ account, cost }, profits) => addToSums(profits, account, { effort: cost }),
  'work-falsified'({ account, job, lease }, profits) {
    const before = profits.jobs[job] ?? noJob;
    const cheaters = before.lease === lease ? before.cheaters : [];
    if (cheaters.includes(account)) return;
    profits.jobs[job] = { ...before, lease, cheaters: [...cheaters, account] };
    addToSums(profits, account, { cheats: 1 });
  },
  'transaction-finalized'({ from, fee, to, amount }, profits) {
    const sentTokens = to === null ? 0 : tokensOf(amount ?? 0);
    addToSums(profits, from, { fees: tokensOf(fee), transferred: -sentTokens });
    if (to !== null) addToSums(profits, to, { transferred: sentTokens });
  },
  'balance-changed': ({ account, before, balance }, profits) =>
    addToSums(profits, account, { gained: tokensOf(balance) - tokensOf(before) }),
  'member-joined': ({ account, stake, height }, profits) =>
    addToSums(profits, account, lockChange(tokensOf(stake), height)),
  'member-staked': ({ account, amount, height }, profits) =>
    addToSums(profits, account, lockChange(tokensOf(amount), height)),
  'member-withdrew': ({ account, amount, height }, profits) =>
    addToSums(profits, account, lockChange(-tokensOf(amount), height)),
  'lock-opened': ({ account, amount, height }, profits) =>
    addToSums(profits, account, lockChange(tokensOf(amount), height)),
  'lock-ended'({ account, purpose, returned, spent, height }, profits) {
    // A forfeited deposit is also reported as a charge.
    const charged = purpose === 'escrow' ? tokensOf(spent) : 0;
    addToSums(profits, account, { ...lockChange(-tokensOf(returned) - tokensOf(spent), height), charged });
  },
  'market-paid'({ account, amount, job, for: earning }, profits) {
    const isFalse =
      (earning === 'work' || earning === 'audit') && profits.jobs[job ?? '']?.cheaters.includes(account) === true;
    addToSums(profits, account, { earned: tokensOf(amount), spoils: isFalse ? tokensOf(amount) : 0 });
    const isInRing = [account, profits.charged].every((party) => ownerOf(profits, party)?.strategy === 'colluding');
    if (earning === 'bounty' && isInRing) addToSums(profits, profits.charged, { slashed: -tokensOf(amount) });
  },
  'market-charged'({ account, amount, for: charge, height }, profits) {
    const takenFromStake = charge === 'baseFee' || charge === 'deposit' ? 0 : tokensOf(amount);
    profits.charged = account;
    addToSums(profits, account, {
      charged: tokensOf(amount),
      slashed: charge === 'silence' ? 0 : takenFromStake,
      ...lockChange(-takenFromStake, height),
    });
  },
  'lease-ended'({ job, lease, outcome, pay }, profits) {
    const before = profits.jobs[job] ?? noJob;
    const spoilsJob = outcome === 'paid' && before.lease === lease && before.cheaters.length > 0;
    profits.jobs[job] = {
      ...before,
      pay: before.pay + tokensOf(pay),
      cheaters: before.lease > lease ? before.cheaters : [],
      spoiltBy: before.spoiltBy ?? (spoilsJob ? lease : null),
      wasSpoilt: before.wasSpoilt || spoilsJob,
    };
  },
  'job-rewound'({ job, lease, worker, steps, pay, repaid, height }, profits) {
    const before = profits.jobs[job] ?? noJob;
    const spoiltBy = before.spoiltBy !== null && before.spoiltBy < lease ? before.spoiltBy : null;
    profits.jobs[job] = { ...before, pay: before.pay - tokensOf(pay), spoiltBy };
    profits.redoneSteps += steps;
    const repaidTokens = tokensOf(repaid);
    addToSums(profits, worker, { charged: repaidTokens, slashed: repaidTokens, ...lockChange(-repaidTokens, height) });
  },
  'job-closed'({ job, sponsor }, profits) {
    const { pay, spoiltBy, wasSpoilt } = profits.jobs[job] ?? noJob;
    const isSpoilt = spoiltBy !== null;
    if (isSpoilt) profits.spoiltJobs += 1;
    else if (wasSpoilt) profits.savedJobs += 1;
    addToSums(profits, sponsor, { received: isSpoilt ? 0 : pay * (ownerOf(profits, sponsor)?.worth ?? 0) });
    delete profits.jobs[job];
  },
};

export const bookedKinds: readonly string[] = Object.keys(bookings);

/**
 * Every validator reports a block's events in their order. Returns true for the first report of an event, and for any
 * observation that is no event of a block.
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

/**
 * `discrepancy` is what the participant's balances and locked tokens have gained beyond the bookings. It is 0 between
 * blocks.
 */
export type Statement = Omit<Account, 'worth' | 'interestPpm' | 'heldSince' | 'transferred' | 'gained'> & {
  readonly interest: number;
  readonly profit: number;
  readonly discrepancy: number;
};

/** The statement of each participant, in the order of their names. */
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
      meanSums.map((name) => [name, group.reduce((sum, statement) => sum + statement[name], 0) / group.length]),
    );
    return { side: group[0]!.side, strategy: group[0]!.strategy, heads: group.length, ...means } as StrategyStatement;
  });
}
