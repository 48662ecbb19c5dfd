/**
 * The state of a marketplace (../marketplace.ts), and its `Floor`: the object through which participants read the
 * ledger and act while one block is made. A participant's *turn* is its chance to act in one block.
 */
import { observe, type IssuedCommand } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { digestOf, type Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import { accountKey, entryAt, type Key } from '../../../protocols/chain/ledger/entries.ts';
import type { Action } from '../../../protocols/chain/ledger/transactions.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { marksOf } from '../../../protocols/market/audits/unaudited.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import { book, tokensOf, type Effort, type Profits, type Reports } from '../../../protocols/market/economy/profits.ts';
import type { Player, Side, Strategy } from '../../../protocols/market/economy/strategies.ts';
import { costOf, type Workload } from '../../../protocols/market/economy/workload.ts';
import { marketJobKey, type Lease, type MarketJob } from '../../../protocols/market/entries.ts';
import type { MarketParameters } from '../../../protocols/market/parameters.ts';
import { stateDigest, type Terms, type Work } from '../../../protocols/market/work-proof/terms.ts';
import type { Dealt } from './dealing.ts';
import type { MarketplaceOptions } from './options.ts';

/**
 * The settings that no block changes. `salt` is drawn at the start, and all accounts and secrets are derived from it.
 */
export type MarketSetup = {
  readonly salt: Digest;
  readonly options: MarketplaceOptions;
  readonly workload: Workload;
  readonly parameters: MarketParameters;
  readonly fee: number;
  readonly work: Work;
  readonly terms: Terms;
};

/** One of a participant's accounts. `nonce` is the next nonce that it tries for its ticket. */
export type Identity = { readonly account: string; readonly stake: number; readonly nonce: number };

/**
 * A participant. Its copy on the `Floor` may be changed during its turn. `strategy` is what it plays, and `label` is
 * the name of the strategy in its profit account.
 */
export type Trader = Player & {
  readonly name: NodeId;
  readonly side: Side;
  readonly label: Strategy;
  /** The account that the genesis funds. */
  readonly account: string;
  readonly speed: number;
  readonly isMortal: boolean;
  /** Whether the participant belongs to the self-dealer. */
  readonly deals: boolean;
  /** The heights at which a sponsor's jobs arrive. */
  arrivals: readonly number[];
  identities: readonly Identity[];
  /** Banned identities that still hold tokens. */
  retired: readonly string[];
  /** How many accounts the participant has made. */
  made: number;
  /** The height at which the participant's processor is free, with a fraction. */
  busyUntil: number;
  /** The height at which the participant returns; null while it is up. */
  downUntil: number | null;
};

/** What a worker reports of its lease. */
export type WorkerReport = {
  readonly trained: number;
  readonly checkpoints: readonly Uint8Array[];
  readonly digests: readonly Digest[];
  readonly falseSegment: number | null;
};

/**
 * What participants hold of a job off the chain: the model before its lease, and the height at which each task of that
 * lease is done.
 */
export type Desk = {
  readonly state: Uint8Array;
  /** The models to which a conviction may send the job back. */
  readonly earlier?: { readonly [state: Digest]: Uint8Array };
  readonly lease: number;
  readonly report: WorkerReport | null;
  readonly tasks: { readonly [task: string]: number };
};

export type Market = {
  readonly setting: MarketSetup;
  readonly ledger: Ledger;
  readonly participants: readonly Trader[];
  readonly desks: { readonly [job: Digest]: Desk };
  readonly profits: Profits;
  /** How many jobs and leases have ended in each way. */
  readonly ends: { readonly [way: string]: number };
  readonly dealt?: Dealt;
};

export type Leased = MarketJob & { readonly lease: Lease };
export type PendingAction = { readonly from: string; readonly action: Action };

export const deriveAccount = (salt: Digest, name: string, number: number): string =>
  digestOf('marketplace-account', [salt, name, number]);

export class Floor {
  readonly setting: MarketSetup;
  readonly ledger: Ledger;
  /** The height of the block that is being made. */
  readonly height: number;
  readonly participants: readonly Trader[];
  readonly desks: { [job: Digest]: Desk };
  readonly profits: Profits;
  /** Transactions with the least fee, in the order of the block. */
  readonly pending: PendingAction[] = [];
  /** Transactions that pay one token more, and so come first. */
  readonly bids: PendingAction[] = [];
  readonly commands: IssuedCommand[] = [];
  /** True while a task of a self-dealer's job begins. Such a job needs none of the gas that it declares. */
  #isEffortless = false;

  constructor({ setting, ledger, participants, desks, profits }: Market) {
    this.setting = setting;
    this.ledger = ledger;
    this.height = ledger.header.height + 1;
    this.participants = participants.map((trader) => ({ ...trader }));
    this.desks = { ...desks };
    this.profits = {
      ...profits,
      booked: {},
      owners: { ...profits.owners },
      accounts: { ...profits.accounts },
      jobs: { ...profits.jobs },
    };
  }

  entry<Entry extends Value>(key: Key<Entry>): Entry | undefined {
    return entryAt(this.ledger.state, key);
  }

  jobs(ids: readonly Digest[]): MarketJob[] {
    return ids.map((id) => this.entry(marketJobKey(id))!);
  }

  balanceOf(account: string): number {
    return tokensOf(this.entry(accountKey(account))?.balance ?? 0);
  }

  ownerOf(account: string): Trader {
    const name = this.profits.owners[account];
    return this.participants.find((trader) => trader.name === name)!;
  }

  call(from: string, call: Call): void {
    this.pending.push({ from, action: { type: 'market', call } });
  }

  observe(kind: string, data: ValueMap): void {
    book(this.profits, kind, data);
    this.commands.push(observe(kind, data));
  }

  tell<Kind extends keyof Reports>(kind: Kind, data: Reports[Kind]): void {
    this.observe(kind, data);
  }

  declare({ name, side, label: strategy }: Trader, account: string): void {
    const { worth, interestPpm } = this.setting.workload;
    this.tell('participant-declared', { name, account, side, strategy, worth, interestPpm });
  }

  spend(account: string, on: Effort, gas: number): void {
    if (gas > 0 && !this.#isEffortless) {
      this.tell('effort-spent', {
        account,
        on,
        gas,
        cost: costOf(this.setting.workload, gas, this.setting.parameters),
      });
    }
  }

  deskOf(job: Leased): Desk {
    const { id, artifact, lease } = job;
    const desk = this.desks[id]!;
    if (desk.lease === lease.number) return desk;
    const statesByDigest = { ...desk.earlier, [stateDigest(desk.state)]: desk.state };
    const state = statesByDigest[artifact] ?? desk.report!.checkpoints.at(-1)!;
    const earlier = Object.fromEntries(marksOf(job).map((mark) => [mark.artifact, statesByDigest[mark.artifact]!]));
    return (this.desks[id] = { state, earlier, lease: lease.number, report: null, tasks: {} });
  }

  /**
   * The height at which a task of the lease is done. Only the first call of each task runs `begin`, which gives that
   * height.
   */
  once(job: Leased, task: string, begin: () => number): number {
    const knownDoneAt = this.deskOf(job).tasks[task];
    if (knownDoneAt !== undefined) return knownDoneAt;
    this.#isEffortless = this.ownerOf(job.sponsor).deals;
    const doneAt = begin();
    this.#isEffortless = false;
    const desk = this.deskOf(job);
    this.desks[job.id] = { ...desk, tasks: { ...desk.tasks, [task]: doneAt } };
    return doneAt;
  }

  /** The height at which a participant would have computed `gas`, after all the work that it has begun. */
  finishOf({ busyUntil, speed }: Trader, gas: number): number {
    return Math.max(busyUntil, this.height - 1) + (this.#isEffortless ? 0 : gas / speed);
  }

  /** Occupies a participant's processor, and gives the height at which it is free again. */
  compute(worker: Trader, on: Effort, gas: number): number {
    this.spend(worker.account, on, gas);
    return (worker.busyUntil = this.finishOf(worker, gas));
  }
}
