/** The state of a peer of a swarm, and one step of it. */
import { compute, type IssuedCommand } from '../../../authoring/actors/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { Dice } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { OptimizerState, OwnShard } from '../../../protocols/learning/learner/commands.ts';
import type { LocalState } from '../../../protocols/learning/learner/local-learner.ts';
import type { Reports } from '../../../protocols/learning/learner/pooling.ts';
import type { AllReduceState } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import type { Group } from '../../../protocols/swarm/matchmaking/messages.ts';
import type { Matchmaking, MatchmakingSetup } from '../../../protocols/swarm/matchmaking/state.ts';
import type { Standing } from '../../../protocols/swarm/messages.ts';
import type { SwarmOptions } from '../../../protocols/swarm/options.ts';
import type { Rank } from '../../../protocols/swarm/rules.ts';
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

/** The latest standing of a living peer. */
export type Heard = Standing & { readonly peer: NodeId; readonly heardAt: Micros };

/** The task whose result the phase waits for. */
export type Awaited = { readonly key: string; readonly since: Micros } & (
  | { readonly purpose: 'weights' | 'first state' | 'shard' }
  | { readonly purpose: 'train'; readonly samples: number }
  | { readonly purpose: 'step'; readonly isWhole: boolean }
  /** `from` is a peer, `shares` or `disk`. */
  | { readonly purpose: 'open'; readonly from: NodeId }
);

export type Evaluation = { readonly round: number; readonly weights: BlobRef };

/** What a peer with a local learner knows of all sites, itself included. */
export type SiteState = {
  /** By site, why it trains no more. */
  readonly leftOut: Readonly<Record<NodeId, string>>;
  /** The highest count that a heartbeat has named. */
  readonly stepsCharged: number;
  readonly isByPerson?: true;
  /** Consecutive failed trainings. Under `result: full` uncharged ones count too; the name is a stored key. */
  readonly chargedFailures: number;
  readonly reports: Reports;
  /** The models whose figures are awaited from `members`, the oldest first. */
  readonly pools: readonly (Evaluation & { readonly members: readonly NodeId[] })[];
  /** Since when too few sites for a group are present and able to train. */
  readonly tooFewSince: Micros | null;
  /** Why the training ends before its last round. */
  readonly stopped: string | null;
  /** Under `result: full`: the digest of the first weights, and the others whose latest training has failed. */
  readonly firstDigest?: string;
  readonly failing?: readonly NodeId[];
};

export interface Peer {
  readonly self: NodeId;
  readonly options: SwarmOptions;
  readonly setup: MatchmakingSetup;
  phase: (typeof phases)[number];
  /** When the phase stops waiting; null if it has no limit. */
  deadline: Micros | null;
  /** What the one timer for all deadlines is set to. */
  alarmAt: Micros | null;
  awaited: Awaited | null;
  tasksBegun: number;
  /** Failed tasks since its last round. */
  failures: number;

  /** Both are absent without sites, consents and noise. */
  local?: LocalState;
  site?: SiteState;

  /** Both are null while the peer prepares. */
  shard: OwnShard | null;
  held: Held | null;
  hasRecovered: boolean;
  /** Under `byzantine`, the state from which the peer stepped to `held`. */
  base: Held | null;
  /** Since when too few peers hold its state, and how often it has gone back since a group began a new round. */
  strandedSince: Micros | null;
  retreats: number;
  /** The state of the last round, once the disk has answered. */
  saved: BlobRef | null;
  /** The disk refused that state, and the next heartbeat tries again. */
  mustSave?: boolean;
  optimizerState: OptimizerState | null;
  /** What compression has held back. */
  residual: BlobRef | null;
  /** What training from `held` gave. `samples` are those of its steps. A site's update counts by its `rows`. */
  update: { readonly vector: BlobRef; readonly samples: number; readonly rows?: number } | null;
  /** Of the next training. */
  steps: number;
  speed: number;
  /** Of the latest all-reduce (grace.ts). Its clock is `extendedUs` behind the peer's, and may lose `leftUs` more. */
  grace?: {
    readonly beganAt: Micros;
    readonly endedAt: Micros | null;
    readonly extendedUs: Micros;
    readonly leftUs: Micros;
  };

  heard: readonly Heard[];
  /** Peers that may be starting too. The first group waits for them. */
  unheard: readonly NodeId[];
  /** Until when the first training waits for late sites; 0 once that wait is over. */
  joinBy?: Micros;
  /** The digest with which each peer has finished. */
  finishers: Readonly<Record<NodeId, string>>;
  /** How often `linger` has passed. */
  lingers: number;

  /** The peer that was asked for its state, and those whose late answer is still welcome. */
  donor: NodeId | null;
  asked: readonly NodeId[];
  /** A state that has come, and lacks vouchers. */
  offered: { readonly state: BlobRef; readonly from: NodeId } | null;
  /** Requests for a state since the last group. */
  catchUps: number;
  /** After a request in vain, claims of better states are ignored until then. */
  trustsFrom: Micros;
  /** By peer, the round of the state that it waits for, and the last state that it was given. */
  wanted: Readonly<Record<NodeId, number>>;
  served: Readonly<Record<NodeId, { readonly digest: string; readonly at: Micros }>>;

  matchmaking: Matchmaking;
  /** Those of the latest search. */
  candidates: readonly NodeId[];
  group: Group | null;
  allReduce: AllReduceState;
  checkpoints: Checkpoints;

  /** Under way, by key. */
  evaluations: Readonly<Record<string, Evaluation>>;
  /** The run's model may be this one, so it stays in the store. */
  evaluated: BlobRef | null;
}

/** A step under way. `peer` is a shallow copy, whose fields the step replaces. */
export interface Turn {
  readonly peer: Peer;
  readonly commands: IssuedCommand[];
  readonly now: Micros;
  /** The wall clock. */
  readonly at: Micros;
  readonly dice: Dice;
}

export const rankOf = ({ samples, state }: Held): Rank => ({ samples, digest: state.blob });

/** Whether no round follows the state that the peer holds. */
export const isLast = ({ held, options, site }: Peer): boolean =>
  held !== null && (held.round >= options.rounds || typeof site?.stopped === 'string');

/** Whether the peer only waits for others, with no task, transfer or all-reduce under way. */
export const isIdle = ({ phase }: Peer): boolean =>
  phase === 'grouping' || phase === 'following' || phase === 'lingering';

export function enter({ peer, now }: Turn, phase: Peer['phase'], limitUs: Micros | null = null): void {
  Object.assign(peer, {
    phase,
    deadline: limitUs === null ? null : now + limitUs,
    awaited: null,
    donor: null,
    offered: null,
  });
}

export function nextKey({ peer }: Turn): string {
  peer.tasksBegun += 1;
  return `swarm ${peer.tasksBegun}`;
}

type Purpose<Each = Awaited> = Each extends Awaited ? Omit<Each, 'key' | 'since'> : never;

/** Lets the phase wait for a task, and gives the key that the task must have. */
export function awaitKey(turn: Turn, purpose: Purpose): string {
  const key = nextKey(turn);
  turn.peer.awaited = { ...purpose, key, since: turn.now };
  return key;
}

export function awaitTask(turn: Turn, purpose: Purpose, commandOf: (key: string) => ComputeCommand): void {
  turn.commands.push(commandOf(awaitKey(turn, purpose)));
}

/** A task of protocols/swarm/state. */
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
