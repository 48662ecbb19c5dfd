/** Decides whether the market can do a job and its sponsor can pay for it, before any token is spent. */
import { checkedScale, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess } from '../../chain/ledger/amounts.ts';
import { uploadBlocksOf } from '../audits/uploads.ts';
import { tokensOf } from '../economy/profits.ts';
import type { Member } from '../entries.ts';
import { jobsPerSponsorMax, lifeBlocksMax } from '../jobs/jobs.ts';
import { hasRules5, type MarketParameters } from '../parameters.ts';
import { estimateOf, type EstimateRefusal } from '../pricing/estimates.ts';
import { stakeFor, unitsOf } from '../pricing/prices.ts';
import { isRefusal, type Refusal } from './refusals.ts';
import { placesOf, stepsOfPiece, type Sharding } from './shards.ts';

type Size = { readonly steps: number; readonly stepGas: number; readonly sharding?: Sharding };

export type Bid = Size & {
  readonly reward: number;
  readonly baseFeeMax: number;
  readonly speedMin: number;
  readonly mayQueue: boolean;
};

type Worker = Pick<Member, 'priceMin' | 'stake' | 'speed'>;

/** What proofs have shown of the market. Busy and paused members count, because they will become available again. */
export type MarketView = {
  readonly balance: Unsigned;
  /** The part of the balance that the later rounds of other jobs need. */
  readonly reserved: bigint;
  readonly fee: Unsigned;
  readonly baseFee: Unsigned;
  readonly openJobs: number;
  readonly auditors: number;
  readonly workers: readonly Worker[];
};

/** `workBlocks` is the time that the job's leases may take. */
export type Accepted = { readonly escrow: Unsigned; readonly burned: Unsigned; readonly workBlocks: number };

/**
 * The transactions of one job: a consent, a draft, its funding, a revocation and a cancellation. Each lease adds an
 * approval.
 */
const transactionsOfJob = 5;

const refuse = (code: string, message: string): Refusal => ({ code, message });

/** The steps of each ledger job that the work is posted as. */
export const stepsOfPieces = ({ steps, sharding }: Size): number[] =>
  sharding === undefined ? [steps] : placesOf(sharding).map((place) => stepsOfPiece(sharding, place));

/**
 * The units that a reward has to pay for. Pieces share the reward by their steps, and the ledger rounds up the units of
 * each piece.
 */
function pricedUnits(size: Size, parameters: MarketParameters): number {
  const scaledUnitsOf = (steps: number): number =>
    Math.ceil((unitsOf(steps, size.stepGas, parameters) * size.steps) / steps);
  return Math.max(...stepsOfPieces(size).map(scaledUnitsOf));
}

/** The reward that pays `price` for each unit, and at least one token for each step. */
export const rewardAtPrice = (size: Size, price: number, parameters: MarketParameters): number =>
  Math.min(Number.MAX_SAFE_INTEGER, Math.max(size.steps, price * pricedUnits(size, parameters)));

function ledgerWords(refusal: EstimateRefusal, { steps, stepGas }: Bid, parameters: MarketParameters): string {
  const units = unitsOf(steps, stepGas, parameters);
  return {
    stepTooLarge: `a step takes ${stepGas} gas, and this market allows ${parameters.stepGasMax}: make the batch or model smaller`,
    jobTooLarge: `the job has ${units} units of work, and this market allows ${2 * parameters.unitsTarget}: take fewer steps`,
    rewardTooLow: `each step must pay a token: raise the reward to ${steps}`,
    overflow: 'the amounts are beyond those of the ledger: lower the reward',
  }[refusal];
}

/** The most steps that the stake of a suitable worker covers, or the reason why no worker is suitable. */
function coveredSteps(
  bid: Bid,
  { workers, auditors }: MarketView,
  parameters: MarketParameters,
): { readonly steps: number } | Refusal {
  const { steps, reward, speedMin } = bid;
  const units = BigInt(pricedUnits(bid, parameters));
  if (workers.length === 0) return refuse('noProvider', 'no provider has joined the market');
  if (auditors < parameters.panel) {
    return refuse('tooFewAuditors', `a lease needs ${parameters.panel} auditors, and the market has ${auditors}`);
  }
  const fastWorkers = workers.filter(({ speed }) => speed >= speedMin);
  if (fastWorkers.length === 0) {
    return refuse('tooSlow', `no provider does ${speedMin} gas in a block: lower market.speedMin`);
  }
  const askOf = ({ priceMin }: Worker): bigint => toBigInt(priceMin) * units;
  const willingWorkers = fastWorkers.filter((worker) => askOf(worker) <= BigInt(reward));
  if (willingWorkers.length === 0) {
    const lowestAsk = fastWorkers.map(askOf).reduce((least, workerAsk) => (workerAsk < least ? workerAsk : least));
    return refuse('priceTooLow', `the reward is ${reward}, and the cheapest provider asks ${lowestAsk}: raise it`);
  }
  const stakePerStep = tokensOf(stakeFor(Math.ceil(reward / steps), parameters)!);
  const largestStake = Math.max(...willingWorkers.map(({ stake }) => tokensOf(stake)));
  if (largestStake >= stakePerStep) {
    return { steps: stakePerStep === 0 ? steps : Math.floor(largestStake / stakePerStep) };
  }
  return refuse(
    'stakeTooLow',
    `a step locks a stake of ${stakePerStep}, and no provider at this price has more than ${largestStake}: lower the reward`,
  );
}

/** What a bid costs with all its pieces, or why it is refused. */
export function judgeBid(bid: Bid, view: MarketView, parameters: MarketParameters): Accepted | Refusal {
  const { baseFee, balance, reserved, fee, openJobs } = view;
  const estimate = estimateOf({ ...bid, baseFee, waitBlocks: 0, speed: parameters.newcomerSpeed }, parameters);
  if (typeof estimate === 'string') return refuse(estimate, ledgerWords(estimate, bid, parameters));
  if (openJobs >= jobsPerSponsorMax) {
    return refuse('tooManyJobs', `the requester has ${openJobs} open jobs: let one end first`);
  }
  if (isLess(bid.baseFeeMax, baseFee)) {
    return refuse(
      'baseFeeTooHigh',
      `the base fee is ${toBigInt(baseFee)}, and the job allows ${bid.baseFeeMax}: wait, or allow more`,
    );
  }

  const pieces = stepsOfPieces(bid);
  const units = pieces.reduce((sum, steps) => sum + unitsOf(steps, bid.stepGas, parameters), 0);
  const burned = checkedScale(estimate.now.baseFee, units);
  if (burned === undefined) return refuse('overflow', ledgerWords('overflow', bid, parameters));

  // The ledger halves a lease until the stake covers it, and no lease spans two pieces.
  const coverage = coveredSteps(bid, view, parameters);
  const leasesByStake =
    !isRefusal(coverage) && coverage.steps < bid.steps ? Math.ceil((2 * bid.steps) / coverage.steps) : 1;
  const leases = Math.min(bid.steps, Math.max(estimate.leases, leasesByStake) + pieces.length - 1);

  const fees = toBigInt(fee) * BigInt(transactionsOfJob * pieces.length + leases);
  const neededTokens = toBigInt(estimate.escrow) + toBigInt(burned) + fees;
  if (toBigInt(balance) < neededTokens + reserved) {
    const balanceText = `${toBigInt(balance)}${reserved > 0n ? `, of which its open jobs need ${reserved}` : ''}`;
    return refuse(
      'insufficientFunds',
      `escrow and fees are ${neededTokens}, and the requester has ${balanceText}: send it tokens`,
    );
  }
  if (isRefusal(coverage) && !bid.mayQueue) return coverage;

  // The job outlasts a dispute in which the defender uploads as slowly as it may.
  const disputeBlocks = hasRules5(parameters) ? uploadBlocksOf(parameters) : 0;
  const leaseBlocks = leases * (parameters.leaseBlocks + parameters.reviewBlocks);
  const workBlocks = Math.min(lifeBlocksMax, leaseBlocks + disputeBlocks);
  return { escrow: estimate.escrow, burned, workBlocks };
}
