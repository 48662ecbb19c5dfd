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

/** A block that is not final yet, or only just. `slot` is the number of the last slot that had a use for it. */
export type HeldBlock = { readonly block: Block; readonly slot: number; readonly executed: Executed | null };

/**
 * The first proposal of a view, with its leader's verified signature. `body` is about the signatures inside its block.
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
 * A record on its way to the disk. `announces` is observed, and `finalSlot` counts, once it and all before it are
 * there.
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

/** What another validator says of itself. */
export type Claim = {
  readonly height: number;
  /** The slot number that this validator has to reach before the claimant counts for its greeting. */
  readonly slot: number | null;
  /** Requests in a row that it left unanswered. */
  readonly failures: number;
  readonly isAsked: boolean;
  /** Once it has claimed a height that lies an unbonding period ahead: the tick until which it may prove that. */
  readonly provesUntil: number | null;
};

export type Sync = {
  readonly claims: ByNode<Claim>;
  /** The request under way, and the tick at which it has failed. */
  readonly request: { readonly peer: NodeId; readonly untilTick: number } | null;
  /**
   * The greatest height that was claimed at the last tick. Less than a few blocks behind, a validator first waits for
   * consensus.
   */
  readonly overdueHeight: number;
  /** Whether every validator has answered, or has had a period to do so. */
  readonly hasListened: boolean;
  /** The tick at which its tip last moved. */
  readonly movedTick: number;
  readonly isExpired: boolean;
  /** A checkpoint ahead of the tip, for which it needs a snapshot. */
  readonly checkpoint: Checkpoint | null;
};

export type ValidatorContext = {
  readonly profile: Profile;
  /** The newest final block that it has executed, and the proof of that; null at the genesis. */
  tip: Ledger;
  head: Head | null;
  isHalted: boolean;

  // Of the epoch `tip.set.epoch`.
  voter: Voter;
  /** Its index among the members; −1 where it only follows. */
  seat: number;
  quorum: number;
  /** The view for which its timers run. */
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
  /** Whether it has caught up with a quorum since its start, or since it lost its log. */
  isGreeted: boolean;
  toSign: readonly Ballot[];
  unlogged: readonly Certificate[];
  /** Nothing is signed while the vault changes the signer, nor after a failed write until the next tick. */
  isSigningPaused: boolean;
  /** What the log held at the start, of epochs that it has yet to enter. */
  log: readonly LogEntry[];

  blocks: { readonly [digest: Digest]: HeldBlock };
  /** What it has asked peers for a moment ago, and the blocks that it would take. */
  asked: readonly string[];
  wantedBlocks: readonly Digest[];
  mempool: Mempool;
  evidence: readonly Evidence[];

  archive: Archive;
  writes: readonly Write[];
  nextWrite: number;
  /** Of what is on the disk, that which one step could not observe. */
  announcements: readonly LedgerEvent[];
  sync: Sync;

  /** Status periods since the start. */
  tick: number;
  /** The tick of each validator's latest vote, late ones included. */
  heard: ByNode<number>;
  /** In this period: by peer, the cost of its requests; by id, the transactions that were passed on again. */
  spent: { readonly [account: string]: number };
  /** By peer, the tick until which it is ignored; the epoch and last tick of its subscription. */
  muted: ByNode<number>;
  followers: ByNode<{ readonly epoch: number; readonly untilTick: number }>;
};
