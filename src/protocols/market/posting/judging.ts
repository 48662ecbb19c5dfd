/** Decides whether the market can do a job and its sponsor can pay for it, before any token is spent. */
import { toBigInt, type Unsigned } from '../../../kernel/integers.ts';
import { isLess } from '../../chain/ledger/amounts.ts';
import type { Member } from '../entries.ts';
import { estimateOf, type EstimateRefusal } from '../estimates.ts';
import { jobsPerSponsorMax, lifeBlocksMax } from '../jobs.ts';
import type { MarketParameters } from '../parameters.ts';
import { stakeFor, unitsOf } from '../prices.ts';
import { tokensOf } from '../profits.ts';

export type Bid = {
  readonly steps: number;
  readonly stepGas: number;
  readonly reward: number;
  readonly baseFeeMax: number;
  readonly speedMin: number;
  readonly mayQueue: boolean;
};

type Worker = Pick<Member, 'priceMin' | 'stake' | 'speed'>;

/** What proofs have shown. Busy and paused members count, since they return. */
export type MarketView = {
  readonly balance: Unsigned;
  readonly fee: Unsigned;
  readonly baseFee: Unsigned;
  readonly openJobs: number;
  readonly auditors: number;
  readonly workers: readonly Worker[];
};

/** `workBlocks` is the time that the job's leases may take. */
export type Accepted = { readonly escrow: Unsigned; readonly burned: Unsigned; readonly workBlocks: number };

/** A consent, a draft and its funding; a revocation and a cancellation. Each lease adds an approval. */
const transactionsOfJob = 5;

function ledgerWords(refusal: EstimateRefusal, { steps, stepGas }: Bid, parameters: MarketParameters): string {
  const units = unitsOf(steps, stepGas, parameters);
  return {
    stepTooLarge: `a step takes ${stepGas} gas, and this market allows ${parameters.stepGasMax}: make the batch or model smaller`,
    jobTooLarge: `the job has ${units} units of work, and this market allows ${2 * parameters.unitsTarget}: take fewer steps`,
    rewardTooLow: `each step must pay a token: raise the reward to ${steps}`,
    overflow: 'the amounts are beyond those of the ledger: lower the reward',
  }[refusal];
}

/** The most steps that the stake of a fitting worker covers, or why none fits. */
function coveredSteps(bid: Bid, { workers, auditors }: MarketView, parameters: MarketParameters): number | string {
  const { steps, stepGas, reward, speedMin } = bid;
  const units = BigInt(unitsOf(steps, stepGas, parameters));
  if (workers.length === 0) return 'noProvider: no provider has joined the market';
  if (auditors < parameters.panel) {
    return `tooFewAuditors: a lease needs ${parameters.panel} auditors, and the market has ${auditors}`;
  }
  const fast = workers.filter(({ speed }) => speed >= speedMin);
  if (fast.length === 0) return `tooSlow: no provider does ${speedMin} gas in a block: lower market.speedMin`;
  const askOf = ({ priceMin }: Worker): bigint => toBigInt(priceMin) * units;
  const willing = fast.filter((worker) => askOf(worker) <= BigInt(reward));
  if (willing.length === 0) {
    const ask = fast.map(askOf).reduce((least, one) => (one < least ? one : least));
    return `priceTooLow: the reward is ${reward}, and the cheapest provider asks ${ask}: raise it`;
  }
  const locked = tokensOf(stakeFor(Math.ceil(reward / steps), parameters)!);
  const most = Math.max(...willing.map(({ stake }) => tokensOf(stake)));
  if (most >= locked) return locked === 0 ? steps : Math.floor(most / locked);
  return `stakeTooLow: a step locks a stake of ${locked}, and no provider at this price has more than ${most}: lower the reward`;
}

/** A refusal is a word, a colon and a sentence. */
export function judgeBid(bid: Bid, view: MarketView, parameters: MarketParameters): Accepted | string {
  const { baseFee, balance, fee, openJobs } = view;
  const estimate = estimateOf({ ...bid, baseFee, waitBlocks: 0, speed: parameters.newcomerSpeed }, parameters);
  if (typeof estimate === 'string') return `${estimate}: ${ledgerWords(estimate, bid, parameters)}`;
  if (openJobs >= jobsPerSponsorMax) return `tooManyJobs: the requester has ${openJobs} open jobs: let one end first`;
  if (isLess(bid.baseFeeMax, baseFee)) {
    return `baseFeeTooHigh: the base fee is ${toBigInt(baseFee)}, and the job allows ${bid.baseFeeMax}: wait, or allow more`;
  }
  const covered = coveredSteps(bid, view, parameters);
  // The ledger halves a lease until the stake covers it.
  const byStake = typeof covered === 'number' && covered < bid.steps ? Math.ceil((2 * bid.steps) / covered) : 1;
  const leases = Math.min(bid.steps, Math.max(estimate.leases, byStake));
  const needed = toBigInt(estimate.now.total) + toBigInt(fee) * BigInt(transactionsOfJob + leases);
  if (toBigInt(balance) < needed) {
    return `insufficientFunds: escrow and fees are ${needed}, and the requester has ${toBigInt(balance)}: send it tokens`;
  }
  if (typeof covered === 'string' && !bid.mayQueue) return covered;
  const workBlocks = Math.min(lifeBlocksMax, leases * (parameters.leaseBlocks + parameters.reviewBlocks));
  return { escrow: estimate.escrow, burned: estimate.now.burned, workBlocks };
}
