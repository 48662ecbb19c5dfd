/**
 * The worker's side of a round as a transaction: its new state counts only if the committed round has counted its reply.
 *
 * The worker saves the new state with its reply, beside the state that it was computed from. Whatever an aggregator asks
 * of it next names the last round that has counted it (round-commit/attendance.ts), and so decides between the two.
 */
import type { CommittedState, WorkerContext } from './context.ts';
import type { WorkerStep } from './step.ts';

const noState: CommittedState = { round: 0, kept: null };

/** The newest state on the worker's disk that a round has counted. */
function findCountedState({ trained, committed = noState }: WorkerContext, counted: number): CommittedState {
  if (trained === undefined) return committed;
  // A record of an earlier version has no state from before its round.
  if (trained.round === counted || trained.before === undefined) return { round: trained.round, kept: trained.kept };
  return trained.before;
}

/** Goes on from the state that belongs to the committed `closedRound`. */
export function settleState(step: WorkerStep, closedRound: number, counted: number | undefined): void {
  const { trained, committed, settledRound = 0, presence, options } = step.state;
  const trainedRound = trained?.round ?? 0;
  const isStale = closedRound < Math.max(trainedRound, settledRound);
  if (counted === undefined || isStale) return;

  const held = findCountedState(step.state, counted);
  const hasState = options.strategy?.algorithm?.workerState.length !== 0;
  const isLost = hasState && held.round < counted;
  const settled = isLost ? { ...noState, isLost } : held;
  step.set({ committed: settled, kept: settled.kept, settledRound: closedRound });

  if (isLost && committed?.isLost !== true) {
    const warning = `${presence.self} has lost its state of round ${counted}, and begins with a new one`;
    step.observe('worker-state-lost', { round: counted, warning });
  }
  if (!trained?.kept || held.round === trainedRound || settledRound >= trainedRound) return;
  step.observe('worker-state-undone', { round: trainedRound });
  if (trained.kept.residual !== undefined) step.observe('residual-restored', { round: trainedRound });
}
