/**
 * What a peer knows of shared checkpoints, and the step that handles one input.
 *
 * Messages and records name a checkpoint by the `step` of the shared optimiser. Handlers call that number `round`,
 * since `step` is their `CheckpointStep`.
 */
import type { Value } from '../../../kernel/codec.ts';
import type {
  ComputeCommand,
  RecordCommand,
  RejectCommand,
  SaveCommand,
  SendCommand,
} from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { CopyingStep } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { CheckpointMessage, Offer } from './messages.ts';
import type { CheckpointOptions } from './options.ts';
import type { CutInput, GivenShare } from './tasks.ts';

/** A peer's own share of a checkpoint. */
export type CheckpointShare = Offer & { readonly manifest: BlobRef; readonly share: BlobRef };

/** A share that this peer holds, and what it knows of the checkpoint's other holders. */
export type Held = CheckpointShare & {
  readonly isSaved: boolean;
  /** The other holders. The list is empty after a restart, so that only a newer checkpoint can become complete. */
  readonly others: readonly NodeId[];
  /** The other holders that have announced their share. */
  readonly confirmed: readonly NodeId[];
  readonly ticksLeft: number;
};

/** The checkpoint whose shares a peer is fetching. */
export type Target = {
  readonly offer: Offer;
  /** The holders that have offered this checkpoint, and have not been asked for their share. */
  readonly spare: readonly NodeId[];
  readonly awaited: readonly NodeId[];
  /** The holders whose time has run out. Their shares still count if they arrive. */
  readonly late: readonly NodeId[];
  readonly isJoining: boolean;
};

/** A fetch under way. */
export type Search = {
  readonly stepMin: number;
  readonly attempt: number;
  readonly ticksLeft: number;
  readonly offers: Readonly<Record<NodeId, readonly Offer[]>>;
  readonly target: Target | null;
  /** The shares of one checkpoint that have arrived. They are kept across attempts. */
  readonly got: { readonly manifest: BlobRef; readonly shares: readonly GivenShare[] } | null;
  /** Peers that gave a false share or manifest, and checkpoints that gave no state. */
  readonly shunned: readonly string[];
  /** Peers that offered a share and did not send it in time. They may only be slow, so they are still asked. */
  readonly doubted: readonly NodeId[];
};

export type Checkpoints = {
  readonly self: NodeId;
  /** All other peers that may exist. */
  readonly peers: readonly NodeId[];
  readonly options: CheckpointOptions;
  /** This peer's shares, in the order in which they were cut from their checkpoints. */
  readonly held: readonly Held[];
  /**
   * Shares that were offered recently. They stay in memory, so that a fast swarm does not drop them while a peer is
   * fetching.
   */
  readonly lent: readonly (CheckpointShare & { readonly ticksLeft: number })[];
  /** For each peer, the last checkpoint ids that it announced before this peer had cut those checkpoints. */
  readonly early: Readonly<Record<NodeId, readonly string[]>>;
  /** The checkpoint that is being cut into shares, followed by at most one checkpoint that waits. */
  readonly cuts: readonly CutInput[];
  /** This peer's last step, with the holders of that step's checkpoint. */
  readonly last: Omit<CutInput, 'state'> | null;
  /** How many shares each peer was given since the last tick. */
  readonly served: Readonly<Record<NodeId, number>>;
  /** Whether this peer found an unreadable record of a checkpoint when it started. */
  readonly wasDamaged: boolean;
  /** Numbers the requests for offers. */
  readonly request: number;
  readonly search: Search | null;
};

/**
 * How a fetch ends. `none`: no complete checkpoint is known that is new enough. `lost`: such a checkpoint is known, but
 * too few of its shares are left.
 */
export type Fetched =
  | { readonly type: 'taken'; readonly step: number; readonly state: Value }
  | { readonly type: 'none' }
  | { readonly type: 'lost'; readonly step: number; readonly words: string };

/** The next state and the commands after one input. `fetched` is set if a fetch has ended. */
export type CheckpointResult = Pick<CheckpointStep, 'state' | 'commands' | 'fetched'>;

/** One step of shared checkpoints. Read `state` again after a `set`. */
export class CheckpointStep extends CopyingStep<Checkpoints, CheckpointMessage> {
  declare readonly commands: (SendCommand | ComputeCommand | SaveCommand | RecordCommand | RejectCommand)[];
  fetched: Fetched | null = null;

  sendToAll(receivers: readonly NodeId[], message: CheckpointMessage): void {
    for (const to of receivers) this.send(to, message);
  }
}

export const without = (nodes: readonly NodeId[], ...excludedNodes: readonly NodeId[]): NodeId[] =>
  nodes.filter((node) => !excludedNodes.includes(node));

/** The ticks for which a peer waits for shares in its first attempt. */
export const shareTicksOf = ({ shareTimeout, retryAfter }: CheckpointOptions): number =>
  Math.ceil(shareTimeout / retryAfter);
