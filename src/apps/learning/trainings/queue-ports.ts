/**
 * What `OrderExecutor` needs from the world of one node. queue-service.ts and simulated-ports.ts provide it.
 *
 * A live port may return a promise. A simulated one never does, because the simulator's event loop cannot wait.
 */
import type { NodeSpecification } from '../../../host/node.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import type {
  Inspection,
  OrderInput,
  OrderResult,
  LoadRefusal,
} from '../../../protocols/learning/queue/supervision.ts';
import type { TrainingFile } from '../../../protocols/learning/training-operations.ts';

/** A result, or the promise of one. */
export type Awaitable<Result> = Result | Promise<Result>;

/** The two kinds of a training's files: its scenario and summary, and what it leaves. */
export type FileKind = 'inputs' | 'results';

/** The files of trainings at a node. */
export interface FilePort {
  hasInput(file: TrainingFile): Awaitable<boolean>;
  /** Asks one peer for a file, and gives whether the node has all of it now. */
  fetch(kind: FileKind, file: TrainingFile, peer: NodeId, training: TrainingEntry): Awaitable<boolean>;
  dropInputsBut(kept: readonly TrainingFile[]): void;
  /** The listed results that the node has yet to fetch, in the order in which to fetch them. */
  listMissingResults(training: TrainingEntry): Awaitable<readonly TrainingFile[]>;
  /** Frees the room of the node's own results, unless the list lacks one of them. Simulated files take no room. */
  dropResults?(training: TrainingEntry): Awaitable<void>;
  /** Gives the owner the results that the node has. */
  releaseResults(training: TrainingEntry): void;
}

/** A training as one node has loaded it. */
export interface LoadedTraining {
  /** The nodes with which the training begins. */
  readonly nodes: readonly NodeId[];
  readonly specification: NodeSpecification;
  /** Set if the owner must approve the training: what the site has found in its data. */
  readonly notesForApproval?: readonly string[] | undefined;
  /** Why the site's data or policy rules the training out. */
  readonly siteRefusal?: string | undefined;
}

/** A training that is not loaded, because the owner must first read its code. */
export type AwaitedCode = { readonly notesForApproval: readonly string[] };

/** The scenarios of trainings. The first three methods are for the registrar. */
export interface ScenarioPort {
  storeDeployed(): OrderResult<'queue/store-deployed'>;
  store(input: OrderInput<'queue/store'>): Awaitable<OrderResult<'queue/store'>>;
  /** Makes and stores the summary; null if no node takes one. */
  summarize(training: TrainingEntry): Awaitable<TrainingFile | null>;
  /** Code that the training brings is loaded only if the owner has approved the training. */
  load(training: TrainingEntry, isApproved: boolean): Awaitable<LoadedTraining | AwaitedCode | LoadRefusal>;
  /** Tells the owner why the node declines a training, and gives what the registrar is told. */
  decline(training: TrainingEntry, reason: string): Awaitable<LoadRefusal>;
}

/** The owner of a site. */
export interface OwnerPort {
  /** Whether the owner has approved this very training; undefined without an answer. */
  readAnswer(training: TrainingEntry): boolean | undefined;
  /** Asks the owner. Until the request is withdrawn, the world calls `checkAnswer` when there may be an answer. */
  postRequest(training: TrainingEntry, notes: readonly string[]): Awaitable<void>;
  withdrawRequest(): void;
}

/** A node's actor and its records. The world passes its observations to `observe`, and its end to `endPlay`. */
export interface ActorPort {
  /** Interrupts loading, stops the actor, and runs a task while the records are closed. */
  whileStopped(task: () => Awaitable<number>): Awaitable<number>;
  /** The number of the training that the records belong to. */
  trainingOfRecords(): number;
  emptyRecords(input: OrderInput<'queue/enter'>): Awaitable<void>;
  /** Starts the actor in the training that was loaded last. */
  start(input: OrderInput<'queue/play'>): void;
  /** The role and the configuration of the started actor. */
  specification(): NodeSpecification;
  tellDecliners(decliners: readonly NodeId[]): void;
  stopAfterRound(): void;
  inspect(): Inspection;
  /** Keeps the last model as a result. A live node writes that file by itself. */
  keepModel?(sha256: string): void;
  /** The results of the actor that has just finished a training, beginning with the model. */
  collectResults(number: number): Awaitable<readonly TrainingFile[]>;
}

/** The inputs of a node's steward. */
export interface StewardPort {
  answerOrder(order: Pick<ComputeCommand, 'task' | 'key'>, result: Value): void;
  /** Calls an operation, and ignores its outcome. */
  operate(name: string, input: Readonly<Record<string, Value>>): void;
}

/** All ports of one node. */
export interface QueuePorts {
  readonly node: NodeId;
  /** Whether the network trains in federated rounds, whose client tells how a training has ended. */
  readonly hasClient: boolean;
  readonly files: FilePort;
  readonly scenarios: ScenarioPort;
  readonly owner: OwnerPort;
  readonly actor: ActorPort;
  readonly steward: StewardPort;
}
