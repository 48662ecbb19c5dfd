/**
 * What a scenario may set under `market`: the jobs, what work costs, and the strategies. The market's rules are in
 * `ledger.market`.
 */
import * as Schema from 'effect/Schema';
import {
  SectionRefused,
  type Misbehaviour,
  type PrepareInput,
  type SectionDefinition,
} from '../../../authoring/protocols/define.ts';
import { between, CountSchema, numberBetween } from '../../../authoring/protocols/message-definitions.ts';
import { described, Share, shownDefault, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import { idleIf, notWith, onlyBeside, valueAtPath } from '../../../authoring/protocols/sections/idle-keys.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import { percentagePattern, readPercentage } from '../../../kernel/text/units.ts';
import { reputationMax } from '../../chain/ledger/reputation.ts';
import { slotsMax, stepsMax } from '../calls.ts';
import { lifeBlocksMax } from '../jobs/jobs.ts';
import { checkCredits, CreditsSchema, type Credits } from '../members/credit-options.ts';
import { gasMax, type MarketParameters } from '../parameters.ts';
import { stakeFor, unitsOf } from '../pricing/prices.ts';
import { jobKinds, type JobKind } from '../work-proof/kinds.ts';
import { roleOfSide, sides } from './sides.ts';
import { strategiesOf, type Side, type Strategy, type Tactics } from './strategies.ts';

/** A count, or a share of the side such as `25%`. */
type Heads = number | string;

export type Workload = {
  readonly jobs: number;
  readonly kind: JobKind;
  readonly steps: number;
  readonly stepGas: number;
  readonly price: number;
  readonly baseFeeMax: number;
  readonly speedMin: number;
  readonly lifeBlocks: number;
  readonly jobsPerBlock: number;
  readonly surge: { readonly jobs: number; readonly at: number; readonly blocks: number };
  readonly recheck: number;
  readonly cost: number;
  readonly checkCost: number;
  readonly worth: number;
  readonly interestPpm: number;
  readonly slots: number;
  readonly workerStake?: number;
  readonly auditorStake?: number;
  readonly credits?: Credits;
  readonly strategies: { readonly [One in Side as `${One}s`]: { readonly [Name in Strategy]?: Heads } };
  readonly tactics: Tactics;
};

const jobsMax = 1_000_000;
const priceMax = 1_000_000;
const identitiesMax = 256;
/** With audits at 10 %, a cheater is then paid for two false leases on average before its conviction, instead of nine. */
const recheckOfRules2 = 0.25;
const strategiesOfRules2: readonly Strategy[] = ['non-planter', 'alarmist', 'secretive'];

const option = <S extends Schema.Top>(schema: S, usual: S['Encoded'], about: string) =>
  described(withDefault(schema, usual), about);
const upTo = (maximum: number, minimum = 0) => numberBetween(minimum, maximum);
const ShareText = Schema.String.check(Schema.isPattern(percentagePattern, { expected: 'a share such as 25%' }));
const HeadsSchema = Schema.Union([CountSchema, ShareText]);

const sideOption = (side: Side) =>
  option(
    Schema.Struct(
      Object.fromEntries(
        Object.entries(strategiesOf[side]).map(([name, about]) => [
          name,
          described(Schema.optionalKey(HeadsSchema), about),
        ]),
      ),
    ),
    {},
    `The ${side}s that are not honest, by strategy: a count, or a share such as 25%. They are the last ones.`,
  );

const TacticsSchema = Schema.Struct({
  skip: option(Share, '100%', "The share of a lease's steps that a cheating worker skips."),
  patient: option(Schema.Boolean, true, 'Whether a cheating worker is honest during its probation.'),
  cautious: option(
    Schema.Boolean,
    false,
    'Whether cheaters limit a certain loss: a worker does not reveal, which avoids the ban, or its friend on the panel takes the bounty.',
  ),
  identities: option(between(1, identitiesMax), 4, 'The identities over which a Sybil spreads its stake.'),
  bank: option(between(0, reputationMax), 200, 'The reputation from which a hoarder cheats.'),
});

const SurgeSchema = Schema.Struct({
  jobs: option(between(0, jobsMax), 0, 'How many jobs it adds.'),
  at: option(between(1, lifeBlocksMax), 20, 'The height at which it begins.'),
  blocks: option(between(1, lifeBlocksMax), 10, 'The blocks over which its jobs arrive.'),
});

const WorkloadSchema = Schema.Struct({
  jobs: option(
    between(0, jobsMax),
    10,
    'How many jobs the sponsors post, in turn. With 0, only `market.post` makes jobs.',
  ),
  kind: option(
    Schema.Literals(jobKinds),
    'surrogate',
    'The contract of the jobs. A marketplace runs only the surrogate.',
  ),
  steps: option(between(1, stepsMax), 16, 'The training steps of a job.'),
  stepGas: option(
    between(1_000, gasMax),
    10_000_000,
    'The gas that a surrogate declares for a step. Other kinds declare what they use.',
  ),
  price: option(between(1, priceMax), 100, 'The reward for a unit of work, in tokens.'),
  baseFeeMax: option(CountSchema, 100, 'The highest base fee at which a sponsor funds a job.'),
  speedMin: option(CountSchema, 0, "The least measured speed of a job's workers, in gas per block."),
  lifeBlocks: option(
    between(1, lifeBlocksMax),
    5_000,
    "Blocks after its draft within which a job's leases must begin.",
  ),
  jobsPerBlock: option(upTo(jobsMax, 0.001), 0.25, 'The rate at which jobs arrive.'),
  surge: option(SurgeSchema, {}, 'A surge of demand, on top of `jobs`.'),
  recheck: option(
    Share,
    '0%',
    'The share of leases that a sponsor trains again before it approves them. Under rules 1 its default is 0%.',
  ).annotateKey(shownDefault(`${100 * recheckOfRules2}%`)),
  cost: option(upTo(priceMax), 60, 'What a unit of work costs a participant, in tokens.'),
  checkCost: option(Share, '70%', 'Under rules 1: what checking an opening costs, as a share of training its steps.'),
  worth: option(upTo(1_000), 1.5, 'What true work is worth to its sponsor, as a multiple of its pay.'),
  interestPpm: option(upTo(1_000_000), 10, 'What locked tokens cost their owner in each block, in millionths.'),
  slots: option(between(1, slotsMax), 1, 'The jobs that a worker takes at once.'),
  workerStake: described(
    Schema.optionalKey(between(1, Number.MAX_SAFE_INTEGER)),
    'By default, what a whole job in each slot locks.',
  ),
  auditorStake: described(
    Schema.optionalKey(between(1, Number.MAX_SAFE_INTEGER)),
    'By default, twice the least stake of an auditor.',
  ),
  credits: CreditsSchema,
  strategies: option(
    Schema.Struct({ sponsors: sideOption('sponsor'), workers: sideOption('worker'), auditors: sideOption('auditor') }),
    {},
    'The participants that are not honest.',
  ),
  tactics: option(TacticsSchema, {}, 'How those participants play their strategies.'),
});

const shareIn = (heads: Heads): number => (typeof heads === 'number' ? 0 : (readPercentage(heads) ?? Infinity));

const isOfRules2 = (sections: ValueMap): boolean => Number(valueAtPath(sections, 'ledger.market.rules')) >= 2;

function withDefaults(section: ValueMap, { isWritten, beside }: DefaultsInput): ValueMap {
  return isOfRules2(beside) && !isWritten(['market', 'recheck']) ? { ...section, recheck: recheckOfRules2 } : section;
}

function prepare(section: ValueMap, { counts, beside }: PrepareInput): ValueMap {
  const { kind, strategies, jobs, surge, credits } = section as unknown as Workload;
  checkCredits(credits ?? {}, counts, beside);
  if (jobs + surge.jobs === 0 && 'marketplace' in counts) {
    throw new SectionRefused('is 0, and a marketplace gets no other jobs: raise it', ['jobs']);
  }
  if (kind !== 'surrogate' && 'marketplace' in counts) {
    throw new SectionRefused(
      `is ${kind}, and a marketplace runs only the surrogate: give that the \`stepGas\` of such a job`,
      ['kind'],
    );
  }
  for (const [side, heads] of Object.entries(strategies)) {
    const later = strategiesOfRules2.find((strategy) => (heads[strategy] ?? 0) !== 0);
    if (later !== undefined && beside !== undefined && !isOfRules2(beside)) {
      const message = 'needs planted errors and sealed findings: set ledger.market.rules to 2 or later';
      throw new SectionRefused(message, ['strategies', side, later]);
    }
    if (Object.values(heads).reduce((sum: number, one) => sum + shareIn(one), 0) <= 1 + 1e-9) continue;
    throw new SectionRefused('the shares add up to more than 100%: lower them', ['strategies', side]);
  }
  return section;
}

export const workloadSection: SectionDefinition = {
  key: 'market',
  about:
    "The jobs of a market, what work costs its participants, and their strategies. The market's rules are under `ledger.market`.",
  schema: WorkloadSchema as unknown as SectionDefinition['schema'],
  withDefaults,
  prepare,
  misbehaviours: (section, nodes) =>
    sides.flatMap((side) => listDeviants(section as unknown as Workload, side, nodes[roleOfSide[side]] ?? [])),
  sizes: ['jobs', 'steps'],
  idleKeys: [
    notWith('jobs', 0, ['jobsPerBlock']),
    notWith('surge.jobs', 0, ['surge.at', 'surge.blocks']),
    idleIf(
      ['stepGas'],
      ({ at }) => at('kind') !== 'surrogate' && at('workerStake') !== undefined,
      'only a surrogate declares it',
      'set kind to surrogate',
    ),
    onlyBeside('strategies.workers.sybil', ['tactics.identities']),
    onlyBeside('strategies.workers.hoarding', ['tactics.bank']),
    idleIf(
      ['tactics.skip', 'tactics.patient', 'tactics.cautious'],
      ({ at }) => ['lazy', 'colluding', 'hoarding', 'sybil'].every((name) => !at(`strategies.workers.${name}`)),
      'no worker skips steps',
      'add such workers under strategies',
    ),
  ],
};

export const workloadOf = (config: ValueMap): Workload => config[workloadSection.key] as unknown as Workload;

/** The strategy of each of the `count` participants of a side. The honest ones come first, and a share is rounded. */
export function populationOf({ strategies }: Workload, side: Side, count: number): Strategy[] {
  const others = (Object.keys(strategiesOf[side]) as Strategy[])
    .flatMap((strategy) => {
      const heads = strategies[`${side}s`][strategy] ?? 0;
      return Array.from(
        { length: Math.min(count, typeof heads === 'number' ? heads : Math.round(shareIn(heads) * count)) },
        () => strategy,
      );
    })
    .slice(0, count);
  return [...Array.from({ length: count - others.length }, (): Strategy => 'honest'), ...others];
}

/** The nodes of a side that are not honest, by their strategy. */
function listDeviants(workload: Workload, side: Side, nodes: readonly NodeId[]): Misbehaviour[] {
  const population = populationOf(workload, side, nodes.length);
  return Object.keys(strategiesOf[side]).map((strategy) => ({
    path: ['strategies', `${side}s`, strategy],
    nodes: nodes.filter((_, index) => population[index] === strategy),
    conduct: `play the dishonest strategy ${strategy}`,
  }));
}

/**
 * How many participants of a side the strategies name. Shares are rounded down, since `populationOf` cuts what rounding
 * adds.
 */
export const leastDeviantsOf = ({ strategies }: Workload, side: Side, count: number): number =>
  Object.values(strategies[`${side}s`]).reduce(
    (sum: number, heads) => sum + (typeof heads === 'number' ? heads : Math.floor(shareIn(heads) * count)),
    0,
  );

export const jobCountOf = ({ jobs, surge }: Workload): number => jobs + surge.jobs;

/** The heights from which one of `sponsors` sponsors drafts its jobs, ascending. */
export function arrivalsOf({ jobs, jobsPerBlock, surge }: Workload, sponsor: number, sponsors: number): number[] {
  const steady = Array.from({ length: jobs }, (_, index) => 1 + Math.floor(index / jobsPerBlock));
  const sudden = Array.from(
    { length: surge.jobs },
    (_, index) => surge.at + Math.floor((index * surge.blocks) / surge.jobs),
  );
  return [...steady, ...sudden].sort((a, b) => a - b).filter((_, index) => index % sponsors === sponsor);
}

/** The ledger demands at least one token for each step. */
export const rewardOf = ({ steps, price }: Workload, stepGas: number, parameters: MarketParameters): number =>
  Math.min(Number.MAX_SAFE_INTEGER, Math.max(steps, price * unitsOf(steps, stepGas, parameters)));

/** What a participant stakes over all its identities. */
export function stakeOf(
  workload: Workload,
  side: 'worker' | 'auditor',
  stepGas: number,
  parameters: MarketParameters,
): number {
  if (side === 'auditor') {
    return workload.auditorStake ?? Math.min(Number.MAX_SAFE_INTEGER, 2 * parameters.auditorStakeMin);
  }
  const locked = Number(toBigInt(stakeFor(rewardOf(workload, stepGas, parameters), parameters) ?? 0)) * workload.slots;
  return workload.workerStake ?? Math.min(Number.MAX_SAFE_INTEGER, Math.max(parameters.workerStakeMin, locked));
}

/**
 * A provider does not know the gas of a real job before an offer, so the default may be far too high. Half of its
 * balance bounds that.
 */
export function providerStakeOf(workload: Workload, parameters: MarketParameters, balance: number): number {
  const stake = stakeOf(workload, 'worker', workload.stepGas, parameters);
  return workload.workerStake ?? Math.max(parameters.workerStakeMin, Math.min(stake, Math.floor(balance / 2)));
}

/** In tokens, with fractions. */
export const costOf = ({ cost }: Workload, gas: number, { gasPerUnit }: MarketParameters): number =>
  (cost * gas) / gasPerUnit;
