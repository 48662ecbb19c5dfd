/**
 * The keys of the ledger's state and the types of their values. Accounts and keys are hexadecimal, and every height is
 * a reading of the ledger's clock (clock.ts).
 */
import { makePrefixer } from '../../../authoring/protocols/remembered.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { declarations } from '../../ledger-modules/declarations.ts';
import type { SchemeName } from '../simplex/signatures.ts';
import type { Digest, ValidatorSet } from '../simplex/votes.ts';
import type { ParameterChange, Parameters } from './parameters.ts';
import { valueAt, type StateTree } from './state-tree.ts';
import type { TurnRules } from './turns.ts';

/** A key that carries the type of its value. */
export type Key<Entry extends Value> = string & { readonly entry?: Entry };

export const entryAt = <Entry extends Value>(state: StateTree, key: Key<Entry>): Entry | undefined =>
  valueAt(state, key) as Entry | undefined;

/**
 * `nonce` is the nonce of the account's next transaction. `last` is the id of its latest transaction, and means nothing
 * while `nonce` is 0.
 */
export type AccountEntry = { readonly balance: Unsigned; readonly nonce: number; readonly last: Digest | null };

/**
 * Stake that is being released. `amount` is what slashing has left of it. `until` is the height of its release; null
 * while the stake still votes.
 */
export type Unbonding = {
  readonly lock: Digest;
  readonly amount: Unsigned;
  readonly slashed: Unsigned;
  readonly until: number | null;
};

export type StakeEntry = {
  readonly bonded: Unsigned;
  readonly unbonding: readonly Unbonding[];
  /**
   * The amounts that were bonded before certain heights, in ascending order, as far back as active proposals need them.
   */
  readonly past: readonly { readonly before: number; readonly bonded: Unsigned }[];
  /** The active proposals on which the account has voted. */
  readonly voted: readonly Digest[];
};

/** A range of epochs in which a validator voted with the same power. `to` is null while the term lasts. */
export type Term = { readonly from: number; readonly to: number | null; readonly power: number };

export type ValidatorEntry = {
  readonly node: NodeId;
  readonly key: string;
  /** The first epoch in which `key` may vote. It is absent unless that key has replaced an earlier key. */
  readonly keySince?: number;
  /** The height from which the validator may unjail itself; null unless it is jailed. */
  readonly jailedUntil: number | null;
  /** Whether the validator has voted twice. If so, it is never elected or slashed again. */
  readonly isTombstoned: boolean;
  /**
   * The validator's turns as leader since its oldest miss in the window: `x` is a missed turn, and `.` a turn that it
   * took.
   */
  readonly turns: string;
  readonly terms: readonly Term[];
};

/** A vote key that its account has replaced. The key is liable only for votes in the epochs `from` to `to`. */
export type ReplacedKeyEntry = {
  readonly node: NodeId;
  readonly from: number;
  readonly to: number;
  readonly isSlashed: boolean;
};

/** The score at height `at`. `decayed` in reputation.ts computes the score at a later height. */
export type ReputationEntry = { readonly score: number; readonly at: number };

/** `staked` is the sum of all bonded stake. */
export type SupplyEntry = {
  readonly minted: Unsigned;
  readonly staked: Unsigned;
  readonly treasury: Unsigned;
  readonly burned: Unsigned;
};

/**
 * `oldestEpoch` is the first epoch whose offences are still slashed. `rules` is the version of the ledger's rules, and
 * is absent under version 1, so that stored chains keep their state roots.
 */
export type ChainEntry = { readonly signatures: SchemeName; readonly oldestEpoch: number; readonly rules?: number };

export type CouncilEntry = { readonly members: readonly string[]; readonly threshold: number; readonly nonce: number };

/** `rules` is the version of the rules of a pause. */
export type PauseEntry = { readonly rules: 1; readonly isPaused: boolean };

export type ProposalStatus = 'active' | 'defeated' | 'queued' | 'cancelled' | 'executed';

/**
 * The vote on a proposal. It counts the stake after block `snapshot`, and block `deadline` is the last that takes
 * votes.
 */
export type Poll = {
  readonly snapshot: number;
  readonly deadline: number;
  readonly quorum: Unsigned;
  readonly for: Unsigned;
  readonly against: Unsigned;
  readonly abstain: Unsigned;
};

export type ProposalEntry = {
  readonly proposer: string;
  readonly title: string;
  readonly changes: readonly ParameterChange[];
  readonly status: ProposalStatus;
  /** The part of the deposit that is still locked. */
  readonly deposit: Unsigned;
  /** Null if the council scheduled the proposal. */
  readonly poll: Poll | null;
  /** The block at whose end the proposal is executed; null until the proposal is queued. */
  readonly executesAt: number | null;
};

export type JobEntry = {
  readonly sponsor: string;
  readonly status: 'open' | 'finished' | 'expired';
  /** The current model: the model of round `round`, or the first model while `round` is 0. */
  readonly model: Digest;
  /** The last closed round. */
  readonly round: number;
  readonly rounds: number;
  /** The reward for each round. */
  readonly reward: Unsigned;
  readonly escrow: Unsigned;
  /** The last block that may close a round. */
  readonly deadline: number;
};

export type Contribution = {
  readonly job: Digest;
  readonly round: number;
  readonly update: Digest;
  readonly samples: number;
};

export type Earner = {
  readonly account: string;
  readonly update: Digest;
  readonly samples: number;
  readonly pay: Unsigned;
};

/** `contributors` are in the order of their accounts, and `evidence` is `roundEvidence` of them. */
export type RoundEntry = {
  readonly model: Digest;
  readonly base: Digest;
  readonly evidence: Digest;
  readonly height: number;
  readonly contributors: readonly Earner[];
};

/**
 * What one account has paid another for receipts: in total, and for each of the latest serial numbers. Serial numbers
 * below `floor` have expired.
 */
export type TabEntry = {
  readonly floor: number;
  readonly serials: readonly { readonly serial: number; readonly amount: number }[];
  readonly paid: Unsigned;
  /** How often the pair has raised the payee's reputation. */
  readonly raises: number;
};

export const accountKey: (account: string) => Key<AccountEntry> = makePrefixer('account/');
export const stakeKey: (account: string) => Key<StakeEntry> = makePrefixer('stake/');
export const validatorKey: (account: string) => Key<ValidatorEntry> = makePrefixer('validator/');
export const reputationKey: (account: string) => Key<ReputationEntry> = makePrefixer('reputation/');
/** An account's contributions that no round has paid. */
export const contributionsKey = (account: string): Key<readonly Contribution[]> => `contributions/${account}`;
/** The account that registered a vote key. */
export const ownerKey = (voteKey: string): Key<string> => `owner/${voteKey}`;
export const replacedKey = (voteKey: string): Key<ReplacedKeyEntry> => `replaced/${voteKey}`;
export const jobKey: (job: Digest) => Key<JobEntry> = makePrefixer('job/');
export const roundKey = (job: Digest, round: number): Key<RoundEntry> => `round/${job}/${round}`;
export const tabKey = (payer: string, payee: string): Key<TabEntry> => `tab/${payer}/${payee}`;
export const proposalKey = (proposal: Digest): Key<ProposalEntry> => `proposal/${proposal}`;
/** The height of the last block of an epoch, while its offences are still slashed. */
export const epochEndKey = (epoch: number): Key<number> => `epoch/${epoch}`;
/** The accounts whose unbonding stake a block releases. */
export const releasesKey = (height: number): Key<readonly string[]> => `releases/${height}`;
/** The open jobs whose deadline is this height. */
export const deadlinesKey = (height: number): Key<readonly Digest[]> => `deadlines/${height}`;

export const chainKey: Key<ChainEntry> = 'chain';
export const parametersKey: Key<Parameters> = 'parameters';
export const supplyKey: Key<SupplyEntry> = 'supply';
export const councilKey: Key<CouncilEntry> = 'council';
/** Absent where the council may not pause the chain. */
export const pauseKey: Key<PauseEntry> = 'pause';
/** The validators that vote on the next block. */
export const setKey: Key<ValidatorSet> = 'set';
/** Absent where all validators have equal turns. */
export const turnsKey: Key<TurnRules> = 'turns';
/** The accounts that stand for election. */
export const candidatesKey: Key<readonly string[]> = 'candidates';
/** Active and queued proposals, oldest first. */
export const openProposalsKey: Key<readonly Digest[]> = 'proposals';

/** The possible first segments of a key, up to its first slash. */
export const keyKinds: readonly string[] = [
  accountKey(''),
  stakeKey(''),
  validatorKey(''),
  reputationKey(''),
  contributionsKey(''),
  ownerKey(''),
  replacedKey(''),
  jobKey(''),
  roundKey('', 0),
  proposalKey(''),
  epochEndKey(0),
  releasesKey(0),
  deadlinesKey(0),
  chainKey,
  parametersKey,
  supplyKey,
  councilKey,
  pauseKey,
  setKey,
  turnsKey,
  candidatesKey,
  openProposalsKey,
  ...declarations.map(({ keyKind }) => keyKind),
].map((key) => key.split('/')[0]!);
