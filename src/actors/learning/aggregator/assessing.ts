import { compute, record, send } from '../../../authoring/actors/define.ts';
/**
 * What a leader computes between merging a round and proposing it: the model's evaluation for early stopping, and the
 * workers' utilities for selection. Both are committed with the model, so a change of leader loses neither.
 */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { nextClip } from '../../../ml/privacy/adaptive-clipping.ts';
import type { Trial } from '../../../ml/selection/oort.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import type { RoundFindings } from '../../../protocols/learning/round-commit/messages.ts';
import { noteTrialsTask, type NoteTrialsInput } from '../../../protocols/learning/round-commit/selection-tasks.ts';
import { progressAfter, type Evaluation } from '../../../protocols/learning/training/early-stopping.ts';
import { selectionNeedsMetrics } from '../../../protocols/learning/training/options.ts';
import { waitedUsOf } from './cohort.ts';
import {
  clipOf,
  patch,
  step,
  type AggregatorArguments,
  type AggregatorContext,
  type Draft,
  type Merged,
} from './context.ts';

export const evaluateTask = 'learning/evaluate';

/** Adds one task's result to the accumulated results of a merge. */
export const mergedWith = ({ merging }: AggregatorContext, result: Value): Merged => ({
  ...merging?.merged,
  ...(result as Merged),
});

const lacksEvaluation = ({ options }: AggregatorContext, { loss }: Merged): boolean =>
  options.earlyStopping !== undefined && options.sites === undefined && loss === undefined;

const lacksHistory = ({ options }: AggregatorContext, { history }: Merged): boolean =>
  selectionNeedsMetrics(options) && history === undefined;

export const assessmentIsDue = ({ context, event }: AggregatorArguments): boolean => {
  if (event.type !== 'computed' || event.key !== context.merging?.key) return false;
  const merged = mergedWith(context, event.result);
  return lacksEvaluation(context, merged) || lacksHistory(context, merged);
};

/**
 * Begins the next task, under the key of the merge. The evaluation comes last, because a round can close without it.
 */
export const assess = step((draft, event) => {
  if (event.type !== 'computed') return;
  const {
    ledger,
    options: { model, test, seed },
  } = draft.context;
  const merging = present(draft.context.merging, 'the merge that is assessed');
  const { key, parts } = merging;
  const merged = mergedWith(draft.context, event.result);
  patch(draft, { merging: { ...merging, merged } });
  if (!lacksHistory(draft.context, merged)) {
    return void draft.commands.push(compute(evaluateTask, key, { model, weights: merged.weights, test, seed }));
  }
  const { round, list } = present(ledger.selection, 'the selection of a merged round');
  const trials = parts.flatMap(({ counted, utilities = [], tookUs = [] }) =>
    counted.map(({ worker }, place): Trial => [worker, round, utilities[place] ?? 0, tookUs[place] ?? 0]),
  );
  const input: NoteTrialsInput = {
    history: ledger.carried?.history ?? null,
    round,
    selected: list,
    trials,
    waitedUs: waitedUsOf(draft),
  };
  draft.commands.push(compute(noteTrialsTask.name, key, input));
});

/** The fields of a `roundClosed` command for results other than the model. */
export function findingsOf(
  context: AggregatorContext,
  { state, broadcast, history, accuracy, loss, unclipped }: Merged,
): RoundFindings {
  const { options, ledger } = context;
  const clip =
    unclipped === undefined ? undefined : nextClip(clipOf(context)!, unclipped, options.privacy!.adaptiveClip!);
  const named = defined({ state: state?.blob, broadcast: broadcast?.blob, history, clip });
  if (options.earlyStopping === undefined) return named;
  if (accuracy === undefined || loss === undefined) return { ...named, ...defined({ best: ledger.carried?.best }) };
  const evaluation = { accuracy, loss };
  return {
    ...named,
    evaluation,
    ...progressAfter(options.earlyStopping, ledger.carried?.best, ledger.round + 1, evaluation),
  };
}

/** Emits the evaluation of a committed round and sends it to the clients. */
export function reportEvaluation(draft: Draft, round: number, { accuracy, loss }: Evaluation): void {
  draft.commands.push(record('round-evaluated', { round, accuracy, loss }));
  for (const client of draft.context.followers) {
    draft.commands.push(send(client, { kind: 'RoundReported', round, accuracy }));
  }
}
