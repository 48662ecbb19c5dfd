/**
 * Refuses a scenario in whose market no job could be done, and warns of one that may not show what its author expects.
 */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import type { LedgerOptions } from '../../chain/ledger/plan.ts';
import type { MarketParameters } from '../parameters.ts';
import { escrowOf, payOf, stakeFor, unitsOf } from '../pricing/prices.ts';
import { tokensOf } from './profits.ts';
import { sides } from './sides.ts';
import type { Side } from './strategies.ts';
import { leastDeviantsOf, populationOf, rewardOf, stakeOf, type Workload } from './workload.ts';

export const roleOfSide = { sponsor: 'requester', worker: 'provider', auditor: 'auditor' } as const;

export type Trade = {
  readonly workload: Workload;
  readonly ledger: LedgerOptions;
  readonly parameters: MarketParameters;
  /** What a job declares for a step. */
  readonly stepGas: number;
  /** How many participants a side has, and the scenario's key for that. */
  readonly heads: (side: Side) => { readonly count: number; readonly key: string };
  /** The stake of a worker that has this balance. */
  readonly workerStake: (balance: number) => number;
};

function refuse(message: string): never {
  throw new SectionRefused(message, []);
}

/** The highest balance of a side, and the key that sets it. A scenario may make single participants poor on purpose. */
function richestOf(
  { ledger: { balance, balances }, heads }: Trade,
  side: Side,
): { readonly tokens: number; readonly words: string } {
  const names = Array.from({ length: Math.max(1, heads(side).count) }, (_, index) =>
    makeNodeId(roleOfSide[side], index),
  );
  const name = names.reduce((best, one) =>
    Number(balances[one] ?? balance) > Number(balances[best] ?? balance) ? one : best,
  );
  const key = balances[name] === undefined ? 'ledger.balance' : `ledger.balances.${name}`;
  return { tokens: Number(balances[name] ?? balance), words: `${key} is ${balances[name] ?? balance}` };
}

function checkHeads({ workload, parameters: { panel, assumedWithholders }, heads }: Trade): void {
  const auditors = heads('auditor');
  const needed = Math.max(panel, assumedWithholders + 1);
  if (auditors.count < needed) {
    refuse(`${auditors.key} is ${auditors.count}, and the panel and the beacon need ${needed}: raise it`);
  }
  for (const side of sides) {
    const { count, key } = heads(side);
    const named = leastDeviantsOf(workload, side, count);
    if (named > count) {
      refuse(
        `market.strategies.${side}s adds up to ${named}, and ${key} is ${count}: lower the one or raise the other`,
      );
    }
  }
}

function checkAmounts(trade: Trade): void {
  const { workload, parameters, stepGas } = trade;
  const fee = Number(trade.ledger.minimumFee);
  const reward = rewardOf(workload, stepGas, parameters);
  const stakes = {
    worker: trade.workerStake(richestOf(trade, 'worker').tokens),
    auditor: stakeOf(workload, 'auditor', stepGas, parameters),
  };
  for (const side of ['worker', 'auditor'] as const) {
    const stake = stakes[side];
    const least = parameters[`${side}StakeMin`];
    const { tokens, words } = richestOf(trade, side);
    if (stake < least) {
      refuse(`market.${side}Stake is ${stake}, and ledger.market.${side}StakeMin is ${least}: raise the stake`);
    }
    if (stake + fee >= tokens) refuse(`each ${side} stakes ${stake}, and ${words}: raise that`);
  }
  // A reward is a safe integer, so neither the stake nor the escrow overflows.
  const locked = tokensOf(stakeFor(payOf({ reward, steps: workload.steps }, { first: 0, steps: 1 }), parameters)!);
  if (locked > stakes.worker) {
    const key = workload.workerStake === undefined ? 'ledger.balance' : 'market.workerStake';
    refuse(
      `one step locks a stake of ${locked}, and a worker stakes ${stakes.worker}: lower market.price or raise ${key}`,
    );
  }
  const funds =
    tokensOf(escrowOf(reward, parameters)!) + parameters.baseFee * unitsOf(workload.steps, stepGas, parameters);
  const { tokens, words } = richestOf(trade, 'sponsor');
  if (funds + fee >= tokens) {
    refuse(`a job's escrow and base fee are ${funds}, and ${words}: raise that or lower market.price`);
  }
}

/** Throws `SectionRefused` if the workload does not fit the market's parameters. */
export function checkTrade(trade: Trade): void {
  const {
    workload: { steps, baseFeeMax },
    parameters,
    stepGas,
  } = trade;
  const { stepGasMax, unitsTarget, baseFee } = parameters;
  const units = unitsOf(steps, stepGas, parameters);
  if (stepGas > stepGasMax) {
    refuse(`a step takes ${stepGas} gas, and ledger.market.stepGasMax is ${stepGasMax}: raise that`);
  }
  if (units > 2 * unitsTarget) {
    refuse(`a job has ${units} units, and a block funds ${2 * unitsTarget}: raise ledger.market.unitsTarget`);
  }
  if (baseFeeMax < baseFee) {
    refuse(`market.baseFeeMax is ${baseFeeMax}, and the base fee never falls below ${baseFee}: raise it`);
  }
  checkHeads(trade);
  checkAmounts(trade);
}

/** For providers and requesters. A scenario may want jobs that expire, so these are no refusals. */
export function tradeAdvice(workload: Workload, { probationLeases }: MarketParameters, providers: number): string[] {
  const { price, cost, jobs, surge, tactics } = workload;
  if (providers === 0) return ['No job gets a worker: add `provider` to `nodes`.'];
  const cheats = populationOf(workload, 'worker', providers).some((one) =>
    ['lazy', 'colluding', 'sybil', 'hoarding'].includes(one),
  );
  return [
    ...(price >= cost
      ? []
      : [
          `market.price is ${price}, and providers take no job that pays less than market.cost, which is ${cost}: raise the price.`,
        ]),
    ...(!cheats || !tactics.patient || jobs + surge.jobs > probationLeases * providers
      ? []
      : [
          `A cheater is honest until ${probationLeases} of its leases are paid, so with so few jobs it may never cheat: ` +
            'write market.tactics.patient: false.',
        ]),
  ];
}
