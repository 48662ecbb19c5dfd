/** How a peer's training ends: with an update, a refusal of the local learner, or a failed task. */
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { countFailedTraining, failedTrainingsMax } from '../../../protocols/learning/learner/attendance.ts';
import type { TrainedUpdate } from '../../../protocols/learning/learner/commands.ts';
import { checkUpdate, type LearnerRefusal } from '../../../protocols/learning/learner/local-learner.ts';
import { costsBudget } from '../../../protocols/learning/learner/site.ts';
import { trainsAtSites } from '../../../protocols/learning/training/site-metrics.ts';
import { speedOf } from '../../../protocols/swarm/rules.ts';
import { leaveOut, sendStatus, othersOf } from './presence.ts';
import { proceed, restAfterFailure } from './rounds.ts';
import type { Peer, PeerStep } from './step.ts';

/** Takes the result of a training, and looks for a group. */
export function finishTraining(
  step: PeerStep,
  trained: TrainedUpdate,
  { samples, since }: { samples: number; since: number },
): void {
  const peer = step.state;
  const refusal = checkUpdate(step, trained);
  if (refusal !== undefined) return takeRefusal(step, refusal);

  const isFirst = peer.speed === 0;
  step.set({
    speed: speedOf(samples, step.mono - since),
    optimizerState: trained.optimizerState ?? null,
    update: { vector: trained.update, samples, ...(peer.local && { rows: countedRows(peer, trained.samples) }) },
  });
  step.observe('swarm-trained', { round: peer.held!.round + 1, steps: peer.steps, speed: peer.speed });

  // The leader needs a speed to know how long to wait.
  if (isFirst) sendStatus(step);
  proceed(step);
}

/** `consent.rowsAt` limits the weight of enrolled rows. */
const countedRows = ({ self, options }: Peer, rows: number): number =>
  Math.min(rows, options.consent?.rowsAt?.[self] ?? rows);

/** Takes the local learner's refusal to give an update. */
export function takeRefusal(step: PeerStep, { reason, isFinal }: LearnerRefusal): void {
  if (!isFinal) return restAfterFailure(step, reason);
  leaveOut(step, { reason });
  proceed(step);
}

/**
 * Rests after a failed training. A site gives up after a few failures, and tells the others. Each attempt of a private
 * training costs budget, so the site warns its owner of every such failure.
 */
export function takeFailedTraining(step: PeerStep, reason: string): void {
  const { options, steps, held, local } = step.state;
  if (local?.unfinished?.isInterrupted) return proceed(step);
  const isCounted = costsBudget(options) || (trainsAtSites(options) && reason !== deviceFailed);
  if (!isCounted) return restAfterFailure(step, reason);

  const attempt = (local!.failedTrainings ?? 0) + 1;
  const warning = `a training failed after its budget was charged (attempt ${attempt} of ${failedTrainingsMax})`;
  if (costsBudget(options)) step.observe('swarm-charge-lost', { steps, warning });
  const refusal = countFailedTraining(step, { round: held!.round + 1, to: othersOf(step.state) });
  takeRefusal(step, refusal ?? { reason, isFinal: false });
}
