/**
 * Queues the timers of simulated nodes on the timeline, and fires them.
 *
 * Each timer id of a node has at most one event in the queue. A timer that is cancelled or armed again is removed from
 * the queue. So every timer that falls due is current, and the many that never fall due take no memory.
 */
import type { Timer } from '../../host/timers.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { Playback } from '../playback/playback.ts';
import { sourceOfTimer } from '../playback/recording.ts';
import type { TimerEvent, Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { InputIntake } from './intake.ts';
import type { SimNode } from './sim-node.ts';

export interface SimTimersParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly byIndex: readonly SimNode[];
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly playback: Playback | undefined;
}

/** The slot value of an id without a queued timer. Ids are kept, because they recur. */
const none = -1;

/** One timer id of a node. */
export interface TimerSlot {
  /** Where it is in the queue. */
  slot: number;
  /** The root key of the draws of its armings; made when it is first needed under a root. */
  key: DrawKey | undefined;
}

export class SimTimers {
  readonly #parts: SimTimersParts;
  /** The queued timers whose ids hold a slash, as computed names do. Such ids are not kept: they rarely recur. */
  readonly #transientSlots = new Map<SimNode, Map<string, TimerSlot>>();

  constructor(parts: SimTimersParts) {
    this.#parts = parts;
  }

  #known(node: SimNode, id: string): TimerSlot | undefined {
    return node.timerSlots.get(id) ?? this.#transientSlots.get(node)?.get(id);
  }

  #slotOf(node: SimNode, id: string): TimerSlot {
    const kept = node.timerSlots.get(id);
    if (kept !== undefined) return kept;
    if (!id.includes('/')) return node.timerSlots.add(id, { slot: none, key: undefined });
    const transient = this.#transientSlots.get(node) ?? new Map<string, TimerSlot>();
    // The key is made again, because the root of the draws may have changed.
    const entry = { slot: transient.get(id)?.slot ?? none, key: undefined };
    this.#transientSlots.set(node, transient.set(id, entry));
    return entry;
  }

  #unqueue(node: SimNode, id: string, entry: TimerSlot): void {
    entry.slot = none;
    if (this.#transientSlots.size > 0) this.#transientSlots.get(node)?.delete(id);
  }

  arm(node: SimNode, { id, generation }: Timer, delayUs: Micros): void {
    const { timeline, chance, recorder } = this.#parts;
    const playback = this.#parts.playback === undefined || node.clock.isTurned ? undefined : this.#parts.playback;
    const due = timeline.now + node.clock.untilCounted(delayUs);
    const at = playback?.momentOf(node, sourceOfTimer(id, generation), 0, timeline.now, due) ?? due;
    const entry = this.#slotOf(node, id);
    const key = numberedKey(
      (entry.key ??= chance.named(`${node.id} timer ${id}`)),
      node.hosted.incarnation,
      generation,
    );
    if (entry.slot !== none) timeline.take(entry.slot);
    entry.slot = timeline.push(at, key, { kind: 'timer', node: node.index, id, generation, cause: recorder.lastInput });
  }

  cancel(node: SimNode, id: string): void {
    const entry = this.#known(node, id);
    if (entry === undefined || entry.slot === none) return;
    this.#parts.timeline.take(entry.slot);
    this.#unqueue(node, id, entry);
  }

  /** An incarnation is over, and its timers with it. */
  clear(node: SimNode): void {
    for (const [id] of node.timerSlots.entries()) this.cancel(node, id);
    for (const id of this.#transientSlots.get(node)?.keys() ?? []) this.cancel(node, id);
  }

  /** Hands a timer that is due to its node. */
  fire({ node: index, id, generation, cause }: TimerEvent, drawKey: DrawKey): void {
    const node = this.#parts.byIndex[index]!;
    this.#unqueue(node, id, this.#slotOf(node, id));
    this.#parts.intake.hand(node, { kind: 'timer', id, generation, drawKey, cause });
  }

  /** A clock changed its rate: what is armed falls due at another true time. */
  retime(node: SimNode): void {
    const mono = node.clock.mono(this.#parts.timeline.now);
    for (const timer of node.hosted.timers.armed()) {
      // A timer that is not in the queue has already fired, and its event waits in the mailbox.
      if ((this.#known(node, timer.id)?.slot ?? none) === none) continue;
      this.arm(node, timer, Math.max(0, timer.dueMono - mono));
    }
  }

  /** Finds each timer's place in the queue again, after the timeline has been loaded from a checkpoint. */
  rebuildSlots(): void {
    this.#transientSlots.clear();
    for (const node of this.#parts.byIndex) for (const entry of node.timerSlots.values()) entry.slot = none;
    for (const [slot, event] of this.#parts.timeline.waiting()) {
      if (event.kind === 'timer') this.#slotOf(this.#parts.byIndex[event.node]!, event.id).slot = slot;
    }
  }
}
