/**
 * Fetches the results of every ended training for this node, even of a training that the node has missed, and deletes
 * the inputs of ended trainings. The node tries the missing results in passes, with a growing pause between passes.
 */
import type { Micros } from '../../../kernel/time.ts';
import { trainingFilesOf, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { hasTrainingEnded } from '../../../protocols/learning/training-operations.ts';
import { isSubmitting } from './operations.ts';
import { ownResultOf } from './peer-results.ts';
import { observeOwn, trainingSourcesOf, type QueuePart, type QueueStep } from './step.ts';

export type ResultDelivery = {
  /** The node has left the trainings before this one. */
  readonly turn: number;
  /** The trainings whose results this pass has yet to try, newest first. */
  readonly untried: readonly number[];
  /** The trainings whose results this pass could not get. */
  readonly failed: readonly number[];
  readonly failedPasses: number;
  readonly dueAt: Micros;
  /** Whether the inputs of ended trainings are still to be deleted. */
  readonly isPruneDue: boolean;
};

/** Retries slow down to about one a minute. */
const doublingsMax = 8;

/** Whether the steward has ordered the results of a training, and still waits for them. */
const isDelivering = (step: QueueStep): boolean => step.awaits('delivered');

function advance(step: QueueStep): void {
  const { list, turn } = step.state;
  const hasEntered = turn !== null && turn.phase !== 'entering' && turn.phase !== 'ahead';
  if (hasEntered && turn.number > step.state.delivery.turn) queueLeftTrainings(step, turn.number);
  if (step.state.delivery.isPruneDue && !isSubmitting(step)) pruneInputs(step);

  const { delivery } = step.state;
  const [number, ...untried] = delivery.untried;
  if (number === undefined || isDelivering(step) || !step.isDueElseWake(delivery.dueAt)) return;

  const training = list.trainings[number - 1]!;
  step.set({ delivery: { ...delivery, untried } });
  // Peers may end with different models, and each keeps its own. Only the registrar always fetches the result that the
  // list names, because its owner downloads that result from it.
  const own = !step.isRegistrar && ownResultOf(step, training) !== undefined && { keepsOwn: true as const };
  step.order('queue/deliver', { training, peers: trainingSourcesOf(step), ...own }, ['delivered', training]);
}

function queueLeftTrainings(step: QueueStep, turn: number): void {
  const { delivery, list } = step.state;
  const left = list.trainings.slice(delivery.turn - 1, turn - 1).map(({ number }) => number);
  const untried = [...left.toReversed(), ...delivery.failed, ...delivery.untried];
  step.set({ delivery: { turn, untried, failed: [], failedPasses: 0, dueAt: 0, isPruneDue: true } });
}

function pruneInputs(step: QueueStep): void {
  const { delivery, list } = step.state;
  step.set({ delivery: { ...delivery, isPruneDue: false } });
  const kept = list.trainings.filter((training) => !hasTrainingEnded(training)).flatMap(trainingFilesOf);
  step.order('queue/prune', { kept });
}

function finishDelivery(step: QueueStep, isComplete: boolean, { number, id }: TrainingEntry): void {
  const { delivery } = step.state;
  if (isComplete) observeOwn(step, 'queue-delivered', { number, id });

  const failed = isComplete ? delivery.failed : [...delivery.failed, number];
  if (delivery.untried.length > 0) return step.set({ delivery: { ...delivery, failed } });

  const dueAt = step.retryAt(delivery.failedPasses, doublingsMax);
  step.set({ delivery: { ...delivery, untried: failed, failed: [], failedPasses: delivery.failedPasses + 1, dueAt } });
}

export const deliveryPart: QueuePart = { callbacks: { delivered: finishDelivery }, advance };
