/**
 * A mutator that adds few faults, all aimed at one step. The messages of that step arrive late or never, and its node
 * or a receiver may crash meanwhile. The steps that those messages cause may get the same faults, so that one causal
 * chain falls behind all others (B. K. Ozkan et al., "Randomized Testing of Distributed Systems with Probabilistic
 * Guarantees", OOPSLA 2018).
 *
 * Deep bugs often need the same pattern of faults twice, so the mutator may repeat an earlier plan of its path.
 */
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import { delayOf, endOfFault } from '../../simulator/faults/steering.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import type { WatchedStep } from './coverage.ts';
import { hashOfName } from './hashes.ts';
import { cutOff, LinkFaults } from './link-faults.ts';
import { drawSpanUs, peersOf, type Mutator, type MutatorContext } from './mutator.ts';
import { interruptSave, isSaving, strike } from './node-faults.ts';
import { mutationsBefore, type Origin } from './paths.ts';
import { Random } from './random.ts';
import { targetedTuning as tuning } from './tuning.ts';

/**
 * Which faults the targeted steps get. The plan is drawn from the origin's salt alone, so a later branch can repeat it.
 */
interface Plan {
  readonly deliveries: readonly (typeof tuning.deliveries)[number][number][];
  readonly scopes: readonly (typeof tuning.scopes)[number][number][];
  readonly crash: ChaosKind | undefined;
  readonly crashChance: number;
  /** Whether the node crashes during the save of the first step. That step then gets no other fault. */
  readonly interrupts: boolean;
  /** Whether a receiver restarts in place of the sender. The messages are then delayed just until it is up again. */
  readonly isAtReceiver: boolean;
}

/** The faults that were drawn for one targeted step. */
interface StepFaults {
  readonly receivers: NodeId[];
  readonly lateUs: Micros;
  readonly forUs: Micros;
  /** How long the step's node is down; undefined if the node does not crash. */
  readonly downUs: Micros | undefined;
}

/** The event class in the origins of this mutator's faults, by which a later branch recognizes them. */
const targetedEventClass = 1;

function originOf({ random, schedule: { path } }: MutatorContext): Origin {
  const mutations = path.from !== undefined && random.chance(tuning.repeatChance) ? mutationsBefore(path.from) : [];
  const earlier = mutations
    .filter(({ origin }) => origin.eventClass === targetedEventClass)
    .slice(-tuning.repeatedMutationsMax);
  return earlier.length > 0 ? random.pick(earlier).origin : { eventClass: targetedEventClass, salt: random.salt() };
}

/** Ends some of the active faults, and lets some delayed messages arrive soon. */
function endSomeFaults({ random, schedule, timeoutUs }: MutatorContext): void {
  const endChance = random.pick(tuning.endChances);
  const releaseChance = random.pick(tuning.releaseChances);
  for (const mutation of schedule.listActive()) {
    const onlyDelays = delayOf(mutation.fault) > 0 && endOfFault(mutation.fault) < schedule.nextUs;
    if (!random.chance(onlyDelays ? releaseChance : endChance)) continue;
    schedule.endAt(mutation, schedule.nextUs + (onlyDelays ? random.between(0, timeoutUs) : 0));
  }
}

/** Aims faults at the first step of one branch, and at a few related steps. */
export class TargetedMutator implements Mutator {
  busyUntilUs: Micros;
  readonly #context: MutatorContext;
  readonly #linkFaults: LinkFaults;
  readonly #origin: Origin;
  readonly #random: Random;
  readonly #plan: Plan;
  readonly #spread: (typeof tuning.spreads)[number];
  /** Nodes whose next messages get faults. A targeted step may send its messages only after its save has ended. */
  readonly #watched = new Set<NodeId>();
  /** The sequence numbers of the steps that have got faults. */
  readonly #targetedSteps = new Set<number | null>();
  /** True during the branch's first step, which is the step that met the chosen situation. */
  #isFirstStep = true;
  #latest: { readonly node: NodeId; readonly eventClass: number } | undefined;
  /** The faults of the current step, if that step is a target. */
  #stepFaults: StepFaults | undefined;

  constructor(context: MutatorContext) {
    this.#context = context;
    this.#linkFaults = new LinkFaults(context);
    this.#origin = originOf(context);
    const random = (this.#random = new Random(this.#origin.salt));
    const crashes = context.kinds.filter(stopsNodes);
    const isAtReceiver = crashes.length > 0 && random.chance(tuning.receiverChance);
    this.#plan = {
      isAtReceiver,
      deliveries: isAtReceiver ? ['late'] : random.pick(tuning.deliveries),
      scopes: isAtReceiver ? ['step'] : random.pick(tuning.scopes),
      crash: crashes.length === 0 ? undefined : random.pick(crashes),
      crashChance: isAtReceiver ? 1 : random.pick(tuning.crashChances),
      interrupts: crashes.length > 0 && random.chance(tuning.interruptChance),
    };
    this.#spread = isAtReceiver ? 'none' : context.random.pick(tuning.spreads);
    this.busyUntilUs = context.schedule.nextUs + context.timeoutUs;
    endSomeFaults(context);
  }

  beforeSend(step: WatchedStep, frame: Frame, eventClass: number): void {
    if (this.#stepFaults === undefined && this.#isTarget(step, eventClass)) {
      this.#stepFaults = this.#drawStepFaults(step, eventClass);
    }
    if (this.#stepFaults !== undefined && this.#linkFaults.mayAddFault(frame)) {
      this.#delayOrDrop(frame, this.#stepFaults);
    }
    this.#linkFaults.noteSent(frame);
  }

  #isTarget({ node, cause, event }: WatchedStep, eventClass?: number): boolean {
    if (this.#targetedSteps.size >= tuning.targetsMax || this.#interrupts(node)) return false;
    if (this.#isFirstStep || this.#watched.has(node.id)) return true;
    if (this.#spread === 'chain') return event['from'] !== undefined && this.#targetedSteps.has(cause);
    if (this.#spread === 'none' || this.#latest === undefined) return false;
    return eventClass === this.#latest.eventClass && node.id !== this.#latest.node;
  }

  #interrupts(node: SimNode): boolean {
    return this.#isFirstStep && this.#plan.interrupts && isSaving(this.#context, node);
  }

  #drawStepFaults({ node, sequence }: WatchedStep, eventClass: number): StepFaults {
    const { timeoutUs, bounds } = this.#context;
    const random = this.#random;
    const crashes = random.chance(this.#plan.crashChance);
    const downUs = random.chance(tuning.quickRestartChance) ? 0 : drawSpanUs(this.#context, random);
    // A late message should find the crashed node up again.
    const backUs = crashes ? bounds.strikeUsMin + bounds.recoveryUs : 0;
    const extraUs = random.between(timeoutUs / 4, timeoutUs * random.pick(tuning.lateTimeouts));
    const lateUs = backUs + (this.#plan.isAtReceiver ? Math.ceil(extraUs / 10) : extraUs);
    this.#watched.delete(node.id);
    this.#targetedSteps.add(sequence);
    this.#latest = { node: node.id, eventClass };
    this.#extendRunBy(lateUs + Math.ceil(timeoutUs / 2));
    return {
      receivers: [],
      lateUs,
      forUs: random.between(timeoutUs, 4 * timeoutUs),
      downUs: crashes ? downUs : undefined,
    };
  }

  #extendRunBy(spanUs: Micros): void {
    this.busyUntilUs = Math.max(this.busyUntilUs, this.#context.schedule.nextUs + spanUs);
  }

  #delayOrDrop(frame: Frame, stepFaults: StepFaults): void {
    // The draws depend on the receiver alone, so a node that misses one targeted message misses the others too.
    const receiverRandom = new Random(this.#origin.salt, 4, hashOfName(frame.to) >>> 1);
    const delivery = receiverRandom.pick(this.#plan.deliveries);
    const scope = receiverRandom.pick(this.#plan.scopes);
    if (delivery === 'prompt') return;
    const forUs = scope === 'step' ? 2 : stepFaults.forUs;
    // The longest delay acts like a loss, but a later branch can still shorten it.
    const delayUs = delivery === 'late' ? stepFaults.lateUs : Infinity;
    const action = delivery === 'never' && scope !== 'step' ? 'loss' : 'delay';
    const link = { from: [frame.from], to: [frame.to], isOfAllKinds: scope !== 'kind' };
    stepFaults.receivers.push(frame.to);
    this.#extendRunBy(forUs);
    this.#linkFaults.addLinkFault(frame, { ...link, forUs, action, delayUs }, this.#origin);
  }

  afterStep(step: WatchedStep): void {
    const { node } = step;
    const hasActed = this.#isFirstStep || step.effects.length > 0;
    if (this.#stepFaults === undefined && hasActed && this.#isTarget(step)) this.#watched.add(node.id);
    if (this.#plan.crash !== undefined) this.#crash(node, this.#plan.crash);
    this.#isFirstStep = false;
    this.#stepFaults = undefined;
  }

  #crash(node: SimNode, kind: ChaosKind): void {
    if (this.#interrupts(node)) return interruptSave(this.#context, node, kind, 0, this.#origin);
    const forUs = this.#stepFaults?.downUs;
    if (forUs === undefined) return;
    if (this.#plan.isAtReceiver) return this.#restartReceiver(node.id, kind);
    const atUs = this.#context.schedule.nextUs + this.#random.pick([1, 3 * microsPerMs]);
    strike(this.#context, { kind, victim: node.id, atUs, forUs }, this.#origin);
  }

  #restartReceiver(sender: NodeId, kind: ChaosKind): void {
    const { bounds, random, schedule, timeoutUs } = this.#context;
    const receivers = this.#stepFaults!.receivers.filter((node) => bounds.topology.struck.includes(node));
    if (receivers.length === 0) return;
    const victim = random.pick(receivers);
    strike(this.#context, { kind, victim, atUs: schedule.nextUs + 1, forUs: 0 }, this.#origin);
    const pair = peersOf(this.#context, victim).filter((node) => node === victim || node === sender);
    if (random.chance(tuning.isolateChance)) cutOff(this.#context, pair, 2 * timeoutUs, this.#origin);
  }
}
