/**
 * What the queue of trainings adds to the contract between a steward and its supervisor.
 *
 * authoring/protocols/roster/supervision.ts defines stewards, supervisors, orders and the registrar. A node *plays* a
 * training while its actor runs in that training.
 */
import * as Schema from 'effect/Schema';
import type { DeclinedProposal } from '../../../authoring/protocols/roster/acts.ts';
import type {
  RosterOrderInput,
  RosterOrderResult,
  RosterOrders,
} from '../../../authoring/protocols/roster/supervision.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { TrainingFile, trainingFields, type trainingQueueOperations } from '../training-operations.ts';
import type { TrainingEntry } from './list.ts';
import type { CommitteeView } from './rules.ts';

/** The keys of the records that hold the signed list, and the `Decline`s that the steward knows. */
export const listRecord = 'trainings';
export const declinesRecord = 'declines';

/** The key of the record that is true from the restore of a registrar until it has heard from all members. */
export const restoredRecord = 'restored';

export type Decline = { readonly number: number; readonly node: NodeId; readonly reason: string };

/** The supervisor calls this operation with `{ number, reason }` when its node's actor observes `site-left`. */
export const leftOperation = 'training.left';

/** A scenario whose files the registrar has stored. */
export type SubmittedTraining = Pick<TrainingEntry, 'name' | 'scenario' | 'summary'>;

/** Why a node cannot load a training, in words for the registrar. */
export type LoadRefusal = { readonly refusal: string };

type TrainingInput = { readonly training: TrainingEntry };

/** A bound on the result files of a training, which no training reaches. */
const resultFilesMax = 8;

/**
 * The result of a training at one node, once its actor has finished or stopped. Only the registrar and peers list their
 * `files`, beginning with the model.
 */
export const PlayResult = Schema.Struct({
  how: Schema.Literals(['finished', 'stopped']),
  round: trainingFields.round,
  reason: trainingFields.reason,
  files: Schema.Array(TrainingFile).check(Schema.isMaxLength(resultFilesMax)),
});
export type PlayResult = typeof PlayResult.Type;

/**
 * The key of the record of a peer's latest result, with the id of its training. Backups contain neither this record nor
 * the result's files.
 */
export const resultRecord = 'result';
export type OwnResult = { readonly id: string; readonly result: PlayResult };

/** How a node's actor has left a training. `interrupted` means that `queue/enter` has stopped the actor. */
export type PlayEnd = { readonly how: 'interrupted' | 'crashed' } | PlayResult;

/** What the supervisor sees of the actor that runs in a training. */
export type Inspection = {
  readonly round: number | null;
  /** For whom the actor is waiting, once the wait has lasted some seconds. */
  readonly waiting: string | null;
  readonly committee: CommitteeView | null;
};

/** Every order is answered, even if `queue/enter` has interrupted it. */
export interface QueueOrders extends RosterOrders {
  /**
   * At the registrar: stores the deployed scenario for training 1. That training always gets the same id, so a
   * registrar that has lost its list makes a new list which its peers' lists continue.
   */
  'queue/store-deployed'(input: null): SubmittedTraining & { readonly id: string };
  /**
   * At the registrar: checks and stores a scenario for these `nodes`. `takenNames` are the names of the owner's
   * folders.
   */
  'queue/store'(
    input: (typeof trainingQueueOperations)['training.submit']['input']['Type'] & { readonly nodes: readonly NodeId[] },
  ):
    | { readonly submission: SubmittedTraining; readonly takenNames: readonly string[] }
    | { readonly declined: DeclinedProposal };
  /** At the registrar: checks that the inputs are still there, and makes the summary if there is none. */
  'queue/summarize'(input: TrainingInput): Pick<TrainingEntry, 'summary'> | LoadRefusal;
  /**
   * Moves the node to training `number`: interrupts all loading and playing, and deletes the records of an earlier
   * training, but not the vault. Returns the number of the training that the records belong to, which is above
   * `number` if the steward's list is out of date.
   */
  'queue/enter'(input: { readonly number: number; readonly hasNeverRun: boolean }): number;
  /** Downloads the missing inputs from the first of the `peers` that has them. Returns whether all inputs are there. */
  'queue/download'(input: TrainingInput & { readonly peers: readonly NodeId[] }): boolean;
  /**
   * Loads the scenario with the node's data, and returns the nodes with which the training begins. `needsApproval`
   * means that the owner has been asked, and that the steward must load the training again before playing it.
   */
  'queue/load'(
    input: TrainingInput,
  ):
    | { readonly nodes: readonly NodeId[]; readonly absentMax?: number }
    | { readonly needsApproval: true }
    | LoadRefusal;
  /** Waits until the owner has approved or declined the training. */
  'queue/await-owner'(input: TrainingInput): null;
  /** Runs the node's actor until the loaded training ends. The actor's frames are valid in no other training. */
  'queue/play'(input: TrainingInput & { readonly hasNeverRun: boolean }): PlayEnd;
  /**
   * Sends the playing actor `rosterChanged` with the nodes that now decline the training, and again after each restart.
   */
  'queue/tell-decliners'(input: Pick<TrainingEntry, 'decliners'>): null;
  /** At the registrar: makes the playing actor stop the training after the current round. */
  'queue/stop'(input: null): null;
  /** Looks at the playing actor. */
  'queue/inspect'(input: null): Inspection;
  /**
   * Fetches the missing results of an ended training from the `peers`, unless `keepsOwn` is set. Returns whether the
   * owner now has the results.
   */
  'queue/deliver'(input: TrainingInput & { readonly peers: readonly NodeId[]; readonly keepsOwn?: true }): boolean;
  /** Deletes all input files except `kept`. */
  'queue/prune'(input: { readonly kept: readonly TrainingFile[] }): null;
}

type QueueTask = Exclude<keyof QueueOrders, keyof RosterOrders>;

/** The input of an order about trainings. */
export type OrderInput<Task extends QueueTask> = RosterOrderInput<QueueOrders[Task]>;
/** The result of an order about trainings. */
export type OrderResult<Task extends QueueTask> = RosterOrderResult<QueueOrders[Task]>;

/** An order about trainings, as the command `compute` brings it. */
export type QueueOrder = {
  [Task in QueueTask]: { readonly task: Task; readonly key: string; readonly input: OrderInput<Task> };
}[QueueTask];
