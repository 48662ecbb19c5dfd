/** The functions of a swarm's peer, with the form of a step that earlier programs pass. */
import * as evaluation from '../actors/swarm/peer/evaluation.ts';
import * as events from '../actors/swarm/peer/events.ts';
import * as presence from '../actors/swarm/peer/presence.ts';
import * as retreats from '../actors/swarm/peer/retreats.ts';
import * as rounds from '../actors/swarm/peer/rounds.ts';
import * as states from '../actors/swarm/peer/states.ts';
import * as peerStep from '../actors/swarm/peer/step.ts';
import * as transfers from '../actors/swarm/peer/transfers.ts';
import * as updates from '../actors/swarm/peer/updates.ts';
import type { IssuedCommand } from '../authoring/actors/define.ts';
import type { Dice } from '../kernel/draws.ts';
import { Step } from '../kernel/step.ts';
import type { Micros } from '../kernel/time.ts';

export type Peer = { -readonly [Key in keyof peerStep.Peer]: peerStep.Peer[Key] };

export interface Turn {
  readonly peer: Peer;
  readonly commands: IssuedCommand[];
  readonly now: Micros;
  readonly at: Micros;
  readonly dice: Dice;
}

function withTurn<Rest extends unknown[], Result>(take: (step: peerStep.PeerStep, ...rest: Rest) => Result) {
  return ({ peer, commands, now, at, dice }: Turn, ...rest: Rest): Result =>
    take(new Step(peer, { mono: now, at, dice }, commands), ...rest);
}

export const awaitKey = withTurn(peerStep.awaitKey);
export const awaitTask = withTurn(peerStep.awaitTask);
export const enter = withTurn(peerStep.enterPhase);
export const nextKey = withTurn(peerStep.takeTaskKey);

export const evaluate = withTurn(evaluation.evaluateHeldModel);
export const finishEvaluation = withTurn(evaluation.takeEvaluation);
export const closePools = withTurn(evaluation.closePools);
export const openPool = withTurn(evaluation.openPool);

export const beat = withTurn(events.onHeartbeat);
export const closeIfDue = withTurn(events.closeIfDue);
export const handle = withTurn(events.handleEvent);
export const wake = withTurn(events.onDeadline);
export const finishTurn = withTurn(events.settlePeer);

export const announce = withTurn(presence.sendStatus);
export const forget = withTurn(presence.forgetPeer);
export const noteStanding = withTurn(presence.noteStatus);
export const peersAhead = withTurn(presence.peersAhead);
export const silentPeers = withTurn(presence.silentPeers);

export const retreatIfStranded = withTurn(retreats.retreatIfStranded);

export const finishTraining = withTurn(updates.finishTraining);
export const match = withTurn(rounds.driveMatchmaking);
export const proceed = withTurn(rounds.proceed);
export const reduce = withTurn(rounds.driveAllReduce);
export const rest = withTurn(rounds.restAfterFailure);
export const reviseSearch = withTurn(rounds.reviseSearch);

export const finishSaving = withTurn(states.finishSaving);
export const finishTask = withTurn(states.finishTask);
export const missState = withTurn(states.abandonCatchUp);
export const restore = withTurn(states.restorePeer);
export const resume = withTurn(states.prepareOrProceed);
export const saveIfLast = withTurn(states.saveIfLast);
export const stepShares = withTurn(states.driveCheckpoints);
export const keepIfLast = withTurn(states.saveAndEvaluateIfLast);
export const saveLastReports = withTurn(states.saveLastReports);

export const catchUp = withTurn(transfers.catchUp);
export const hearWanted = withTurn(transfers.takeStateRequest);
export const openIfVouched = withTurn(transfers.openIfVouched);
export const openState = withTurn(transfers.openState);
export const receiveState = withTurn(transfers.receiveState);
export const serveWanted = withTurn(transfers.serveStateRequests);
