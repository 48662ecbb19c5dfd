/**
 * The worker's handlers as earlier programs import them: as actions of a chart, or as functions that return commands.
 */
import { formerWorkerNames } from '../actors/learning/former-chart-names.ts';
import * as presences from '../actors/learning/presence.ts';
import * as compressing from '../actors/learning/worker/compressing.ts';
import type { WorkerArguments, WorkerContext, WorkerEvent } from '../actors/learning/worker/context.ts';
import { heartbeatsPerDeviceReport, reportDevice } from '../actors/learning/worker/joining.ts';
import * as privacy from '../actors/learning/worker/privacy.ts';
import { workerActions as presentActions } from '../actors/learning/worker/setup.ts';
import { WorkerStep } from '../actors/learning/worker/step.ts';
import * as training from '../actors/learning/worker/training.ts';
import { act, stampOf, type ActFunction, type Effects, type IssuedCommand } from '../authoring/actors/define.ts';
import { Step } from '../kernel/step.ts';
import { withFormerKeys } from './renamed-handlers.ts';

const renames = formerWorkerNames.actions;
const workerActions = withFormerKeys(presentActions, renames);

export const compressionActions = withFormerKeys(compressing.compressionActions, renames);
export const privacyActions = withFormerKeys(privacy.privacyActions, renames);
export const trainingActions = withFormerKeys(training.trainingActions, renames);

type Decide = (given: WorkerArguments) => Effects<WorkerContext>;

/** The function that `act` has made an action from. */
const decideOf = (action: unknown): Decide => (action as ActFunction).decide as Decide;

/** The worker's actions, each of which does nothing unless the event has one of these types. */
function actionsFor(...types: readonly WorkerEvent['type'][]): typeof workerActions {
  const entries = Object.entries(workerActions).map(([name, action]) => {
    const decide = decideOf(action);
    return [name, act<WorkerContext, WorkerEvent>((given) => (types.includes(given.event.type) ? decide(given) : {}))];
  });
  return Object.fromEntries(entries) as typeof workerActions;
}

export const { askToJoin, askWhoServes, avoidAggregator, beat, confirm, saveShard, seek, tryAnew } = workerActions;
export const { noteLostUpdate, noteReceipt, sayGoodbye, submit, tellFailedTrial, train } = workerActions;
export const { compress, evaluate, releaseUpdate, restoreResidual, saveTrained, takeEvaluation } = workerActions;
export const { mask, saveSealed, takeSpending, takeZeroUpdate } = workerActions;
export const { restoreEnrolled, restoreTrained, takeRecords } = actionsFor('restored');
export const { askAnother, chooseAggregator } = actionsFor('PeersFound');
export const { confirmAgain, takeShare } = actionsFor('JoinAccepted');
export const { turnTo } = actionsFor('Redirected');
export const { confirmReach } = actionsFor('ReachProbed');
export const { takeRound, takeServer } = actionsFor('RoundOpened');
export const { askVaultForAnswer } = actionsFor('SumAsked');
export const { takeReading } = actionsFor('deviceRead');
export const { revoke } = actionsFor('operation');
export const { takeCompressed, takeTrained, takeUpdate } = actionsFor('computed');
export const { recordFailure } = actionsFor('computeFailed');
export const { giveUpRound } = actionsFor('computeFailed', 'vaultRefused');
export const { openRows, takeMasked, trainOnOpened, openRows: continueTraining } = actionsFor('vaultDone');
export const { noteRefusal } = actionsFor('vaultRefused');
export const { answerRevocation, answerSum } = actionsFor('vaultDone', 'vaultRefused');

/** Rejects a message of any kind. */
export const refuseStale = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type === 'RoundOpened') return decideOf(workerActions.refuseStale)({ context, event });
  return 'from' in event ? effectsOf((step) => step.reject(`stale${event.type}`, event.from), context) : {};
});

function effectsOf(handler: (step: WorkerStep) => void, context: WorkerContext, event?: WorkerEvent) {
  const step = new WorkerStep(context, event === undefined ? {} : stampOf(event));
  handler(step);
  return { ...(step.state !== context && { context: step.state }), commands: step.commands as IssuedCommand[] };
}

export const storePrivately = (context: WorkerContext, event: WorkerEvent): Effects<WorkerContext> =>
  effectsOf(privacy.storePrivately, context, event);

export const trainPrivately = (context: WorkerContext, event: WorkerEvent): Effects<WorkerContext> =>
  effectsOf(privacy.beginPrivateTraining, context, event);

export const deviceReportOf = (context: WorkerContext): IssuedCommand[] => effectsOf(reportDevice, context).commands;

export const repeatedDeviceReport = (context: WorkerContext): IssuedCommand[] =>
  context.heartbeats % heartbeatsPerDeviceReport === 0 ? deviceReportOf(context) : [];

export function askForPeers(presence: presences.Presence, role: string, attempt: number): IssuedCommand[] {
  const step = new Step({ presence }, {});
  presences.askForPeers(step, role, attempt);
  return step.commands as IssuedCommand[];
}
