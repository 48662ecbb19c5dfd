/**
 * Gradients that owners submit. A worker forwards its owner's to the coordinator, where all wait for the next round.
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { errorCodes, requestError, type RequestBody } from '../../../protocols/peers/requests/messages.ts';
import { parametersOf, trainingLimits } from '../../../protocols/peers/training/rules.ts';
import { inspectTask } from '../../../protocols/peers/training/tasks.ts';
import type { PeerName } from '../part.ts';
import { computeThen, continuation, isBusy, isError, type Fallible } from './continuations.ts';
import { remoteShards } from './distribution.ts';
import { errorWords, reply, request, type Caller } from './requests.ts';
import { endSubmission, scheduleRound } from './rounds.ts';
import { change, nameOf, type Submitter, type WorkNode } from './state.ts';

type Computed = Fallible<{ readonly update: BlobRef }>;
type Submission = { readonly submitter: Submitter; readonly samples: number; readonly training: string };

const replaced = 'the model or its data set has been replaced; submit a gradient of the model after training.start';

function obstacleOf({ state }: WorkNode, submission: Submission): string | undefined {
  const { training, dataset, submitted, isPreparing } = state;
  if (isPreparing || training?.id !== submission.training || training.dataset !== dataset?.id) return replaced;
  if (submitted.length >= trainingLimits.submittedMax) return `${submitted.length} gradients already wait; try again`;
  if (typeof submission.submitter === 'string') return undefined;
  const { key } = submission.submitter;
  if (training.phase !== 'running' && !state.authorized.includes(key)) {
    const remedy = 'its owner can continue it, or authorise this node with work.authorize';
    if (training.phase === 'stopped') return `its training is stopped; ${remedy}`;
    if (training.amendedBy?.includes(key)) return `its finished training has taken a gradient of this node; ${remedy}`;
  }
  const isWaiting = submitted.some(({ submitter }) => typeof submitter !== 'string' && submitter.key === key);
  return isWaiting ? 'a gradient of this node already waits for the next round; try again' : undefined;
}

function enqueue(node: WorkNode, submission: Submission, result: Computed): void {
  const { submitter, samples } = submission;
  if (isError(result)) return endSubmission(node, submitter, result.reason);
  const obstacle = obstacleOf(node, submission);
  if (obstacle !== undefined) return endSubmission(node, submitter, obstacle);
  const worker = typeof submitter === 'string' ? submitter : `submitted/${submitter.key}`;
  change(node, { submitted: [...node.state.submitted, { worker, submitter, update: result.update, samples }] });
  scheduleRound(node);
}

export const enqueueGradient = continuation('gradientRead', enqueue);

type Forward = { readonly id: string; readonly coordinator: string; readonly shard: string; readonly samples: number };

export const forwardGradient = continuation('forwardGradient', (node, forward: Forward, result: Computed) => {
  const { id, coordinator, shard, samples } = forward;
  if (isError(result)) return node.decline(id, result.reason);
  request(node, coordinator, { kind: 'SubmitUpdate', update: result.update, shard, samples }, forwarded(forward));
});

const forwarded = continuation(
  'forwarded',
  (node, { id, coordinator }: Forward, result: Fallible<{ round: number }>) => {
    if (!isError(result)) return node.answer(id, { round: result.round });
    const doubt = result.code === errorCodes.timeout ? '; if it received the gradient, it may still apply it' : '';
    node.decline(id, `the coordinator ${errorWords(nameOf(node, coordinator), result)}${doubt}`);
  },
);

type SubmitUpdate = Extract<RequestBody, { kind: 'SubmitUpdate' }> & { readonly id: string };

/** The shard that a worker was given is its authorisation, and bounds its weight. */
export function receiveUpdate(node: WorkNode, message: SubmitUpdate, from: PeerName): void {
  const { id, update, samples } = message;
  const { training } = node.state;
  const submitter = { key: node.contact(from)!.key, id };
  const shard = remoteShards(node).find(({ key }) => key === submitter.key);
  if (shard === undefined || node.contact(from)?.introduced) {
    node.reject('unauthorizedRequest');
    return reply(node, submitter, requestError('unauthorized', 'this node is not a worker of its training'));
  }
  const decline = (reason: string): void => endSubmission(node, submitter, reason);
  if (training === null || shard.data.blob !== message.shard) return decline(replaced);
  const parameters = parametersOf(training.settings);
  if (update.bytes !== 4 * parameters) return decline(replaced);
  if (samples > shard.samples) {
    return decline(`\`samples\` may be at most ${shard.samples}, the size of this node's shard`);
  }
  if (isBusy(node)) return decline('it is busy; try again');
  computeThen(
    node,
    inspectTask,
    { update, settings: training.settings },
    inspected({ submitter, samples, update, training: training.id }),
  );
}

type Inspection = Fallible<{ readonly fault: string | null }>;
type Received = Submission & { readonly submitter: Caller; readonly update: BlobRef };

const inspected = continuation('updateInspected', (node, received: Received, result: Inspection) => {
  const { submitter, update } = received;
  if (isError(result)) return endSubmission(node, submitter, result.reason);
  if (result.fault === null) return enqueue(node, received, { update });
  reply(node, submitter, requestError('invalid', `the update is refused (${result.fault})`));
  node.blame(nameOf(node, submitter.key), result.fault);
});
