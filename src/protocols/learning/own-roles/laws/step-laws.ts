/**
 * The laws of a *step*, which is the difference between a delivered model and the previous model: how much the new
 * trainings weigh, and whether the step still uses the state of its optimiser.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import { tolerance } from '../value-choice.ts';
import { checkLaw, type Declarations, type LawCheck } from './catalogue.ts';
import { factorOf, type Combinations, type KnownVector, type Training } from './combinations.ts';
import type { Delivery } from './history-laws.ts';

/** What a step has added. */
interface Step {
  readonly round: number;
  /** The trainings that the previous model lacked. */
  readonly trainings: readonly Training[];
  /** Present if no own job hides the factors, and no learner has more than one training of the step's own round. */
  readonly weights: Weights | undefined;
  /** The total weight of the latest step so far that has counted every learner. */
  readonly fullTotal: { readonly round: number; readonly total: number } | undefined;
  /** The latest step with the most updates so far. `steps` counts how many such steps in a row had the same total. */
  readonly fullest: { readonly round: number; readonly weights: Weights; readonly steps: number } | undefined;
}

interface Weights {
  readonly byLearner: ReadonlyMap<NodeId, number>;
  readonly total: number;
  /** The factor by which the server's rate has changed, as last seen between two steps with equally many updates. */
  readonly decay: number | undefined;
  /** Whether the rate is constant, or has twice changed by `decay`. Only then can the next rate be predicted. */
  readonly isRegular: boolean;
}

/** The round and incarnation of a node's last sum, and how many of its sums in a row have used state that it keeps. */
type StateUse = { readonly round: number; readonly incarnation: number; readonly uses: number };

const isClose = (a: number, b: number): boolean => Math.abs(a - b) <= tolerance * Math.max(Math.abs(a), Math.abs(b));

const format = (factor: number): string => String(Number(factor.toPrecision(4)));

/** The ratio of a learner's factors in two steps; undefined if the steps have no learner in common. */
function findLearnerRatio(weights: Weights, previousWeights: Weights): number | undefined {
  const commonLearner = [...weights.byLearner.keys()].find((learner) => previousWeights.byLearner.has(learner));
  return commonLearner === undefined
    ? undefined
    : weights.byLearner.get(commonLearner)! / previousWeights.byLearner.get(commonLearner)!;
}

function findFullest(round: number, weights: Weights, previousFullest: Step['fullest']): Step['fullest'] {
  const surplus = weights.byLearner.size - (previousFullest?.weights.byLearner.size ?? 0);
  if (surplus < 0) return previousFullest;
  const isSame = surplus === 0 && isClose(weights.total, previousFullest!.weights.total);
  return { round, weights, steps: isSame ? previousFullest!.steps + 1 : 1 };
}

/**
 * A protocol may treat missing updates in many ways, so a step is compared only with earlier steps that had equally
 * many updates. All those steps may have lacked updates, and then agree in their total or in the factor of each
 * learner.
 */
function checkSteady({ role, round }: Delivery, weights: Weights | undefined, fullest: Step['fullest']): LawCheck[] {
  if (weights === undefined || fullest?.weights.byLearner.size !== weights.byLearner.size) return [];
  const supportsLaw = isClose(weights.total, fullest.weights.total);
  if (supportsLaw || fullest.steps < 2 || isClose(findLearnerRatio(weights, fullest.weights) ?? 1, 1)) {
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
  /** For each learner: the round and rate of its latest training, and whether its rate has ever fallen. */
  readonly #rates = new Map<NodeId, { readonly round: number; readonly rate: number; readonly hasFallen: boolean }>();
  /** The rate of the first training of the highest round. */
  #scheduledRate = { round: 0, rate: 0 };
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
    const previousTraining = this.#rates.get(learner) ?? { round: 0, rate, hasFallen: false };
    if (round <= previousTraining.round) return [];
    const hasRisen = rate > previousTraining.rate && !isClose(rate, previousTraining.rate);
    this.#rates.set(learner, { round, rate, hasFallen: previousTraining.hasFallen || rate < previousTraining.rate });
    if (round > this.#scheduledRate.round) this.#scheduledRate = { round, rate };
    if (!previousTraining.hasFallen) return [];
    if (!hasRisen) {
      return [
        { law: 'rate', role, supportsLaw: round < this.#scheduledRate.round || rate === this.#scheduledRate.rate },
      ];
    }
    const rates = `at a rate of ${format(rate)}, and round ${previousTraining.round} at ${format(previousTraining.rate)}`;
    return [checkLaw('rate', role, `${learner} trains round ${round} ${rates}`)];
  }

  /** Judges a vector that a node has computed by `sum` and given to another node, such as a corrected update. */
  judgeSentSum(vector: KnownVector): LawCheck[] {
    const { node, incarnation, role, round, usesState } = vector;
    const previousUse = this.#stateUses.get(node);
    if (previousUse !== undefined && round <= previousUse.round) return [];
    this.#stateUses.set(node, { round, incarnation, uses: usesState ? (previousUse?.uses ?? 0) + 1 : 0 });
    if (previousUse === undefined) return [];

    // The first state may have been lost before it was saved, which is no mistake.
    const isLost = !usesState && previousUse.uses > 0 && incarnation > previousUse.incarnation;
    const sentence = `after its restart, ${node} computes round ${round} without the state of its earlier rounds`;
    return [isLost ? checkLaw('state', role, sentence) : { law: 'state', role, supportsLaw: usesState }];
  }

  /** Judges the step from `before` to a delivered model. */
  judgeStep(delivery: Delivery, before: KnownVector): LawCheck[] {
    const { model, role, round, isPersonal } = delivery;
    const trainings = this.#combinations.listTrainings(model, before);
    if (trainings.length === 0 || isPersonal || this.#steps.has(model)) return [];

    const previousStep = this.#steps.get(before);
    const weights = this.#weigh(delivery, trainings, previousStep);
    const isFull = weights?.byLearner.size === this.#learnerCount && trainings.length === this.#learnerCount;
    const fullTotal = isFull ? { round, total: weights.total } : previousStep?.fullTotal;
    const fullest = weights === undefined ? previousStep?.fullest : findFullest(round, weights, previousStep?.fullest);
    this.#steps.set(model, { round, trainings, weights, fullTotal, fullest });

    const checks = [
      ...(model.isExact ? checkSteady(delivery, weights, previousStep?.fullest) : []),
      ...this.#checkState(delivery, before),
      ...this.#checkWeighs(delivery, trainings),
    ];
    if (weights !== undefined && previousStep !== undefined) {
      checks.push(...this.#checkMissing(delivery, weights, previousStep));
    }
    if (isFull && model.isExact && previousStep?.fullTotal !== undefined) {
      const { total, round: lastRound } = previousStep.fullTotal;
      const hasRisen = weights.total > total && !isClose(weights.total, total);
      const totals = `${format(weights.total)} together, and those of round ${lastRound} only ${format(total)}`;
      checks.push(checkLaw('rate', role, hasRisen ? `the updates of round ${round} weigh ${totals}` : undefined));
    }
    return checks;
  }

  #weigh(
    { model, round }: Delivery,
    trainings: readonly Training[],
    previousStep: Step | undefined,
  ): Weights | undefined {
    const roundTrainings = trainings.filter((training) => training.round === round);
    const byLearner = new Map(roundTrainings.map(({ learner, id }) => [learner, factorOf(model, id)]));
    const isCut = this.#combinations.horizon > 0 && trainings[0]!.id === this.#combinations.horizon;
    if (model.hiddenRound >= round || isCut || roundTrainings.length === 0 || byLearner.size < roundTrainings.length) {
      return undefined;
    }
    // A step with stale updates is not weighed, because they take some of the weight. The earlier rounds of a step that
    // spans several rounds take no weight.
    if (trainings.some((training) => training.round <= (previousStep?.round ?? 0))) return undefined;

    const total = [...byLearner.values()].reduce((sum, factor) => sum + factor, 0);
    const previousWeights = previousStep?.weights;
    const withPreviousDecay = {
      byLearner,
      total,
      decay: previousWeights?.decay,
      isRegular: previousWeights?.isRegular ?? false,
    };
    if (previousWeights?.byLearner.size !== byLearner.size) return withPreviousDecay;

    const decay =
      this.#declarations.missing === 'countAsZero'
        ? findLearnerRatio(withPreviousDecay, previousWeights)
        : total / previousWeights.total;
    if (decay === undefined) return withPreviousDecay;
    return { byLearner, total, decay, isRegular: isClose(decay, 1) || isClose(decay, previousWeights.decay ?? 1) };
  }

  /** With momentum, a step changes the factors that the previous step has given, and uses a vector that was kept. */
  #checkState({ node, role, round, model }: Delivery, before: KnownVector): LawCheck[] {
    const previousStep = this.#steps.get(before);
    const [incarnation, earlierIncarnation] = [model, before].map((one) =>
      one.node === node ? one.incarnation : undefined,
    );
    if (model.hiddenRound >= 0) return [];
    if (previousStep === undefined || incarnation === undefined || earlierIncarnation === undefined) return [];

    const hasMoved = previousStep.trainings.some(({ id }) => !isClose(factorOf(model, id), factorOf(before, id)));
    const supportsLaw = model.usesState && hasMoved;
    if (supportsLaw || incarnation === earlierIncarnation) return [{ law: 'state', role, supportsLaw }];
    const lack = `carries nothing of the step of round ${previousStep.round}, unlike every step without faults`;
    return [checkLaw('state', role, `after the restart of ${node}, its step of round ${round} ${lack}`)];
  }

  /** Only the newest round of a step is judged, because stale updates may be discounted. */
  #checkWeighs({ role, round, model }: Delivery, trainings: readonly Training[]): LawCheck[] {
    const { weighs } = this.#declarations;
    const newestRound = trainings.reduce((highest, training) => Math.max(highest, training.round), 0);
    const roundTrainings = trainings.filter(({ round: own, observation }) => own === newestRound && observation.honest);
    if (weighs === undefined || model.hiddenRound >= newestRound || roundTrainings.length < 2) return [];

    const weigh = ({ id, rows }: Training): number => factorOf(model, id) / (weighs === 'rows' ? rows : 1);
    const sorted = roundTrainings.toSorted((a, b) => weigh(a) - weigh(b));
    const [lightest, heaviest] = [sorted[0]!, sorted.at(-1)!];
    const unit = weighs === 'rows' ? 'a row' : 'the update';
    const sentence =
      `in round ${round}, ${unit} of ${heaviest.learner} weighs ${format(weigh(heaviest) / weigh(lightest))} times ` +
      `as much as ${unit} of ${lightest.learner}`;
    return [checkLaw('weighs', role, isClose(weigh(lightest), weigh(heaviest)) ? undefined : sentence)];
  }

  /**
   * Compares two steps with different learners. Renormalising keeps the total weight, and counting as zero keeps the
   * weight of each learner. A step that does neither has a different rate, and is not judged.
   */
  #checkMissing({ role, round, model }: Delivery, weights: Weights, previousStep: Step): LawCheck[] {
    const { missing } = this.#declarations;
    const previousWeights = previousStep.weights;
    const learnerRatio = previousWeights && findLearnerRatio(weights, previousWeights);
    if (missing === undefined || previousWeights?.isRegular !== true || learnerRatio === undefined) return [];

    // A robust rule, or an attacker's claim of rows, moves weight among the learners although nobody is missing.
    if (!model.isExact && weights.byLearner.size === previousWeights.byLearner.size) return [];

    const isKept = (ratio: number): boolean => isClose(ratio, previousWeights.decay!);
    const keepsTotal = isKept(weights.total / previousWeights.total);
    const keepsEach = isKept(learnerRatio);
    if (keepsTotal === keepsEach) return [];
    if (keepsTotal === (missing === 'renormalise')) return [checkLaw('missing', role, undefined)];

    const describeWeights = ({ byLearner, total }: Weights, stepRound: number): string =>
      `the ${byLearner.size} updates of round ${stepRound} weigh ${format(total)}`;
    const conduct = keepsTotal ? 'the others make up for a missing update' : 'a missing update counts as zero';
    const sentence = `${conduct}: together, ${describeWeights(weights, round)}, and ${describeWeights(previousWeights, previousStep.round)}`;
    return [checkLaw('missing', role, sentence)];
  }
}
