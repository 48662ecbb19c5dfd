/**
 * The queue of trainings, by which a deployed network runs one submitted training after another.
 *
 * Each live node has a steward: an actor beside the node's role that manages its membership (authoring/actors/roster).
 * The queue extends that steward. One steward, the registrar, signs the list of trainings and decides when each begins
 * and ends (registrar.ts). The others follow the list (gossip.ts), and take their nodes through it (turn.ts).
 *
 * In federated rounds, the registrar's node is the client, which asks a committee of aggregators for the model. In a
 * network "without a client", `workingRoleOf` names the role that trains, and its nodes are the learners. A training is
 * "among peers" if the registrar's node is itself a learner, as in a swarm (peer-results.ts).
 *
 * A steward does no input or output itself. It gives orders to the node's supervisor with `step.order`, and names a
 * callback for the result. The names of callbacks are stored, so they may differ from those of their functions.
 */
import type { StewardExtension } from '../../../authoring/actors/roster/steward.ts';
import { drawTrainingId, signList, verifyList } from '../../../protocols/learning/queue/acts.ts';
import { emptyList } from '../../../protocols/learning/queue/list.ts';
import { queueProtocol } from '../../../protocols/learning/queue/protocol.ts';
import { restoredRecord, resultRecord } from '../../../protocols/learning/queue/supervision.ts';
import { trainingQueueOperations } from '../../../protocols/learning/training-operations.ts';
import { attendancePart } from './attendance.ts';
import { catchingUpPart } from './catching-up.ts';
import { listChangesPart } from './changes.ts';
import { committeePart } from './committee.ts';
import { deliveryPart } from './delivery.ts';
import { listGossipPart } from './gossip.ts';
import { operationsPart } from './operations.ts';
import { peerResultsPart } from './peer-results.ts';
import { decisionsPart } from './registrar.ts';
import { followsTrainings, type QueuePart, type QueueState } from './step.ts';
import { turnPart } from './turn.ts';

const state: QueueState = {
  list: emptyList,
  listChanges: [],
  decideAt: 0,
  agreeing: null,
  polling: { dueAt: 0, failures: 0, disputes: false },
  heldQuestions: [],
  firstUnbegun: null,
  turn: null,
  report: null,
  isReportNew: false,
  attendees: {},
  declines: [],
  committeeCheck: null,
  delivery: { turn: 1, untried: [], failed: [], failedPasses: 0, dueAt: 0, isPruneDue: false },
};

/** The parts advance in this order. A part that begins some work comes before the parts that carry the work out. */
const parts = [
  operationsPart,
  attendancePart,
  catchingUpPart,
  turnPart,
  peerResultsPart,
  deliveryPart,
  decisionsPart,
  committeePart,
  listGossipPart,
  listChangesPart,
];

/** A node takes no part in the queue before it has joined the network, and the node of a carrier never does. */
const advancingOnceJoined = (part: QueuePart): QueuePart => ({
  ...part,
  advance(step) {
    if (step.hasJoined && followsTrainings(step.state.config.node, step.state.roster!)) part.advance?.(step);
  },
});

// The supervisor answers these two itself, because they only move the bytes of files.
const { 'training.upload': _upload, 'training.read': _read, ...operations } = trainingQueueOperations;

export const trainingQueue: StewardExtension = {
  protocols: [queueProtocol],
  acts: [signList, verifyList, drawTrainingId],
  operations,
  state,
  omittedFromBackups: [resultRecord],
  addedByRestore: { [restoredRecord]: true },
  parts: parts.map(advancingOnceJoined),
};
