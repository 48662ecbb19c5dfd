/** The parameters of a ledger: their defaults, their ranges, and which of them governance may change. */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { declarations } from '../../ledger-modules/declarations.ts';
import { validatorsMax } from '../simplex/votes.ts';
import { isLess, wholeBps } from './amounts.ts';
import { parametersKey, type Key } from './entries.ts';
import { replacingRules, unseatingRules } from './vote-keys.ts';

/** `max` is null for an amount of tokens. A `fixed` parameter keeps its genesis value. */
type Rule = {
  readonly usual: number;
  readonly min: number;
  readonly max: number | null;
  readonly about: string;
  readonly fixed?: true;
};

const blocksMax = 100_000_000;
const tokens = (usual: number, min: number, about: string) => ({ usual, min, max: null, about });
const count = (usual: number, min: number, max: number, about: string) => ({ usual, min, max, about });
const blocks = (usual: number, about: string) => count(usual, 1, blocksMax, about);
const share = (usual: number, min: number, about: string) => count(usual, min, wholeBps, `${about}, in basis points.`);
const markFixed = <Given extends Rule>(rule: Given) => ({ ...rule, fixed: true as const });

export const parameterRules = {
  minimumFee: tokens(1, 0, 'The least fee of a transaction.'),
  feeBurnBps: share(2_000, 0, "The share of a block's fees that is burned"),
  feeTreasuryBps: share(1_000, 0, 'The share of the remaining fees that goes to the treasury'),
  blockReward: tokens(0, 0, 'Tokens that each block mints for its proposer.'),
  epochBlocks: count(1_000, 1, 1_000_000, 'Validators are elected at each multiple of this height.'),
  // Light clients and newcomers judge the age of a checkpoint by the genesis value.
  unbondingBlocks: markFixed(blocks(100_000, 'Blocks for which stake stays slashable after it has stopped voting.')),
  stakePerPower: markFixed(tokens(1, 1, 'The stake that gives one unit of voting power.')),
  minimumStake: tokens(1_000, 1, 'The least stake of a validator.'),
  setSizeMax: count(validatorsMax, 1, validatorsMax, 'How many validators an election chooses at most.'),
  setSizeMin: count(4, 1, validatorsMax, 'Downtime jails no validator if fewer candidates than this would remain.'),
  doubleVoteSlashBps: share(500, 1, 'The share of its stake that a validator loses for a double vote'),
  downtimeSlashBps: share(10, 0, 'The share of its stake that a validator loses for downtime'),
  downtimeWindowTurns: count(100, 1, 256, "How many of a validator's latest turns as leader are judged."),
  downtimeMissesMax: count(50, 0, 256, 'How many of those turns it may miss.'),
  jailBlocks: blocks(600, 'Blocks after which a jailed validator may return.'),
  proposalThreshold: tokens(1_000, 1, 'The least stake of a proposer.'),
  proposalDeposit: tokens(1_000, 0, 'What a proposer locks, and loses if less stake than the quorum votes at all.'),
  votingBlocks: blocks(1_000, 'Blocks for which a proposal takes votes.'),
  quorumBps: share(4_000, 1, 'The share of all stake that must vote for a proposal or abstain'),
  lateQuorumBlocks: count(
    200,
    0,
    blocksMax,
    'Blocks for which a vote stays open at least, once it has reached its quorum.',
  ),
  timelockBlocks: blocks(500, 'Blocks between the decision on a change and its execution.'),
  // Reputation decays when it is read, so a new rate would apply to the past.
  reputationPeriodBlocks: markFixed(blocks(10_000, 'Reputation decays at each multiple of this height.')),
  reputationDecay: markFixed(count(2, 0, 1_000, 'Points that a reputation loses in each period.')),
  reputationTier: tokens(
    1_000,
    1,
    'Pay or a slash below this moves a reputation by 25 points, below ten times this by 50, else by 100.',
  ),
} satisfies Record<string, Rule>;

export type ParameterName = keyof typeof parameterRules;
export type Parameters = {
  readonly [Name in ParameterName]: (typeof parameterRules)[Name]['max'] extends null ? Unsigned : number;
};
export type ParameterChange = { readonly parameter: string; readonly value: Unsigned };

export const parameterNames = Object.keys(parameterRules) as readonly ParameterName[];

/** A parameter and its place in the state. It is fixed on a chain where it has no value, or one above `max`. */
export type GovernedField = Omit<Rule, 'usual'> & {
  readonly key: Key<{ readonly [field: string]: Unsigned }>;
  readonly field: string;
  /** Its value on a chain that lacks the field. */
  readonly unset?: number;
};

const ledgerRules: GovernedField = {
  key: 'chain',
  field: 'rules',
  unset: 1,
  min: replacingRules,
  max: unseatingRules,
  about: "The version of the ledger's rules.",
};

/** What a proposal may name: the ledger's own parameters, and those that its modules declare. */
export const governedFields: ReadonlyMap<string, GovernedField> = new Map<string, GovernedField>([
  ...parameterNames.map((field) => [field, { ...parameterRules[field], key: parametersKey, field }] as const),
  ['ledgerRules', ledgerRules],
  ...declarations.flatMap(({ governed = {} }) => Object.entries(governed)),
]);

/** Why governance may not make this change on any chain. */
export function changeRefusal({ parameter, value }: ParameterChange): string | undefined {
  const rule = governedFields.get(parameter);
  if (rule === undefined) return 'unknownParameter';
  if (rule.fixed) return 'fixedParameter';
  return isLess(value, rule.min) || (rule.max !== null && isLess(rule.max, value)) ? 'outOfRange' : undefined;
}
