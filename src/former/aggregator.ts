/** The aggregator's actions and functions, with the `Draft` that earlier programs pass in place of a step. */
import * as answering from '../actors/learning/aggregator/answering-clients.ts';
import * as assessing from '../actors/learning/aggregator/assessing.ts';
import * as assigning from '../actors/learning/aggregator/assigning-workers.ts';
import * as bypassing from '../actors/learning/aggregator/bypassing-members.ts';
import * as closing from '../actors/learning/aggregator/closing-rounds.ts';
import * as cohort from '../actors/learning/aggregator/cohort.ts';
import type { AggregatorContext, AggregatorEvent } from '../actors/learning/aggregator/context.ts';
import * as failures from '../actors/learning/aggregator/failures.ts';
import * as fetching from '../actors/learning/aggregator/fetching-updates.ts';
import * as joining from '../actors/learning/aggregator/joining.ts';
import * as listTasks from '../actors/learning/aggregator/list-tasks.ts';
import * as making from '../actors/learning/aggregator/making-parts.ts';
import * as raftMember from '../actors/learning/aggregator/raft-member.ts';
import * as removing from '../actors/learning/aggregator/removing.ts';
import * as secureSums from '../actors/learning/aggregator/secure-sums.ts';
import * as selecting from '../actors/learning/aggregator/selecting.ts';
import * as serving from '../actors/learning/aggregator/serving-members.ts';
import * as setup from '../actors/learning/aggregator/setup.ts';
import { actionsOf, storeRaftOutcome, type AggregatorStep } from '../actors/learning/aggregator/step.ts';
import * as verifying from '../actors/learning/aggregator/verifying.ts';
import { formerAggregatorNames } from '../actors/learning/former-chart-names.ts';
import { act, stampOf, type IssuedCommand, type RoleAction } from '../authoring/actors/define.ts';
import type { StepHandler } from '../authoring/actors/step-actions.ts';
import type { Dice } from '../kernel/draws.ts';
import { CopyingStep } from '../kernel/step.ts';
import type { BlobRef } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import type { ServerState } from '../protocols/learning/round-commit/carried.ts';
import type { LogCommand, MergeEvidence } from '../protocols/learning/round-commit/messages.ts';
import { withFormerKeys } from './renamed-handlers.ts';

const renames = formerAggregatorNames.actions;
const handlers = withFormerKeys(setup.aggregatorHandlers, renames);

/** The setup for a chart of the program's own, which may use the former names of guards and actions. */
export const aggregatorSetup = () =>
  setup.aggregatorSetup().extend({
    guards: withFormerKeys(setup.aggregatorGuards, formerAggregatorNames.guards),
    actions: actionsOf(handlers),
  });

export const committeeHandlers = withFormerKeys(raftMember.raftHandlers, renames);
export const updateHandlers = withFormerKeys(making.updateHandlers, renames);
export const exchangeHandlers = withFormerKeys(fetching.fetchHandlers, renames);
export const joiningHandlers = withFormerKeys(joining.joiningHandlers, renames);
export const roundHandlers = withFormerKeys(closing.roundHandlers, renames);
export const reachabilityHandlers = withFormerKeys(bypassing.bypassHandlers, renames);
export const removalHandlers = withFormerKeys(removing.removalHandlers, renames);
export const clientHandlers = withFormerKeys(answering.clientHandlers, renames);
export const selectionHandlers = withFormerKeys(selecting.selectionHandlers, renames);
export const secureSumHandlers = withFormerKeys(secureSums.secureSumHandlers, renames);
export const verificationHandlers = withFormerKeys(verifying.verificationHandlers, renames);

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

/** Turns each of the aggregator's handlers into an action. */
function allActions(convert: (handler: AggregatorHandler) => Action): Record<keyof typeof handlers, Action> {
  const entries = Object.entries(handlers).map(([name, handler]) => [name, convert(handler)]);
  return Object.fromEntries(entries);
}

const actionsFor = (...types: AggregatorEvent['type'][]) => allActions((handler) => action(handler, ...types));
const messageActions = allActions(messageAction);

export const patch = withDraft((current, fields: Partial<AggregatorContext>) => current.set(fields));
export const adopt = withDraft(storeRaftOutcome);
export const suspectSilent = withDraft(serving.suspectSilent);
export const proposeCommand = withDraft(
  (
    current,
    command: LogCommand,
    evidence: MergeEvidence | null = null,
    model: BlobRef | null = null,
    server: ServerState = {},
  ) => raftMember.proposeCommand(current, command, { evidence, model, server }),
);
export const settle = withDraft(raftMember.applyRaftOutcome);
export const reportEvaluation = withDraft(assessing.reportEvaluation);
export const takeCohort = withDraft(cohort.storeCohort);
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
export const stopIfTooManyFailed = withDraft((current, admitted: number, share: number) =>
  failures.stopIfTooManyFailed(current, { admitted, share }),
);
export const takeFailure = withDraft(failures.handleTrainingFailure);
export const admitLate = withDraft(joining.admitLateWorkers);
export const redirect = withDraft(joining.redirectWorker);
export const refuseSite = withDraft(joining.refuseSite);
export const update = withDraft(joining.setWorker);
export const beginLeading = withDraft(serving.beginLeading);
export const bypassedMembers = withDraft(serving.bypassedMembers);
export const endLeading = withDraft(serving.endLeading);
export const followMembers = withDraft(serving.followMembers);
export const hearMember = withDraft(serving.recordMemberHeartbeat);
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
export const noteStrayHeartbeat = withDraft(bypassing.trackStrayHeartbeat);
export const noteStrayRequest = withDraft(bypassing.trackStrayRequest);
export const stepAside = withDraft(bypassing.handOverWorkersAndLead);
export const watchProbe = withDraft(bypassing.handOverIfProbeUnanswered);
export const accuse = withDraft(removing.accuseOfEquivocation);
export const askAgainForRemovals = withDraft(removing.askAgainForRemovals);
export const askForRemoval = withDraft(removing.askForRemoval);
export const compareClaims = withDraft(removing.compareClaims);
export const compareStatements = withDraft(removing.accuseIfContradicted);

export const { askWhereAllStand, beatAsLeader, standForElection, tryToSaveAgain, makePart } = actionsFor();
export const { admitApplicants, computeFirstWeights, merge, noteAbandoned, proposeRound, proposeStop } = actionsFor();
export const { requestParts, evaluate, noteWrongMerge, tellAllFinished, tellAllStopped, tellStarted } = actionsFor();
export const { select, beginSum, takeProgress, timeOutStep, beginVerifying, lookAround } = actionsFor();
export const { hearCommittee, noteFollower, sendToLeader, tellFinished, tellStopped, noteLateAnswer } = messageActions;
export const { noteFailedSave } = actionsFor('saveFailed');
export const { restoreSeat } = actionsFor('restored');
export const { takeList, assess, takePart, takeShare, proposeBeginning, noteFruitlessDraw } = actionsFor('computed');
export const { proposeSelection, takeVerification } = actionsFor('computed');
export const { takeSave } = actionsFor('saved');
export const { giveUpPart, noteUncut, noteUnlisted, noteFailure, failVerification } = actionsFor('computeFailed');
export const { noteRequest } = actionsFor('PartRequested');
export const { takeUpdate } = actionsFor('UpdateSubmitted');
export const { noteLostLink } = actionsFor('linkDown', 'sendRefused');
export const { giveUpdates } = actionsFor('UpdatesRequested');
export const { takeUpdates } = actionsFor('UpdatesSent');
export const { hearHeartbeat } = actionsFor('HeartbeatSent');
export const { letGo } = actionsFor('WorkerLeft');
export const { takeApplicant } = actionsFor('JoinRequested');
export const { takeConfirmation } = actionsFor('JoinConfirmed');
export const { takeOffer } = actionsFor('PartOffered');
export const { takeDecline } = actionsFor('ServingDeclined');
export const { takeProbeAnswer } = actionsFor('ReachConfirmed');
export const { takeStranded } = actionsFor('NodeStranded');
export const { takeClaim } = actionsFor('UpdateClaimed');
export const { takeRemoval } = actionsFor('RemovalRequested');
export const { takeReport } = actionsFor('ClaimReported');
export const { noteStop } = actionsFor('StopRequested');
export const { reportRound } = actionsFor('computed', 'computeFailed');
export const { welcomeFollower } = actionsFor('TrainingRequested', 'TrainingFollowed');
export const { takeAnswer } = actionsFor('SumAnswered', 'SumDeclined');
export const { takeDeviceReport } = actionsFor('DeviceReported');
