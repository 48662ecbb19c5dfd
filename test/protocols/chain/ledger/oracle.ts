/**
 * Keeps the books of a chain in the plainest way: from its blocks, with the whole history, and without the ledger's
 * code.
 */
import { toBigInt as big } from '../../../../src/kernel/numbers/integers.ts';
import type { Block, Ledger } from '../../../../src/protocols/chain/ledger/blocks.ts';
import type { ParameterChange, Parameters } from '../../../../src/protocols/chain/ledger/parameters.ts';
import type { GenesisPlan } from '../../../../src/protocols/chain/ledger/plan.ts';
import { transactionId, type Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { leaderOf, type Member, type ValidatorSet } from '../../../../src/protocols/chain/simplex/votes.ts';
import { digest } from './test-chain.ts';

type Amounts = Record<string, bigint>;
type Poll = { proposer: string; deposit: bigint; stakes: Amounts; quorum: bigint; deadline: number; votes: Amounts };

const sum = (amounts: Iterable<bigint>): bigint => [...amounts].reduce((a, b) => a + b, 0n);
const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const bps = (amount: bigint, share: number): bigint => (amount * BigInt(share)) / 10_000n;

function add(amounts: Amounts, key: string, amount: bigint): void {
  amounts[key] = (amounts[key] ?? 0n) + amount;
  if (amounts[key] < 0n) throw new Error(`${key} spent what it did not have`);
}

export class Oracle {
  readonly free: Amounts = {};
  readonly bonded: Amounts = {};
  readonly totals: Amounts = { treasury: 0n, burned: 0n };
  parameters: Parameters;
  unbonding: { account: string; amount: bigint; until: number | null }[] = [];
  readonly #sets: ValidatorSet[] = [];
  readonly #jobs = new Map<string, { sponsor: string; reward: bigint; escrow: bigint; deadline: number }>();
  readonly #samples: Amounts = {};
  /** What was paid, for each receipt and for each pair of accounts. */
  readonly #paid: Amounts = {};
  readonly #polls = new Map<string, Poll>();
  readonly #motions = new Map<string, { changes: readonly ParameterChange[]; at: number | null }>();
  #height = 0;

  constructor({ accounts, validators, parameters }: GenesisPlan) {
    for (const { name, balance } of accounts) this.free[digest(name)] = big(balance);
    for (const { node, stake } of validators) this.bonded[digest(node)] = big(stake);
    this.totals['minted'] = sum([...Object.values(this.free), ...Object.values(this.bonded)]);
    this.parameters = parameters;
  }

  get locked(): bigint {
    return sum([
      ...Object.values(this.bonded),
      ...this.unbonding.map(({ amount }) => amount),
      ...[...this.#jobs.values()].map(({ escrow }) => escrow),
      ...[...this.#polls.values()].map(({ deposit }) => deposit),
    ]);
  }

  /** It is told who was jailed, and whether an election had a candidate. */
  apply(
    { set }: Ledger,
    { header, transactions, evidence }: Block,
    jailed: readonly string[],
    hasCandidate: boolean,
  ): void {
    const {
      doubleVoteSlashBps,
      downtimeSlashBps,
      feeBurnBps,
      feeTreasuryBps,
      blockReward,
      epochBlocks,
      unbondingBlocks,
    } = this.parameters;
    const stakes = { ...this.bonded };
    this.#height = header.height;
    this.#sets[set.epoch] = set;
    for (const { key, first } of evidence) {
      this.#slash(
        this.#sets[first.ballot.epoch]!.members.find((member) => member.key === key)!,
        doubleVoteSlashBps,
      );
    }
    for (const account of jailed) {
      this.#slash(
        set.members.find((member) => member.account === account)!,
        downtimeSlashBps,
      );
    }
    for (const transaction of transactions) {
      add(this.free, transaction.from, -big(transaction.fee));
      this.#moveTokens(transaction.from, transactionId(transaction), transaction.action);
      this.#govern(transaction.from, transactionId(transaction), transaction.action, stakes);
    }
    const fees = sum(transactions.map(({ fee }) => big(fee)));
    const burned = bps(fees, feeBurnBps);
    const kept = bps(fees - burned, feeTreasuryBps);
    add(this.totals, 'burned', burned);
    add(this.totals, 'treasury', kept);
    add(this.totals, 'minted', big(blockReward));
    add(this.free, set.members[leaderOf(set, header.view)]!.account, fees - burned - kept + big(blockReward));
    const isElection = header.height % epochBlocks === 0 && hasCandidate;
    for (const one of this.unbonding) {
      if (isElection || !set.members.some(({ account }) => account === one.account)) {
        one.until ??= header.height + unbondingBlocks;
      }
    }
    this.#endLocks();
  }

  #slash({ account, power }: Member, share: number): void {
    let rest = bps(BigInt(power) * big(this.parameters.stakePerPower), share);
    const take = (held: bigint): bigint => {
      const taken = min(rest, held);
      rest -= taken;
      add(this.totals, 'burned', taken);
      return held - taken;
    };
    this.bonded[account] = take(this.bonded[account]!);
    for (const one of this.unbonding.toReversed()) if (one.account === account) one.amount = take(one.amount);
  }

  #moveTokens(from: string, id: string, action: Action): void {
    if (action.type === 'transfer' || action.type === 'stake') {
      add(this.free, from, -big(action.amount));
      add(
        action.type === 'stake' ? this.bonded : this.free,
        action.type === 'stake' ? from : action.to,
        big(action.amount),
      );
    } else if (action.type === 'unstake') {
      add(this.bonded, from, -big(action.amount));
      this.unbonding.push({ account: from, amount: big(action.amount), until: null });
    } else if (action.type === 'post-job') {
      const escrow = big(action.reward) * BigInt(action.rounds);
      add(this.free, from, -escrow);
      this.#jobs.set(id, { sponsor: from, reward: big(action.reward), escrow, deadline: action.deadline });
    } else if (action.type === 'contribute') {
      this.#samples[`${action.job}/${action.round}/${from}`] ??= BigInt(action.samples);
    } else if (action.type === 'close-round') {
      const job = this.#jobs.get(action.job)!;
      const samples = action.accepted.map((account) => this.#samples[`${action.job}/${action.round}/${account}`]!);
      const pays = samples.map((own) => (job.reward * own) / sum(samples));
      for (const [index, account] of action.accepted.entries()) add(this.free, account, pays[index]!);
      add(this.totals, 'treasury', job.reward - sum(pays));
      job.escrow -= job.reward;
    } else if (action.type === 'settle-receipt') {
      const [pair, receipt] = [`${action.payer}/${from}`, `${action.payer}/${from}/${action.receipt.serial}`];
      const [due, before] = [BigInt(action.receipt.amount) - (this.#paid[receipt] ?? 0n), this.#paid[pair] ?? 0n];
      const burned = bps(before + due, 500) - bps(before, 500);
      for (const key of [pair, receipt]) add(this.#paid, key, due);
      add(this.free, action.payer, -due);
      add(this.free, from, due - burned);
      add(this.totals, 'burned', burned);
    }
  }

  #govern(from: string, id: string, action: Action, stakes: Amounts): void {
    const { proposalDeposit, quorumBps, votingBlocks, lateQuorumBlocks, timelockBlocks } = this.parameters;
    if (action.type === 'propose') {
      add(this.free, from, -big(proposalDeposit));
      this.#motions.set(id, { changes: action.changes, at: null });
      this.#polls.set(id, {
        proposer: from,
        deposit: big(proposalDeposit),
        stakes,
        quorum: bps(sum(Object.values(stakes)), quorumBps) || 1n,
        deadline: this.#height + votingBlocks,
        votes: { for: 0n, against: 0n, abstain: 0n },
      });
    } else if (action.type === 'vote') {
      const poll = this.#polls.get(action.proposal)!;
      const isReached = (): boolean => poll.votes['for']! + poll.votes['abstain']! >= poll.quorum;
      const wasReached = isReached();
      add(poll.votes, action.choice, poll.stakes[from]!);
      poll.stakes = { ...poll.stakes, [from]: 0n };
      if (!wasReached && isReached()) poll.deadline = Math.max(poll.deadline, this.#height + lateQuorumBlocks);
    } else if (action.type === 'council' && action.order.type === 'schedule') {
      this.#motions.set(id, { changes: action.order.changes, at: this.#height + timelockBlocks });
    } else if (action.type === 'council' && action.order.type === 'cancel') {
      this.#motions.delete(action.order.proposal);
    }
  }

  #endLocks(): void {
    const height = this.#height;
    for (const { account, amount, until } of this.unbonding) if (until === height) add(this.free, account, amount);
    this.unbonding = this.unbonding.filter(({ until }) => until !== height);
    for (const [id, { sponsor, escrow, deadline }] of this.#jobs) {
      if (deadline === height && this.#jobs.delete(id)) add(this.free, sponsor, escrow);
    }
    for (const [id, { proposer, deposit, quorum, deadline, votes }] of this.#polls) {
      if (deadline !== height) continue;
      this.#polls.delete(id);
      if (sum(Object.values(votes)) >= quorum) add(this.free, proposer, deposit);
      else add(this.totals, 'treasury', deposit);
      const hasPassed = votes['for']! + votes['abstain']! >= quorum && votes['for']! > votes['against']!;
      if (hasPassed) this.#motions.get(id)!.at = height + this.parameters.timelockBlocks;
    }
    for (const { changes, at } of this.#motions.values()) {
      if (at === height) {
        for (const { parameter, value } of changes) this.parameters = { ...this.parameters, [parameter]: value };
      }
    }
  }
}
