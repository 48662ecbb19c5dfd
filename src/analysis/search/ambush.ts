/**
 * An *ambush* is a run with few faults, aimed at one step: the messages that it sends arrive late or not at all, and
 * its node or a receiver may crash meanwhile. The steps that those messages cause may fare the same, so that one causal
 * chain falls behind all others (B. K. Ozkan et al., "Randomized Testing of Distributed Systems with Probabilistic
 * Guarantees", OOPSLA 2018).
 *
 * Deep bugs often need one trick twice, so an ambush may repeat an earlier one of its path.
 */
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import { delayOf, endOfFault } from '../../simulator/faults/steering.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { Choices, hashOfName } from './choices.ts';
import { cutOff, Links } from './links.ts';
import { drawSpanUs, peersOf, type Mover, type MoverParts } from './moves.ts';
import { movesBefore, type Origin } from './paths.ts';
import type { WatchedStep } from './situations.ts';
import { interruptSave, isSaving, strike } from './strikes.ts';
import { ambushTuning as tuning } from './tuning.ts';

/** All of it follows from the salt of the ambush. */
interface Plan {
  readonly fates: readonly (typeof tuning.fates)[number][number][];
  readonly covers: readonly (typeof tuning.covers)[number][number][];
  readonly crash: ChaosKind | undefined;
  readonly crashChance: number;
  /** Whether a first step that saves loses its save, and is spared all else. */
  readonly interrupts: boolean;
  /** Whether a receiver restarts while the messages are under way, which are only as late as that needs. */
  readonly isAtReceiver: boolean;
}

/** What happens to one step. */
interface Attack {
  readonly receivers: NodeId[];
  readonly lateUs: Micros;
  readonly forUs: Micros;
  /** How long its node is down; undefined if it does not crash. */
  readonly downUs: Micros | undefined;
}

/** Marks the origins of an ambush's moves. */
const occasionOfAmbush = 1;

function originOf({ choices, schedule: { path } }: MoverParts): Origin {
  const moves = path.from !== undefined && choices.chance(tuning.repeatChance) ? movesBefore(path.from) : [];
  const earlier = moves.filter(({ origin }) => origin.occasion === occasionOfAmbush).slice(-tuning.repeatedMovesMax);
  return earlier.length > 0 ? choices.pick(earlier).origin : { occasion: occasionOfAmbush, salt: choices.salt() };
}

/** Ends some of the faults in force, and lets some delayed messages arrive soon. */
function easeFaults({ choices, schedule, timeoutUs }: MoverParts): void {
  const endChance = choices.pick(tuning.endChances);
  const releaseChance = choices.pick(tuning.releaseChances);
  for (const move of schedule.inForce()) {
    const onlyDelays = delayOf(move.fault) > 0 && endOfFault(move.fault) < schedule.soonUs;
    if (!choices.chance(onlyDelays ? releaseChance : endChance)) continue;
    schedule.endAt(move, schedule.soonUs + (onlyDelays ? choices.between(0, timeoutUs) : 0));
  }
}

export class Ambush implements Mover {
  busyUntilUs: Micros;
  readonly #parts: MoverParts;
  readonly #links: Links;
  readonly #origin: Origin;
  readonly #choices: Choices;
  readonly #plan: Plan;
  readonly #pursuit: (typeof tuning.pursuits)[number];
  /** Nodes whose next messages are attacked. These may have to wait for a save. */
  readonly #watched = new Set<NodeId>();
  /** The numbers of the attacked steps. */
  readonly #attacked = new Set<number | null>();
  /** Whether this is the step for whose sake the run's point was chosen. */
  #isFirstStep = true;
  #latest: { readonly node: NodeId; readonly occasion: number } | undefined;
  /** Of the step under way. */
  #attack: Attack | undefined;

  constructor(parts: MoverParts) {
    this.#parts = parts;
    this.#links = new Links(parts);
    this.#origin = originOf(parts);
    const choices = (this.#choices = new Choices(this.#origin.salt));
    const crashes = parts.kinds.filter(stopsNodes);
    const isAtReceiver = crashes.length > 0 && choices.chance(tuning.receiverChance);
    this.#plan = {
      isAtReceiver,
      fates: isAtReceiver ? ['late'] : choices.pick(tuning.fates),
      covers: isAtReceiver ? ['step'] : choices.pick(tuning.covers),
      crash: crashes.length === 0 ? undefined : choices.pick(crashes),
      crashChance: isAtReceiver ? 1 : choices.pick(tuning.crashChances),
      interrupts: crashes.length > 0 && choices.chance(tuning.interruptChance),
    };
    this.#pursuit = isAtReceiver ? 'none' : parts.choices.pick(tuning.pursuits);
    this.busyUntilUs = parts.schedule.soonUs + parts.timeoutUs;
    easeFaults(parts);
  }

  sending(step: WatchedStep, frame: Frame, occasion: number): void {
    if (this.#attack === undefined && this.#isTarget(step, occasion)) this.#attack = this.#newAttack(step, occasion);
    if (this.#attack !== undefined && this.#links.mayHinder(frame)) this.#withhold(frame, this.#attack);
    this.#links.sent(frame);
  }

  #isTarget({ node, cause, event }: WatchedStep, occasion?: number): boolean {
    if (this.#attacked.size >= tuning.attacksMax || this.#interrupts(node)) return false;
    if (this.#isFirstStep || this.#watched.has(node.id)) return true;
    if (this.#pursuit === 'chain') return event['from'] !== undefined && this.#attacked.has(cause);
    if (this.#pursuit === 'none' || this.#latest === undefined) return false;
    return occasion === this.#latest.occasion && node.id !== this.#latest.node;
  }

  #interrupts(node: SimNode): boolean {
    return this.#isFirstStep && this.#plan.interrupts && isSaving(this.#parts, node);
  }

  #newAttack({ node, sequence }: WatchedStep, occasion: number): Attack {
    const { timeoutUs, bounds } = this.#parts;
    const choices = this.#choices;
    const crashes = choices.chance(this.#plan.crashChance);
    const downUs = choices.chance(tuning.quickRestartChance) ? 0 : drawSpanUs(this.#parts, choices);
    // A late message should find the crashed node up again.
    const backUs = crashes ? bounds.strikeUsMin + bounds.recoveryUs : 0;
    const extraUs = choices.between(timeoutUs / 4, timeoutUs * choices.pick(tuning.lateTimeouts));
    const lateUs = backUs + (this.#plan.isAtReceiver ? Math.ceil(extraUs / 10) : extraUs);
    this.#watched.delete(node.id);
    this.#attacked.add(sequence);
    this.#latest = { node: node.id, occasion };
    this.#stayFor(lateUs + Math.ceil(timeoutUs / 2));
    return {
      receivers: [],
      lateUs,
      forUs: choices.between(timeoutUs, 4 * timeoutUs),
      downUs: crashes ? downUs : undefined,
    };
  }

  #stayFor(spanUs: Micros): void {
    this.busyUntilUs = Math.max(this.busyUntilUs, this.#parts.schedule.soonUs + spanUs);
  }

  #withhold(frame: Frame, attack: Attack): void {
    // A node that misses one message of the ambush misses the others too.
    const ofReceiver = new Choices(this.#origin.salt, 4, hashOfName(frame.to) >>> 1);
    const fate = ofReceiver.pick(this.#plan.fates);
    const cover = ofReceiver.pick(this.#plan.covers);
    if (fate === 'prompt') return;
    const forUs = cover === 'step' ? 2 : attack.forUs;
    // The longest delay is as good as a loss, and a later run can cut it short.
    const delayUs = fate === 'late' ? attack.lateUs : Infinity;
    const harm = fate === 'never' && cover !== 'step' ? 'loss' : 'delay';
    const link = { from: [frame.from], to: [frame.to], isOfAllKinds: cover !== 'kind' };
    attack.receivers.push(frame.to);
    this.#stayFor(forUs);
    this.#links.hinder(frame, { ...link, forUs, harm, delayUs }, this.#origin);
  }

  stepped(step: WatchedStep): void {
    const { node } = step;
    const hasActed = this.#isFirstStep || step.effects.length > 0;
    if (this.#attack === undefined && hasActed && this.#isTarget(step)) this.#watched.add(node.id);
    if (this.#plan.crash !== undefined) this.#crash(node, this.#plan.crash);
    this.#isFirstStep = false;
    this.#attack = undefined;
  }

  #crash(node: SimNode, kind: ChaosKind): void {
    if (this.#interrupts(node)) return interruptSave(this.#parts, node, kind, 0, this.#origin);
    const forUs = this.#attack?.downUs;
    if (forUs === undefined) return;
    if (this.#plan.isAtReceiver) return this.#restartReceiver(node.id, kind);
    const atUs = this.#parts.schedule.soonUs + this.#choices.pick([1, 3 * microsPerMs]);
    strike(this.#parts, { kind, victim: node.id, atUs, forUs }, this.#origin);
  }

  #restartReceiver(sender: NodeId, kind: ChaosKind): void {
    const { bounds, choices, schedule, timeoutUs } = this.#parts;
    const receivers = this.#attack!.receivers.filter((node) => bounds.field.struck.includes(node));
    if (receivers.length === 0) return;
    const victim = choices.pick(receivers);
    strike(this.#parts, { kind, victim, atUs: schedule.soonUs + 1, forUs: 0 }, this.#origin);
    const pair = peersOf(this.#parts, victim).filter((node) => node === victim || node === sender);
    if (choices.chance(tuning.isolateChance)) cutOff(this.#parts, pair, 2 * timeoutUs, this.#origin);
  }
}
