/**
 * The step that the aggregator's handlers take.
 *
 * One input often has several consequences that build on each other: an answer commits an entry, the entry closes a
 * round, and the next round opens. Each `step.set` makes a new state, so `const before = step.state` keeps the old one,
 * and code that needs the newest reads `step.state` again.
 *
 * To handle a new message, such as `WorkerPaused`:
 *
 * 1. Declare the message in its protocol, under protocols/learning.
 * 2. In the file of its subject, write `function recordPause(step: AggregatorStep, event: EventOf<'WorkerPaused'>)`,
 *    and add `recordPause` to the handlers at the end of that file. setup.ts collects the handlers of all files.
 * 3. In chart.ts, add `WorkerPaused: { actions: 'recordPause' }` to the `on` of the root, or of a state.
 */
import { stampOf } from '../../../authoring/actors/define.ts';
import { stepActions } from '../../../authoring/actors/step-actions.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { CopyingStep } from '../../../kernel/step.ts';
import type { PrivateTrainingData } from '../../../protocols/learning/private-training/observations.ts';
import type { CommitteeOutcome } from '../../../protocols/learning/round-commit/committee.ts';
import type { WorkSharingData } from '../../../protocols/learning/work-sharing/observations.ts';
import type { AggregatorContext, AggregatorEvent, AggregatorMessage } from './context.ts';

/** The data of each kind of observation. A kind without a schema takes any fields, and the schemas omit some. */
type AggregatorData = WorkSharingData &
  PrivateTrainingData &
  Record<'sum-unmasked', { misfits: number; spoilt: number }> &
  Record<string, ValueMap>;

export type AggregatorStep = CopyingStep<AggregatorContext, AggregatorMessage, AggregatorData>;
export type EventOf<Type extends AggregatorEvent['type']> = Extract<AggregatorEvent, { type: Type }>;

/** Makes the actions of the chart from handlers. */
export const { actions: actionsOf } = stepActions(
  (context: AggregatorContext, event: AggregatorEvent): AggregatorStep => new CopyingStep(context, stampOf(event)),
);

/** Stores the state that a Raft step returned, and issues its commands. `applyRaftOutcome` also acts on commits. */
export function storeRaftOutcome(step: AggregatorStep, { state, commands }: CommitteeOutcome): void {
  step.set({ agreement: state });
  step.issue(...commands);
}
