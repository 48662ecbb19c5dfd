/**
 * The context and the step of a swarm's peer, and the helpers by which its handlers enter phases and await tasks.
 *
 * In this folder a *state* is what the peers agree on after a round: the weights, and the moments of their shared
 * optimiser (protocols/swarm/state). The peer's own context is `step.state`.
 *
 * A peer is `resting` after a failed task, `following` while it cannot train or awaits late sites, and `lingering`
 * after the last round, while other peers may still need its state.
 */
import { compute, type RoleEvent } from '../../../authoring/actors/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Step } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { StoredOptimizerState, OwnShard } from '../../../protocols/learning/learner/commands.ts';
import type { LocalState } from '../../../protocols/learning/learner/local-learner.ts';
import type { SiteTable } from '../../../protocols/learning/learner/site-table.ts';
import type { AllReduceState } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import type { AllReduceMessage } from '../../../protocols/swarm/all-reduce/messages.ts';
import type { Group, MatchmakingMessage } from '../../../protocols/swarm/matchmaking/messages.ts';
import type { Matchmaking, MatchmakingSetup } from '../../../protocols/swarm/matchmaking/state.ts';
import type { PeerStatus, SwarmMessage } from '../../../protocols/swarm/messages.ts';
import type { SwarmOptions } from '../../../protocols/swarm/options.ts';
import type { Rank } from '../../../protocols/swarm/rules.ts';
import type { CheckpointMessage } from '../../../protocols/swarm/shared-checkpoints/messages.ts';
import type { Checkpoints } from '../../../protocols/swarm/shared-checkpoints/state.ts';
import type { Held } from '../../../protocols/swarm/state.ts';

export const phases = [
  'preparing',
  'recovering',
  'training',
  'grouping',
  'reducing',
  'stepping',
  'catchingUp',
  'resting',
  'following',
  'lingering',
  'closing',
  'done',
] as const;

/** The status from the latest heartbeat of a living peer. */
export type HeardStatus = PeerStatus & { readonly peer: NodeId; readonly heardAt: Micros };

/** The task whose result the phase waits for. */
export type Awaited = { readonly key: string; readonly since: Micros } & (
  | { readonly purpose: 'weights' | 'first state' | 'shard' }
  | { readonly purpose: 'train'; readonly samples: number }
  | { readonly purpose: 'step'; readonly isWhole: boolean }
  /** `from` is a peer, `shares` or `disk`. */
  | { readonly purpose: 'open'; readonly from: NodeId }
);

export type Evaluation = { readonly round: number; readonly weights: BlobRef };

/** What a peer keeps beside its table of sites. */
export type SiteState = {
  /** The models whose metrics are awaited from `members`, the oldest first. */
  readonly pools: readonly (Evaluation & { readonly members: readonly NodeId[] })[];
  /** Since when too few sites for a group are present and able to train. */
  readonly tooFewSince: Micros | null;
  /** At sites: the digest of the first weights. */
  readonly firstDigest?: string;
};

export interface Peer {
  readonly self: NodeId;
  readonly options: SwarmOptions;
  readonly setup: MatchmakingSetup;
  readonly phase: (typeof phases)[number];
  /** When the phase stops waiting; null if it has no limit. */
  readonly deadline: Micros | null;
  /** The time for which the alarm is set. One timer serves all deadlines. */
  readonly alarmAt: Micros | null;
  readonly awaited: Awaited | null;
  readonly tasksBegun: number;
  /** The number of tasks that have failed since the peer's last round. */
  readonly failures: number;

  /** These three exist only with sites, noise or consents. A peer judges silence by `heard`, not by the table. */
  readonly local?: LocalState;
  readonly siteTable?: SiteTable;
  readonly site?: SiteState;

  /** `shard` and `held`, the peer's present state, are null while the peer prepares. */
  readonly shard: OwnShard | null;
  readonly held: Held | null;
  readonly hasRecovered: boolean;
  /** Under `byzantine`, the state from which the peer stepped to `held`. */
  readonly base: Held | null;
  /** Since when too few peers hold this peer's state, and how often it has gone back in this round (retreats.ts). */
  readonly strandedSince: Micros | null;
  readonly retreats: number;
  /** The state of the last round, once the disk has answered. */
  readonly saved: BlobRef | null;
  /** Whether the disk has refused the state of the last round. The next heartbeat then tries again. */
  readonly mustSave?: boolean;
  readonly optimizerState: StoredOptimizerState | null;
  /** The error of compression, which is added to the next update (error feedback). */
  readonly residual: BlobRef | null;
  /** The result of training from `held`, with the `samples` of its steps. A site's update counts by its `rows`. */
  readonly update: { readonly vector: BlobRef; readonly samples: number; readonly rows?: number } | null;
  /** The number of local steps in the next training, and the measured speed in samples a second. */
  readonly steps: number;
  readonly speed: number;
  /**
   * The deadlines of the latest all-reduce are extended by `extendedUs`, and may be extended by `leftUs` more
   * (grace.ts).
   */
  readonly grace?: {
    readonly beganAt: Micros;
    readonly endedAt: Micros | null;
    readonly extendedUs: Micros;
    readonly leftUs: Micros;
  };

  readonly heard: readonly HeardStatus[];
  /** Peers that may be starting too. The first group waits for them. */
  readonly unheard: readonly NodeId[];
  /** Until when the first training waits for late sites; 0 once that wait is over. */
  readonly joinBy?: Micros;
  /** The digest with which each peer has finished. */
  readonly finishers: Readonly<Record<NodeId, string>>;
  /** How often `linger` has passed. */
  readonly lingers: number;

  /** `donor` is the peer that was asked for its state. `asked` lists the peers whose late answer is still accepted. */
  readonly donor: NodeId | null;
  readonly asked: readonly NodeId[];
  /** A state that has arrived. The peer opens it once enough other peers claim to hold the same state. */
  readonly offered: { readonly state: BlobRef; readonly from: NodeId } | null;
  /** The number of requests for a state since the last group. */
  readonly catchUps: number;
  /** After a request has brought no state, claims of better states are ignored until this time. */
  readonly trustsFrom: Micros;
  /** For each peer, the round of the state that it waits for. */
  readonly wanted: Readonly<Record<NodeId, number>>;
  /** For each peer, the last state that it was given. */
  readonly served: Readonly<Record<NodeId, { readonly digest: string; readonly at: Micros }>>;

  readonly matchmaking: Matchmaking;
  /** The peers that the latest search for a group expected. */
  readonly candidates: readonly NodeId[];
  readonly group: Group | null;
  readonly allReduce: AllReduceState;
  readonly checkpoints: Checkpoints;

  /** The evaluations under way, by the keys of their tasks. */
  readonly evaluations: Readonly<Record<string, Evaluation>>;
  /** The weights of the latest evaluation. They may be the run's result, and this field keeps them in the store. */
  readonly evaluated: BlobRef | null;
}

export type PeerMessage = SwarmMessage | MatchmakingMessage | AllReduceMessage | CheckpointMessage;
export type PeerEvent = RoleEvent<PeerMessage>;

/** `set` changes `step.state` in place, so a handler that has named it `peer` sees each later change. */
export type PeerStep = Step<Peer, PeerMessage>;

export const rankOf = ({ samples, state }: Held): Rank => ({ samples, digest: state.blob });

/** Whether no round follows the state that the peer holds. */
export const holdsLastState = ({ held, options, siteTable }: Peer): boolean =>
  held !== null && (held.round >= options.rounds || typeof siteTable?.stopped === 'string');

/** Whether the peer only waits for other peers, with no task, transfer or all-reduce under way. */
export const isIdle = ({ phase }: Peer): boolean =>
  phase === 'grouping' || phase === 'following' || phase === 'lingering';

/** Enters a phase, and stops waiting for what the earlier phase awaited. After `limitUs`, `onDeadline` acts. */
export function enterPhase(step: PeerStep, phase: Peer['phase'], limitUs: Micros | null = null): void {
  step.set({
    phase,
    deadline: limitUs === null ? null : step.mono + limitUs,
    awaited: null,
    donor: null,
    offered: null,
  });
}

/** Returns a key that no other task of this incarnation has. */
export function takeTaskKey(step: PeerStep): string {
  step.set({ tasksBegun: step.state.tasksBegun + 1 });
  return `swarm ${step.state.tasksBegun}`;
}

type Purpose<Each = Awaited> = Each extends Awaited ? Omit<Each, 'key' | 'since'> : never;

/** Lets the phase wait for a task, and gives the key that the task must have. */
export function awaitKey(step: PeerStep, purpose: Purpose): string {
  const key = takeTaskKey(step);
  step.set({ awaited: { ...purpose, key, since: step.mono } });
  return key;
}

/** Starts a task, and lets the phase wait for its result. */
export function awaitTask(step: PeerStep, purpose: Purpose, commandOf: (key: string) => ComputeCommand): void {
  step.issue(commandOf(awaitKey(step, purpose)));
}

/** Builds the command for a task of protocols/swarm/state, once `awaitTask` has chosen its key. */
export const stateCommand =
  ({ model, moments, countsSteps, countedSites }: SwarmOptions, verb: 'first' | 'open' | 'step', input: ValueMap) =>
  (key: string) =>
    compute(`learning/${verb}-swarm-state`, key, {
      model,
      moments,
      ...(countsSteps && { countsSteps }),
      ...(countedSites && { countedSites }),
      ...input,
    });
