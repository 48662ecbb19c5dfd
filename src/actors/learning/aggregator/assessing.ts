/**
 * What a leader computes between merging a round and proposing it: the table of attendance, the workers' utilities for
 * selection, and the model's evaluation for early stopping. All are committed with the model, so a change of leader loses
 * none.
 */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { nextClip } from '../../../ml/privacy/adaptive-clipping.ts';
import type { Trial } from '../../../ml/selection/oort.ts';
import { readTrainerScores } from '../../../protocols/learning/learner/observations.ts';
import { noteAttendanceTask, type NoteAttendanceInput } from '../../../protocols/learning/round-commit/attendance.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import type { RoundFindings } from '../../../protocols/learning/round-commit/messages.ts';
import { noteTrialsTask, type NoteTrialsInput } from '../../../protocols/learning/round-commit/selection-tasks.ts';
import { progressAfter, type RoundEvaluation } from '../../../protocols/learning/training/early-stopping.ts';
import { selectionNeedsMetrics } from '../../../protocols/learning/training/options.ts';
import { predictorFields } from '../../../protocols/learning/training/strategy.ts';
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

const lacksAttendance = ({ options }: AggregatorContext, { lastCounted }: MergeResult): boolean =>
  options.isTransactional === true && lastCounted === undefined;

/** Whether a task of the merge has ended, and the round still lacks the result of another. */
export const mergeNeedsMetrics = ({ context, event }: AggregatorArguments): boolean => {
  if (event.type !== 'computed' || event.key !== context.merging?.key) return false;
  const merged = mergeResultWith(context, event.result);
  return lacksEvaluation(context, merged) || lacksHistory(context, merged) || lacksAttendance(context, merged);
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
  if (lacksAttendance(step.state, merged)) {
    const updates = parts.flatMap(({ counted }) => counted.map(({ worker, digest }) => ({ worker, digest })));
    const lastCounted = ledger.carried?.lastCounted ?? null;
    const attendance: NoteAttendanceInput = { lastCounted, round: ledger.round + 1, updates };
    return step.compute(noteAttendanceTask.name, key, attendance);
  }
  if (!lacksHistory(step.state, merged)) {
    const predictor = predictorFields(options, merged.broadcast);
    return step.compute(evaluateTaskName, key, { model, weights: merged.weights, test, seed, ...predictor });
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
  { state, broadcast, history, lastCounted, accuracy, loss, unclipped }: MergeResult,
): RoundFindings {
  const { options, ledger } = context;
  const clip =
    unclipped === undefined ? undefined : nextClip(clipOf(context)!, unclipped, options.privacy!.adaptiveClip!);
  const findings = defined({ state: state?.blob, broadcast: broadcast?.blob, history, lastCounted, clip });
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
