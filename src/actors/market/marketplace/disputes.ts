/** The moves of a dispute. A move takes no time, since a party keeps the states that it needs. */
import { claimedState } from '../../../protocols/market/economy/strategies.ts';
import type { Dispute, MarketJob } from '../../../protocols/market/entries.ts';
import { defenderOf, firstHalfOf, nextPartOf, type Duty } from '../../../protocols/market/jobs/duties.ts';
import { witnessOf } from '../../../protocols/market/work-proof/referee.ts';
import { stateDigest } from '../../../protocols/market/work-proof/terms.ts';
import { stateAfter } from '../../../protocols/market/work-proof/training.ts';
import type { Floor, Leased, Trader } from './floor.ts';

/**
 * The state before `step`, as a party has it. The worker keeps to its report, and the others train from where the
 * dispute begins.
 */
function stateBefore(floor: Floor, job: Leased, { whole }: Dispute, account: string, step: number): Uint8Array {
  const { state, report } = floor.deskOf(job);
  const { work } = floor.setting;
  const { lease } = job;
  const claim = { work, state, span: lease, trained: report!.trained };
  if (account === lease.worker) return claimedState(claim, step - lease.first);
  return stateAfter(work, claimedState(claim, whole.first - lease.first), {
    first: whole.first,
    steps: step - whole.first,
  });
}

/** Makes the move if the duty is one of a dispute. */
export function playDispute(floor: Floor, me: Trader, account: string, found: MarketJob, duty: Duty | undefined): void {
  const { id, move, lease, dispute, terms } = found;
  if (lease === null || dispute === null || (duty !== 'split' && duty !== 'choose' && duty !== 'witness')) return;
  const job = { ...found, lease };
  const { range, whole, subject, challenger } = dispute;
  if (subject === 'delivery') {
    return floor.call(account, nextPartOf(job, floor.deskOf(job).report!.checkpoints.at(-1)!));
  }
  // The second half is never the shorter one, so it keeps the defender busy for longest.
  if (me.strategy === 'griefing' && account !== defenderOf(dispute)) {
    return floor.call(account, { type: 'choose', job: id, move, half: 'second' });
  }
  floor.once(job, `${account} in the dispute of ${challenger}`, () => {
    // The worker has its checkpoints, so it only trains within one segment again.
    const steps = account === lease.worker ? Math.ceil(lease.steps / floor.setting.parameters.segments) : whole.steps;
    floor.spend(account, 'dispute', steps * terms.stepGas);
    return floor.height;
  });
  if (duty === 'witness') {
    const witness = witnessOf(floor.setting.work, stateBefore(floor, job, dispute, account, range.first), range.first);
    return floor.call(account, nextPartOf(job, witness));
  }
  const middle = stateDigest(stateBefore(floor, job, dispute, account, range.first + firstHalfOf(range).steps));
  if (duty === 'split') floor.call(account, { type: 'split', job: id, move, middle });
  else floor.call(account, { type: 'choose', job: id, move, half: middle === dispute.middle ? 'second' : 'first' });
}
