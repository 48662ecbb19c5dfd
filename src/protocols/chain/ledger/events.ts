/**
 * What blocks report. A validator observes each event with the `height` of its block; `index` is its place among that
 * block's events.
 */
import * as Schema from 'effect/Schema';
import {
  CountSchema as Count,
  DigestSchema as Digest,
  NodeIdSchema as Node,
} from '../../../authoring/protocols/message-definitions.ts';
import { moduleEventFields, moduleEventWords } from '../../ledger-modules/declarations.ts';
import { VoteKeySchema } from '../simplex/votes.ts';
import { AmountSchema as Amount } from './amounts.ts';
import { ActionSchema, choices, GoverningOrderSchema } from './transactions.ts';

const { Array: List, Literals, NullOr, String: Text } = Schema;
const Account = Digest;

export type Offence = Events['validator-slashed']['offence'];

const ActionType = Literals(ActionSchema.members.map(({ fields }) => fields.type.literal));
const OrderType = Literals(GoverningOrderSchema.members.map(({ fields }) => fields.type.literal));
const ProposalStatus = Literals(['active', 'defeated', 'queued', 'cancelled', 'executed']);
const Poll = Schema.Struct({
  snapshot: Count,
  deadline: Count,
  quorum: Amount,
  for: Amount,
  against: Amount,
  abstain: Amount,
});
const who = { account: Account, node: Node };
const approval = { nonce: Count, signers: List(Account), threshold: Count };
const lock = { lock: Digest, purpose: Literals(['unbonding', 'escrow', 'deposit']), account: Account };

/** The fields of each kind of event. A change needs a new version in the catalogue (docs/reference/events.md). */
const eventFields = {
  'genesis-account': { account: Account, name: Text, balance: Amount, bonded: Amount },
  /** `to` is that of a transfer; `amount` is that of a transfer, stake or unstake. */
  'transaction-finalized': {
    id: Digest,
    from: Account,
    nonce: Count,
    type: ActionType,
    fee: Amount,
    to: NullOr(Account),
    amount: NullOr(Amount),
  },
  'balance-changed': { account: Account, before: Amount, balance: Amount },
  'stake-changed': { account: Account, before: Amount, bonded: Amount },
  /**
   * `before` and `after` sum the tokens in the entries that the block wrote, and `minted` is what it added to the
   * supply.
   */
  'block-settled': { proposer: Account, fees: Amount, minted: Amount, before: Amount, after: Amount },
  'lock-opened': { ...lock, amount: Amount },
  /** `spent` was slashed, paid or forfeited. */
  'lock-ended': { ...lock, returned: Amount, spent: Amount },
  'validator-registered': { ...who, key: VoteKeySchema },
  /** `epoch` is the first in which the new key may vote. */
  'vote-key-replaced': { ...who, key: VoteKeySchema, formerNode: Node, formerKey: VoteKeySchema, epoch: Count },
  /** `stake` voted in the epoch of the offence. `bonded` and `unbonding` are what the account held before the slash. */
  'validator-slashed': {
    ...who,
    offence: Literals(['doubleVote', 'downtime']),
    epoch: Count,
    view: Count,
    stake: Amount,
    rateBps: Count,
    bonded: Amount,
    unbonding: Amount,
    amount: Amount,
  },
  'validator-jailed': { ...who, until: Count },
  'validator-unjailed': who,
  'turns-shared': { epoch: Count, nodes: List(Node), turns: List(Count) },
  'validators-changed': { epoch: Count, nodes: List(Node), powers: List(Count), joined: List(Node), left: List(Node) },
  'reputation-changed': { account: Account, score: Count },
  /** `timelock` is the parameter at that height. */
  'proposal-moved': {
    proposal: Digest,
    title: Text,
    from: NullOr(ProposalStatus),
    to: ProposalStatus,
    poll: NullOr(Poll),
    executesAt: NullOr(Count),
    timelock: Count,
  },
  'proposal-voted': { proposal: Digest, account: Account, choice: Literals(choices), weight: Amount },
  'proposal-extended': { proposal: Digest, before: Count, deadline: Count },
  'parameter-changed': { proposal: Digest, parameter: Text, before: Amount, value: Amount },
  /** `proposal` is the one that the order cancels or schedules. */
  'council-acted': { order: OrderType, ...approval, proposal: NullOr(Digest) },
  'chain-paused': approval,
  /** From here on, the ledger's clock is behind the height by `pausedBlocks`. */
  'chain-resumed': { ...approval, pausedBlocks: Count },
  'job-posted': { job: Digest, sponsor: Account, model: Digest, rounds: Count, reward: Amount, deadline: Count },
  'contribution-recorded': { job: Digest, round: Count, account: Account, update: Digest, samples: Count },
  'job-round-closed': {
    job: Digest,
    round: Count,
    model: Digest,
    base: Digest,
    evidence: Digest,
    contributors: Count,
    paid: Amount,
  },
  'contributor-paid': { job: Digest, round: Count, account: Account, update: Digest, samples: Count, pay: Amount },
  'job-ended': { job: Digest, status: Literals(['finished', 'expired']), round: Count, model: Digest, refund: Amount },
  /** `overdue` counts locks whose end has passed. `parameters` is their digest. It has no `index`. */
  'ledger-audited': {
    minted: Amount,
    free: Amount,
    locked: Amount,
    treasury: Amount,
    burned: Amount,
    bonded: Amount,
    staked: Amount,
    accounts: Count,
    locks: Count,
    overdue: Count,
    parameters: Digest,
  },
  ...moduleEventFields,
};

/** The data of each kind of event. */
export type Events = { [Kind in keyof typeof eventFields]: Schema.Struct<(typeof eventFields)[Kind]>['Type'] };

/** The fields of each kind as a validator observes it. */
export const observedEventFields: Readonly<Record<string, Schema.Struct.Fields>> = Object.fromEntries(
  Object.entries(eventFields).map(([kind, own]) => [
    kind,
    { ...own, height: Count, ...(kind !== 'ledger-audited' && { index: Count }) },
  ]),
);

export const eventWords: Readonly<Record<keyof Events, string>> = {
  'genesis-account': 'an account of the genesis: its name, balance and stake',
  'transaction-finalized': 'a final block holds a transaction: its id, sender, nonce, type and fee',
  'balance-changed': 'a final block changed the free balance of an account',
  'stake-changed': 'the bonded stake of an account changed',
  'block-settled':
    'a final block moved tokens: its fees, what it minted, and what the entries that it wrote held before and after',
  'lock-opened':
    'tokens were locked as unbonding stake, the escrow of a job, or the deposit of a proposal or a dispute',
  'lock-ended': 'a lock ended: what its owner got back, and what was slashed, paid or forfeited',
  'validator-registered': 'an account registered a node and a vote key',
  'vote-key-replaced': 'an account replaced its vote key, and perhaps its node, from the next epoch on',
  'validator-slashed': 'a validator lost stake for a double vote or for downtime',
  'validator-jailed': 'a validator stands for no election, after missed turns or a double vote under a replaced key',
  'validator-unjailed': 'a jailed validator returned',
  'turns-shared': "an election shared out the next epoch's turns as proposer, in basis points",
  'validators-changed': 'a block ended its epoch: the validators of the next one, and their power',
  'reputation-changed': 'pay raised the reputation of an account, or a slash lowered it',
  'proposal-moved': 'a proposal became active, defeated, queued, cancelled or executed',
  'proposal-voted': 'an account voted on a proposal with its stake at the snapshot',
  'proposal-extended': 'a late quorum moved the deadline of a vote',
  'parameter-changed': 'a proposal changed a parameter for all later blocks',
  'council-acted': 'the council cancelled a proposal, scheduled a change, or changed its members',
  'chain-paused': 'the council paused the chain, from the next block on',
  'chain-resumed':
    'the council ended the pause; later deadlines fall `pausedBlocks` blocks after the heights that they name',
  'job-posted': 'a sponsor posted a training job and locked its rewards',
  'contribution-recorded': 'a contributor named its update for a round of a job',
  'job-round-closed': 'a sponsor closed a round: the new model and the evidence of its contributions',
  'contributor-paid': 'a closed round paid a contributor',
  'job-ended': 'a job closed its last round, or reached its deadline',
  'ledger-audited': 'a validator summed every entry of its state',
  ...moduleEventWords,
};
