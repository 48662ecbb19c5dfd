/**
 * What a leader computes between merging a round and proposing it: the model's evaluation for early stopping, and the
 * workers' utilities for selection. Both are committed with the model, so a change of leader loses neither.
 */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { nextClip } from '../../../ml/privacy/adaptive-clipping.ts';
import type { Trial } from '../../../ml/selection/oort.ts';
import { readTrainerScores } from '../../../protocols/learning/learner/observations.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import type { RoundFindings } from '../../../protocols/learning/round-commit/messages.ts';
import { noteTrialsTask, type NoteTrialsInput } from '../../../protocols/learning/round-commit/selection-tasks.ts';
import { progressAfter, type RoundEvaluation } from '../../../protocols/learning/training/early-stopping.ts';
import { selectionNeedsMetrics } from '../../../protocols/learning/training/options.ts';
import { cohortWaitUsOf } from './cohort.ts';
import { clipOf, type AggregatorArguments, type AggregatorContext, type MergeResult } from './context.ts';
import type { AggregatorStep, EventOf } from './step.ts';

export const evaluateTaskName = 'learning/evaluate';

/** Adds one task's result to the accumulated results of a merge. */
export const mergeResultWith = ({ merging }: AggregatorContext, result: Value): MergeResult => ({
  ...merging?.merged,
  ...(result as MergeResult),
});

const lacksEvaluation = ({ options }: AggregatorContext, { loss }: MergeResult): boolean =>
  options.earlyStopping !== undefined && options.sites === undefined && loss === undefined;

const lacksHistory = ({ options }: AggregatorContext, { history }: MergeResult): boolean =>
  selectionNeedsMetrics(options) && history === undefined;

/** Whether a task of the merge has ended, and the round still lacks its evaluation or the workers' utilities. */
export const mergeNeedsMetrics = ({ context, event }: AggregatorArguments): boolean => {
  if (event.type !== 'computed' || event.key !== context.merging?.key) return false;
  const merged = mergeResultWith(context, event.result);
  return lacksEvaluation(context, merged) || lacksHistory(context, merged);
};

/**
 * Starts the next task that a merged round needs, under the key of the merge. The evaluation comes last, because a
 * round can close without it.
 */
export function computeMergeMetrics(step: AggregatorStep, { result }: EventOf<'computed'>): void {
  const { ledger, options } = step.state;
  const { model, test, seed } = options;
  const merging = present(step.state.merging, 'the merge that is assessed');
  const { key, parts } = merging;
  const merged = mergeResultWith(step.state, result);
  step.set({ merging: { ...merging, merged } });
  if (!lacksHistory(step.state, merged)) {
    return step.compute(evaluateTaskName, key, { model, weights: merged.weights, test, seed });
  }
  const { round, list } = present(ledger.selection, 'the selection of a merged round');
  // Oort's history records each worker's utility and duration in this round.
  const trials = parts.flatMap(({ counted, utilities = [], tookUs = [] }) =>
    counted.map(({ worker }, index): Trial => [worker, round, utilities[index] ?? 0, tookUs[index] ?? 0]),
  );
  const input: NoteTrialsInput = {
    history: ledger.carried?.history ?? null,
    round,
    selected: list,
    trials,
    waitedUs: cohortWaitUsOf(step),
  };
  step.compute(noteTrialsTask.name, key, input);
}

/**
 * What a `roundClosed` command holds besides the model: the strategy's state, the history for selection, the next
 * clipping norm, and the progress of early stopping.
 */
export function roundFindingsOf(
  context: AggregatorContext,
  { state, broadcast, history, accuracy, loss, unclipped }: MergeResult,
): RoundFindings {
  const { options, ledger } = context;
  const clip =
    unclipped === undefined ? undefined : nextClip(clipOf(context)!, unclipped, options.privacy!.adaptiveClip!);
  const findings = defined({ state: state?.blob, broadcast: broadcast?.blob, history, clip });
  if (options.earlyStopping === undefined) return findings;
  if (accuracy === undefined || loss === undefined) return { ...findings, ...defined({ best: ledger.carried?.best }) };
  const evaluation = { accuracy, loss };
  return {
    ...findings,
    evaluation,
    ...progressAfter(options.earlyStopping, ledger.carried?.best, ledger.round + 1, evaluation),
  };
}

/** Emits the evaluation of a committed round and sends it to the clients. */
export function reportEvaluation(step: AggregatorStep, round: number, evaluation: RoundEvaluation): void {
  const { accuracy, loss } = evaluation;
  step.observe('round-evaluated', { round, accuracy, loss, ...readTrainerScores(evaluation) });
  for (const client of step.state.subscribers) {
    step.send(client, { kind: 'RoundReported', round, accuracy });
  }
}
