/**
 * The state of a peer's part `work`, which does federated training among peers: as a worker that trains for other
 * peers, and as a coordinator that runs the rounds. Peers appear in the state by their public keys, so that a new peer
 * with a reused name inherits nothing.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import { toSecondsText, type Micros } from '../../../kernel/time.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import type { OpenedBundle, BundleSource } from '../../../protocols/peers/bundles/acts.ts';
import type { BundleCode } from '../../../protocols/peers/bundles/code.ts';
import { lineOf, logLinesMax, type ReplyBody, type RequestBody } from '../../../protocols/peers/requests/messages.ts';
import type { Rating } from '../../../protocols/peers/requests/rules.ts';
import { peerWorkSection } from '../../../protocols/peers/training/options.ts';
import type { PreparedWorkload } from '../../../protocols/peers/training/own-files.ts';
import type { Tally } from '../../../protocols/peers/training/result.ts';
import {
  orderedModelOf,
  whyNotAllowed,
  type Allowed,
  type Order,
  type Settings,
} from '../../../protocols/peers/training/rules.ts';
import type { HeldModel, SplitData, Update } from '../../../protocols/peers/training/tasks.ts';
import type { PacketSource } from '../../../protocols/peers/ueps/acts.ts';
import type { PartNode } from '../part.ts';

export type WorkTable<Entry> = { readonly [key: string]: Entry };

/** What to do with a result, as a plain value (continuations.ts). */
export type Continuation = { readonly name: string; readonly data: Value };

/**
 * A request as it waits to be sent. Bundles and packets get their bytes only once there is a session, because they need
 * its key.
 */
export type Question =
  | Exclude<RequestBody, { kind: 'Deploy' | 'Packet' }>
  | { readonly kind: 'Deploy'; readonly source: BundleSource }
  | { readonly kind: 'Packet'; readonly source: PacketSource };

export type PendingRequest = {
  readonly key: string;
  readonly question: Question;
  /** Null while the request waits for a session. */
  readonly sentAt: Micros | null;
  readonly deadline: Micros;
  readonly next: Continuation;
};

export type Dataset = SplitData & { readonly id: string; readonly name: string; readonly seed: number };

export type Training = HeldModel & {
  readonly id: string;
  readonly dataset: string;
  readonly phase: 'running' | 'stopped' | 'finished';
  readonly rounds: number;
  readonly timeoutSeconds: number;
  /** The keys of the workers whose gradients were applied since the training last ran. */
  readonly amendedBy?: readonly string[];
  /** A stored training may lack it, and then has no result. */
  readonly tally?: Tally;
};

export type CurvePoint = {
  readonly round: number;
  readonly accuracy: number;
  readonly loss: number;
  readonly updates: number;
};

/** The id of the owner's operation, or a worker's key with the id of its request. */
export type Submitter = string | { readonly key: string; readonly id: string };

/**
 * The last model that a worker trained. For a model from a bundle, `code` identifies the installed code that built it.
 */
type ReceivedModel = Pick<HeldModel, 'round' | 'weights'> & {
  readonly settings: Order;
  readonly coordinator: string;
  readonly code?: string;
};

/** A bundle that the owner has installed. `source` is its key in `bundles`, or null for the owner's own archive. */
export type Installation = BundleCode & { readonly source: string | null };

/** How far the first peer of a scenario has sent its bundle. */
export type Deployment = {
  readonly isSending: boolean;
  /** The keys of the workers that have the bundle. */
  readonly delivered: readonly string[];
  /** When the training may begin; null until every worker has been tried once. */
  readonly readyAt: Micros | null;
};

/** A scenario's workload, with the names of the scenario's peers. */
export type NamedWorkload = PreparedWorkload & { readonly peers: readonly string[] };

export type WorkState = {
  /**
   * Whether the disk holds records in the format of a later version of Orrery. The part then stays idle, so as not to
   * overwrite them.
   */
  readonly hasLaterRecords: boolean;
  /** The counter in the last id that `newId` made. */
  readonly serial: number;
  readonly requests: WorkTable<PendingRequest>;
  /** Tasks and saves under way. */
  readonly awaited: WorkTable<Continuation>;
  readonly timers: WorkTable<{ readonly at: Micros; readonly next: Continuation }>;
  /** The calls of `gather` (continuations.ts) that still wait for replies. A missing reply is null. */
  readonly gatherings: WorkTable<{ readonly replies: readonly (ReplyBody | null)[]; readonly next: Continuation }>;
  readonly ratings: WorkTable<Rating>;
  readonly log: readonly string[];

  // As a worker.
  /** The keys of the peers that the owner has authorized. */
  readonly authorized: readonly string[];
  /** By `KEY/NAME`. */
  readonly bundles: WorkTable<OpenedBundle>;
  readonly isStopped: boolean;
  readonly pausedUntil: Micros;
  /** Until when a coordinator is dialled if there is no session with it. */
  readonly callBackUntil: WorkTable<Micros>;
  readonly trainingFor: readonly string[];
  readonly done: { readonly rounds: number; readonly samples: number; readonly loss: number | null };
  /** The last model that this node trained, with the key of its coordinator. */
  readonly received: ReceivedModel | null;

  // As a coordinator.
  /** Whether a distribution or a first model is under way. */
  readonly isPreparing: boolean;
  readonly dataset: Dataset | null;
  readonly training: Training | null;
  readonly curve: readonly CurvePoint[];
  /** The id of the attempt at a round that is under way. */
  readonly attempt: string | null;
  /** Workers that rounds do not wait for, with the reason. */
  readonly absent: WorkTable<string>;
  /**
   * Why each peer's last attempt failed. An entry stays until an attempt succeeds, even if the worker has answered a
   * probe and is no longer absent. The entry under this node's own key says why its last merge failed.
   */
  readonly failures?: WorkTable<string>;
  /** Submitted gradients for the next round. */
  readonly submitted: readonly (Update & { readonly submitter: Submitter })[];
  /** Why the training has stopped or cannot begin, for the owner; null if nothing is wrong. */
  readonly problem: string | null;

  /** The least time that a request waits, where the scenario or its carrier sets one. */
  readonly requestSeconds?: number;
  /** Set where time-outs grow with the bytes that a request sends (`peerWork.waitsBySize`). */
  readonly waitsBySize?: true;
  /** Set if the owner has installed models, or limited the built-in ones. */
  readonly allowed?: Allowed;
  /** By the name of the model. Set once the owner has installed a bundle. */
  readonly installed?: WorkTable<Installation>;
  readonly workload: NamedWorkload | null;
  /**
   * Whether the workload has installed its bundle, or is doing so. It installs only once, so that a bundle which the
   * owner withdraws is not installed again.
   */
  readonly hasWorkloadInstalled?: boolean;
  readonly deployment?: Deployment;
};

export type WorkNode = PartNode<WorkState>;

export function initialState({ config }: StartInput): WorkState {
  const workload = config[peerWorkSection.key] as PreparedWorkload | undefined;
  const peers = ((config['known'] as ValueMap | undefined)?.['peer'] ?? []) as readonly string[];
  const { models, trainer, builtInModels } = workload ?? {};
  const allowed = defined({ models, trainer, builtInModels });
  return {
    hasLaterRecords: false,
    serial: 0,
    requests: {},
    awaited: {},
    timers: {},
    gatherings: {},
    ratings: {},
    log: [],
    authorized: [],
    bundles: {},
    isStopped: false,
    pausedUntil: 0,
    trainingFor: [],
    done: { rounds: 0, samples: 0, loss: null },
    received: null,
    callBackUntil: {},
    isPreparing: false,
    dataset: null,
    training: null,
    curve: [],
    attempt: null,
    absent: {},
    submitted: [],
    problem: null,
    ...(workload?.requestSeconds !== undefined && { requestSeconds: workload.requestSeconds }),
    ...(workload?.waitsBySize === true && { waitsBySize: true }),
    ...(Object.keys(allowed).length > 0 && { allowed }),
    workload: workload !== undefined && workload.rounds > 0 && peers.length > 1 ? { ...workload, peers } : null,
  };
}

/** Why this node refuses the model of these settings, ignoring installed bundles; undefined if it accepts the model. */
export const whyModelIsRefused = ({ state }: WorkNode, settings: Settings): string | undefined =>
  whyNotAllowed(state.allowed ?? {}, orderedModelOf(settings), settings.built);

export function change(node: WorkNode, changes: Partial<WorkState>): void {
  node.state = { ...node.state, ...changes };
}

type TableName = 'requests' | 'awaited' | 'timers' | 'gatherings' | 'ratings' | 'bundles' | 'absent' | 'callBackUntil';

export function put<Name extends TableName>(
  node: WorkNode,
  table: Name,
  key: string,
  entry: WorkState[Name][string],
): void {
  change(node, { [table]: { ...node.state[table], [key]: entry } });
}

/** Removes an entry and returns it. */
export function take<Name extends TableName>(
  node: WorkNode,
  table: Name,
  key: string,
): WorkState[Name][string] | undefined {
  const { [key]: entry, ...otherEntries } = node.state[table] as WorkTable<unknown>;
  if (entry !== undefined) change(node, { [table]: otherEntries });
  return entry as WorkState[Name][string] | undefined;
}

/** Notes why the attempt of a peer has failed. Null stands for a success. */
export function noteAttempt(node: WorkNode, key: string, failure: string | null): void {
  const { [key]: previousFailure = null, ...otherFailures } = node.state.failures ?? {};
  if (failure !== previousFailure) {
    change(node, { failures: failure === null ? otherFailures : { ...otherFailures, [key]: failure } });
  }
}

/** The entries whose keys begin with `prefix`, sorted by key. The prefix is removed from the keys. */
export function entriesOf<Entry>(table: WorkTable<Entry>, prefix = ''): [key: string, entry: Entry][] {
  return Object.keys(table)
    .filter((key) => key.startsWith(prefix))
    .sort()
    .map((key) => [key.slice(prefix.length), table[key]!]);
}

/** Unique across restarts, so that a late reply cannot match a new request. */
export function newId(node: WorkNode): string {
  change(node, { serial: node.state.serial + 1 });
  return `${node.incarnation}.${node.state.serial}`;
}

export const nameOf = (node: WorkNode, key: string): string =>
  key === node.key ? node.self : (node.contactByKey(key)?.name ?? key);

export function addToLog(node: WorkNode, text: string): void {
  change(node, { log: [...node.state.log, lineOf(`${toSecondsText(node.now)} ${text}`)].slice(-logLinesMax) });
}
