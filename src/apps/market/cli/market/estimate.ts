/** `orrery market estimate`. */
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import type { Unsigned } from '../../../../kernel/numbers/integers.ts';
import { counted, groupDigits } from '../../../../kernel/text/plain-words.ts';
import { byteClassesMax } from '../../../../ml/data/labels.ts';
import { isLess } from '../../../../protocols/chain/ledger/amounts.ts';
import { ledgerOptionsOf } from '../../../../protocols/chain/ledger/options.ts';
import { stepsMax } from '../../../../protocols/market/calls.ts';
import { tokensOf } from '../../../../protocols/market/economy/profits.ts';
import { shirkingOf } from '../../../../protocols/market/economy/shirking.ts';
import { rewardOf } from '../../../../protocols/market/economy/workload.ts';
import { gasMax, type MarketParameters } from '../../../../protocols/market/parameters.ts';
import {
  estimateOf,
  type Estimate,
  type EstimateRefusal,
  type JobPlan,
} from '../../../../protocols/market/pricing/estimates.ts';
import { networkLimits } from '../../../../protocols/market/work-proof/contracts.ts';
import { jobDefaults, JobRefused, makeJob, type JobKind } from '../../../../protocols/market/work-proof/kinds.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { amountOf, countOf, decimal } from '../../../chain/cli/flags.ts';
import { show, tableLines } from '../../../chain/cli/outcomes.ts';
import { jobOfScenario, loadMarket, type MarketFlags, type ScenarioJob } from './market-scenario.ts';

export interface EstimateFlags extends MarketFlags {
  readonly kind?: JobKind;
  readonly stepGas?: string;
  readonly steps?: string;
  readonly features?: string;
  readonly classes?: string;
  readonly hidden?: string;
  readonly batch?: string;
  readonly reward?: string;
  readonly baseFee?: string;
  readonly wait: string;
  readonly speed?: string;
}

/** For a scenario that posts no job. */
const usual = { kind: 'mlp', steps: 1_000, features: 784, classes: 10 } as const;

type Contract = { readonly words: string; readonly figures: ValueMap; readonly stepGas: number };

const countOr = (text: string | undefined, flag: string, otherwise: number, least: number, most: number): number =>
  text === undefined ? otherwise : countOf(text, flag, least, most);

/** Gas depends on shapes alone, so one step on zeros measures it. */
function contractOf(flags: EstimateFlags, job: ScenarioJob | undefined): Contract {
  if (flags.stepGas !== undefined) {
    return {
      words: 'A contract of your own',
      figures: { kind: 'own' },
      stepGas: countOf(flags.stepGas, '--step-gas', 1, gasMax),
    };
  }
  const kind = flags.kind ?? job?.workload.kind ?? usual.kind;
  const shape = job?.shape ?? jobDefaults;
  const known = job?.data ?? { ...usual, rows: Infinity };
  const features = countOr(flags.features, '--features', known.features, 1, networkLimits.features);
  const classes = countOr(flags.classes, '--classes', known.classes, 2, byteClassesMax);
  const hidden = countOr(flags.hidden, '--hidden', shape.hidden, 1, networkLimits.hidden);
  const batch = countOr(flags.batch, '--batch', Math.min(shape.batch, known.rows), 1, networkLimits.batch);
  const labels = new Uint8Array(batch);
  const values = new Float32Array(batch * features);
  const data = { channels: 1, height: 1, width: features, classes, labels, values };
  try {
    const declared = kind === 'surrogate' ? job?.workload.stepGas : undefined;
    const { stepGas } = makeJob(kind, { seed: 0, data, batch, hidden, stepGas: declared }).work;
    if (kind === 'surrogate') return { words: 'A surrogate', figures: { kind }, stepGas };
    const layers = kind === 'mlp' ? [features, hidden, classes] : [features, classes];
    const words = `${kind === 'mlp' ? 'An' : 'A'} ${kind} of ${layers.join('-')} with batches of ${batch}`;
    return { words, figures: { kind, layers, batch }, stepGas };
  } catch (error) {
    throw error instanceof JobRefused ? new CommandRefused(error.message) : error;
  }
}

function planOf(
  flags: EstimateFlags,
  stepGas: number,
  job: ScenarioJob | undefined,
  parameters: MarketParameters,
): JobPlan {
  const { baseFee, newcomerSpeed } = parameters;
  const steps = countOr(flags.steps, '--steps', job?.workload.steps ?? usual.steps, 1, stepsMax);
  const reward = job === undefined ? steps : rewardOf({ ...job.workload, steps }, stepGas, parameters);
  return {
    steps,
    stepGas,
    reward: flags.reward === undefined ? reward : amountOf(flags.reward, '--reward'),
    baseFee: flags.baseFee === undefined ? baseFee : amountOf(flags.baseFee, '--base-fee'),
    waitBlocks: countOf(flags.wait, '--wait'),
    speed: flags.speed === undefined ? newcomerSpeed : countOf(flags.speed, '--speed', 1),
  };
}

function refusalWords(refusal: EstimateRefusal, { steps, stepGas }: JobPlan, parameters: MarketParameters): string {
  const stepsMost = groupDigits(
    String((2n * BigInt(parameters.unitsTarget) * BigInt(parameters.gasPerUnit)) / BigInt(stepGas)),
  );
  return {
    stepTooLarge: `a step has ${groupDigits(stepGas)} gas, and stepGasMax is ${groupDigits(parameters.stepGasMax)}: use a smaller model or batch`,
    jobTooLarge: `one block funds at most ${stepsMost} such steps: split the job`,
    rewardTooLow: `the least reward is one token a step: raise --reward to ${steps}`,
    overflow: 'an amount would exceed 2^256: lower --reward, --base-fee or --wait',
  }[refusal];
}

const tokens = (amount: Unsigned): string => groupDigits(decimal(amount));

function linesOf(plan: JobPlan, { gas, units, auditBudget, now, atWorst, lease, leases, blocks }: Estimate): string[] {
  return [
    `${counted(plan.steps, 'step')} of ${groupDigits(plan.stepGas)} gas: ${groupDigits(gas)} gas in ${counted(units, 'unit')}.`,
    '',
    ...tableLines([
      ['the sponsor pays', 'now', `after ${counted(plan.waitBlocks, 'full block')}`],
      ['reward', tokens(plan.reward), tokens(plan.reward)],
      ['audit budget, refunded if unused', tokens(auditBudget), tokens(auditBudget)],
      [
        'base fee, burned',
        ...[now, atWorst].map(({ burned, baseFee }) => `${tokens(burned)} (${tokens(baseFee)} a unit)`),
      ],
      ['total, without transaction fees', tokens(now.total), tokens(atWorst.total)],
    ]),
    '',
    `At ${groupDigits(plan.speed)} gas a block, the training takes ${counted(blocks, 'block')} in ${counted(leases, 'lease')}.`,
    `The first lease has ${counted(lease.steps, 'step')}, pays ${tokens(lease.pay)} and locks a stake of ${tokens(lease.stake)}.`,
    `Its audit pays each auditor ${tokens(lease.auditPay)}, and a dispute needs a deposit of ${tokens(lease.deposit)}.`,
    ...(lease.fine === undefined
      ? []
      : [`A wrong finding costs an auditor ${tokens(lease.fine)}, but at most auditorSlashBps of its stake.`]),
  ];
}

/** `balance` is `ledger.balance`. */
function warningsOf({ now, lease }: Estimate, balance: Unsigned, parameters: MarketParameters): string[] {
  const payMax = shirkingOf(parameters)?.payMax ?? Infinity;
  const tempts = `Above a pay of ${groupDigits(payMax)}, an auditor with the least stake may gain by not checking`;
  const beyond = `exceeds ledger.balance, which is ${tokens(balance)}`;
  return [
    ...(isLess(balance, now.total) ? [`The total ${beyond}: a sponsor with that balance cannot fund the job.`] : []),
    ...(isLess(balance, lease.stake) ? [`The stake ${beyond}: such a worker gets shorter leases, or none.`] : []),
    ...(tokensOf(lease.pay) > payMax ? [`${tempts}: raise plantRateBps or auditPayBps.`] : []),
  ];
}

/** An amount beyond 2^53 becomes decimal text. */
const jsonOf = (figures: ValueMap): ValueMap =>
  Object.fromEntries(
    Object.entries(figures).map(([name, value]): [string, Value] => {
      if (value instanceof Uint8Array) return [name, decimal(value)];
      return [name, typeof value === 'object' ? jsonOf(value as ValueMap) : value];
    }),
  );

export async function estimate(scenario: string, flags: EstimateFlags, surroundings: Surroundings): Promise<number> {
  const market = await loadMarket(scenario, flags, surroundings);
  const { parameters, loaded } = market;
  const job = await jobOfScenario(market, surroundings);
  const contract = contractOf(flags, job);
  const plan = planOf(flags, contract.stepGas, job, parameters);
  const found = estimateOf(plan, parameters);
  if (typeof found === 'string') {
    throw new CommandRefused(`the ledger would refuse this job: ${refusalWords(found, plan, parameters)}`);
  }
  const { steps, stepGas, reward, waitBlocks, speed } = plan;
  const warnings = warningsOf(
    found,
    amountOf(String(ledgerOptionsOf(loaded.scenario.sections).balance), 'ledger.balance'),
    parameters,
  );
  const json = { ...contract.figures, ...jsonOf({ steps, stepGas, reward, waitBlocks, speed, ...found }), warnings };
  const lines = [`${contract.words}.`, ...linesOf(plan, found), ...warnings];
  return show(() => ({ json, lines }), flags.json === true, surroundings.terminal);
}
