/**
 * Leaves a local minimum by a random walk over failing schedules.
 *
 * Many faults of a long schedule only set the timing that a later, narrow fault relies on, so none can go alone. The
 * walk accepts any change that keeps the failure, and tries removals from each schedule that it reaches.
 */
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { Random } from '../search/random.ts';
import type { FailingRun } from './fairness.ts';
import { neutralMoves, removingMoves, type Move } from './schedule-moves.ts';
import { horizonOf } from './shorter-time.ts';
import type { Smallest } from './smallest.ts';

/** A schedule of at most this many faults and reseeds is short enough. */
const entriesMin = 2;
/** The walk ends after this many steps for each further entry, or this many events, without a removal. */
const giveUpAfter = { stepsPerEntry: 100, events: 1_000_000 };

const entriesOf = ({ faults, reseed }: ResolvedScenario): number => faults.length + reseed.length;

export async function tryOtherSchedules(smallest: Smallest): Promise<void> {
  const { trials } = smallest;
  const random = new Random(0, 0, 0);
  let best = { scenario: smallest.scenario, step: 0, events: trials.events };
  for (
    let step = 0;
    step - best.step < giveUpAfter.stepsPerEntry * (entriesOf(best.scenario) - entriesMin);
    step += 1
  ) {
    if (trials.events - best.events > giveUpAfter.events) break;
    const run = await smallest.observed();
    const moves = random.pick([[neutralMoves], [removingMoves], [removingMoves, neutralMoves]]);
    const { scenario } = moves.reduce((changed, list) => applyRandomMove(changed, list, random), run);
    if (scenario === run.scenario || !(await smallest.offer(scenario))) continue;
    if (entriesOf(scenario) >= entriesOf(best.scenario)) continue;
    best = { scenario, step, events: trials.events };
    await lowerHorizon(smallest);
  }
  // The changes since the last removal have gained nothing.
  await smallest.offer(best.scenario);
}

/** A failure that has come earlier allows shorter trials. */
async function lowerHorizon(smallest: Smallest): Promise<void> {
  const { trials, shape } = smallest;
  if (trials.horizonUs === undefined || shape.class === 'stalled') return;
  trials.horizonUs = Math.min(trials.horizonUs, horizonOf(await smallest.observed(), 0));
}

function applyRandomMove(run: FailingRun, moves: readonly Move[], random: Random): FailingRun {
  if (run.scenario.faults.length === 0) return run;
  const fault = random.pick(run.scenario.faults);
  const move = random.pick(moves);
  return { ...run, scenario: move(run, fault, random) ?? run.scenario };
}
