/**
 * Injects a second fault while a node recovers from a crash. One of the node's first saves fails on a full disk, is
 * slow, stalls, or is interrupted by another crash.
 *
 * Recovery code runs rarely and briefly, so a fault at a random time would hardly ever hit it.
 */
import type { DiskFault } from '../../faults/faults.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { victimOf } from './bounds.ts';
import type { WatchedStep } from './coverage.ts';
import { hashOfName } from './hashes.ts';
import { drawOrigin, drawSpanUs, permits, type MutatorContext } from './mutator.ts';
import { interruptSave, isSaving, strikeDisk } from './node-faults.ts';
import { healedAt } from './paths.ts';
import { recoveryTuning as tuning } from './tuning.ts';

/** Adds these faults to one run, in addition to the faults of the run's mutator. */
export class RecoveryFaults {
  readonly #context: MutatorContext;
  /** The chance that a restarted node gets a second fault. It is drawn once for the run. */
  readonly #chance: number;
  /** For each restarted node that will get a fault, how many more of its saves go through before that fault. */
  readonly #savesToSkip = new Map<NodeId, number>();

  constructor(context: MutatorContext) {
    this.#context = context;
    this.#chance = context.random.pick(tuning.chances);
  }

  /** Must be called after every step of the run. */
  afterStep(step: WatchedStep): void {
    if (this.#isRestartAfterMutation(step)) this.#planSecondFault(step.node.id);

    const { node, effects } = step;
    const savesToSkip = this.#savesToSkip.get(node.id);
    if (savesToSkip === undefined) return;
    const hasBegunSave = effects.includes(hashOfName('save')) && isSaving(this.#context, node);
    if (!hasBegunSave) return;

    if (savesToSkip > 0) this.#savesToSkip.set(node.id, savesToSkip - 1);
    else {
      this.#savesToSkip.delete(node.id);
      this.#disturbSave(node);
    }
  }

  /** Whether a node has just read its disk after a restart, and the search has struck that node before. */
  #isRestartAfterMutation({ node, event }: WatchedStep): boolean {
    if (event.type !== 'restored') return false;
    const { bounds, schedule } = this.#context;
    const victim = victimOf(bounds, node.id);
    return schedule.path.mutations.some((one) => one.victim === victim && healedAt(one) < schedule.nextUs);
  }

  /** Decides whether a restarted node gets a fault: a full disk at once, or a fault at one of its next saves. */
  #planSecondFault(node: NodeId): void {
    const { random, bounds } = this.#context;
    if (!random.chance(this.#chance)) return;
    if (permits(bounds, 'disk') && random.chance(tuning.fullDiskChance)) this.#addDiskFault(node, { full: true });
    else this.#savesToSkip.set(node, random.pick(tuning.skippedSaves));
  }

  /** Slows or stalls the save that a node has just begun, or crashes the node before that save ends. */
  #disturbSave(node: SimNode): void {
    const { random, bounds, kinds } = this.#context;
    const crashes = kinds.filter(stopsNodes);
    if (permits(bounds, 'disk') && random.chance(tuning.diskChance)) {
      const isSlow = random.chance(tuning.slowDiskChance);
      this.#addDiskFault(node.id, isSlow ? { slowFactor: bounds.strength.slowDisk } : { stall: true });
    } else if (crashes.length > 0) {
      interruptSave(this.#context, node, random.pick(crashes), 0, drawOrigin(random));
    }
  }

  #addDiskFault(node: NodeId, disk: DiskFault): void {
    const { random } = this.#context;
    strikeDisk(this.#context, node, disk, drawSpanUs(this.#context, random), drawOrigin(random));
  }
}
