/**
 * How a leader selects the workers of a round, and more of them when those are too few for a quorum.
 *
 * A selection is an entry of the log, so the next leader goes on with the same workers.
 */
import { present } from '../../../kernel/assert.ts';
import { leastUpdates, refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import {
  countTakingPart,
  openSelection,
  quorumBaseOf,
  takingPart,
} from '../../../protocols/learning/round-commit/ledger.ts';
import {
  selectTask,
  type DrawnWorkers,
  type SelectInput,
} from '../../../protocols/learning/round-commit/selection-tasks.ts';
import { workersPerRound } from '../../../protocols/learning/training/participation.ts';
import { countQuorum } from '../../../protocols/learning/training/rules.ts';
import { listRosterRows } from '../roster-tree.ts';
import {
  allHaveAnswered,
  updateCountOf,
  partsHaveQuorum,
  requestsAwaitedMax,
  whyTooFewAreLeft,
} from './closing-rounds.ts';
import type { AggregatorArguments, AggregatorContext } from './context.ts';
import { stopIfTooManyFailed } from './failures.ts';
import { hasUnreadList } from './list-tasks.ts';
import { isProposed, proposeCommand } from './raft-member.ts';
import { offeredParts } from './serving-members.ts';
import type { AggregatorStep, EventOf } from './step.ts';

/** Whether workers must be selected: the open round has none yet, or it lacks a quorum and awaits no further update. */
export const selectionIsDue = ({ context }: AggregatorArguments): boolean => {
  const { options, ledger, agreement } = context;
  if (options.selection === undefined) return false;
  // Admitting the first workers takes many entries; wait for all, so that every worker can be selected.
  if (ledger.selection === undefined) return !isProposed(context, ({ kind }) => kind === 'workersAdmitted');
  if (openSelection(ledger) === undefined) return true;
  const parts = offeredParts(context);
  const arePartsComplete =
    parts.length === agreement.bulletin.serving.length && parts.every((part) => part.complete && !hasUnreadList(part));
  return arePartsComplete && !partsHaveQuorum(context, parts);
};

/** Whether stragglers must be replaced, because the updates that arrived before the time-out are no quorum. */
export const replacementsAreDue = (given: AggregatorArguments): boolean => {
  const { context } = given;
  // No worker can join a secure sum once its keys are exchanged.
  if (context.options.secureAggregation !== undefined) return false;
  if (openSelection(context.ledger) === undefined) return selectionIsDue(given);
  const { partRequests, drawing, ledger, agreement } = context;
  const parts = offeredParts(context);
  const earlierRequests =
    drawing?.term === agreement.term && drawing.round === ledger.round + 1 ? drawing.partRequests : 0;
  const hasWaited = allHaveAnswered(context, parts) || partRequests - earlierRequests > requestsAwaitedMax;
  return hasWaited && !parts.some(hasUnreadList) && !partsHaveQuorum(context, parts);
};

/** Starts the task that draws the round's workers, or further workers if the round has a selection already. */
function selectWorkers(step: AggregatorStep): void {
  const context = step.state;
  const { options, ledger, partRequests, firstSelectionUs = step.mono } = context;
  const { term } = context.agreement;
  const earlier = openSelection(ledger);
  const round = ledger.round + 1;
  const keyCount = context.keyCount + 1;
  const key = `select-${round}-${keyCount}`;
  const atUs = Math.round(step.mono - firstSelectionUs);
  step.set({ keyCount, firstSelectionUs, drawing: { key, term, round, atUs, partRequests } });
  const size =
    earlier?.size ?? Math.max(workersPerRound(options, countTakingPart(ledger)), leastUpdates(options.aggregate));
  const input: SelectInput = {
    options: present(options.selection, 'the options of a selection'),
    seed: options.seed,
    round,
    atUs,
    admitted: takingPart(ledger),
    earlier: earlier?.list ?? null,
    wanted: Math.max(1, size - updateCountOf(offeredParts(context))),
    history: ledger.carried?.history ?? null,
    ...(context.devices && { devices: listRosterRows(context.devices) }),
  };
  step.compute(selectTask.name, key, input);
}

export const isSelectionTask = ({ context, event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === context.drawing?.key;

/** Whether a draw found workers, and enough of them for the aggregation rule. */
export const selectedEnoughWorkers = ({ context, event }: AggregatorArguments): boolean => {
  if (event.type !== 'computed' || !isSelectionTask({ context, event })) return false;
  const { added, count } = event.result as DrawnWorkers;
  return added > 0 && count >= leastUpdates(context.options.aggregate);
};

function proposeSelection(step: AggregatorStep, { result }: EventOf<'computed'>): void {
  const { list, count } = result as DrawnWorkers;
  const { round, atUs } = present(step.state.drawing, 'the draw that ended');
  const { draw, size } = openSelection(step.state.ledger) ?? { draw: 0, size: count };
  proposeCommand(step, { kind: 'workersSelected', selection: { round, draw: draw + 1, size, count, list, atUs } });
}

/** A draw found too few workers. The round waits for more, or the training stops if waiting cannot help. */
function handleTooFewSelected(step: AggregatorStep, { result }: EventOf<'computed'>): void {
  const { count, added, away } = result as DrawnWorkers;
  const { ledger, options, stopReason } = step.state;
  step.observe('selection-delayed', { round: ledger.round + 1, available: added, away });
  // `away` counts the workers that are unavailable now, but may be selected later.
  const selectable = count + away;
  const reason = stopReason ?? whyTooFewAreLeft(step.state) ?? whyTooFewAreAvailable(step.state, selectable);
  if (reason !== undefined) step.set({ stopReason: reason });
  else if (selectable > 0) {
    const share = countQuorum(options.quorum, quorumBaseOf(ledger)) / selectable;
    stopIfTooManyFailed(step, { admitted: selectable, share });
  }
}

/** Why the workers that can ever be selected are too few for the aggregation rule; undefined if they may suffice. */
function whyTooFewAreAvailable(
  { ledger, options, declaredWorkers }: AggregatorContext,
  selectable: number,
): string | undefined {
  // A worker that has yet to join may be available.
  const haveAllJoined = ledger.workers.length >= declaredWorkers;
  if (!haveAllJoined || selectable >= leastUpdates(options.aggregate)) return undefined;
  const refusal = refusalOf(options.aggregate, selectable);
  return refusal === undefined ? undefined : `too few workers are ever available: ${refusal}`;
}

export const selectionHandlers = { selectWorkers, proposeSelection, handleTooFewSelected };
