/**
 * A *storm* is a run with many faults: at messages that are being sent, and at the node that has just acted.
 *
 * Rare steps get most of them, and heartbeats few. Each run has rates of its own (A. Groce et al., "Swarm Testing").
 */
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { ArrivalTrap } from './arrival-trap.ts';
import { victimOf } from './bounds.ts';
import { Choices, hashOfName, mix } from './choices.ts';
import { Links, type Hindrance } from './links.ts';
import { drawSpanUs, peersOf, type Mover, type MoverParts } from './moves.ts';
import { movesBefore, type Origin } from './paths.ts';
import type { WatchedStep } from './situations.ts';
import { interruptSave, isSaving, strike } from './strikes.ts';
import { sweepTuning, stormTuning as tuning } from './tuning.ts';

/** In one run: the moves at chosen occasions, and the single datagrams that noise hinders. */
const movesMax = 16;
const noiseMax = 32;

/** A save is worth a strike however common it is. A start is rare, but a crash there repeats the one before. */
function interestOf({ event, effects }: WatchedStep, rarity: number): number {
  if (effects.includes(hashOfName('save'))) return Math.min(1, 3 * rarity);
  return ['start', 'restored', 'linkUp', 'linkDown'].includes(event.type) ? rarity / 10 : rarity;
}

/** Decides whether to move at an occasion. */
export type Pace = (occasion: number, rarity: number) => boolean;
type Paces = { readonly node: Pace; readonly link: Pace; readonly noise: Pace };

export class Storm implements Mover {
  readonly busyUntilUs: Micros;
  readonly #kinds: readonly ChaosKind[];
  readonly #links: Links;
  readonly #arrivals: ArrivalTrap | undefined;
  readonly #parts: MoverParts;
  readonly #paces: Paces | undefined;
  readonly #rates: { readonly node: number; readonly link: number; readonly heal: number; readonly repeat: number };
  /** By occasion, the salt of the latest move that was made there. */
  readonly #earlier = new Map<number, number>();
  /** How often each link or node has had each occasion in this run. */
  readonly #occurrences = new Map<number, number>();
  /** Whether this is the step for whose sake the run's point was chosen. */
  #isFirstStep: boolean;
  readonly #isNoisy: boolean;
  readonly #delayChance: number;
  readonly #duplicateChance: number;
  readonly #quickChance: number;
  #moves = 0;
  #noise = 0;
  /** A move that gives each further frame of this step a fate of its own. */
  #broadcast: Origin | undefined;
  /** A move that ends with a crash of the sender after this step. */
  #fatal: Origin | undefined;

  /** With `paces`, the storm lasts for all the time of faults, and they take the place of its rates. */
  constructor(parts: MoverParts, paces?: Paces) {
    const { choices, schedule, bounds, kinds, timeoutUs } = (this.#parts = parts);
    const { from } = schedule.path;
    const spanUs = from === undefined && choices.chance(0.25) ? bounds.untilUs : tuning.timeoutsMax * timeoutUs;
    const { crashlessChance, healRates } = paces === undefined ? tuning : sweepTuning;
    const isCrashless = choices.chance(crashlessChance);
    this.#paces = paces;
    this.busyUntilUs = paces === undefined ? schedule.soonUs + choices.between(spanUs / 3, spanUs) : bounds.untilUs;
    this.#kinds = isCrashless ? kinds.filter((kind) => !stopsNodes(kind)) : kinds;
    this.#rates = {
      node: choices.pick(tuning.nodeRates),
      link: choices.pick(tuning.linkRates),
      heal: choices.pick(healRates),
      repeat: choices.pick(tuning.repeatRates),
    };
    this.#isNoisy = paces === undefined && choices.chance(tuning.noiseChance);
    this.#duplicateChance = choices.pick(tuning.duplicateChances);
    this.#delayChance = choices.pick(tuning.delayChances);
    this.#quickChance = choices.pick(tuning.quickRestartChances);
    this.#links = new Links(parts);
    this.#arrivals = paces && new ArrivalTrap({ ...parts, kinds: this.#kinds });
    this.#isFirstStep = from !== undefined;
    const recent = from === undefined || this.#rates.repeat === 0 ? [] : movesBefore(from).slice(-8);
    for (const { origin } of recent) if (choices.chance(0.25)) this.#earlier.set(origin.occasion, origin.salt);
    const { endChance, redrawChance } = choices.pick(tuning.activeFaults);
    for (const move of schedule.inForce()) {
      if (choices.chance(endChance)) schedule.endAt(move, schedule.soonUs);
      else if (choices.chance(redrawChance)) schedule.endAt(move, schedule.soonUs + drawSpanUs(parts, choices));
    }
  }

  /** Decides whether to move at an occasion. The chance falls each time that `subject` has it again. */
  #originAt(occasion: number, subject: number, rate: number, firstRate: number): Origin | undefined {
    const { choices } = this.#parts;
    const key = mix(occasion, subject) >> 1;
    const count = (this.#occurrences.get(key) ?? 0) + 1;
    this.#occurrences.set(key, count);
    if (this.#moves >= movesMax) return undefined;
    const earlier = this.#earlier.get(occasion);
    if (earlier !== undefined && choices.chance(this.#rates.repeat / (count * count * count))) {
      return { occasion, salt: earlier };
    }
    if (!choices.chance(this.#isFirstStep ? firstRate : rate / count)) return undefined;
    const salt = choices.salt();
    if (this.#isFirstStep) this.#earlier.set(occasion, salt);
    return { occasion, salt };
  }

  #pacedOriginAt(pace: Pace, occasion: number, rarity: number): Origin | undefined {
    return pace(occasion, rarity) ? { occasion, salt: this.#parts.choices.salt() } : undefined;
  }

  sending(_step: WatchedStep, frame: Frame, occasion: number, rarity: number): void {
    const mayBeNoise = !this.#isFirstStep && frame.transport === 'datagram';
    if (mayBeNoise && this.#isNoisy) {
      if (this.#noise < noiseMax && this.#parts.choices.chance(tuning.noiseShare)) this.#addNoise(frame, occasion);
    } else if (mayBeNoise && this.#paces?.noise(occasion, rarity) === true) this.#addNoise(frame, occasion);
    else {
      const rate = this.#rates.link * Math.max(tuning.linkRarityMin, rarity);
      const link = mix(frame.sender!, frame.receiver!);
      const origin =
        this.#broadcast ??
        (this.#paces === undefined || this.#isFirstStep
          ? this.#originAt(occasion, link, rate, tuning.firstLinkRate)
          : this.#pacedOriginAt(this.#paces.link, occasion, rarity));
      if (origin !== undefined && this.#links.mayHinder(frame)) this.#hinder(frame, origin);
    }
    this.#links.sent(frame);
  }

  #addNoise(frame: Frame, occasion: number): void {
    const { choices } = this.#parts;
    if (!this.#links.mayHinder(frame)) return;
    this.#noise += 1;
    const single = { from: [frame.from], to: [frame.to], isOfAllKinds: false, forUs: microsPerMs };
    this.#apply(frame, { ...single, ...this.#harm(frame, choices) }, { occasion, salt: choices.salt() });
  }

  #hinder(frame: Frame, origin: Origin): void {
    let choices = new Choices(origin.salt);
    const scope = choices.pick(tuning.scopes);
    if (choices.chance(tuning.senderCrashChance)) this.#fatal = origin;
    if (scope === 'each') [this.#broadcast, choices] = [origin, this.#parts.choices];
    const hindrance = {
      ...this.#linksOf(frame, scope),
      isOfAllKinds: scope === 'all kinds',
      forUs: drawSpanUs(this.#parts, choices),
      ...this.#harm(frame, choices),
    };
    this.#moves += 1;
    this.#apply(frame, hindrance, origin);
  }

  #apply(frame: Frame, hindrance: Hindrance, origin: Origin): void {
    const delayUs = this.#links.hinder(frame, hindrance, origin)?.delayUs;
    if (delayUs !== undefined) this.#arrivals?.noteDelay(frame.to, delayUs);
  }

  #linksOf({ from, to }: Frame, scope: (typeof tuning.scopes)[number]): Pick<Hindrance, 'from' | 'to'> {
    const allLike = (node: NodeId, but: NodeId): NodeId[] => peersOf(this.#parts, node).filter((peer) => peer !== but);
    if (scope === 'receiver') return { from: allLike(from, to), to: [to] };
    if (scope === 'sender') return { from: [from], to: allLike(to, from) };
    if (scope !== 'most') return { from: [from], to: [to] };
    return { from: peersOf(this.#parts, from), to: allLike(to, this.#parts.choices.pick(allLike(to, to))) };
  }

  #harm({ transport }: Frame, choices: Choices): Pick<Hindrance, 'harm' | 'delayUs'> {
    if (transport === 'stream') return { harm: choices.chance(0.3) ? 'loss' : 'delay', delayUs: 0 };
    const delayUs = choices.chance(tuning.longDelayChance) ? Infinity : Math.ceil(drawSpanUs(this.#parts, choices) / 2);
    if (choices.chance(this.#delayChance)) return { harm: 'delay', delayUs };
    return { harm: choices.chance(this.#duplicateChance) ? 'duplicate' : 'loss', delayUs };
  }

  stepped(step: WatchedStep, occasion: number, rarity: number): void {
    const { node } = step;
    const { choices, schedule } = this.#parts;
    const kinds = this.#kinds;
    const inForce = !this.#isFirstStep && choices.chance(this.#rates.heal * rarity) ? schedule.inForce() : [];
    if (inForce.length > 0) schedule.endAt(choices.pick(inForce), schedule.soonUs);
    const origin =
      this.#paces === undefined || this.#isFirstStep
        ? this.#originAt(occasion, node.index, this.#rates.node * rarity, tuning.firstNodeRate)
        : this.#pacedOriginAt(this.#paces.node, occasion, interestOf(step, rarity));
    const { actorChance } = this.#paces === undefined ? tuning : sweepTuning;
    if (this.#fatal !== undefined) this.#strike(node, this.#fatal, kinds.filter(stopsNodes), 1);
    else if (origin !== undefined) this.#strike(node, origin, kinds, actorChance);
    this.#arrivals?.stepped();
    this.#broadcast = this.#fatal = undefined;
    this.#isFirstStep = false;
  }

  #strike(actor: SimNode, origin: Origin, kinds: readonly ChaosKind[], actorChance: number): void {
    if (kinds.length === 0) return;
    const { schedule, bounds, timeoutUs } = this.#parts;
    const { struck } = bounds.field;
    const choices = new Choices(origin.salt, 1);
    const kind = choices.pick(kinds);
    const own = victimOf(bounds, actor.id);
    const victim = choices.chance(actorChance) && struck.includes(own) ? own : this.#parts.choices.pick(struck);
    const forUs = stopsNodes(kind) && choices.chance(this.#quickChance) ? 0 : drawSpanUs(this.#parts, choices);
    this.#moves += 1;
    if (victim === own && stopsNodes(kind) && isSaving(this.#parts, actor) && choices.chance(0.5)) {
      return interruptSave(this.#parts, actor, kind, forUs, origin);
    }
    // At once, or after what the step has saved and sent may have got through.
    const waitUs = choices.between(1, choices.pick([1, 1, 3 * microsPerMs, timeoutUs / 5]));
    strike(this.#parts, { kind, victim, atUs: schedule.soonUs + waitUs, forUs }, origin);
  }
}
