/**
 * Answers clients, evaluates committed models for them, and tells them of the training's start, rounds and end. It also
 * records why a training must stop: a client has asked, or one of the leader's tasks has failed.
 *
 * The leader answers, and the other members redirect clients to it. Clients repeat their requests from time to time. So
 * no message here needs a retry, and a new leader learns of the subscribed clients from their next
 * request.
 */
import { assert, present } from '../../../kernel/assert.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { predictsPersonally } from '../../../ml/strategies/algorithm.ts';
import { askTrainerForOutputs } from '../../../protocols/learning/learner/observations.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { giveUpLead } from '../../../protocols/learning/round-commit/committee.ts';
import { describeEarlyStop, type RoundEvaluation } from '../../../protocols/learning/training/early-stopping.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { predictorFields } from '../../../protocols/learning/training/strategy.ts';
import { evaluateTaskName, reportEvaluation } from './assessing.ts';
import { trackStrayRequest } from './bypassing-members.ts';
import {
  hasAllRounds,
  leads,
  type AggregatorArguments,
  type AggregatorContext,
  type AggregatorMessage,
} from './context.ts';
import { applyRaftOutcome } from './raft-member.ts';
import { finishedModelOf } from './site-requests.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { initialModelTaskName } from './verifying.ts';

type ClientRequest = EventOf<'TrainingRequested' | 'TrainingFollowed' | 'StopRequested'>;

function addSubscriber(step: AggregatorStep, node: NodeId): void {
  const { subscribers } = step.state;
  if (!subscribers.includes(node)) step.set({ subscribers: inIdOrder([...subscribers, node]) });
}

function sendToSubscribers(step: AggregatorStep, message: AggregatorMessage): void {
  for (const client of step.state.subscribers) step.send(client, message);
}

/** Subscribes a client that asks before there is a model. `announceStart` answers it once the training has begun. */
function subscribeClient(step: AggregatorStep, { from }: EventOf<'TrainingRequested' | 'TrainingFollowed'>): void {
  addSubscriber(step, from);
}

/** Subscribes a client that asks while the training runs, and tells it the current round. */
function subscribeAndAnswerClient(
  step: AggregatorStep,
  event: EventOf<'TrainingRequested' | 'TrainingFollowed'>,
): void {
  addSubscriber(step, event.from);
  const attempt = event.type === 'TrainingRequested' ? event.message.attempt : event.message.sequence;
  step.send(event.from, { kind: 'TrainingStarted', attempt, round: step.state.ledger.round });
}

/** Redirects a client to the member that leads. */
function redirectToLeader(step: AggregatorStep, event: ClientRequest): void {
  const { leader, self } = step.state.agreement;
  if (leader !== null && leader !== self) {
    step.send(event.from, { kind: 'Redirected', to: leader });
  }
  if (event.type === 'TrainingRequested' || event.type === 'StopRequested') {
    trackStrayRequest(step, event.from, event.message.attempt);
  }
}

/** Tells the subscribed clients that the training has begun, once the initial model is committed. */
function announceStart(step: AggregatorStep): void {
  step.observe('training-started', { rounds: step.state.options.rounds });
  sendToSubscribers(step, { kind: 'TrainingStarted', attempt: 0, round: step.state.ledger.round });
}

// Evaluations run concurrently with the next round, since no decision depends on their results.

/** Whether the leader scores the models. At sites, and under a personal predictor, the workers do. */
const evaluatesModels = ({ options }: AggregatorContext): boolean =>
  options.sites === undefined && !predictsPersonally(options.strategy);

/** Whether the newest committed model has yet to be evaluated by this leader. */
export const evaluationIsDue = ({ context }: AggregatorArguments): boolean =>
  leads(context) && evaluatesModels(context) && context.ledger.round > context.evaluated && context.evaluating === 0;

function evaluateModel(step: AggregatorStep): void {
  const { ledger, options } = step.state;
  const { model, test, seed } = options;
  step.set({ evaluating: ledger.round });
  const weights = present(ledger.model, 'the model of a decided round');
  const predictor = predictorFields(options, ledger.carried?.broadcast);
  const input = {
    model,
    weights,
    test,
    seed,
    ...askTrainerForOutputs(options, hasAllRounds(step.state)),
    ...predictor,
  };
  step.compute(evaluateTaskName, `evaluate-${ledger.round}`, input);
}

export const isEvaluationTask = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  event.task === evaluateTaskName &&
  event.key.startsWith('evaluate-');

/** Reports the end of an evaluation. If only the device failed, the newest model is evaluated after a pause. */
function finishEvaluation(step: AggregatorStep, event: EventOf<'computed' | 'computeFailed'>): void {
  assert(event.task === evaluateTaskName, 'the finished task is not an evaluation');
  const { evaluating: round, evaluated } = step.state;
  const mayTryAgain = event.type === 'computeFailed' && event.reason === deviceFailed;
  step.set({ evaluating: 0, evaluated: mayTryAgain ? evaluated : Math.max(evaluated, round) });
  if (event.type === 'computeFailed') {
    return step.observe('task-failed', { task: event.task, round, reason: event.reason });
  }
  reportEvaluation(step, round, event.result as RoundEvaluation);
}

export const isFinalModelEvaluated = ({ context }: AggregatorArguments): boolean =>
  !evaluatesModels(context) || context.evaluated >= context.ledger.round;

// The end.

const finishedMessage = (context: AggregatorContext) =>
  ({
    kind: 'TrainingFinished',
    rounds: context.ledger.round,
    model: present(context.ledger.model, 'the model of a finished training'),
    ...defined({ result: finishedModelOf(context) }),
  }) as const;

const stoppedMessage = (context: AggregatorContext) =>
  ({
    kind: 'TrainingStopped',
    round: context.ledger.round,
    reason: present(context.ledger.stopReason, 'the reason of a stop'),
    ...defined({ result: finishedModelOf(context) }),
  }) as const;

function announceFinish(step: AggregatorStep): void {
  const message = finishedMessage(step.state);
  const { ledger, options } = step.state;
  const { earlyEnd } = ledger;
  const early = earlyEnd === undefined ? {} : { reason: describeEarlyStop(earlyEnd, options.earlyStopping) };
  step.observe('training-finished', { rounds: message.rounds, weights: message.model.blob, ...early });
  sendToSubscribers(step, message);
}

/** Answers a client that asks after the training has finished, or that has missed the announcement. */
function replyFinished(step: AggregatorStep, { from }: ClientRequest): void {
  step.send(from, finishedMessage(step.state));
}

function announceStop(step: AggregatorStep): void {
  const message = stoppedMessage(step.state);
  const { round, reason } = message;
  step.observe('training-stopped', { round, reason, ...defined({ askedBy: step.state.ledger.stopAskedBy }) });
  sendToSubscribers(step, message);
}

function replyStopped(step: AggregatorStep, { from }: ClientRequest): void {
  step.send(from, stoppedMessage(step.state));
}

/** Remembers a stop request until the training can be stopped. */
function recordStopRequest(step: AggregatorStep, { from }: EventOf<'StopRequested'>): void {
  if (parseNodeId(from)?.role !== 'client') return step.reject('foreignStop', from);
  addSubscriber(step, from);
  step.set({ stopReason: { askedBy: from } });
}

/**
 * Handles the failure of a task that the leader needs. If the device failed, the leader steps down, since another
 * member's device may work. Any other failure would recur, so the training stops.
 */
function stopOrStepDown(step: AggregatorStep, { task, key, reason }: EventOf<'computeFailed'>): void {
  const { merging, drawing, agreement } = step.state;
  const isAwaited = merging === null ? task === initialModelTaskName || key === drawing?.key : key === merging.key;
  assert(isAwaited, 'the failed task is not the one that the leader waits for');
  if (reason === deviceFailed) {
    step.observe('task-failed', { task, reason });
    return applyRaftOutcome(step, giveUpLead(agreement, deviceFailed));
  }
  step.set({ stopReason: toShortText(`${task} of ${key} was refused: ${reason}`), merging: null });
  step.observe('task-failed', { task, reason });
}

/** Stops the training after a merge whose total is not the sum of its parts, which shows a bug in the leader itself. */
function stopForWrongMerge(step: AggregatorStep): void {
  step.set({ stopReason: 'the total of a merge was not the sum of its parts', merging: null });
  step.observe('task-failed', { task: 'learning/merge-sums', reason: 'the total is not the sum of its parts' });
}

export const clientHandlers = {
  subscribeClient,
  subscribeAndAnswerClient,
  redirectToLeader,
  announceStart,
  evaluateModel,
  finishEvaluation,
  announceFinish,
  replyFinished,
  announceStop,
  replyStopped,
  recordStopRequest,
  stopOrStepDown,
  stopForWrongMerge,
};
