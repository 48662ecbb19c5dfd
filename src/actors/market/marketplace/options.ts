/** What a scenario may set under `marketplace`: what real nodes, their devices and their faults would otherwise decide. */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { between, SectionRefused } from '../../../protocols/define.ts';
import type { PrepareInput, SectionDefinition } from '../../../protocols/define.ts';
import { ledgerOptionsOf } from '../../../protocols/ledger/options.ts';
import { rosterMax } from '../../../protocols/market/members.ts';
import { gasMax } from '../../../protocols/market/parameters.ts';
import { unitsOf } from '../../../protocols/market/prices.ts';
import { stakeOf, workloadOf } from '../../../protocols/market/workload.ts';
import { described, Share, withDefault } from '../../../protocols/quantities.ts';

export type MarketplaceOptions = {
  readonly sponsors: number;
  readonly workers: number;
  readonly auditors: number;
  readonly speed: number;
  readonly speedSpread: number;
  readonly outages: number;
  readonly outageBlocks: number;
  readonly deaths: number;
  readonly control: boolean;
};

const sponsorsMax = 256;

const option = <S extends Schema.Top>(schema: S, usual: S['Encoded'], about: string) => described(withDefault(schema, usual), about);

const MarketplaceSchema = Schema.Struct({
  sponsors: option(between(1, sponsorsMax), 2, 'How many sponsors it has.'),
  workers: option(between(1, rosterMax.worker), 8, 'How many workers it has. A Sybil counts as one.'),
  auditors: option(between(1, rosterMax.auditor), 4, 'How many auditors it has.'),
  speed: option(between(1_000, gasMax), 10_000_000, 'The mean gas that a participant computes in a block.'),
  speedSpread: option(Share, '0%', 'Each participant\'s speed is drawn evenly within this share above and below the mean.'),
  outages: option(Share, '0%', 'The chance in each block that a participant goes down.'),
  outageBlocks: option(between(1, 1_000_000), 20, 'An outage lasts up to this many blocks.'),
  deaths: option(between(0, rosterMax.worker), 0, 'The first workers, this many, stop for good during a lease.'),
  control: option(Schema.Boolean, false, 'All play honestly, and keep the names of their strategies: the baseline of a study.'),
});

function refuse(message: string, ...path: string[]): never {
  throw new SectionRefused(message, path);
}

/** Refuses a market in which no job could be done. */
function checkTrade({ auditors }: MarketplaceOptions, beside: ValueMap): void {
  const [workload, { market, balance, minimumFee }] = [workloadOf(beside), ledgerOptionsOf(beside)];
  if (market === undefined) return;
  const [{ steps, stepGas }, { stepGasMax, unitsTarget, panel, assumedWithholders }] = [workload, market];
  const [units, needed] = [unitsOf(steps, stepGas, market), Math.max(panel, assumedWithholders + 1)];
  if (stepGas > stepGasMax) refuse(`market.stepGas is ${stepGas}, and ledger.market.stepGasMax is ${stepGasMax}: raise that`);
  if (units > 2 * unitsTarget) refuse(`a job has ${units} units, and a block funds ${2 * unitsTarget}: raise ledger.market.unitsTarget`);
  if (auditors < needed) refuse(`is ${auditors}, and the panel and the beacon need ${needed}: raise it`, 'auditors');
  for (const side of ['worker', 'auditor'] as const) {
    const [stake, least] = [stakeOf(workload, side, stepGas, market), market[`${side}StakeMin`]];
    if (stake < least) refuse(`market.${side}Stake is ${stake}, and ledger.market.${side}StakeMin is ${least}: raise the stake`);
    if (stake + Number(minimumFee) >= Number(balance)) refuse(`each ${side} stakes ${stake}, and ledger.balance is ${balance}: raise that`);
  }
}

function prepare(section: ValueMap, { counts, beside }: PrepareInput): ValueMap {
  const other = ['validator', 'requester', 'provider', 'auditor'].find((role) => (counts[role] ?? 0) > 0);
  if (other !== undefined) refuse(`has its own ledger and participants: remove \`${other}\` from \`nodes\``);
  if (counts['marketplace'] !== 1) refuse('is one node: write `marketplace: 1` under `nodes`');
  if (beside !== undefined) checkTrade(section as unknown as MarketplaceOptions, beside);
  return section;
}

export const marketplaceSection: SectionDefinition = {
  key: 'marketplace',
  about: 'The participants of a marketplace, their speeds and their outages.',
  schema: MarketplaceSchema as unknown as SectionDefinition['schema'],
  prepare,
  sizes: ['sponsors', 'workers', 'auditors', 'deaths'],
  undeployable: () => 'a marketplace is a simulation without signatures or consensus: deploy validators and the market\'s other roles',
};

export const marketplaceOptionsOf = (config: ValueMap): MarketplaceOptions =>
  config[marketplaceSection.key] as unknown as MarketplaceOptions;
