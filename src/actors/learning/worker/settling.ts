/**
 * The worker's side of a round as a transaction: its new state counts only if the committed round has counted its reply.
 *
 * The worker saves the new state with its reply, beside the state that it was computed from. Whatever an aggregator asks
 * of it next names the last round that has counted it (round-commit/attendance.ts), and so decides between the two.
 */
import type { WorkerStanding } from '../../../protocols/learning/round-commit/attendance.ts';
import type { CommittedState, WorkerContext } from './context.ts';
import type { WorkerStep } from './step.ts';

/** What an aggregator's message says about this worker: the last round that has counted it, and with which update. */
type Standing = Partial<Pick<WorkerStanding, 'counted' | 'countedUpdate'>>;

const noState: CommittedState = { round: 0, kept: null };

/**
 * The newest state on the worker's disk that a round has counted. `counted` is the last round that has counted the
 * worker. If the aggregator has not named one, the newest state is taken to be counted.
 */
function findCountedState(
  { trained, committed = noState }: WorkerContext,
  counted: number | undefined,
): CommittedState {
  if (trained === undefined || trained.round === committed.round) return committed;
  const { round, kept, before, rowsName } = trained;
  // The site's rows have changed since this training, so the states that were computed from them have been dropped.
  if (rowsName === null) return noState;
  // Orrery 0.5.0 saved no state from before a round.
  return counted === undefined || counted === round || before === undefined ? { round, kept } : before;
}

/** After the loss of its disk, a worker may reply to a round a second time, and the round may count its first reply. */
const isOtherReplyCounted = ({ trained, options }: WorkerContext, { counted, countedUpdate }: Standing): boolean =>
  trained?.before?.isLost === true &&
  trained.round === counted &&
  options.secureAggregation === undefined &&
  !trained.update.blob.startsWith(countedUpdate ?? '');

/** Goes on from the state that belongs to the committed `closedRound`. */
export function settleState(step: WorkerStep, closedRound: number, standing: Standing): void {
  const { trained, committed, settledRound = 0, presence, options } = step.state;
  const trainedRound = trained?.round ?? 0;
  const isStale = closedRound < Math.max(trainedRound, settledRound);
  if (options.isTransactional !== true || isStale) return;

  const { counted = 0 } = standing;
  const held = findCountedState(step.state, standing.counted);
  const keepsNothing = options.strategy?.algorithm?.workerState.length === 0;
  const isLost = !keepsNothing && (held.round < counted || isOtherReplyCounted(step.state, standing));
  const settled = isLost ? { ...noState, isLost } : held;
  step.set({ committed: settled, kept: settled.kept, settledRound: closedRound });

  if (isLost && committed?.isLost !== true) {
    const warning = `${presence.self} has lost its state of round ${counted}, and begins with a new one`;
    step.observe('worker-state-lost', { round: counted, warning });
  }
  // The state of the last training is undone if its round has not counted it. That is reported only once.
  if (!trained?.kept || held.round === trainedRound || settledRound >= trainedRound) return;
  step.observe('worker-state-undone', { round: trainedRound });
  if (trained.kept.residual !== undefined) step.observe('residual-restored', { round: trainedRound });
}
