/** How a parameter server ends a training: after its last round, or early and with a reason. */
import { deviceFailed } from '../../kernel/node/tasks.ts';
import { taskFailed } from '../../protocols/learning/learner/observations.ts';
import { learnersOf } from '../../protocols/learning/learner/options.ts';
import { stopTraining } from '../../protocols/learning/learner/site-table.ts';
import * as sites from './server-sites.ts';
import { unfitMax, type Server, type ServerStep } from './serving.ts';
import type { EventOf } from './step.ts';

const roundOf = ({ model }: Server): number => (model?.version ?? 0) + 1;

function noteStop(step: ServerStep, reason: string): void {
  const round = roundOf(step.state);
  if (step.state.siteTable !== undefined) stopTraining(step, reason);
  step.observe('parameter-server-stopped', { round, words: `the server stopped in round ${round}: ${reason}` });
}

export function noteFailure(step: ServerStep, { task, reason }: EventOf<'computeFailed'>): void {
  step.issue(taskFailed(task, reason, roundOf(step.state)));
  if (reason !== deviceFailed) noteStop(step, reason);
}

export function noteDivergence(step: ServerStep): void {
  const found = `the last ${unfitMax} updates of every worker had bad values, so the training has diverged`;
  noteStop(step, `${found}; lower asynchronous.rate, momentum or serverRate`);
}

/** Observes that the training has reached its last round, or why it has not. */
export function finish(step: ServerStep): void {
  const stopped = step.state.siteTable?.stopped ?? null;
  if (stopped === null) step.observe('parameter-server-finished', {});
  else noteStop(step, stopped);
}

/** Answers a worker that still asks after the end of the training. */
export function dismissSender(step: ServerStep, { from }: EventOf<'ResultQueried'>): void {
  if (step.state.siteTable === undefined) step.send(from, { kind: 'AssignmentsEnded' });
  else sites.sendPoll(step, [from]);
}

/** Tells all workers that the training has ended. Sites get the last model instead. */
export function dismiss(step: ServerStep): void {
  if (step.state.siteTable !== undefined) return sites.deliverLastModel(step);
  for (const worker of learnersOf(step.state.options)) step.send(worker, { kind: 'AssignmentsEnded' });
}
