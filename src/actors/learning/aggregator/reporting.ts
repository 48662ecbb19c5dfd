import { compute, record, reject, send } from '../../../authoring/actors/define.ts';
/**
 * What aggregators tell clients: that the training runs, its rounds, and its end.
 *
 * The leader answers; the other members say which one leads. Clients ask again from time to time, so none of this needs
 * a retry of its own, and a new leader learns of subscribed clients (`followers`) from their next request.
 */
import { assert, present } from '../../../kernel/assert.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { giveUpLead } from '../../../protocols/learning/round-commit/committee.ts';
import { describeEarlyStop, type Evaluation } from '../../../protocols/learning/training/early-stopping.ts';
import { describeRequestedStop } from '../../../protocols/learning/training/invariants.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { settle } from './agreement.ts';
import { evaluateTask, reportEvaluation } from './assessing.ts';
import { leads, patch, step, type AggregatorArguments, type AggregatorContext, type Draft } from './context.ts';
import { noteStrayRequest } from './reaching.ts';
import { finishedModelOf } from './site-errands.ts';
import { firstWeightsTask } from './verifying.ts';

function follow(draft: Draft, node: NodeId): void {
  const { followers } = draft.context;
  if (!followers.includes(node)) patch(draft, { followers: inIdOrder([...followers, node]) });
}

function tellAll(draft: Draft, message: Parameters<typeof send>[1]): void {
  for (const client of draft.context.followers) draft.commands.push(send(client, message));
}

/** A client asked before there is a model: it is answered once the training has begun. */
export const noteFollower = step((draft, event) => {
  if ('from' in event) follow(draft, event.from);
});

/** A client asks while the training runs: it follows from now on. */
export const welcomeFollower = step((draft, event) => {
  if (event.type !== 'TrainingRequested' && event.type !== 'TrainingFollowed') return;
  follow(draft, event.from);
  const attempt = event.type === 'TrainingRequested' ? event.message.attempt : event.message.sequence;
  draft.commands.push(send(event.from, { kind: 'TrainingStarted', attempt, round: draft.context.ledger.round }));
});

/** Another member leads, and answers clients. */
export const sendToLeader = step((draft, event) => {
  const { leader, self } = draft.context.agreement;
  if ('from' in event && leader !== null && leader !== self) {
    draft.commands.push(send(event.from, { kind: 'Redirected', to: leader }));
  }
  if (event.type === 'TrainingRequested' || event.type === 'StopRequested') {
    noteStrayRequest(draft, event.from, event.message.attempt);
  }
});

/** The first model is committed: tells all clients that asked so far. */
export const tellStarted = step((draft) => {
  draft.commands.push(record('training-started', { rounds: draft.context.options.rounds }));
  tellAll(draft, { kind: 'TrainingStarted', attempt: 0, round: draft.context.ledger.round });
});

// Evaluations run concurrently with the next round, since no decision depends on their results.

/** Whether the newest committed model has yet to be evaluated by this leader. */
export const evaluationIsDue = ({ context }: AggregatorArguments): boolean =>
  leads(context) &&
  context.options.sites === undefined &&
  context.ledger.round > context.evaluated &&
  context.evaluating === 0;

export const evaluate = step((draft) => {
  const { ledger, options } = draft.context;
  const { model, test, seed } = options;
  patch(draft, { evaluating: ledger.round });
  const weights = present(ledger.model, 'the model of a decided round');
  draft.commands.push(compute(evaluateTask, `evaluate-${ledger.round}`, { model, weights, test, seed }));
});

export const isEvaluation = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  event.task === evaluateTask &&
  event.key.startsWith('evaluate-');

/**
 * A model was evaluated, or could not be; where only the device failed, the newest model is evaluated after a while.
 */
export const reportRound = step((draft, event) => {
  if (event.type !== 'computed' && event.type !== 'computeFailed') return;
  assert(event.task === evaluateTask, 'the finished task is not an evaluation');
  const { evaluating: round, evaluated } = draft.context;
  const mayTryAgain = event.type === 'computeFailed' && event.reason === deviceFailed;
  patch(draft, { evaluating: 0, evaluated: mayTryAgain ? evaluated : Math.max(evaluated, round) });
  if (event.type === 'computeFailed') {
    return void draft.commands.push(record('task-failed', { task: event.task, round, reason: event.reason }));
  }
  reportEvaluation(draft, round, event.result as Evaluation);
});

export const lastIsEvaluated = ({ context }: AggregatorArguments): boolean =>
  context.options.sites !== undefined || context.evaluated >= context.ledger.round;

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

export const tellAllFinished = step((draft) => {
  const message = finishedMessage(draft.context);
  const {
    ledger: { earlyEnd },
    options,
  } = draft.context;
  const early = earlyEnd === undefined ? {} : { reason: describeEarlyStop(earlyEnd, options.earlyStopping) };
  draft.commands.push(record('training-finished', { rounds: message.rounds, weights: message.model.blob, ...early }));
  tellAll(draft, message);
});

/** A client asks after the end, or missed it. */
export const tellFinished = step((draft, event) => {
  if ('from' in event) draft.commands.push(send(event.from, finishedMessage(draft.context)));
});

export const tellAllStopped = step((draft) => {
  const message = stoppedMessage(draft.context);
  draft.commands.push(record('training-stopped', { round: message.round, reason: message.reason }));
  tellAll(draft, message);
});

export const tellStopped = step((draft, event) => {
  if ('from' in event) draft.commands.push(send(event.from, stoppedMessage(draft.context)));
});

/** Remembers a stop request until the training can be stopped. */
export const noteStop = step((draft, event) => {
  if (event.type !== 'StopRequested') return;
  if (parseNodeId(event.from)?.role !== 'client') {
    return void draft.commands.push(reject('foreignStop', { from: event.from }));
  }
  follow(draft, event.from);
  patch(draft, { stopReason: describeRequestedStop(event.from) });
});

/**
 * An essential task failed. A refusal would recur, so the training stops. After a device failure the leader steps down
 * instead, since another member's device may work.
 */
export const noteFailure = step((draft, event) => {
  if (event.type !== 'computeFailed') return;
  const { task, key, reason } = event;
  const { merging, drawing, agreement } = draft.context;
  const isAwaited = merging === null ? task === firstWeightsTask || key === drawing?.key : key === merging.key;
  assert(isAwaited, 'the failed task is not the one that the leader waits for');
  if (reason === deviceFailed) {
    draft.commands.push(record('task-failed', { task, reason }));
    return settle(draft, giveUpLead(agreement, deviceFailed));
  }
  patch(draft, { stopReason: toShortText(`${task} of ${key} was refused: ${reason}`), merging: null });
  draft.commands.push(record('task-failed', { task, reason }));
});

/** A merge whose total is not the sum of its parts shows a bug in the leader itself. */
export const noteWrongMerge = step((draft) => {
  patch(draft, { stopReason: 'the total of a merge was not the sum of its parts', merging: null });
  draft.commands.push(
    record('task-failed', { task: 'learning/merge-sums', reason: 'the total is not the sum of its parts' }),
  );
});
