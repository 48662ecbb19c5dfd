/** What blocks report. A validator observes each event with the `height` of its block; `index` is its place among that block's events. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Unsigned } from '../../kernel/integers.ts';
import { marketEventWords } from '../market/events.ts';
import type { MarketEvents } from '../market/events.ts';
import type { Digest } from '../simplex/votes.ts';
import type { Poll, ProposalStatus } from './entries.ts';
import type { Action, Choice, CouncilOrder } from './transactions.ts';

export type LockPurpose = 'unbonding' | 'escrow' | 'deposit';
export type Offence = 'doubleVote' | 'downtime';

type Who = { account: string; node: NodeId };
type Lock = { lock: Digest; purpose: LockPurpose; account: string };

/** The data of each kind of event. */
export type Events = MarketEvents & {
  'genesis-account': { account: string; name: string; balance: Unsigned; bonded: Unsigned };
  /** `to` is that of a transfer; `amount` is that of a transfer, stake or unstake. */
  'transaction-finalized': {
    id: Digest; from: string; nonce: number; type: Action['type']; fee: Unsigned; to: string | null; amount: Unsigned | null;
  };
  'balance-changed': { account: string; before: Unsigned; balance: Unsigned };
  'stake-changed': { account: string; before: Unsigned; bonded: Unsigned };
  /** `before` and `after` sum the tokens in the entries that the block wrote, and `minted` is what it added to the supply. */
  'block-settled': { proposer: string; fees: Unsigned; minted: Unsigned; before: Unsigned; after: Unsigned };
  'lock-opened': Lock & { amount: Unsigned };
  /** `spent` was slashed, paid or forfeited. */
  'lock-ended': Lock & { returned: Unsigned; spent: Unsigned };
  'validator-registered': Who & { key: string };
  /** `stake` voted in the epoch of the offence. `bonded` and `unbonding` are what the account held before the slash. */
  'validator-slashed': Who & {
    offence: Offence; epoch: number; view: number; stake: Unsigned; rateBps: number; bonded: Unsigned; unbonding: Unsigned;
    amount: Unsigned;
  };
  'validator-jailed': Who & { until: number };
  'validator-unjailed': Who;
  'validators-changed': { epoch: number; nodes: NodeId[]; powers: number[]; joined: NodeId[]; left: NodeId[] };
  'reputation-changed': { account: string; score: number };
  /** `timelock` is the parameter at that height. */
  'proposal-moved': {
    proposal: Digest; title: string; from: ProposalStatus | null; to: ProposalStatus; poll: Poll | null; executesAt: number | null;
    timelock: number;
  };
  'proposal-voted': { proposal: Digest; account: string; choice: Choice; weight: Unsigned };
  'proposal-extended': { proposal: Digest; before: number; deadline: number };
  'parameter-changed': { proposal: Digest; parameter: string; before: Unsigned; value: Unsigned };
  /** `proposal` is the one that the order cancels or schedules. */
  'council-acted': { order: CouncilOrder['type']; nonce: number; signers: string[]; threshold: number; proposal: Digest | null };
  'job-posted': { job: Digest; sponsor: string; model: Digest; rounds: number; reward: Unsigned; deadline: number };
  'contribution-recorded': { job: Digest; round: number; account: string; update: Digest; samples: number };
  'job-round-closed': { job: Digest; round: number; model: Digest; base: Digest; evidence: Digest; contributors: number; paid: Unsigned };
  'contributor-paid': { job: Digest; round: number; account: string; update: Digest; samples: number; pay: Unsigned };
  'job-ended': { job: Digest; status: 'finished' | 'expired'; round: number; model: Digest; refund: Unsigned };
  /** `amount` is that of the receipt. The payer lost `paid`, the part of it that was still due, and the payee got that less `burned`. */
  'receipt-settled': {
    payer: string; payee: string; client: NodeId; server: NodeId; serial: number; units: number; amount: number; paid: number;
    burned: Unsigned;
  };
  /** `overdue` counts locks whose end has passed. `parameters` is their digest. It has no `index`. */
  'ledger-audited': {
    minted: Unsigned; free: Unsigned; locked: Unsigned; treasury: Unsigned; burned: Unsigned; bonded: Unsigned; staked: Unsigned;
    accounts: number; locks: number; overdue: number; parameters: Digest;
  };
};

export const eventWords: Readonly<Record<keyof Events, string>> = {
  'genesis-account': 'an account of the genesis: its name, balance and stake',
  'transaction-finalized': 'a final block holds a transaction: its id, sender, nonce, type and fee',
  'balance-changed': 'a final block changed the free balance of an account',
  'stake-changed': 'the bonded stake of an account changed',
  'block-settled': 'a final block moved tokens: its fees, what it minted, and what the entries that it wrote held before and after',
  'lock-opened': 'tokens were locked as unbonding stake, the escrow of a job, or the deposit of a proposal or a dispute',
  'lock-ended': 'a lock ended: what its owner got back, and what was slashed, paid or forfeited',
  'validator-registered': 'an account registered a node and a vote key',
  'validator-slashed': 'a validator lost stake for a double vote or for downtime',
  'validator-jailed': 'a validator missed too many turns as leader, and stands for no election',
  'validator-unjailed': 'a jailed validator returned',
  'validators-changed': 'a block ended its epoch: the validators of the next one, and their power',
  'reputation-changed': 'pay raised the reputation of an account, or a slash lowered it',
  'proposal-moved': 'a proposal became active, defeated, queued, cancelled or executed',
  'proposal-voted': 'an account voted on a proposal with its stake at the snapshot',
  'proposal-extended': 'a late quorum moved the deadline of a vote',
  'parameter-changed': 'a proposal changed a parameter for all later blocks',
  'council-acted': 'the council cancelled a proposal, scheduled a change, or changed its members',
  'job-posted': 'a sponsor posted a training job and locked its rewards',
  'contribution-recorded': 'a contributor named its update for a round of a job',
  'job-round-closed': 'a sponsor closed a round: the new model and the evidence of its contributions',
  'contributor-paid': 'a closed round paid a contributor',
  'job-ended': 'a job closed its last round, or reached its deadline',
  'receipt-settled': 'a client\'s account paid a server for a countersigned receipt',
  'ledger-audited': 'a validator summed every entry of its state',
  ...marketEventWords,
};
