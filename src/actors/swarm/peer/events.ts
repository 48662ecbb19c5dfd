/** Gives each event of a peer to the part that it concerns. */
import { observe, reject, type RoleEvent } from '../../../authoring/actors/define.ts';
import type { MessageDefinition } from '../../../authoring/protocols/define.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { observeFinalModel } from '../../../protocols/learning/learner/delivery.ts';
import { handleLearnerEvent, type LearnerEvent } from '../../../protocols/learning/learner/local-learner.ts';
import { taskFailed } from '../../../protocols/learning/learner/observations.ts';
import { roundPooled } from '../../../protocols/learning/learner/pooling.ts';
import { isAllReduceKey } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import { allReduceMessages, type AllReduceMessage } from '../../../protocols/swarm/all-reduce/messages.ts';
import { wakeAt } from '../../../protocols/swarm/matchmaking/matchmaking.ts';
import { matchmakingMessages, type MatchmakingMessage } from '../../../protocols/swarm/matchmaking/messages.ts';
import { swarmMessages, type SwarmMessage } from '../../../protocols/swarm/messages.ts';
import type { CheckpointMessage } from '../../../protocols/swarm/shared-checkpoints/messages.ts';
import { checkpointEvents, checkpointInputOf } from '../checkpoints.ts';
import { closePools, evaluate, pooledFiguresOf, finishEvaluation } from './evaluation.ts';
import { cancelGrace, reducingDueAt } from './grace.ts';
import { canStopWaiting } from './joining.ts';
import { announce, forget, noteStanding, othersOf, peersAhead, silentPeers } from './presence.ts';
import { isStranded, retreatIfStranded } from './retreats.ts';
import { match, proceed, reduce, rest, reviseSearch } from './rounds.ts';
import { isLeftOut, knownSpending, lineageField, localStep, stoppedField } from './site.ts';
import {
  finishSaving,
  finishTask,
  lastStateKey,
  missState,
  restore,
  resume,
  saveIfLast,
  saveLastReports,
  stepShares,
} from './states.ts';
import { reviseStop } from './stopping.ts';
import { hearWanted, openIfVouched, receiveState, serveWanted } from './transfers.ts';
import { enter, isIdle, rankOf, type Peer, type Turn } from './turn.ts';
import { takeFailedTraining, takeRefusal } from './updates.ts';

type PeerMessage = SwarmMessage | MatchmakingMessage | AllReduceMessage | CheckpointMessage;
export type PeerEvent = RoleEvent<PeerMessage>;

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

export function handle(turn: Turn, event: PeerEvent): void {
  const refusal = isOfLearner(event) ? handleLearnerEvent(localStep(turn), event) : undefined;
  if (refusal !== undefined) return takeRefusal(turn, refusal);

  const ofCheckpoints = checkpointInputOf(event);
  if (ofCheckpoints !== null) stepShares(turn, ofCheckpoints);
  if (event.type === 'restored') restore(turn, event.records);
  else if (event.type === 'saved' && event.key === lastStateKey) finishSaving(turn, event.ticket, false);
  else if (event.type === 'saveFailed' && event.key === lastStateKey) finishSaving(turn, event.ticket, true);
  else if (event.type === 'linkDown') loseLink(turn, event.peer);
  else if (event.type === 'computed' || event.type === 'computeFailed') takeResult(turn, event);
  else if ('message' in event && ofCheckpoints === null) hear(turn, event.from, event.message);
}

function hear(turn: Turn, from: NodeId, message: PeerMessage): void {
  const { peer, commands } = turn;
  if (from === peer.self || !peer.setup.peers.includes(from)) commands.push(reject('notAPeer', { from }));
  else if (isOfAllReduce(message)) reduce(turn, { type: 'message', from, message });
  else if (isOfMatchmaking(message)) match(turn, { type: 'message', from, message });
  else if (message.kind === 'SwarmStateWanted') hearWanted(turn, from, message.round);
  else if (message.kind === 'SwarmState') receiveState(turn, from, message.state);
  else if (message.kind === 'SwarmStanding') {
    noteStanding(turn, from, message.standing, message.wantsReply);
    openIfVouched(turn);
    // A task or an all-reduce under way ends first.
    if (canStopWaiting(turn) || (isIdle(peer) && peersAhead(turn).length > 0)) proceed(turn);
    else reviseSearch(turn);
  }
}

function takeResult(turn: Turn, event: Extract<PeerEvent, { type: 'computed' | 'computeFailed' }>): void {
  const {
    peer: { awaited, evaluations, held },
    commands,
  } = turn;
  if (isAllReduceKey(event.key)) return reduce(turn, event);
  if (event.key in evaluations) return finishEvaluation(turn, event.key, event);
  if (awaited?.key !== event.key) return;
  if (event.type === 'computed') return finishTask(turn, awaited, event.result);
  if (awaited.purpose === 'open' && event.reason !== deviceFailed) return missState(turn, awaited.from, event.reason);
  commands.push(taskFailed(event.task, event.reason, (held?.round ?? 0) + 1));
  if (awaited.purpose === 'train') takeFailedTraining(turn, event.reason);
  else rest(turn, event.reason);
}

/** If only the connection broke, the reply brings the peer back within a round trip. */
function loseLink(turn: Turn, other: NodeId): void {
  if (!turn.peer.heard.some(({ peer }) => peer === other)) return;
  announce(turn, [other], true);
  lose(turn, other);
}

function lose(turn: Turn, gone: NodeId): void {
  forget(turn, gone);
  cancelGrace(turn, gone);
  reviseSearch(turn);
  if (turn.peer.donor === gone) missState(turn, gone, 'it is gone');
}

/** Peers that seem gone get heartbeats too, since that is how the sides of a partition find each other. */
export function beat(turn: Turn): void {
  for (const gone of silentPeers(turn)) lose(turn, gone);
  retreatIfStranded(turn);
  if (turn.peer.mustSave === true) saveIfLast(turn);
  announce(turn, othersOf(turn.peer));
  serveWanted(turn);
}

/** The earliest deadline of the peer and its modules. */
export const dueAt = (peer: Peer): number =>
  Math.min(peer.deadline ?? Infinity, wakeAt(peer.matchmaking) ?? Infinity, reducingDueAt(peer));

export function wake(turn: Turn): void {
  const { peer, now } = turn;
  peer.alarmAt = null;
  match(turn, { type: 'wake' });
  reduce(turn, { type: 'wake' });
  if (peer.deadline === null || peer.deadline > now) return;
  if (peer.offered !== null) return missState(turn, peer.offered.from, 'too few peers claim to hold it');
  if (peer.donor !== null) {
    return missState(turn, peer.donor, 'none came in time; raise swarm.stateTimeout for a large model');
  }
  if (peer.phase === 'lingering') return lingerOrClose(turn);
  if (peer.phase === 'closing') return enter(turn, 'closing');
  const hasRested = peer.phase === 'resting';
  resume(turn);
  if (hasRested) announce(turn);
}

const lingersMax = 20;

/**
 * A living peer that still computes or rests will need the last state. Peers that are stranded will repeat the round.
 */
function lingerOrClose(turn: Turn): void {
  const { peer, commands } = turn;
  const unfinished = peer.heard.filter(({ hasFinished }) => !hasFinished || isStranded(peer)).map((one) => one.peer);
  peer.lingers += 1;
  if (unfinished.length === 0 || peer.lingers >= lingersMax) return close(turn);
  commands.push(observe('swarm-lingered', { unfinished, times: peer.lingers }));
  proceed(turn);
}

/** A node that stops loses what it has under way, so the peer gives its last standing the time to arrive. */
function close(turn: Turn): void {
  enter(turn, 'closing', turn.peer.options.requestTimeout);
  evaluate(turn);
  saveLastReports(turn);
}

/** What follows every event. */
export function finishTurn(turn: Turn): void {
  reviseStop(turn);
  closePools(turn);
  closeIfDue(turn);
}

/** A peer leaves at once if all have finished with its state. */
export function closeIfDue(turn: Turn): void {
  const { peer, commands } = turn;
  const digest = peer.phase === 'lingering' ? peer.held!.state.blob : null;
  if (peer.saved?.blob === digest && othersOf(peer).every((other) => peer.finishers[other] === digest)) close(turn);
  if (peer.phase !== 'closing' || peer.deadline !== null || Object.keys(peer.evaluations).length > 0) return;
  enter(turn, 'done');
  if (peer.site !== undefined) deliverModel(turn);
  commands.push(observe('swarm-finished', { round: peer.held!.round, ...rankOf(peer.held!), ...stoppedField(peer) }));
}

/** A live node writes the model's files at this observation. */
function deliverModel({ peer, commands }: Turn): void {
  const { round, weights, state } = peer.held!;
  const evaluation = pooledFiguresOf(peer, { round, weights });
  if (evaluation !== undefined) commands.push(roundPooled(round, weights, evaluation));

  const details = { ...(evaluation && { evaluation }), ...stoppedField(peer), ...lineageField(peer) };
  const mayGoOn = othersOf(peer).some((other) => !isLeftOut(peer, other) && peer.finishers[other] !== state.blob);
  commands.push(...observeFinalModel(peer, { round, weights, ...knownSpending(peer), ...details }, mayGoOn));
}
