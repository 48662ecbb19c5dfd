/**
 * A site compares the finished model with one that it trains on its own rows alone (learner/comparison.ts).
 *
 * It does so after it has the model, so that no round waits for this work. It confirms the model only afterwards,
 * because the training ends with the last confirmation, and a network's next training would interrupt the task.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  addComparison,
  comparisonCommand,
  comparisonIn,
  explainNoComparison,
  listReleasedFigures,
  observeComparison,
  wantsComparison,
  whyNoComparison,
  type ComparingSite,
  type ModelToCompare,
} from '../../../protocols/learning/learner/comparison.ts';
import type { WorkerArguments, WorkerContext } from './context.ts';
import type { EventOf, WorkerStep } from './step.ts';

const comparisonKey = 'comparison';

const comparingSiteOf = ({ presence, options }: WorkerContext): ComparingSite => ({ self: presence.self, options });

/**
 * Adds the comparison to the last evaluation if the site's policy releases the metrics of its local model, because the
 * site must report them with that evaluation.
 */
export function compareEarlyIfReleased(context: WorkerContext, evaluation: ComputeCommand): ComputeCommand {
  if (listReleasedFigures(context.options).length === 0) return evaluation;
  return addComparison(comparingSiteOf(context), evaluation, context.kept?.personal);
}

/** Observes the comparison in the result of a task, if it has one. */
export function recordComparison(step: WorkerStep, result: Value): void {
  const comparison = comparisonIn(result);
  if (comparison === undefined) return;
  step.set({ comparedRound: comparison.round });
  step.issue(observeComparison(comparison));
}

/** Begins to compare the finished model, which `asker` has delivered, or tells the owner why the site does not. */
export function beginComparison(step: WorkerStep, asker: NodeId, { round, weights }: ModelToCompare): void {
  const { options, comparedRound, kept } = step.state;
  if (!wantsComparison(options) || comparedRound === round) return;
  const whyNot = whyNoComparison(options);
  if (whyNot !== undefined) return step.issue(explainNoComparison({ round, weights }, whyNot));

  const model = { round, weights, personal: kept?.personal };
  step.set({ comparing: { round, weights, asker } });
  step.issue(comparisonCommand(comparingSiteOf(step.state), comparisonKey, model));
}

/** Confirms that the site has the finished model, or leaves that to `endComparison` if the comparison still runs. */
export function confirmFinalModel(step: WorkerStep, to: NodeId, round: number): void {
  const { comparing } = step.state;
  if (comparing) step.set({ comparing: { ...comparing, asker: to } });
  else step.send(to, { kind: 'SiteReported', round, purpose: 'keep', report: {} });
}

/** Whether the event ends the task of `beginComparison`. */
export const isComparisonTask = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  event.key === comparisonKey &&
  Boolean(context.comparing);

function endComparison(step: WorkerStep, event: EventOf<'computed' | 'computeFailed'>): void {
  const { asker, ...model } = step.state.comparing!;
  if (event.type === 'computed') recordComparison(step, event.result);
  else step.issue(explainNoComparison(model, `it failed: ${event.reason}`));
  step.set({ comparing: null });
  confirmFinalModel(step, asker, model.round);
}

/** The actions of this file, under their names in the chart. */
export const comparisonActions = { endComparison };
