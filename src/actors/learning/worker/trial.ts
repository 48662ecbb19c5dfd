/**
 * A site that hides failed trainings (`hidesFailures`) first tries its trainer on made-up rows, because a broken
 * trainer would otherwise go unnoticed. If the trial fails, the site says so in every round and spends no privacy
 * budget.
 *
 * The trial comes only at the start: later, the trainer's process might remember real rows.
 */
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { tryTrainerTask } from '../../../protocols/learning/private-training/trial.ts';
import { siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import type { WorkerArguments, WorkerContext } from './context.ts';
import { hidesFailures } from './privacy.ts';
import type { EventOf, WorkerStep } from './step.ts';
import { trainingInput } from './training.ts';

/** The trial's learning rate is tiny, because a rate that suits the real rows could diverge on made-up ones. */
const trialRate = 1e-6;

/**
 * Whether the site tests its trainer. It cannot test a trainer that reads its own rows, or a Flower client, which needs
 * the instructions of its server.
 */
function needsTrial(context: WorkerContext): boolean {
  const { options } = context;
  const { model } = options;
  if (model.name !== 'process' || model.plan !== undefined || siteDataOf(options).train === null) return false;
  return hidesFailures(context);
}

/** Starts the trial, if the site needs one. */
function beginTrial(step: WorkerStep): void {
  if (!needsTrial(step.state)) return;
  const { start, batch } = step.state.options;
  // The worker's state and the batch size that a site chooses derive from its rows, so the trial uses neither.
  const regularInput = trainingInput({ ...step.state, weights: start, round: 1, kept: null });
  const input = {
    ...regularInput,
    epochs: 1,
    ...('steps' in regularInput && { steps: 1 }),
    batch: Math.max(2, batch),
    rate: trialRate,
  };
  step.set({ trial: 'running' });
  step.compute(tryTrainerTask.name, 'trial', input);
}

/** Whether the event ends the trial. */
export const isTrialTask = ({ event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.task === tryTrainerTask.name;

/**
 * Records the result of the trial. A failure of the device counts as a pass, because it shows no fault of the trainer.
 */
function endTrial(step: WorkerStep, event: EventOf<'computed' | 'computeFailed'>): void {
  if (event.type === 'computed' || event.reason === deviceFailed) return step.set({ trial: 'passed' });

  const remedy = 'make it accept any rows of the declared shape, and start the node again';
  const warning = `the trainer of ${step.state.presence.self} fails on made-up rows, so this site does not train: ${remedy}`;
  step.set({ trial: 'failed' });
  step.observe('task-failed', { task: event.task, round: 0, reason: event.reason, warning });
}

/** The actions of this file, under their names in the chart. */
export const trialActions = { beginTrial, endTrial };
