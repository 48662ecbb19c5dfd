/**
 * A site that hides failed trainings first tries its trainer on made-up rows. If that fails, it says so in every round
 * and spends no budget. The trial comes only at the start: later, the trainer's process might remember real rows.
 */
import { act, compute, record, type Effects } from '../../../authoring/actors/define.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { tryTrainerTask } from '../../../protocols/learning/private-training/trial.ts';
import { hasFullResult } from '../../../protocols/learning/training/site-metrics.ts';
import { siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import type { WorkerArguments, WorkerContext, WorkerEvent } from './context.ts';
import { hidesFailures } from './privacy.ts';
import { trainingInput } from './training.ts';

/** A rate that suits the real rows could diverge on made-up ones. */
const trialRate = 1e-6;

/** No rows can be made up for a trainer that reads its own, and a Flower client needs the orders of its server. */
function needsTrial(context: WorkerContext): boolean {
  const { options } = context;
  const { model } = options;
  if (model.name !== 'process' || model.plan !== undefined || siteDataOf(options).train === null) return false;
  return hasFullResult(options) && hidesFailures(context);
}

/** Asks for the trial, if the site needs one. */
export const beginTrial = act<WorkerContext, WorkerEvent>(({ context }): Effects<WorkerContext> => {
  if (!needsTrial(context)) return {};
  const { start, batch } = context.options;
  // The worker's state, and the batch that a site chooses, derive from its rows.
  const usual = trainingInput({ ...context, weights: start, round: 1, kept: null });
  const input = {
    ...usual,
    epochs: 1,
    ...('steps' in usual && { steps: 1 }),
    batch: Math.max(2, batch),
    rate: trialRate,
  };
  return { context: { trial: 'running' }, commands: [compute(tryTrainerTask.name, 'trial', input)] };
});

/** Whether the event ends the trial. */
export const isTrial = ({ event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.task === tryTrainerTask.name;

/** Takes the end of the trial. A failed device says nothing against the trainer. */
export const endTrial = act<WorkerContext, WorkerEvent>(({ context, event }): Effects<WorkerContext> => {
  if (event.type !== 'computeFailed' || event.reason === deviceFailed) return { context: { trial: 'passed' } };

  const remedy = 'correct it, and start the node again. If it needs real rows, training.result: brief omits this trial';
  const warning = `the trainer of ${context.presence.self} fails on made-up rows, so this site does not train: ${remedy}`;
  const failed = record('task-failed', { task: event.task, round: 0, reason: event.reason, warning });
  return { context: { trial: 'failed' }, commands: [failed] };
});
