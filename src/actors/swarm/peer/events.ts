/**
 * The handlers of a swarm peer's chart. They pass each event to the part that it concerns, keep the deadlines, and end
 * the peer after the last round.
 */
import type { MessageDefinition } from '../../../authoring/protocols/message-definitions.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { observeFinalModel } from '../../../protocols/learning/learner/delivery.ts';
import { handleLearnerEvent, type LearnerEvent } from '../../../protocols/learning/learner/local-learner.ts';
import { taskFailed } from '../../../protocols/learning/learner/observations.ts';
import { roundPooled } from '../../../protocols/learning/learner/pooling.ts';
import { completeFinalModel, stoppedField } from '../../../protocols/learning/learner/site-table.ts';
import { isAllReduceKey } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import { allReduceMessages, type AllReduceMessage } from '../../../protocols/swarm/all-reduce/messages.ts';
import { wakeAt } from '../../../protocols/swarm/matchmaking/matchmaking.ts';
import { matchmakingMessages, type MatchmakingMessage } from '../../../protocols/swarm/matchmaking/messages.ts';
import { swarmMessages } from '../../../protocols/swarm/messages.ts';
import { checkpointEvents, checkpointInputOf } from '../checkpoints.ts';
import { closePools, evaluateHeldModel, pooledFiguresOf, takeEvaluation } from './evaluation.ts';
import { cancelGrace, reducingDueAt } from './grace.ts';
import { canStopWaiting } from './joining.ts';
import { sendStatus, forgetPeer, noteStatus, othersOf, peersAhead, silentPeers } from './presence.ts';
import { isStranded, retreatIfStranded } from './retreats.ts';
import { driveMatchmaking, proceed, driveAllReduce, restAfterFailure, reviseSearch } from './rounds.ts';
import { ablePeersOf } from './site.ts';
import {
  finishSaving,
  finishTask,
  lastStateKey,
  abandonCatchUp,
  restorePeer,
  prepareOrProceed,
  saveIfLast,
  saveLastReports,
  driveCheckpoints,
} from './states.ts';
import { enterPhase, isIdle, rankOf, type Peer, type PeerEvent, type PeerMessage, type PeerStep } from './step.ts';
import { reviseStop } from './stopping.ts';
import { takeStateRequest, openIfVouched, receiveState, serveStateRequests } from './transfers.ts';
import { takeFailedTraining, takeRefusal } from './updates.ts';

const kindsOf = (messages: readonly MessageDefinition[]): string[] => messages.map(({ kind }) => kind);
const matchmakingKinds = kindsOf(matchmakingMessages);
const allReduceKinds = kindsOf(allReduceMessages);
const isOfMatchmaking = (message: PeerMessage): message is MatchmakingMessage =>
  matchmakingKinds.includes(message.kind);
const isOfAllReduce = (message: PeerMessage): message is AllReduceMessage => allReduceKinds.includes(message.kind);

const learnerEvents = ['restored', 'operation', 'vaultDone', 'vaultRefused'];
const isOfLearner = (event: PeerEvent): event is PeerEvent & LearnerEvent => learnerEvents.includes(event.type);

export const handledEvents = [
  ...kindsOf(swarmMessages),
  ...matchmakingKinds,
  ...allReduceKinds,
  ...checkpointEvents,
  ...learnerEvents,
  'linkDown',
];

/** Handles every event but those of timers. The local learner and the checkpoints see an event first. */
export function handleEvent(step: PeerStep, event: PeerEvent): void {
  const refusal = isOfLearner(event) ? handleLearnerEvent(step, event) : undefined;
  if (refusal !== undefined) return takeRefusal(step, refusal);

  const checkpointInput = checkpointInputOf(event);
  if (checkpointInput !== null) driveCheckpoints(step, checkpointInput);
  if (event.type === 'restored') restorePeer(step, event.records);
  else if (event.type === 'saved' && event.key === lastStateKey) finishSaving(step, event.ticket, false);
  else if (event.type === 'saveFailed' && event.key === lastStateKey) finishSaving(step, event.ticket, true);
  else if (event.type === 'linkDown') loseLink(step, event.peer);
  else if (event.type === 'computed' || event.type === 'computeFailed') takeResult(step, event);
  else if ('message' in event && checkpointInput === null) handleMessage(step, event.from, event.message);
}

function handleMessage(step: PeerStep, from: NodeId, message: PeerMessage): void {
  if (from === step.state.self || !step.state.setup.peers.includes(from)) step.reject('notAPeer', from);
  else if (isOfAllReduce(message)) driveAllReduce(step, { type: 'message', from, message });
  else if (isOfMatchmaking(message)) driveMatchmaking(step, { type: 'message', from, message });
  else if (message.kind === 'SwarmStateWanted') takeStateRequest(step, from, message.round);
  else if (message.kind === 'SwarmState') receiveState(step, from, message.state);
  else if (message.kind === 'SwarmStanding') {
    noteStatus(step, from, message.standing, message.wantsReply);
    openIfVouched(step);
    // A task or an all-reduce under way ends first.
    if (canStopWaiting(step) || (isIdle(step.state) && peersAhead(step).length > 0)) proceed(step);
    else reviseSearch(step);
  }
}

function takeResult(step: PeerStep, event: Extract<PeerEvent, { type: 'computed' | 'computeFailed' }>): void {
  const { awaited, evaluations, held } = step.state;
  if (isAllReduceKey(event.key)) return driveAllReduce(step, event);
  if (event.key in evaluations) return takeEvaluation(step, event);
  if (awaited?.key !== event.key) return;
  if (event.type === 'computed') return finishTask(step, awaited, event.result);
  if (awaited.purpose === 'open' && event.reason !== deviceFailed) {
    return abandonCatchUp(step, awaited.from, event.reason);
  }
  step.issue(taskFailed(event.task, event.reason, (held?.round ?? 0) + 1));
  if (awaited.purpose === 'train') takeFailedTraining(step, event.reason);
  else restAfterFailure(step, event.reason);
}

/**
 * Counts a peer as gone when its link breaks, but asks it for a reply. If only the connection broke, that reply brings
 * the peer back within a round trip.
 */
function loseLink(step: PeerStep, other: NodeId): void {
  if (!step.state.heard.some(({ peer }) => peer === other)) return;
  sendStatus(step, [other], true);
  losePeer(step, other);
}

function losePeer(step: PeerStep, gone: NodeId): void {
  forgetPeer(step, gone);
  cancelGrace(step, gone);
  reviseSearch(step);
  if (step.state.donor === gone) abandonCatchUp(step, gone, 'it is gone');
}

/**
 * Forgets silent peers, and sends the heartbeat. Peers that seem gone get it too, since that is how the sides of a
 * partition find each other.
 */
export function onHeartbeat(step: PeerStep): void {
  for (const gone of silentPeers(step)) losePeer(step, gone);
  retreatIfStranded(step);
  if (step.state.mustSave === true) saveIfLast(step);
  sendStatus(step, othersOf(step.state));
  serveStateRequests(step);
}

/** The earliest deadline of the peer and its modules. */
export const dueAt = (peer: Peer): number =>
  Math.min(peer.deadline ?? Infinity, wakeAt(peer.matchmaking) ?? Infinity, reducingDueAt(peer));

/** Acts on each deadline that has passed: those of matchmaking, of all-reduce and of the phase. */
export function onDeadline(step: PeerStep): void {
  const peer = step.state;
  step.set({ alarmAt: null });
  driveMatchmaking(step, { type: 'wake' });
  driveAllReduce(step, { type: 'wake' });
  if (peer.deadline === null || peer.deadline > step.mono) return;
  if (peer.offered !== null) return abandonCatchUp(step, peer.offered.from, 'too few peers claim to hold it');
  if (peer.donor !== null) {
    return abandonCatchUp(step, peer.donor, 'none came in time; raise swarm.stateTimeout for a large model');
  }
  if (peer.phase === 'lingering') return lingerOrClose(step);
  if (peer.phase === 'closing') return enterPhase(step, 'closing');
  const hasRested = peer.phase === 'resting';
  prepareOrProceed(step);
  if (hasRested) sendStatus(step);
}

const lingersMax = 20;

/**
 * After the last round, the peer stays for as long as another one may need it. A living peer that still computes or
 * rests will need the last state, and stranded peers will repeat the round.
 */
function lingerOrClose(step: PeerStep): void {
  const peer = step.state;
  const unfinished = peer.heard.filter(({ hasFinished }) => !hasFinished || isStranded(peer)).map((one) => one.peer);
  step.set({ lingers: peer.lingers + 1 });
  if (unfinished.length === 0 || peer.lingers >= lingersMax) return close(step);
  step.observe('swarm-lingered', { unfinished, times: peer.lingers });
  proceed(step);
}

/** A node that stops loses what it has under way, so the peer gives its last status the time to arrive. */
function close(step: PeerStep): void {
  enterPhase(step, 'closing', step.state.options.requestTimeout);
  evaluateHeldModel(step);
  saveLastReports(step);
}

/** Runs after every handler, and draws the consequences of what that handler has changed. */
export function settlePeer(step: PeerStep): void {
  reviseStop(step);
  closePools(step);
  closeIfDue(step);
}

/** Begins to close once all peers have finished with the same state, and ends the peer when closing is over. */
export function closeIfDue(step: PeerStep): void {
  const peer = step.state;
  const digest = peer.phase === 'lingering' ? peer.held!.state.blob : null;
  if (peer.saved?.blob === digest && othersOf(peer).every((other) => peer.finishers[other] === digest)) close(step);

  if (peer.phase !== 'closing' || peer.deadline !== null || Object.keys(peer.evaluations).length > 0) return;
  enterPhase(step, 'done');
  if (peer.site !== undefined) deliverModel(step);
  const { round } = peer.held!;
  step.observe('swarm-finished', { round, ...rankOf(peer.held!), ...stoppedField(peer, round) });
}

/** Observes the final model. A live node writes the model's files at that observation. */
function deliverModel(step: PeerStep): void {
  const peer = step.state;
  const held = peer.held!;
  const { round, weights, state, contributions } = held;
  const evaluation = pooledFiguresOf(peer, held);
  if (evaluation !== undefined) step.issue(roundPooled(round, weights, evaluation));

  const hasMoved = weights.blob !== peer.site!.firstDigest;
  const lineage = contributions === undefined ? undefined : { hasMoved, sites: contributions };
  const mayGoOn = ablePeersOf(peer).some((other) => other !== peer.self && peer.finishers[other] !== state.blob);
  step.issue(...observeFinalModel(peer, completeFinalModel(peer, { ...held, evaluation, lineage }), mayGoOn));
}
