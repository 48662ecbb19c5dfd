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

/** The records of the signed list, and of the `Decline`s that the steward knows. */
export const listRecord = 'trainings';
export const declinesRecord = 'declines';

export type Decline = { readonly number: number; readonly node: NodeId; readonly reason: string };

/** The supervisor calls this operation with `{ number, reason }` when its node's actor observes `site-left`. */
export const leftOperation = 'training.left';

/** A scenario whose files the registrar has stored. */
export type SubmittedTraining = Pick<TrainingEntry, 'name' | 'scenario' | 'summary'>;

/** Why a node cannot load a training, in words for the registrar. */
export type LoadRefusal = { readonly refusal: string };

type OfTraining = { readonly training: TrainingEntry };

/** No training leaves as many files as this. */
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

/** The record of a peer's latest result, with the id of its training. A backup has neither this nor the files. */
export const resultRecord = 'result';
export type OwnResult = { readonly id: string; readonly result: PlayResult };

/** How a node's actor has left a training. `interrupted` means that `queue/enter` has stopped the actor. */
export type PlayEnd = { readonly how: 'interrupted' | 'crashed' } | PlayResult;

/** What the supervisor sees of the actor that runs in a training. */
export type Inspection = {
  readonly round: number | null;
  /** For whom the actor has waited for some seconds. */
  readonly waiting: string | null;
  readonly committee: CommitteeView | null;
};

/** Every order is answered, also one that `queue/enter` has interrupted. */
export interface QueueOrders extends RosterOrders {
  /**
   * At the registrar: stores the deployed scenario for training 1. It always gets the same id, so a registrar that has
   * lost its list makes one that its peers' lists continue.
   */
  'queue/store-deployed'(input: null): SubmittedTraining & { readonly id: string };
  /** At the registrar: checks and stores a scenario, for these `nodes`. The owner's folders have the `takenNames`. */
  'queue/store'(
    input: (typeof trainingQueueOperations)['training.submit']['input']['Type'] & { readonly nodes: readonly NodeId[] },
  ):
    | { readonly submission: SubmittedTraining; readonly takenNames: readonly string[] }
    | { readonly declined: DeclinedProposal };
  /** At the registrar: checks that the inputs are still there, and makes the summary if there is none. */
  'queue/summarize'(input: OfTraining): Pick<TrainingEntry, 'summary'> | LoadRefusal;
  /**
   * Moves the node to training `number`: interrupts all loading and playing, and deletes the records of an earlier
   * training, but not the vault. Gives the number of the training that the records belong to, which is higher than
   * `number` if the steward's list is out of date.
   */
  'queue/enter'(input: { readonly number: number; readonly hasNeverRun: boolean }): number;
  /** Gets the missing inputs from the first of the `peers` that has them. Gives whether all are there. */
  'queue/download'(input: OfTraining & { readonly peers: readonly NodeId[] }): boolean;
  /**
   * Loads the scenario with the node's data, and gives the nodes with which it begins. If it `needsApproval`, the owner
   * has been asked, and the steward must not play before it has loaded the training again.
   */
  'queue/load'(
    input: OfTraining,
  ):
    | { readonly nodes: readonly NodeId[]; readonly absentMax?: number }
    | { readonly needsApproval: true }
    | LoadRefusal;
  /** Waits until the owner has approved or declined the training. */
  'queue/await-owner'(input: OfTraining): null;
  /** Runs the node's actor in the loaded training, until that ends. Its frames count in no other training. */
  'queue/play'(input: OfTraining & { readonly hasNeverRun: boolean }): PlayEnd;
  /** Gives the playing actor `rosterChanged` with the nodes that now decline its training, also after its restarts. */
  'queue/tell-decliners'(input: Pick<TrainingEntry, 'decliners'>): null;
  /** At the registrar: has the playing actor stop the training after its round. */
  'queue/stop'(input: null): null;
  /** Looks at the playing actor. */
  'queue/inspect'(input: null): Inspection;
  /**
   * Completes the results of an ended training from the `peers`, unless the node `keepsOwn`. Gives whether the owner has
   * them now.
   */
  'queue/deliver'(input: OfTraining & { readonly peers: readonly NodeId[]; readonly keepsOwn?: true }): boolean;
  /** Deletes all inputs but these. */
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
