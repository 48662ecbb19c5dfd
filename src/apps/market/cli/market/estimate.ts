/** `orrery market estimate`. */
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import type { Unsigned } from '../../../../kernel/numbers/integers.ts';
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { counted, groupDigits, printable } from '../../../../kernel/text/plain-words.ts';
import { byteClassesMax } from '../../../../ml/data/labels.ts';
import { isLess } from '../../../../protocols/chain/ledger/amounts.ts';
import { ledgerOptionsOf } from '../../../../protocols/chain/ledger/options.ts';
import type { LedgerOptions } from '../../../../protocols/chain/ledger/plan.ts';
import { uploadBlocksOf } from '../../../../protocols/market/audits/uploads.ts';
import { stepsMax } from '../../../../protocols/market/calls.ts';
import { tokensOf } from '../../../../protocols/market/economy/profits.ts';
import { shirkingOf } from '../../../../protocols/market/economy/shirking.ts';
import { rewardOf, workloadOf, workloadSection } from '../../../../protocols/market/economy/workload.ts';
import { gasMax, hasRules5, type MarketParameters } from '../../../../protocols/market/parameters.ts';
import { rewardAtPrice, stepsOfPieces } from '../../../../protocols/market/posting/judging.ts';
import type { PlannedJob } from '../../../../protocols/market/posting/planning.ts';
import {
  estimateOf,
  type Estimate,
  type EstimateRefusal,
  type JobPlan,
} from '../../../../protocols/market/pricing/estimates.ts';
import { networkLimits } from '../../../../protocols/market/work-proof/contracts.ts';
import { jobDefaults, JobRefused, makeJob, type JobKind } from '../../../../protocols/market/work-proof/kinds.ts';
import { pickWitnessLimit, type WitnessLimit } from '../../../../protocols/market/work-proof/referee.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { amountOf, countOf, decimal } from '../../../chain/cli/flags.ts';
import { show } from '../../../chain/cli/outcomes.ts';
import { planEstimatedPost, type EstimatedPost } from './estimated-post.ts';
import { jobOfScenario, loadMarket, type LoadedMarket, type MarketFlags, type ScenarioJob } from './market-scenario.ts';
import type { PostFlags } from './posting/settings.ts';

export interface EstimateFlags extends MarketFlags, PostFlags {
  readonly data?: string;
  readonly kind?: JobKind;
  readonly features?: string;
  readonly classes?: string;
  readonly hidden?: string;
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
function contractOf(flags: EstimateFlags, job: ScenarioJob | undefined, limit: WitnessLimit): Contract {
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
    const { stepGas } = makeJob(kind, {
      seed: 0,
      data,
      batch,
      hidden,
      stepGas: declared,
      ...pickWitnessLimit(limit),
    }).work;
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
  { steps, stepGas, reward }: Pick<JobPlan, 'steps' | 'stepGas' | 'reward'>,
  { baseFee, newcomerSpeed }: MarketParameters,
): JobPlan {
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
    ...alignRows([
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

/** Says that an amount exceeds a node's balance in the genesis, if it does. */
function describeExcess(amount: Unsigned, node: string, { balance, balances }: LedgerOptions): string | undefined {
  const key = balances[node] === undefined ? 'ledger.balance' : `ledger.balances.${node}`;
  const held = amountOf(String(balances[node] ?? balance), key);
  return isLess(held, amount) ? `exceeds ${key}, which is ${tokens(held)}` : undefined;
}

function warningsOf({ now, lease }: Estimate, ledger: LedgerOptions, parameters: MarketParameters): string[] {
  const payMax = shirkingOf(parameters)?.payMax ?? Infinity;
  const tempts = `Above a pay of ${groupDigits(payMax)}, an auditor with the least stake may gain by not checking`;
  const totalExcess = describeExcess(now.total, 'requester-00', ledger);
  const stakeExcess = describeExcess(lease.stake, 'provider-00', ledger);
  return [
    ...(totalExcess === undefined
      ? []
      : [`The total ${totalExcess}: a sponsor with that balance cannot fund the job.`]),
    ...(stakeExcess === undefined ? [] : [`The stake ${stakeExcess}: such a worker gets shorter leases, or none.`]),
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

function priceOrRefuse(plan: JobPlan, parameters: MarketParameters): Estimate {
  const found = estimateOf(plan, parameters);
  if (typeof found !== 'string') return found;
  throw new CommandRefused(`the ledger would refuse this job: ${refusalWords(found, plan, parameters)}`);
}

/** What is estimated: the plan of a job, and how it is described in words and in JSON. */
type Subject = { readonly plan: JobPlan; readonly words: string; readonly figures: ValueMap };

async function describeBuiltIn(
  market: LoadedMarket,
  flags: EstimateFlags,
  surroundings: Surroundings,
): Promise<Subject> {
  const { parameters } = market;
  const job = await jobOfScenario(market, surroundings);
  const { words, figures, stepGas } = contractOf(flags, job, parameters);
  const steps = countOr(flags.steps, '--steps', job?.workload.steps ?? usual.steps, 1, stepsMax);
  const reward = job === undefined ? steps : rewardOf({ ...job.workload, steps }, stepGas, parameters);
  return { plan: planOf(flags, { steps, stepGas, reward }, parameters), words: `${words}.`, figures };
}

function describePost({ loaded, parameters }: LoadedMarket, flags: EstimateFlags, post: EstimatedPost): Subject {
  const { input, tuning, job, alone } = post;
  const { layers, batch, sharding } = job;
  const { sections } = loaded.scenario;
  const price = sections[workloadSection.key] === undefined ? 0 : workloadOf(sections).price;
  const planPost = (planned: PlannedJob): JobPlan => {
    const { steps, stepGas } = planned;
    const reward = input.reward ?? rewardAtPrice(planned, price, parameters);
    return { ...planOf(flags, { steps, stepGas, reward }, parameters), pieces: stepsOfPieces(planned) };
  };
  const plan = planPost(job);
  const words = `The layers ${printable(layers.join(', '))}, with batches of ${batch}, under the tuning ${tuning}.`;
  const figures = { kind: 'layers', layers, batch, tuning };
  if (sharding === undefined || alone === undefined) return { plan, words, figures };

  const { shards: providers, rounds } = sharding;
  const totalOnOne = priceOrRefuse(planPost(alone), parameters).now.total;
  const comparison = `One provider would take ${counted(alone.steps, 'step')}, for a total of ${tokens(totalOnOne)}.`;
  return {
    plan,
    words: `${words}\n${providers} providers share the steps, in ${counted(rounds, 'round')}. ${comparison}`,
    figures: { ...figures, ...jsonOf({ providers, rounds, onOneProvider: { steps: alone.steps, total: totalOnOne } }) },
  };
}

/** The limit of a witness and the time for its upload. Parameters set them only from version 5 of the rules on. */
function describeWitness(parameters: MarketParameters): { readonly lines: string[]; readonly figures: ValueMap } {
  if (!hasRules5(parameters)) return { lines: [], figures: {} };
  const { witnessBytesMax } = parameters;
  const uploadBlocks = uploadBlocksOf(parameters);
  const line = `A witness has at most ${groupDigits(witnessBytesMax)} bytes, and its upload may take ${groupDigits(uploadBlocks)} blocks.`;
  return { lines: [line], figures: { witnessBytesMax, uploadBlocks } };
}

export async function estimate(scenario: string, flags: EstimateFlags, surroundings: Surroundings): Promise<number> {
  const market = await loadMarket(scenario, flags, surroundings);
  const { parameters, loaded } = market;
  const post = await planEstimatedPost(market, flags, surroundings);
  const { plan, words, figures } =
    post === undefined ? await describeBuiltIn(market, flags, surroundings) : describePost(market, flags, post);
  const found = priceOrRefuse(plan, parameters);

  const { steps, stepGas, reward, waitBlocks, speed } = plan;
  const ledger = ledgerOptionsOf(loaded.scenario.sections);
  const warnings = [...warningsOf(found, ledger, parameters), ...(post?.advice === undefined ? [] : [post.advice])];
  const witness = describeWitness(parameters);
  const prices = jsonOf({ steps, stepGas, reward, waitBlocks, speed, ...found });
  const json = { ...figures, ...prices, ...witness.figures, warnings };
  const lines = [...words.split('\n'), ...linesOf(plan, found), ...witness.lines, ...warnings];
  return show(() => ({ json, lines }), flags.json === true, surroundings.terminal);
}
