/**
 * The laws of a *step*, which is the difference between a delivered model and the one before it: how much the new
 * trainings weigh, and whether the step still uses the state of its optimiser.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import { checkLaw, type Declarations, type LawCheck } from './catalogue.ts';
import { factorOf, tolerance, type Combinations, type KnownVector, type Training } from './combinations.ts';
import type { Delivery } from './history-laws.ts';

/** What a step has added. */
interface Step {
  readonly round: number;
  /** The trainings that the model before it lacked. */
  readonly trainings: readonly Training[];
  /** Present if all factors are exact, and the step has one training of its own round from each of some learners. */
  readonly weights: Weights | undefined;
  /** The total weight of the latest step, up to this one, that has counted every learner. */
  readonly fullTotal: { readonly round: number; readonly total: number } | undefined;
  /** The latest step with the most updates so far. `steps` counts how many such steps in a row had the same total. */
  readonly fullest: { readonly round: number; readonly weights: Weights; readonly steps: number } | undefined;
}

interface Weights {
  readonly byLearner: ReadonlyMap<NodeId, number>;
  readonly total: number;
  /** By which factor the server's rate has changed, as last seen between two steps with as many updates. */
  readonly decay: number | undefined;
  /** Whether the rate is constant, or has twice changed by that factor. Only then can the next rate be foreseen. */
  readonly isRegular: boolean;
}

/** What a node has last made from the state that it keeps, and in how many rounds it has used such state. */
type StateUse = { readonly round: number; readonly incarnation: number; readonly uses: number };

const isClose = (a: number, b: number): boolean => Math.abs(a - b) <= tolerance * Math.max(Math.abs(a), Math.abs(b));

const format = (factor: number): string => String(Number(factor.toPrecision(4)));

/** By how much the factor of a learner that is in both steps has changed; undefined if there is no such learner. */
function compareEach(weights: Weights, before: Weights): number | undefined {
  const common = [...weights.byLearner.keys()].find((learner) => before.byLearner.has(learner));
  return common === undefined ? undefined : weights.byLearner.get(common)! / before.byLearner.get(common)!;
}

function findFullest(round: number, weights: Weights, earlier: Step['fullest']): Step['fullest'] {
  const surplus = weights.byLearner.size - (earlier?.weights.byLearner.size ?? 0);
  if (surplus < 0) return earlier;
  const isSame = surplus === 0 && isClose(weights.total, earlier!.weights.total);
  return { round, weights, steps: isSame ? earlier!.steps + 1 : 1 };
}

/**
 * A protocol may treat missing updates in many ways, so a step is compared only with earlier ones that had as many
 * updates. These may all have lacked some, and then agree in their total or in the factor of each learner.
 */
function checkSteady({ role, round }: Delivery, weights: Weights | undefined, fullest: Step['fullest']): LawCheck[] {
  if (weights === undefined || fullest?.weights.byLearner.size !== weights.byLearner.size) return [];
  const supportsLaw = isClose(weights.total, fullest.weights.total);
  if (supportsLaw || fullest.steps < 2 || isClose(compareEach(weights, fullest.weights) ?? 1, 1)) {
    return [{ law: 'steady', role, supportsLaw }];
  }
  const updates = `the ${weights.byLearner.size} updates of round ${round} weigh ${format(weights.total)} together`;
  return [
    checkLaw(
      'steady',
      role,
      `${updates}, but as many of round ${fullest.round} weighed ${format(fullest.weights.total)}`,
    ),
  ];
}

/** Judges the steps of one run. */
export class StepLaws {
  readonly #combinations: Combinations;
  readonly #declarations: Declarations;
  readonly #learnerCount: number;
  readonly #steps = new WeakMap<KnownVector, Step>();
  /** By learner, its training of the highest round, and whether its rate has ever fallen. */
  readonly #rates = new Map<NodeId, { readonly round: number; readonly rate: number; readonly hasFallen: boolean }>();
  /** The rate of the first training of the highest round. */
  #scheduled = { round: 0, rate: 0 };
  readonly #stateUses = new Map<NodeId, StateUse>();

  constructor(combinations: Combinations, declarations: Declarations, learnerCount: number) {
    this.#learnerCount = learnerCount;
    this.#combinations = combinations;
    this.#declarations = declarations;
  }

  /**
   * Judges the rate of a training. Only a falling rate that all learners share is a schedule. Any other rate says nothing
   * about what its author means to do after a fault.
   */
  judgeRate({ learner, round }: Pick<Training, 'learner' | 'round'>, role: string, rate: number): LawCheck[] {
    const last = this.#rates.get(learner) ?? { round: 0, rate, hasFallen: false };
    if (round <= last.round) return [];
    const hasRisen = rate > last.rate && !isClose(rate, last.rate);
    this.#rates.set(learner, { round, rate, hasFallen: last.hasFallen || rate < last.rate });
    if (round > this.#scheduled.round) this.#scheduled = { round, rate };
    if (!last.hasFallen) return [];
    if (!hasRisen) {
      return [{ law: 'rate', role, supportsLaw: round < this.#scheduled.round || rate === this.#scheduled.rate }];
    }
    const rates = `at a rate of ${format(rate)}, and round ${last.round} at ${format(last.rate)}`;
    return [checkLaw('rate', role, `${learner} trains round ${round} ${rates}`)];
  }

  /** Judges a vector that a node has computed by `sum` and given to another node, such as a corrected update. */
  judgeSentSum(vector: KnownVector): LawCheck[] {
    const [[node, incarnation]] = vector.makers as unknown as [[NodeId, number]];
    const { role, round, usesState } = vector;
    const last = this.#stateUses.get(node);
    if (last !== undefined && round <= last.round) return [];
    this.#stateUses.set(node, { round, incarnation, uses: usesState ? (last?.uses ?? 0) + 1 : 0 });
    if (last === undefined) return [];

    // The first state may have been lost before it was saved, which is no mistake.
    const isLost = !usesState && last.uses > 0 && incarnation > last.incarnation;
    const sentence = `after its restart, ${node} computes round ${round} without the state of its earlier rounds`;
    return [isLost ? checkLaw('state', role, sentence) : { law: 'state', role, supportsLaw: usesState }];
  }

  /** Judges the step from `before` to a delivered model. */
  judgeStep(delivery: Delivery, before: KnownVector): LawCheck[] {
    const { model, role, round, isPersonal } = delivery;
    const trainings = this.#combinations.listTrainings(model, before);
    if (trainings.length === 0 || isPersonal || this.#steps.has(model)) return [];

    const earlier = this.#steps.get(before);
    const weights = this.#weigh(delivery, trainings, earlier);
    const isFull = weights?.byLearner.size === this.#learnerCount && trainings.length === this.#learnerCount;
    const fullTotal = isFull ? { round, total: weights.total } : earlier?.fullTotal;
    const fullest = weights === undefined ? earlier?.fullest : findFullest(round, weights, earlier?.fullest);
    this.#steps.set(model, { round, trainings, weights, fullTotal, fullest });

    const checks = [
      ...checkSteady(delivery, weights, earlier?.fullest),
      ...this.#checkState(delivery, before),
      ...this.#checkWeighs(delivery, trainings),
    ];
    if (weights !== undefined && earlier !== undefined) checks.push(...this.#checkMissing(delivery, weights, earlier));
    if (isFull && earlier?.fullTotal !== undefined) {
      const { total, round: lastRound } = earlier.fullTotal;
      const hasRisen = weights.total > total && !isClose(weights.total, total);
      const totals = `${format(weights.total)} together, and those of round ${lastRound} only ${format(total)}`;
      checks.push(checkLaw('rate', role, hasRisen ? `the updates of round ${round} weigh ${totals}` : undefined));
    }
    return checks;
  }

  #weigh({ model, round }: Delivery, trainings: readonly Training[], earlier: Step | undefined): Weights | undefined {
    const ofRound = trainings.filter((training) => training.round === round);
    const byLearner = new Map(ofRound.map(({ learner, id }) => [learner, factorOf(model, id)]));
    const isCut = this.#combinations.horizon > 0 && trainings[0]!.id === this.#combinations.horizon;
    if (!model.isExact || isCut || ofRound.length === 0 || byLearner.size < ofRound.length) return undefined;
    // Stale updates take some of the weight. The earlier rounds of a step that spans several do not.
    if (trainings.some((training) => training.round <= (earlier?.round ?? 0))) return undefined;

    const total = [...byLearner.values()].reduce((sum, factor) => sum + factor, 0);
    const before = earlier?.weights;
    const unchanged = { byLearner, total, decay: before?.decay, isRegular: before?.isRegular ?? false };
    if (before?.byLearner.size !== byLearner.size) return unchanged;

    const decay = this.#declarations.missing === 'countAsZero' ? compareEach(unchanged, before) : total / before.total;
    if (decay === undefined) return unchanged;
    return { byLearner, total, decay, isRegular: isClose(decay, 1) || isClose(decay, before.decay ?? 1) };
  }

  /** With momentum, a step changes the factors that the step before it has given, and uses a vector that was kept. */
  #checkState({ node, role, round, model }: Delivery, before: KnownVector): LawCheck[] {
    const earlier = this.#steps.get(before);
    const [incarnation, earlierIncarnation] = [model, before].map(({ makers }) => makers.get(node));
    if (earlier === undefined || incarnation === undefined || earlierIncarnation === undefined) return [];

    const hasMoved = earlier.trainings.some(({ id }) => !isClose(factorOf(model, id), factorOf(before, id)));
    const supportsLaw = model.usesState && hasMoved;
    if (supportsLaw || incarnation === earlierIncarnation) return [{ law: 'state', role, supportsLaw }];
    const lack = `carries nothing of the step of round ${earlier.round}, unlike every step without faults`;
    return [checkLaw('state', role, `after the restart of ${node}, its step of round ${round} ${lack}`)];
  }

  /** Only the newest round of a step is judged, because stale updates may be discounted. */
  #checkWeighs({ role, round, model }: Delivery, trainings: readonly Training[]): LawCheck[] {
    const { weighs } = this.#declarations;
    const newest = trainings.reduce((highest, training) => Math.max(highest, training.round), 0);
    const ofRound = trainings.filter((training) => training.round === newest);
    if (weighs === undefined || !model.isExact || ofRound.length < 2) return [];

    const weigh = ({ id, rows }: Training): number => factorOf(model, id) / (weighs === 'rows' ? rows : 1);
    const sorted = ofRound.toSorted((a, b) => weigh(a) - weigh(b));
    const [lightest, heaviest] = [sorted[0]!, sorted.at(-1)!];
    const unit = weighs === 'rows' ? 'a row' : 'the update';
    const sentence =
      `in round ${round}, ${unit} of ${heaviest.learner} weighs ${format(weigh(heaviest) / weigh(lightest))} times ` +
      `as much as ${unit} of ${lightest.learner}`;
    return [checkLaw('weighs', role, isClose(weigh(lightest), weigh(heaviest)) ? undefined : sentence)];
  }

  /**
   * Compares two steps with different learners. Renormalising keeps the total weight, and counting as zero keeps the
   * weight of each learner. A step that does neither has another rate, and says nothing.
   */
  #checkMissing({ role, round }: Delivery, weights: Weights, earlier: Step): LawCheck[] {
    const { missing } = this.#declarations;
    const before = earlier.weights;
    const ofEach = before && compareEach(weights, before);
    if (missing === undefined || before?.isRegular !== true || ofEach === undefined) return [];

    const isKept = (ratio: number): boolean => isClose(ratio, before.decay!);
    const keepsTotal = isKept(weights.total / before.total);
    const keepsEach = isKept(ofEach);
    if (keepsTotal === keepsEach) return [];
    if (keepsTotal === (missing === 'renormalise')) return [checkLaw('missing', role, undefined)];

    const tell = ({ byLearner, total }: Weights, ofRound: number): string =>
      `the ${byLearner.size} updates of round ${ofRound} weigh ${format(total)}`;
    const conduct = keepsTotal ? 'the others make up for a missing update' : 'a missing update counts as zero';
    const sentence = `${conduct}: together, ${tell(weights, round)}, and ${tell(before, earlier.round)}`;
    return [checkLaw('missing', role, sentence)];
  }
}
