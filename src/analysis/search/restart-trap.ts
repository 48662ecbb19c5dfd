/**
 * Strikes a node again while it recovers from a crash: one of its first saves fails, is slow, stalls or meets a second
 * crash. Code that recovers runs seldom, and hardly ever under a fault that was drawn by time.
 */
import type { DiskFault } from '../../faults/faults.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import { victimOf } from './bounds.ts';
import { hashOfName } from './choices.ts';
import { drawSpanUs, permits, type MoverParts } from './moves.ts';
import { healedAt } from './paths.ts';
import type { WatchedStep } from './situations.ts';
import { interruptSave, isSaving, strikeDisk } from './strikes.ts';
import { restartTuning as tuning } from './tuning.ts';

/** Works beside the mover of one run. */
export class RestartTrap {
  readonly #parts: MoverParts;
  readonly #chance: number;
  /** For each watched node, how many of its steps that save are still spared. */
  readonly #spared = new Map<NodeId, number>();

  constructor(parts: MoverParts) {
    this.#parts = parts;
    this.#chance = parts.choices.pick(tuning.chances);
  }

  stepped({ node, event, effects }: WatchedStep): void {
    const { choices, bounds, kinds, schedule } = this.#parts;
    const isRestart =
      event.type === 'restored' &&
      schedule.path.moves.some((move) => move.victim === victimOf(bounds, node.id) && healedAt(move) < schedule.soonUs);
    if (isRestart && choices.chance(this.#chance)) {
      if (permits(bounds, 'disk') && choices.chance(tuning.fullDiskChance)) this.#strikeDisk(node.id, { full: true });
      else this.#spared.set(node.id, choices.pick(tuning.sparedSaves));
    }

    const spared = this.#spared.get(node.id);
    if (spared === undefined || !effects.includes(hashOfName('save')) || !isSaving(this.#parts, node)) return;
    if (spared > 0) return void this.#spared.set(node.id, spared - 1);
    this.#spared.delete(node.id);

    const crashes = kinds.filter(stopsNodes);
    if (permits(bounds, 'disk') && choices.chance(tuning.diskChance)) {
      const isSlow = choices.chance(tuning.slowDiskChance);
      this.#strikeDisk(node.id, isSlow ? { slowFactor: bounds.strength.slowDisk } : { stall: true });
    } else if (crashes.length > 0) {
      interruptSave(this.#parts, node, choices.pick(crashes), 0, { occasion: 0, salt: choices.salt() });
    }
  }

  #strikeDisk(victim: NodeId, disk: DiskFault): void {
    const { choices } = this.#parts;
    strikeDisk(this.#parts, victim, disk, drawSpanUs(this.#parts, choices), { occasion: 0, salt: choices.salt() });
  }
}
