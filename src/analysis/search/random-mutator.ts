/**
 * A mutator that adds many random faults, like the havoc stage of a fuzzer. It aims them at messages that are being
 * sent, and at the node that has just taken a step.
 *
 * Rare steps get most of the faults, and heartbeats get few. Each run draws its own rates (A. Groce et al., "Swarm
 * Testing").
 */
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { victimOf } from './bounds.ts';
import type { WatchedStep } from './coverage.ts';
import { hashOfName, mixHash } from './hashes.ts';
import { LinkFaults, type LinkFaultPlan } from './link-faults.ts';
import { drawSpanUs, peersOf, type Mutator, type MutatorContext } from './mutator.ts';
import { interruptSave, isSaving, strike } from './node-faults.ts';
import { mutationsBefore, type Origin } from './paths.ts';
import { Random } from './random.ts';
import { ReceiverRestarts } from './receiver-restarts.ts';
import { randomTuning as tuning, sweepTuning } from './tuning.ts';

/** The most mutations in one run, and the most faults of single datagrams (*noise*), which are counted apart. */
const mutationsMax = 16;
const noiseMax = 32;

/**
 * How much a step deserves a node fault. A step that saves deserves more than its rarity says. A start or a change of a
 * link deserves less: a start is rare, but a crash there only repeats the crash before it.
 */
function interestOf({ event, effects }: WatchedStep, rarity: number): number {
  if (effects.includes(hashOfName('save'))) return Math.min(1, 3 * rarity);
  return ['start', 'restored', 'linkUp', 'linkDown'].includes(event.type) ? rarity / 10 : rarity;
}

/** Decides whether a step or message gets a fault. sweep.ts uses pacers to spread its faults over a run. */
export type Pacer = (eventClass: number, rarity: number) => boolean;
type Pacers = { readonly node: Pacer; readonly link: Pacer; readonly noise: Pacer };

/** Adds random faults to one branch or sweep. */
export class RandomMutator implements Mutator {
  readonly busyUntilUs: Micros;
  readonly #kinds: readonly ChaosKind[];
  readonly #linkFaults: LinkFaults;
  readonly #receiverRestarts: ReceiverRestarts | undefined;
  readonly #context: MutatorContext;
  readonly #pacers: Pacers | undefined;
  readonly #rates: { readonly node: number; readonly link: number; readonly heal: number; readonly repeat: number };
  /** By event class, the salt of an earlier mutation, which may be repeated when that class recurs. */
  readonly #earlier = new Map<number, number>();
  /** How often each event class has occurred at each link or node in this run. */
  readonly #occurrences = new Map<number, number>();
  /** True during the branch's first step, which is the step that met the chosen situation. */
  #isFirstStep: boolean;
  readonly #isNoisy: boolean;
  readonly #delayChance: number;
  readonly #duplicateChance: number;
  readonly #quickChance: number;
  #mutationCount = 0;
  #noise = 0;
  /** While this is set, each further frame of the current step gets a link fault of its own. */
  #broadcast: Origin | undefined;
  /** While this is set, the sender crashes at the end of the current step. */
  #senderCrash: Origin | undefined;

  /** With `pacers`, the mutator works for the whole fault window, and the pacers replace its rates. */
  constructor(context: MutatorContext, pacers?: Pacers) {
    const { random, schedule, bounds, kinds, timeoutUs } = (this.#context = context);
    const { from } = schedule.path;
    const spanUs = from === undefined && random.chance(0.25) ? bounds.untilUs : tuning.timeoutsMax * timeoutUs;
    const { crashlessChance, healRates } = pacers === undefined ? tuning : sweepTuning;
    const isCrashless = random.chance(crashlessChance);
    this.#pacers = pacers;
    this.busyUntilUs = pacers === undefined ? schedule.nextUs + random.between(spanUs / 3, spanUs) : bounds.untilUs;
    this.#kinds = isCrashless ? kinds.filter((kind) => !stopsNodes(kind)) : kinds;
    this.#rates = {
      node: random.pick(tuning.nodeRates),
      link: random.pick(tuning.linkRates),
      heal: random.pick(healRates),
      repeat: random.pick(tuning.repeatRates),
    };
    this.#isNoisy = pacers === undefined && random.chance(tuning.noiseChance);
    this.#duplicateChance = random.pick(tuning.duplicateChances);
    this.#delayChance = random.pick(tuning.delayChances);
    this.#quickChance = random.pick(tuning.quickRestartChances);
    this.#linkFaults = new LinkFaults(context);
    this.#receiverRestarts = pacers && new ReceiverRestarts({ ...context, kinds: this.#kinds });
    this.#isFirstStep = from !== undefined;
    const recent = from === undefined || this.#rates.repeat === 0 ? [] : mutationsBefore(from).slice(-8);
    for (const { origin } of recent) if (random.chance(0.25)) this.#earlier.set(origin.eventClass, origin.salt);
    const { endChance, redrawChance } = random.pick(tuning.activeFaults);
    for (const mutation of schedule.listActive()) {
      if (random.chance(endChance)) schedule.endAt(mutation, schedule.nextUs);
      else if (random.chance(redrawChance)) schedule.endAt(mutation, schedule.nextUs + drawSpanUs(context, random));
    }
  }

  /**
   * Decides whether an event gets a fault, and returns the fault's origin if so. The chance falls each time that the
   * same node or link (`subject`) has an event of this class.
   */
  #originAt(eventClass: number, subject: number, rate: number, firstRate: number): Origin | undefined {
    const { random } = this.#context;
    const key = mixHash(eventClass, subject) >> 1;
    const count = (this.#occurrences.get(key) ?? 0) + 1;
    this.#occurrences.set(key, count);
    if (this.#mutationCount >= mutationsMax) return undefined;
    const earlier = this.#earlier.get(eventClass);
    if (earlier !== undefined && random.chance(this.#rates.repeat / (count * count * count))) {
      return { eventClass, salt: earlier };
    }
    if (!random.chance(this.#isFirstStep ? firstRate : rate / count)) return undefined;
    const salt = random.salt();
    if (this.#isFirstStep) this.#earlier.set(eventClass, salt);
    return { eventClass, salt };
  }

  #pacedOriginAt(pacer: Pacer, eventClass: number, rarity: number): Origin | undefined {
    return pacer(eventClass, rarity) ? { eventClass, salt: this.#context.random.salt() } : undefined;
  }

  beforeSend(_step: WatchedStep, frame: Frame, eventClass: number, rarity: number): void {
    const mayBeNoise = !this.#isFirstStep && frame.transport === 'datagram';
    if (mayBeNoise && this.#isNoisy) {
      if (this.#noise < noiseMax && this.#context.random.chance(tuning.noiseShare)) this.#addNoise(frame, eventClass);
    } else if (mayBeNoise && this.#pacers?.noise(eventClass, rarity) === true) this.#addNoise(frame, eventClass);
    else {
      const rate = this.#rates.link * Math.max(tuning.linkRarityMin, rarity);
      const link = mixHash(frame.sender!, frame.receiver!);
      const origin =
        this.#broadcast ??
        (this.#pacers === undefined || this.#isFirstStep
          ? this.#originAt(eventClass, link, rate, tuning.firstLinkRate)
          : this.#pacedOriginAt(this.#pacers.link, eventClass, rarity));
      if (origin !== undefined && this.#linkFaults.mayAddFault(frame)) this.#addLinkFault(frame, origin);
    }
    this.#linkFaults.noteSent(frame);
  }

  #addNoise(frame: Frame, eventClass: number): void {
    const { random } = this.#context;
    if (!this.#linkFaults.mayAddFault(frame)) return;
    this.#noise += 1;
    const single = { from: [frame.from], to: [frame.to], isOfAllKinds: false, forUs: microsPerMs };
    this.#apply(frame, { ...single, ...this.#drawAction(frame, random) }, { eventClass, salt: random.salt() });
  }

  #addLinkFault(frame: Frame, origin: Origin): void {
    let random = new Random(origin.salt);
    const scope = random.pick(tuning.scopes);
    if (random.chance(tuning.senderCrashChance)) this.#senderCrash = origin;
    if (scope === 'each') {
      this.#broadcast = origin;
      // The origin's salt would give every frame of the step the same fault.
      random = this.#context.random;
    }
    const plan = {
      ...this.#linksOf(frame, scope),
      isOfAllKinds: scope === 'all kinds',
      forUs: drawSpanUs(this.#context, random),
      ...this.#drawAction(frame, random),
    };
    this.#mutationCount += 1;
    this.#apply(frame, plan, origin);
  }

  #apply(frame: Frame, plan: LinkFaultPlan, origin: Origin): void {
    const delayUs = this.#linkFaults.addLinkFault(frame, plan, origin)?.delayUs;
    if (delayUs !== undefined) this.#receiverRestarts?.noteDelay(frame.to, delayUs);
  }

  #linksOf({ from, to }: Frame, scope: (typeof tuning.scopes)[number]): Pick<LinkFaultPlan, 'from' | 'to'> {
    const peersExcept = (node: NodeId, excluded: NodeId): NodeId[] =>
      peersOf(this.#context, node).filter((peer) => peer !== excluded);
    if (scope === 'receiver') return { from: peersExcept(from, to), to: [to] };
    if (scope === 'sender') return { from: [from], to: peersExcept(to, from) };
    if (scope !== 'most') return { from: [from], to: [to] };
    return { from: peersOf(this.#context, from), to: peersExcept(to, this.#context.random.pick(peersExcept(to, to))) };
  }

  #drawAction({ transport }: Frame, random: Random): Pick<LinkFaultPlan, 'action' | 'delayUs'> {
    if (transport === 'stream') return { action: random.chance(0.3) ? 'loss' : 'delay', delayUs: 0 };
    const delayUs = random.chance(tuning.longDelayChance) ? Infinity : Math.ceil(drawSpanUs(this.#context, random) / 2);
    if (random.chance(this.#delayChance)) return { action: 'delay', delayUs };
    return { action: random.chance(this.#duplicateChance) ? 'duplicate' : 'loss', delayUs };
  }

  afterStep(step: WatchedStep, eventClass: number, rarity: number): void {
    const { node } = step;
    const { random, schedule } = this.#context;
    const kinds = this.#kinds;
    const active = !this.#isFirstStep && random.chance(this.#rates.heal * rarity) ? schedule.listActive() : [];
    if (active.length > 0) schedule.endAt(random.pick(active), schedule.nextUs);
    const origin =
      this.#pacers === undefined || this.#isFirstStep
        ? this.#originAt(eventClass, node.index, this.#rates.node * rarity, tuning.firstNodeRate)
        : this.#pacedOriginAt(this.#pacers.node, eventClass, interestOf(step, rarity));
    const { actorChance } = this.#pacers === undefined ? tuning : sweepTuning;
    if (this.#senderCrash !== undefined) this.#strike(node, this.#senderCrash, kinds.filter(stopsNodes), 1);
    else if (origin !== undefined) this.#strike(node, origin, kinds, actorChance);
    this.#receiverRestarts?.afterStep();
    this.#broadcast = this.#senderCrash = undefined;
    this.#isFirstStep = false;
  }

  #strike(actor: SimNode, origin: Origin, kinds: readonly ChaosKind[], actorChance: number): void {
    if (kinds.length === 0) return;
    const { schedule, bounds, timeoutUs } = this.#context;
    const { struck } = bounds.topology;
    const random = new Random(origin.salt, 1);
    const kind = random.pick(kinds);
    const own = victimOf(bounds, actor.id);
    const victim = random.chance(actorChance) && struck.includes(own) ? own : this.#context.random.pick(struck);
    const forUs = stopsNodes(kind) && random.chance(this.#quickChance) ? 0 : drawSpanUs(this.#context, random);
    this.#mutationCount += 1;
    if (victim === own && stopsNodes(kind) && isSaving(this.#context, actor) && random.chance(0.5)) {
      return interruptSave(this.#context, actor, kind, forUs, origin);
    }
    // The strike comes at once, or after the step's saves and messages have had time to complete.
    const waitUs = random.between(1, random.pick([1, 1, 3 * microsPerMs, timeoutUs / 5]));
    strike(this.#context, { kind, victim, atUs: schedule.nextUs + waitUs, forUs }, origin);
  }
}
