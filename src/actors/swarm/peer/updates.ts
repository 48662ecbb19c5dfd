/** How a peer's training ends: with an update, a refusal of the local learner, or a failed task. */
import { observe } from '../../../authoring/actors/define.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { failedTrainingsMax, failedTrainingsReason } from '../../../protocols/learning/learner/attendance.ts';
import type { Trained } from '../../../protocols/learning/learner/commands.ts';
import { checkUpdate, releaseRefusal, type Refusal } from '../../../protocols/learning/learner/local-learner.ts';
import { costsBudget } from '../../../protocols/learning/learner/site.ts';
import { failingReason } from '../../../protocols/learning/training/contributions.ts';
import { hasFullResult } from '../../../protocols/learning/training/site-metrics.ts';
import { speedOf } from '../../../protocols/swarm/rules.ts';
import { leaveOut, warnAndLeaveOut } from './leaving.ts';
import { announce, othersOf } from './presence.ts';
import { proceed, rest } from './rounds.ts';
import { changeSite, localStep } from './site.ts';
import type { Peer, Turn } from './turn.ts';

/** Takes the result of a training, and looks for a group. */
export function finishTraining(
  turn: Turn,
  trained: Trained,
  { samples, since }: { samples: number; since: number },
): void {
  const { peer, commands, now } = turn;
  const refusal = checkUpdate(localStep(turn), trained);
  if (refusal !== undefined) {
    leaveOut(turn, refusal.reason);
    return proceed(turn);
  }

  const isFirst = peer.speed === 0;
  peer.speed = speedOf(samples, now - since);
  peer.optimizerState = trained.optimizerState ?? null;
  peer.update = { vector: trained.update, samples, ...(peer.local && { rows: countedRows(peer, trained.samples) }) };
  if (peer.site !== undefined) changeSite(turn, { chargedFailures: 0 });
  commands.push(observe('swarm-trained', { round: peer.held!.round + 1, steps: peer.steps, speed: peer.speed }));

  // The leader needs a speed to know how long to wait.
  if (isFirst) announce(turn);
  proceed(turn);
}

/** `consent.rowsAt` limits the weight of enrolled rows. */
const countedRows = ({ self, options }: Peer, rows: number): number =>
  Math.min(rows, options.consent?.rowsAt?.[self] ?? rows);

/** Takes the vault's refusal to open the rows for a training. */
export function takeRefusal(turn: Turn, { reason, isFinal }: Refusal): void {
  if (!isFinal) return rest(turn, reason);
  leaveOut(turn, reason);
  proceed(turn);
}

/** A site soon gives up and says so. Each attempt of a private training is charged, so it warns of every such failure. */
export function takeFailedTraining(turn: Turn, reason: string): void {
  const { options, site, steps, held, local } = turn.peer;
  if (local?.unfinished?.isInterrupted) return proceed(turn);
  const isCounted = costsBudget(options) || (hasFullResult(options) && reason !== deviceFailed);
  if (!isCounted) return rest(turn, reason);

  const chargedFailures = site!.chargedFailures + 1;
  changeSite(turn, { chargedFailures });
  if (hasFullResult(options)) {
    releaseRefusal(localStep(turn), { round: held!.round + 1, to: othersOf(turn.peer), reason: failingReason });
  }
  const warning = `a training failed after its budget was charged (attempt ${chargedFailures} of ${failedTrainingsMax})`;
  if (costsBudget(options)) turn.commands.push(observe('swarm-charge-lost', { steps, warning }));
  if (chargedFailures < failedTrainingsMax) return rest(turn, reason);

  warnAndLeaveOut(turn, failedTrainingsReason);
  proceed(turn);
}
