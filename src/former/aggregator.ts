/** The aggregator's actions and functions, with the `Draft` that earlier programs pass in place of a step. */
import * as assessing from '../actors/learning/aggregator/assessing.ts';
import * as assigning from '../actors/learning/aggregator/assigning-workers.ts';
import * as bypassing from '../actors/learning/aggregator/bypassing-members.ts';
import * as cohort from '../actors/learning/aggregator/cohort.ts';
import type { AggregatorContext, AggregatorEvent } from '../actors/learning/aggregator/context.ts';
import * as failures from '../actors/learning/aggregator/failures.ts';
import * as fetching from '../actors/learning/aggregator/fetching-updates.ts';
import * as joining from '../actors/learning/aggregator/joining.ts';
import * as listTasks from '../actors/learning/aggregator/list-tasks.ts';
import * as raftMember from '../actors/learning/aggregator/raft-member.ts';
import * as removing from '../actors/learning/aggregator/removing.ts';
import * as serving from '../actors/learning/aggregator/serving-members.ts';
import { aggregatorHandlers as handlers } from '../actors/learning/aggregator/setup.ts';
import { storeRaftOutcome, type AggregatorStep } from '../actors/learning/aggregator/step.ts';
import * as deviceReports from '../actors/learning/device-reports.ts';
import { act, stampOf, type IssuedCommand, type RoleAction } from '../authoring/actors/define.ts';
import type { StepHandler } from '../authoring/actors/step-actions.ts';
import type { Dice } from '../kernel/draws.ts';
import { CopyingStep } from '../kernel/step.ts';
import type { Micros } from '../kernel/time.ts';

export interface Draft {
  context: AggregatorContext;
  readonly commands: IssuedCommand[];
  readonly nowUs: Micros;
  readonly dice: Dice;
}

type Action = RoleAction<AggregatorContext, AggregatorEvent>;
type AggregatorHandler = StepHandler<AggregatorStep, AggregatorEvent>;

/** Makes an action from a function that changes a draft. */
export const step = (write: (draft: Draft, event: AggregatorEvent) => void): Action =>
  act<AggregatorContext, AggregatorEvent>(({ context, event }) => {
    const { mono: nowUs, dice } = stampOf(event);
    const draft: Draft = { context, commands: [], nowUs, dice };
    write(draft, event);
    return { wholeContext: draft.context, commands: draft.commands };
  });

/** Lets a function of a step take a draft. The step shares the draft's commands, and hands its state back. */
function withDraft<Rest extends unknown[], Result>(take: (step: AggregatorStep, ...rest: Rest) => Result) {
  return (draft: Draft, ...rest: Rest): Result => {
    const { context, commands, nowUs, dice } = draft;
    const current: AggregatorStep = new CopyingStep(context, { mono: nowUs, dice }, commands);
    const result = take(current, ...rest);
    if (current.state !== context) draft.context = current.state;
    return result;
  };
}

/** An action that ignores events of other types than these, as it did in any chart. Without types, it takes all. */
const action = (handler: AggregatorHandler, ...types: AggregatorEvent['type'][]): Action =>
  step((draft, event) => {
    if (types.length === 0 || types.includes(event.type)) withDraft(handler)(draft, event);
  });

/** An action that ignores all events but messages. */
const messageAction = (handler: AggregatorHandler): Action =>
  step((draft, event) => {
    if ('from' in event) withDraft(handler)(draft, event);
  });

export const patch = withDraft((current, fields: Partial<AggregatorContext>) => current.set(fields));
export const adopt = withDraft(storeRaftOutcome);
export const suspectSilent = withDraft(serving.suspectSilent);
export const proposeCommand = withDraft(raftMember.proposeCommand);
export const settle = withDraft(raftMember.applyRaftOutcome);
export const reportEvaluation = withDraft(assessing.reportEvaluation);
export const takeCohort = withDraft(cohort.takeCohort);
export const waitedUsOf = withDraft(cohort.cohortWaitUsOf);
export const cutShares = withDraft(assigning.cutMissingShards);
export const openFor = withDraft(assigning.openRoundFor);
export const openNextRound = withDraft(assigning.openNextRound);
export const redivide = withDraft(assigning.reassignWorkers);
export const fetchAgain = withDraft(fetching.retryFetches);
export const fetchUpdates = withDraft(fetching.fetchUpdates);
export const hold = withDraft(fetching.holdUpdate);
export const letGoOfUpdates = withDraft(fetching.releaseOldUpdates);
export const noteFailedWorkers = withDraft(failures.stopIfQuorumIsLost);
export const refuse = withDraft(failures.refuseUpdate);
export const stopIfTooManyFailed = withDraft(failures.stopIfTooManyFailed);
export const takeFailure = withDraft(failures.takeTrainingFailure);
export const admitLate = withDraft(joining.admitLateWorkers);
export const redirect = withDraft(joining.redirectWorker);
export const refuseSite = withDraft(joining.refuseSite);
export const update = withDraft(joining.setWorker);
export const beginLeading = withDraft(serving.beginLeading);
export const bypassedMembers = withDraft(serving.bypassedMembers);
export const endLeading = withDraft(serving.endLeading);
export const followMembers = withDraft(serving.followMembers);
export const hearMember = withDraft(serving.noteMemberReply);
export const leadOn = withDraft(serving.prepareNextRound);
export const republishServing = withDraft(serving.republishServing);
export const watchMembers = withDraft(serving.watchMembers);
export const placeList = withDraft(listTasks.storeListResult);
export const readCheckpoint = withDraft(listTasks.readCheckpointList);
export const readCohort = withDraft(listTasks.readCohort);
export const readParts = withDraft(listTasks.readParts);
export const writeCheckpoint = withDraft(listTasks.writeCheckpointList);
export const bypass = withDraft(bypassing.bypassMember);
export const hasRoomToBypass = withDraft(bypassing.hasRoomToBypass);
export const noteStrayHeartbeat = withDraft(bypassing.noteStrayHeartbeat);
export const noteStrayRequest = withDraft(bypassing.noteStrayRequest);
export const stepAside = withDraft(bypassing.stepAside);
export const watchProbe = withDraft(bypassing.stepAsideIfProbeUnanswered);
export const accuse = withDraft(removing.accuseOfEquivocation);
export const askAgainForRemovals = withDraft(removing.askAgainForRemovals);
export const askForRemoval = withDraft(removing.askForRemoval);
export const compareClaims = withDraft(removing.compareClaims);
export const compareStatements = withDraft(removing.accuseIfContradicted);

export const askWhereAllStand = action(handlers.askWhereAllStand);
export const beatAsLeader = action(handlers.beatAsLeader);
export const hearCommittee = messageAction(handlers.hearCommittee);
export const noteFailedSave = action(handlers.noteFailedSave, 'saveFailed');
export const restoreSeat = action(handlers.restoreSeat, 'restored');
export const standForElection = action(handlers.standForElection);
export const takeList = action(handlers.takeList, 'computed');
export const takeSave = action(handlers.takeSave, 'saved');
export const tryToSaveAgain = action(handlers.tryToSaveAgain);
export const assess = action(handlers.assess, 'computed');
export const giveUpPart = action(handlers.giveUpPart, 'computeFailed');
export const makePart = action(handlers.makePart);
export const noteRequest = action(handlers.noteRequest, 'PartRequested');
export const takePart = action(handlers.takePart, 'computed');
export const takeUpdate = action(handlers.takeUpdate, 'UpdateSubmitted');
export const noteLostLink = action(handlers.noteLostLink, 'linkDown', 'sendRefused');
export const giveUpdates = action(handlers.giveUpdates, 'UpdatesRequested');
export const takeUpdates = action(handlers.takeUpdates, 'UpdatesSent');
export const admitApplicants = action(handlers.admitApplicants);
export const hearHeartbeat = action(handlers.hearHeartbeat, 'HeartbeatSent');
export const letGo = action(handlers.letGo, 'WorkerLeft');
export const noteUncut = action(handlers.noteUncut, 'computeFailed');
export const takeApplicant = action(handlers.takeApplicant, 'JoinRequested');
export const takeConfirmation = action(handlers.takeConfirmation, 'JoinConfirmed');
export const takeShare = action(handlers.takeShare, 'computed');
export const computeFirstWeights = action(handlers.computeFirstWeights);
export const merge = action(handlers.merge);
export const noteAbandoned = action(handlers.noteAbandoned);
export const proposeBeginning = action(handlers.proposeBeginning, 'computed');
export const proposeRound = action(handlers.proposeRound);
export const proposeStop = action(handlers.proposeStop);
export const requestParts = action(handlers.requestParts);
export const takeOffer = action(handlers.takeOffer, 'PartOffered');
export const noteUnlisted = action(handlers.noteUnlisted, 'computeFailed');
export const takeDecline = action(handlers.takeDecline, 'ServingDeclined');
export const takeProbeAnswer = action(handlers.takeProbeAnswer, 'ReachConfirmed');
export const takeStranded = action(handlers.takeStranded, 'NodeStranded');
export const takeClaim = action(handlers.takeClaim, 'UpdateClaimed');
export const takeRemoval = action(handlers.takeRemoval, 'RemovalRequested');
export const takeReport = action(handlers.takeReport, 'ClaimReported');
export const evaluate = action(handlers.evaluate);
export const noteFailure = action(handlers.noteFailure, 'computeFailed');
export const noteFollower = messageAction(handlers.noteFollower);
export const noteStop = action(handlers.noteStop, 'StopRequested');
export const noteWrongMerge = action(handlers.noteWrongMerge);
export const reportRound = action(handlers.reportRound, 'computed', 'computeFailed');
export const sendToLeader = messageAction(handlers.sendToLeader);
export const tellAllFinished = action(handlers.tellAllFinished);
export const tellAllStopped = action(handlers.tellAllStopped);
export const tellFinished = messageAction(handlers.tellFinished);
export const tellStarted = action(handlers.tellStarted);
export const tellStopped = messageAction(handlers.tellStopped);
export const welcomeFollower = action(handlers.welcomeFollower, 'TrainingRequested', 'TrainingFollowed');
export const noteFruitlessDraw = action(handlers.noteFruitlessDraw, 'computed');
export const proposeSelection = action(handlers.proposeSelection, 'computed');
export const select = action(handlers.select);
export const beginSum = action(handlers.beginSum);
export const noteLateAnswer = messageAction(handlers.noteLateAnswer);
export const takeAnswer = action(handlers.takeAnswer, 'SumAnswered', 'SumDeclined');
export const takeProgress = action(handlers.takeProgress);
export const timeOutStep = action(handlers.timeOutStep);
export const beginVerifying = action(handlers.beginVerifying);
export const failVerification = action(handlers.failVerification, 'computeFailed');
export const takeVerification = action(handlers.takeVerification, 'computed');
export const lookAround = action(handlers.lookAround);
export const takeDeviceReport = action(deviceReports.takeDeviceReport, 'DeviceReported');
