/** `orrery market estimate`. */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Unsigned } from '../../kernel/integers.ts';
import { counted, grouped } from '../../kernel/plain-words.ts';
import { classesMax } from '../../ml/data/dataset.ts';
import { stepsMax } from '../../protocols/market/calls.ts';
import { estimateOf } from '../../protocols/market/estimates.ts';
import type { Estimate, EstimateRefusal, JobPlan } from '../../protocols/market/estimates.ts';
import { gasMax } from '../../protocols/market/parameters.ts';
import type { MarketParameters } from '../../protocols/market/parameters.ts';
import { networkLimits } from '../../protocols/work-proof/contracts.ts';
import { jobDefaults, JobRefused, makeJob } from '../../protocols/work-proof/kinds.ts';
import type { JobKind } from '../../protocols/work-proof/kinds.ts';
import { amountOf, countOf, decimal } from '../chain/flags.ts';
import { show, tableLines } from '../chain/outcomes.ts';
import { CommandRefused } from '../command-refused.ts';
import type { Surroundings } from '../surroundings.ts';
import { loadMarket } from './market-scenario.ts';
import type { MarketFlags } from './market-scenario.ts';

export interface EstimateFlags extends MarketFlags {
  readonly kind: JobKind;
  readonly stepGas?: string;
  readonly steps: string;
  readonly features: string;
  readonly classes: string;
  readonly hidden?: string;
  readonly batch?: string;
  readonly reward?: string;
  readonly baseFee?: string;
  readonly wait: string;
  readonly speed?: string;
}

/** Gas depends on shapes alone, so one step on zeros measures it. */
function stepGasOf(flags: EstimateFlags): number {
  if (flags.stepGas !== undefined) return countOf(flags.stepGas, '--step-gas', 1, gasMax);
  const width = countOf(flags.features, '--features', 1, networkLimits.features);
  const classes = countOf(flags.classes, '--classes', 2, classesMax);
  const hidden = countOf(flags.hidden ?? String(jobDefaults.hidden), '--hidden', 1, networkLimits.hidden);
  const batch = countOf(flags.batch ?? String(jobDefaults.batch), '--batch', 1, networkLimits.batch);
  const data = { channels: 1, height: 1, width, classes, labels: new Uint8Array(batch), values: new Float32Array(batch * width) };
  try {
    return makeJob(flags.kind, { seed: 0, data, batch, hidden }).work.stepGas;
  } catch (error) {
    throw error instanceof JobRefused ? new CommandRefused(error.message) : error;
  }
}

function planOf(flags: EstimateFlags, { baseFee, newcomerSpeed }: MarketParameters): JobPlan {
  const steps = countOf(flags.steps, '--steps', 1, stepsMax);
  return {
    steps,
    stepGas: stepGasOf(flags),
    reward: flags.reward === undefined ? steps : amountOf(flags.reward, '--reward'),
    baseFee: flags.baseFee === undefined ? baseFee : amountOf(flags.baseFee, '--base-fee'),
    waitBlocks: countOf(flags.wait, '--wait'),
    speed: flags.speed === undefined ? newcomerSpeed : countOf(flags.speed, '--speed', 1),
  };
}

function refusalWords(refusal: EstimateRefusal, { steps, stepGas }: JobPlan, parameters: MarketParameters): string {
  const stepsMost = grouped(String((2n * BigInt(parameters.unitsTarget) * BigInt(parameters.gasPerUnit)) / BigInt(stepGas)));
  return {
    stepTooLarge: `a step has ${grouped(stepGas)} gas, and stepGasMax is ${grouped(parameters.stepGasMax)}: use a smaller model or batch`,
    jobTooLarge: `one block funds at most ${stepsMost} such steps: split the job`,
    rewardTooLow: `the least reward is one token a step: raise --reward to ${steps}`,
    overflow: 'an amount would exceed 2^256: lower --reward, --base-fee or --wait',
  }[refusal];
}

const tokens = (amount: Unsigned): string => grouped(decimal(amount));

function linesOf(plan: JobPlan, { gas, units, auditBudget, now, atWorst, lease, leases, blocks }: Estimate): string[] {
  return [
    `${counted(plan.steps, 'step')} of ${grouped(plan.stepGas)} gas: ${grouped(gas)} gas in ${counted(units, 'unit')}.`,
    '',
    ...tableLines([
      ['the sponsor pays', 'now', `after ${counted(plan.waitBlocks, 'full block')}`],
      ['reward', tokens(plan.reward), tokens(plan.reward)],
      ['audit budget, refunded if unused', tokens(auditBudget), tokens(auditBudget)],
      ['base fee, burned', ...[now, atWorst].map(({ burned, baseFee }) => `${tokens(burned)} (${tokens(baseFee)} a unit)`)],
      ['total, without transaction fees', tokens(now.total), tokens(atWorst.total)],
    ]),
    '',
    `At ${grouped(plan.speed)} gas a block, the training takes ${counted(blocks, 'block')} in ${counted(leases, 'lease')}.`,
    `The first lease has ${counted(lease.steps, 'step')}, pays ${tokens(lease.pay)} and locks a stake of ${tokens(lease.stake)}.`,
    `Its audit pays each auditor ${tokens(lease.auditPay)}, and a dispute needs a deposit of ${tokens(lease.deposit)}.`,
  ];
}

/** An amount beyond 2^53 becomes decimal text. */
const jsonOf = (figures: ValueMap): ValueMap => Object.fromEntries(Object.entries(figures).map(([name, value]): [string, Value] => {
  if (value instanceof Uint8Array) return [name, decimal(value)];
  return [name, typeof value === 'object' ? jsonOf(value as ValueMap) : value];
}));

export async function estimate(scenario: string, flags: EstimateFlags, surroundings: Surroundings): Promise<number> {
  const parameters = await loadMarket(scenario, flags, surroundings);
  const plan = planOf(flags, parameters);
  const found = estimateOf(plan, parameters);
  if (typeof found === 'string') throw new CommandRefused(`the ledger would refuse this job: ${refusalWords(found, plan, parameters)}`);
  const { steps, stepGas, reward, waitBlocks, speed } = plan;
  const json = jsonOf({ steps, stepGas, reward, waitBlocks, speed, ...found });
  return show(() => ({ json, lines: linesOf(plan, found) }), flags.json === true, surroundings.terminal);
}
