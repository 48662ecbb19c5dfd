/**
 * Restarts a node just before a delayed message reaches it. What the node knew only in memory, such as that the message
 * is outdated or already handled, is then gone.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import { drawOrigin, type MutatorContext } from './mutator.ts';
import { strike } from './node-faults.ts';
import { receiverRestartTuning as tuning } from './tuning.ts';

/** Adds these restarts to one sweep, in addition to the faults of the sweep's mutator. */
export class ReceiverRestarts {
  readonly #context: MutatorContext;
  readonly #chance: number;
  #planned: { readonly victim: NodeId; readonly atUs: Micros }[] = [];

  constructor(context: MutatorContext) {
    this.#context = context;
    this.#chance = context.kinds.some(stopsNodes) ? context.random.pick(tuning.chances) : 0;
  }

  /** May plan a restart for the receiver of the message that is being sent. */
  noteDelay(victim: NodeId, delayUs: Micros): void {
    const { bounds, random, schedule, timeoutUs } = this.#context;
    if (!random.chance(this.#chance)) return;

    const startUpUs = random.between(microsPerMs, microsPerMs + tuning.startUpTimeoutsMax * timeoutUs);
    this.#planned.push({ victim, atUs: schedule.nextUs + delayUs - bounds.strikeUsMin - startUpUs });
  }

  /**
   * Schedules the planned restarts that are due within a time-out. A restart that was scheduled earlier would count
   * towards `chaos.atOnce` meanwhile, and so block other faults of its role.
   */
  afterStep(): void {
    const { random, kinds, schedule, timeoutUs } = this.#context;
    const near = this.#planned.filter(({ atUs }) => atUs < schedule.nextUs + timeoutUs);
    if (near.length === 0) return;

    this.#planned = this.#planned.filter((restart) => !near.includes(restart));
    for (const { victim, atUs } of near.filter((restart) => restart.atUs > schedule.nextUs)) {
      const kind = random.pick(kinds.filter(stopsNodes));
      strike(this.#context, { kind, victim, atUs, forUs: 0 }, drawOrigin(random));
    }
  }
}
