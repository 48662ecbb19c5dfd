/**
 * Restarts a node just before a delayed message reaches it. What the node knew only in memory, such as that the message
 * is outdated or already handled, is then gone.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { MoverParts } from './moves.ts';
import { strike } from './strikes.ts';
import { arrivalTuning as tuning } from './tuning.ts';

/** Works beside the storm of one run. */
export class ArrivalTrap {
  readonly #parts: MoverParts;
  readonly #chance: number;
  #planned: { readonly victim: NodeId; readonly atUs: Micros }[] = [];

  constructor(parts: MoverParts) {
    this.#parts = parts;
    this.#chance = parts.kinds.some(stopsNodes) ? parts.choices.pick(tuning.chances) : 0;
  }

  /** May plan a restart for the receiver of the message that is being sent. */
  noteDelay(victim: NodeId, delayUs: Micros): void {
    const { bounds, choices, schedule, timeoutUs } = this.#parts;
    if (!choices.chance(this.#chance)) return;

    const startUpUs = choices.between(microsPerMs, microsPerMs + tuning.startUpTimeoutsMax * timeoutUs);
    this.#planned.push({ victim, atUs: schedule.soonUs + delayUs - bounds.strikeUsMin - startUpUs });
  }

  /** Adds the restarts that are near. One that was added long before would keep all other strikes off its role. */
  stepped(): void {
    const { choices, kinds, schedule, timeoutUs } = this.#parts;
    const near = this.#planned.filter(({ atUs }) => atUs < schedule.soonUs + timeoutUs);
    if (near.length === 0) return;

    this.#planned = this.#planned.filter((restart) => !near.includes(restart));
    for (const { victim, atUs } of near.filter((restart) => restart.atUs > schedule.soonUs)) {
      const kind = choices.pick(kinds.filter(stopsNodes));
      strike(this.#parts, { kind, victim, atUs, forUs: 0 }, { occasion: 0, salt: choices.salt() });
    }
  }
}
