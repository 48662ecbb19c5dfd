/** What the queue of trainings adds to the state of a steward (authoring/actors/roster/step.ts). Each file here is one part. */
import { otherMembers } from '../../../authoring/actors/roster/gossip.ts';
import type { Steward, StewardPart, StewardStep } from '../../../authoring/actors/roster/step.ts';
import { roleOf, type SignedRoster } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { SignedList } from '../../../protocols/learning/queue/list.ts';
import type { QueueData } from '../../../protocols/learning/queue/observations.ts';
import type { Decline, OwnResult, QueueOrders } from '../../../protocols/learning/queue/supervision.ts';
import type { Attendee, Report } from './attendance.ts';
import type { ListChange } from './changes.ts';
import type { CommitteeCheck } from './committee.ts';
import type { Delivery } from './delivery.ts';
import type { HeldQuestion, Polling } from './gossip.ts';
import type { Turn } from './turn.ts';

export interface QueueState {
  list: SignedList;
  /** The first one is under way. */
  listChanges: readonly ListChange[];
  /** The registrar decides nothing before this time, because its disk has failed. */
  decideAt: Micros;
  polling: Polling;
  heldQuestions: readonly HeldQuestion[];
  /** The first training that had not begun when the registrar first answered this incarnation. */
  firstUnbegun: number | null;
  turn: Turn | null;
  /** This node's latest report, and whether the registrar has yet to be told of it. */
  report: Report | null;
  isReportNew: boolean;
  /** At the registrar: the nodes that this incarnation has heard. */
  attendees: Readonly<Record<NodeId, Attendee>>;
  /** The registrar knows those of all nodes, and a follower those of its own. */
  declines: readonly Decline[];
  /** Only a peer that has finished a training has one. */
  ownResult?: OwnResult;
  committeeCheck: CommitteeCheck | null;
  delivery: Delivery;
}

export type QueueStep = StewardStep<Steward & QueueState, QueueOrders>;
export type QueuePart = StewardPart<QueueStep>;

/** Whether a node follows the list of trainings. Only the nodes of carriers do not. */
export const followsTrainings = (id: NodeId, { roles }: SignedRoster): boolean =>
  roles[roleOf({ id })]?.keepsScenario !== true;

/** The members that may have the list or the files of a training, beginning with the registrar. */
export function sourcesOf(step: QueueStep): NodeId[] {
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
