/** What a validator holds in memory. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Checkpoint, Head } from '../../../protocols/chain/heads.ts';
import type { Block, Executed, Ledger, LedgerEvent } from '../../../protocols/chain/ledger/blocks.ts';
import type { Mempool } from '../../../protocols/chain/mempool.ts';
import type { ChainOptions } from '../../../protocols/chain/options.ts';
import type { SimplexOptions } from '../../../protocols/chain/simplex/options.ts';
import type { Voter } from '../../../protocols/chain/simplex/rules.ts';
import type { SchemeName } from '../../../protocols/chain/simplex/signatures.ts';
import type { Tally } from '../../../protocols/chain/simplex/tally.ts';
import type { Ballot, Certificate, Digest, Evidence, Vote } from '../../../protocols/chain/simplex/votes.ts';
import type { LogEntry, Signer } from '../../../protocols/chain/vote-log.ts';

export type ByNode<Item> = { readonly [node: NodeId]: Item };

/** What does not change in an incarnation. `peers` are the other validator nodes, members or not. */
export type Profile = {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly simplex: SimplexOptions;
  readonly options: ChainOptions;
  readonly chain: Digest;
  readonly signatures: SchemeName;
  readonly key: string;
  readonly unbondingBlocks: number;
};

/** A block that is not final yet, or has only just become final. `slot` is the last slot that needed the block. */
export type HeldBlock = { readonly block: Block; readonly slot: number; readonly executed: Executed | null };

/**
 * The first proposal of a view, with its leader's verified signature. `body` says how far the signatures inside its
 * block have been checked.
 */
export type Proposal = { readonly ballot: Ballot; readonly body: 'unchecked' | 'checking' | 'valid' | 'invalid' };

/** The values of a validator's records; each names a blob. */
export type BlockRecord = {
  readonly height: number;
  readonly ref: BlobRef;
  readonly isCertified: boolean;
  readonly endsEpoch: boolean;
};
export type SnapshotRecord = {
  readonly height: number;
  readonly epoch: number;
  readonly place: number;
  readonly ref: BlobRef;
};
export type HandoverRecord = { readonly epoch: number; readonly ref: BlobRef };

export type Stored =
  | { readonly what: 'block'; readonly record: Omit<BlockRecord, 'ref'> }
  | { readonly what: 'snapshot' | 'synced'; readonly record: Omit<SnapshotRecord, 'ref'> }
  | { readonly what: 'handover'; readonly record: Omit<HandoverRecord, 'ref'> };

/**
 * A record on its way to the disk. Once this record and all earlier records are saved, the events in `announces` are
 * observed and `finalSlot` takes effect.
 */
export type Write = Stored & {
  readonly id: number;
  readonly ref: BlobRef | null;
  readonly stage: 'waiting' | 'saving' | 'failed' | 'saved';
  readonly announces: readonly LedgerEvent[];
  readonly finalSlot: number;
};

/**
 * What is on the disk: consecutive final blocks, two snapshots at most (the newest first), and handovers by ascending
 * epoch.
 */
export type Archive = {
  readonly height: number;
  readonly finalSlot: number;
  readonly blocks: readonly BlockRecord[];
  readonly snapshots: readonly SnapshotRecord[];
  readonly handovers: readonly HandoverRecord[];
};

/** What another validator, the claimant, has reported about its progress. */
export type Claim = {
  readonly height: number;
  /** The slot number that this validator has to reach before the claimant counts for its greeting. */
  readonly slot: number | null;
  /** How many requests in a row the claimant has left unanswered. */
  readonly failures: number;
  readonly isAsked: boolean;
  /** If the claimant has claimed a height an unbonding period ahead: the tick until which it may prove that height. */
  readonly provesUntil: number | null;
};

export type Sync = {
  readonly claims: ByNode<Claim>;
  /** The request under way, and the tick at which it times out. */
  readonly request: { readonly peer: NodeId; readonly untilTick: number } | null;
  /**
   * The greatest height that had been claimed at the last tick. A validator that is only a few blocks behind first
   * waits for consensus.
   */
  readonly overdueHeight: number;
  /** Whether every validator has answered, or has had a period to do so. */
  readonly hasListened: boolean;
  /** The tick at which this validator's tip last moved. */
  readonly movedTick: number;
  readonly isExpired: boolean;
  /** A checkpoint ahead of the tip, for which this validator needs a snapshot. */
  readonly checkpoint: Checkpoint | null;
};

export type ValidatorContext = {
  readonly profile: Profile;
  /**
   * The ledger after the newest final block that was executed. `head` proves that block, and is null at the genesis.
   */
  tip: Ledger;
  head: Head | null;
  isHalted: boolean;
  /** Set if the node's folder belongs to another chain or format, so that the validator never restores it. */
  refusedRecords?: string;

  // Consensus in the epoch `tip.set.epoch`.
  voter: Voter;
  /** This validator's index among the members; −1 if it only follows the chain. */
  seat: number;
  quorum: number;
  /** The view for which the timers are running. */
  timedView: number;
  /** Whether the leader's wait for transactions is over. */
  hasWaited: boolean;
  tallies: readonly Tally[];
  proposals: readonly Proposal[];
  /** The newest finalization, and the certificates after it. */
  certificates: readonly Certificate[];
  ownVotes: readonly Vote[];
  toForward: readonly Certificate[];

  // Signing.
  signer: Signer;
  /** Whether this validator has caught up with a quorum since it started, or since it lost its log. */
  isGreeted: boolean;
  /** The number of the newest slot in which the log had a vote at the start; null once the validator may have signed. */
  lastLoggedSlot: number | null;
  toSign: readonly Ballot[];
  unlogged: readonly Certificate[];
  /** Nothing is signed while the vault changes the signer, nor after a failed write until the next tick. */
  isSigningPaused: boolean;
  /** The entries that the log held at the start for epochs that this validator has yet to enter. */
  log: readonly LogEntry[];

  blocks: { readonly [digest: Digest]: HeldBlock };
  /** What this validator has recently requested from peers. */
  asked: readonly string[];
  /** The blocks that this validator would accept from peers. */
  wantedBlocks: readonly Digest[];
  mempool: Mempool;
  evidence: readonly Evidence[];

  archive: Archive;
  writes: readonly Write[];
  nextWrite: number;
  /** Events that are already on the disk, but were too many for one step to observe. */
  announcements: readonly LedgerEvent[];
  sync: Sync;

  /** The number of status periods since the start. */
  tick: number;
  /** The tick of each validator's latest vote, late ones included. */
  heard: ByNode<number>;
  /**
   * Budgets used in this period: the cost of each peer's requests, and by id the transactions that were passed on
   * again.
   */
  spent: { readonly [account: string]: number };
  /** The tick until which each peer is ignored. */
  muted: ByNode<number>;
  /** The subscribed peers, each with the epoch and the last tick of its subscription. */
  followers: ByNode<{ readonly epoch: number; readonly untilTick: number }>;
};
