/** What a job will cost, before it is drafted. The amounts come from the arithmetic that the ledger uses. */
import { checkedAdd, checkedScale, fromBigInt, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, minus } from '../../chain/ledger/amounts.ts';
import { fineFor } from '../audits/fines.ts';
import { hasRules2, type MarketParameters } from '../parameters.ts';
import { nextBaseFee } from './base-fee.ts';
import { auditPayFor, escrowOf, leaseDepositFor, payOf, stakeFor, stepsFor, unitsOf } from './prices.ts';

export type JobPlan = {
  readonly steps: number;
  readonly stepGas: number;
  readonly reward: Unsigned;
  /** For each unit, as the ledger has it now. */
  readonly baseFee: Unsigned;
  /** Blocks that may pass before the job is funded. */
  readonly waitBlocks: number;
  /** The gas per block of the worker. */
  readonly speed: number;
  /** For a job on several providers: the steps of each ledger job that it is posted as. */
  readonly pieces?: readonly number[];
};

/** `baseFee` is for one unit, `burned` for the job, and `total` adds the escrow. */
export type Funding = { readonly baseFee: Unsigned; readonly burned: Unsigned; readonly total: Unsigned };

export type Estimate = {
  readonly gas: number;
  readonly units: number;
  /** The pay of a panel for every lease. What audits do not use is refunded. */
  readonly auditBudget: Unsigned;
  readonly escrow: Unsigned;
  readonly now: Funding;
  /** After `waitBlocks` full blocks. */
  readonly atWorst: Funding;
  /** The first lease, for a worker with enough stake. */
  readonly lease: {
    readonly steps: number;
    readonly pay: Unsigned;
    readonly stake: Unsigned;
    readonly auditPay: Unsigned;
    readonly deposit: Unsigned;
    /** Fines exist from version 2 of the rules on. */
    readonly fine?: Unsigned;
  };
  readonly leases: number;
  /** The duration of the training alone, in blocks, without offers, the beacon and reviews. */
  readonly blocks: number;
};

/** The words are those with which the ledger refuses the job. */
export type EstimateRefusal = 'stepTooLarge' | 'jobTooLarge' | 'rewardTooLow' | 'overflow';

function fundingAt(baseFee: Unsigned | undefined, units: number, escrow: Unsigned): Funding | undefined {
  const burned = baseFee === undefined ? undefined : checkedScale(baseFee, units);
  const total = burned === undefined ? undefined : checkedAdd(burned, escrow);
  return baseFee === undefined || burned === undefined || total === undefined ? undefined : { baseFee, burned, total };
}

function afterFullBlocks(baseFee: Unsigned, blocks: number, { unitsTarget }: MarketParameters): Unsigned | undefined {
  let fee: Unsigned | undefined = baseFee;
  for (let block = 0; block < blocks && fee !== undefined; block += 1) {
    fee = fromBigInt(nextBaseFee(toBigInt(fee), 2 * unitsTarget, unitsTarget));
  }
  return fee;
}

export function estimateOf(plan: JobPlan, parameters: MarketParameters): Estimate | EstimateRefusal {
  const { steps, stepGas, reward, waitBlocks, speed, pieces = [steps] } = plan;
  if (stepGas > parameters.stepGasMax) return 'stepTooLarge';
  const gas = steps * stepGas;
  if (unitsOf(steps, stepGas, parameters) > 2 * parameters.unitsTarget) return 'jobTooLarge';
  if (isLess(reward, steps)) return 'rewardTooLow';
  const units = pieces.reduce((sum, piece) => sum + unitsOf(piece, stepGas, parameters), 0);
  const leaseStepsMax = stepsFor(speed, stepGas, parameters);
  const leaseSteps = Math.min(pieces[0]!, leaseStepsMax);
  const pay = payOf(plan, { first: 0, steps: leaseSteps });
  const escrow = escrowOf(reward, parameters);
  const stake = stakeFor(pay, parameters);
  const fine = fineFor(pay, parameters);
  if (escrow === undefined || stake === undefined || fine === undefined) return 'overflow';
  const baseFee = isLess(plan.baseFee, parameters.baseFee) ? parameters.baseFee : plan.baseFee;
  const [now, atWorst] = [baseFee, afterFullBlocks(baseFee, waitBlocks, parameters)].map((fee) =>
    fundingAt(fee, units, escrow),
  );
  if (now === undefined || atWorst === undefined) return 'overflow';
  return {
    gas,
    units,
    auditBudget: minus(escrow, reward),
    escrow,
    now,
    atWorst,
    lease: {
      steps: leaseSteps,
      pay,
      stake,
      auditPay: auditPayFor(pay, parameters),
      deposit: leaseDepositFor(pay, parameters),
      ...(hasRules2(parameters) && { fine }),
    },
    leases: pieces.reduce((sum, piece) => sum + Math.ceil(piece / leaseStepsMax), 0),
    blocks: Math.ceil(gas / speed),
  };
}
