/**
 * The state that the queue of trainings adds to a steward, and the helpers that the files of this folder share.
 *
 * A *steward* is a second actor beside each node, which manages the node's membership. The *registrar* is the steward
 * that signs the list of trainings, and the others are *followers*. A steward consists of *parts*
 * (authoring/actors/roster/step.ts), and most files here define one. queue.ts gives an overview.
 */
import { otherMembers } from '../../../authoring/actors/roster/gossip.ts';
import type { Steward, StewardPart, StewardStep } from '../../../authoring/actors/roster/step.ts';
import { roleOf, type SignedRoster } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { SignedList } from '../../../protocols/learning/queue/list.ts';
import type { QueueData } from '../../../protocols/learning/queue/observations.ts';
import type { Decline, OwnResult, QueueOrders } from '../../../protocols/learning/queue/supervision.ts';
import type { Attendee, LoadReport } from './attendance.ts';
import type { ListChange } from './changes.ts';
import type { CommitteeCheck } from './committee.ts';
import type { ResultDelivery } from './delivery.ts';
import type { HeldQuestion, Polling } from './gossip.ts';
import type { TrainingTurn } from './turn.ts';

export interface QueueState {
  list: SignedList;
  /** Proposed changes of the list, in order. The first change is under way. */
  listChanges: readonly ListChange[];
  /** The registrar decides nothing before this time, because its disk has failed. */
  decideAt: Micros;
  /** At a restored registrar: the members that have shown that they have its list. Null once all have (catching-up.ts). */
  agreeing: readonly NodeId[] | null;
  polling: Polling;
  /**
   * Other stewards' questions for the list. Each is answered when the list changes, or after a while (long polling).
   */
  heldQuestions: readonly HeldQuestion[];
  /**
   * The number of the first training that had not begun when the registrar first answered this node after its latest
   * start; null until that answer. The node cannot have run that training or a later one before. So for those trainings
   * it is normal to have no saved records, and does not mean that the disk was lost (turn.ts).
   */
  firstUnbegun: number | null;
  /** This node's progress with the current training: whether it is loading it, running it, or done with it. */
  turn: TrainingTurn | null;
  /** What this node has to tell the registrar of a training: that it is ready, why it declines, or its result. */
  report: LoadReport | null;
  /** Whether the registrar has yet to be told of `report`. */
  isReportNew: boolean;
  /** At the registrar: the latest news from each node, since the registrar's last start. */
  attendees: Readonly<Record<NodeId, Attendee>>;
  /**
   * Why nodes have declined trainings. The registrar knows the reasons of all nodes, and a follower only its own
   * reasons.
   */
  declines: readonly Decline[];
  /** In a training among peers: the result of this steward's own node, once that has finished. */
  ownResult?: OwnResult;
  committeeCheck: CommitteeCheck | null;
  delivery: ResultDelivery;
}

export type QueueStep = StewardStep<Steward & QueueState, QueueOrders>;
export type QueuePart = StewardPart<QueueStep>;

/**
 * Whether a node follows the list of trainings. Nodes that always run the deployed scenario (`keepsScenario`), such as
 * those of a carrier, do not.
 */
export const followsTrainings = (id: NodeId, { roles }: SignedRoster): boolean =>
  roles[roleOf({ id })]?.keepsScenario !== true;

/** The members that may have the list or the files of a training, beginning with the registrar. */
export function trainingSourcesOf(step: QueueStep): NodeId[] {
  const otherSources = otherMembers(step).filter((id) => followsTrainings(id, step.state.roster!));
  return step.isRegistrar ? otherSources : [step.state.config.registrar, ...otherSources];
}

/** Observes something about the steward's own node. */
export function observeOwn<Kind extends keyof QueueData>(
  step: QueueStep,
  kind: Kind,
  fields: Omit<QueueData[Kind], 'node'>,
): void {
  step.observe(kind, { node: step.state.config.node, ...(fields as object) });
}
