/** What the queue of trainings adds to the state of a steward (authoring/actors/roster/step.ts). Each file here is one part. */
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
  /** Proposed changes of the list, in order. The first one is under way. */
  listChanges: readonly ListChange[];
  /** The registrar decides nothing before this time, because its disk has failed. */
  decideAt: Micros;
  polling: Polling;
  /** Requests for the list that this steward answers when the list changes, or after a while. */
  heldQuestions: readonly HeldQuestion[];
  /**
   * The first training that had not begun when the registrar first answered this incarnation; null until then. No
   * earlier incarnation can have run it or a later one, so empty records are new and not lost (turn.ts).
   */
  firstUnbegun: number | null;
  /** This node's progress with the current training. */
  turn: TrainingTurn | null;
  /** This node's latest report, and whether the registrar has yet to be told of it. */
  report: LoadReport | null;
  isReportNew: boolean;
  /** At the registrar: the nodes that this incarnation has heard. */
  attendees: Readonly<Record<NodeId, Attendee>>;
  /** Why nodes have declined trainings. The registrar knows the reasons of all nodes, and a follower only its own. */
  declines: readonly Decline[];
  /** The result of this node's peer, once it has finished a training without aggregators. */
  ownResult?: OwnResult;
  committeeCheck: CommitteeCheck | null;
  delivery: ResultDelivery;
}

export type QueueStep = StewardStep<Steward & QueueState, QueueOrders>;
export type QueuePart = StewardPart<QueueStep>;

/** Whether a node follows the list of trainings. Only the nodes of carriers do not. */
export const followsTrainings = (id: NodeId, { roles }: SignedRoster): boolean =>
  roles[roleOf({ id })]?.keepsScenario !== true;

/** The members that may have the list or the files of a training, beginning with the registrar. */
export function trainingSourcesOf(step: QueueStep): NodeId[] {
  const others = otherMembers(step).filter((id) => followsTrainings(id, step.state.roster!));
  return step.isRegistrar ? others : [step.state.config.registrar, ...others];
}

/** Observes something about the steward's own node. */
export function observeOwn<Kind extends keyof QueueData>(
  step: QueueStep,
  kind: Kind,
  fields: Omit<QueueData[Kind], 'node'>,
): void {
  step.observe(kind, { node: step.state.config.node, ...(fields as object) });
}
