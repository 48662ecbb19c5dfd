/**
 * The laws (catalogue.ts) of one merge or sum: each update counts once, and was trained from the weights that it is
 * added to.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { isModel, tolerance } from '../value-choice.ts';
import { checkLaw, type Declarations, type LawCheck } from './catalogue.ts';
import { describeTraining, holds, type Combinations, type KnownVector, type Training } from './combinations.ts';
import { isKeptByMaker } from './wiring.ts';

/** What a learner or another node has given to a sum: an update, an aggregate of updates, or a trained model. */
export interface Contribution {
  readonly vector: KnownVector;
  readonly factor: number;
  /** The sender that the role has named; null in the job `sum`, which takes no senders. */
  readonly from: NodeId | null;
}

/** One job `merge` or `sum` of an honest node. Forged vectors are not among its contributions. */
export interface JudgedSum {
  readonly node: NodeId;
  readonly role: string;
  readonly isLearner: boolean;
  readonly round: number;
  readonly contributions: readonly Contribution[];
  /** The vectors that the contributions are added to. */
  readonly holders: readonly KnownVector[];
  /** The model that the sum advances, if one is known. */
  readonly target: KnownVector | undefined;
}

/** A contribution with the trainings that the target lacks, and by how many rounds the target is newer than their base. */
interface Aged extends Contribution {
  readonly trainings: readonly Training[];
  readonly age: number;
  /** Whether the target has gone on from the weights that these trainings began with. */
  readonly isBehind: boolean;
}

const isUpdate = ({ job, start }: KnownVector): boolean => (job === 'train' || job === 'fit') && start === 0;

const findNewestRound = (trainings: readonly Training[]): number =>
  trainings.reduce((newest, { round }) => Math.max(newest, round), 0);

/** Judges the sums of one run. */
export class SumLaws {
  readonly #combinations: Combinations;
  readonly #staleness: Declarations['staleness'];
  readonly #waivesSpent: boolean;
  /** The nodes that have counted each contribution. */
  readonly #counters = new WeakMap<KnownVector, Set<NodeId>>();

  constructor(combinations: Combinations, { staleness, waives = [] }: Declarations) {
    this.#waivesSpent = waives.includes('spent');
    this.#combinations = combinations;
    this.#staleness = staleness;
  }

  judge(sum: JudgedSum): LawCheck[] {
    if (sum.contributions.length === 0) return [];
    const aged = this.#measureAges(sum);
    const checks = [...this.#checkOnce(sum, aged), ...this.#checkSpent(sum), ...this.#checkAges(sum, aged)];
    for (const { vector } of sum.contributions) {
      this.#counters.set(vector, (this.#counters.get(vector) ?? new Set<NodeId>()).add(sum.node));
    }
    return checks;
  }

  /** Judges only the ages in an own job. The laws of wiring judge how often its inputs count. */
  judgeAges(sum: JudgedSum): LawCheck[] {
    return this.#checkAges(sum, this.#measureAges(sum));
  }

  /** The latest training in a contribution, by which a sentence names it. */
  #findLatest(vector: KnownVector): Training | undefined {
    return this.#combinations.listTrainings(vector).at(-1);
  }

  #describe(vector: KnownVector, round: number): string {
    const training = this.#findLatest(vector);
    const roundSuffix = vector.round === round ? '' : ` for round ${vector.round}`;
    if (training !== undefined && isUpdate(vector)) return `the update of ${training.learner}${roundSuffix}`;
    return `the ${isModel(vector) && vector.value.terms !== undefined ? 'model' : 'update'} of ${vector.node}${roundSuffix}`;
  }

  /**
   * An asynchronous learner may rightly train twice from one model, which is the same job. So `once` allows as many
   * uses as there were repeats of the job, and only `repeat` allows a single one.
   */
  #checkOnce({ role, round, contributions, isLearner }: JudgedSum, aged: readonly Aged[]): LawCheck[] {
    // Two peers may pass on the same model, whereas an update counts twice by whichever ways it has come.
    const groups = Map.groupBy(contributions, ({ vector, from }) => `${vector.id} ${isModel(vector) ? from : ''}`);
    const check = (law: 'once' | 'repeat', countAllowed: (vector: KnownVector) => number): LawCheck => {
      const group = [...groups.values()].find((same) => same.length > countAllowed(same[0]!.vector));
      if (group === undefined) return checkLaw(law, role, undefined);
      const { vector } = group[0]!;
      const times = group.length === 2 ? 'twice' : `${group.length} times`;
      const sentence = `round ${round} counts ${this.#describe(vector, round)} ${times}`;
      return checkLaw(law, role, sentence, this.#findLatest(vector)?.observation);
    };
    const once = check('once', ({ value }) => value.job.times);
    if (!once.supportsLaw) return [once];

    const shared = isLearner ? undefined : findSharedTraining(aged);
    const sentence = shared && `round ${round} counts ${describeTraining(shared)} twice, by way of two nodes`;
    return [checkLaw('once', role, sentence, shared?.observation), check('repeat', () => 1)];
  }

  #checkSpent(sum: JudgedSum): LawCheck[] {
    const { role, round, contributions, holders } = sum;
    if (holders.length === 0 || this.#waivesSpent) return [];
    const spent = contributions.find(({ vector }) => this.#isSpent(vector, sum))?.vector;
    if (spent === undefined) return [checkLaw('spent', role, undefined)];
    const sentence = `round ${round} adds ${this.#describe(spent, round)} to weights that hold it already`;
    return [
      checkLaw(spent.value.job.times === 1 ? 'spent' : 'repeat', role, sentence, this.#findLatest(spent)?.observation),
    ];
  }

  /** A model or an aggregate may also have come by way of other nodes, so it is spent only where it was counted. */
  #isSpent(vector: KnownVector, { node, holders, isLearner }: JudgedSum): boolean {
    // A peer may mix a silent neighbour's last model again, which counts nothing twice. The law `staleness` bounds that.
    if (isLearner && isModel(vector) && (vector.value.terms !== undefined || isKeptByMaker(vector.value))) return false;
    if (!isUpdate(vector) && this.#counters.get(vector)?.has(node) !== true) return false;
    const trainings = this.#combinations.listTrainings(vector);
    return trainings.length > 0 && holders.some((holder) => trainings.every(({ id }) => holds(holder, id)));
  }

  /**
   * The age of a contribution is the number of rounds that the target has gone on since its trainings began. Where they
   * began with other weights, as those of a neighbour do, the numbers of the rounds decide.
   */
  #measureAges({ round, contributions, target }: JudgedSum): Aged[] {
    if (target === undefined) return [];
    const distances = new Map<number, number>();
    const laterRounds = new Set<number>();
    for (const vector of this.#combinations.listHistory(target)) {
      distances.set(vector.id, laterRounds.size);
      if (vector.round < round) laterRounds.add(vector.round);
    }

    const listDistances = ({ bases }: Training): number[] => bases.flatMap((base) => distances.get(base) ?? []);
    const ageOf = (training: Training): number => {
      const known = listDistances(training);
      return known.length > 0 ? Math.min(...known) : Math.max(0, round - training.round);
    };
    return contributions.flatMap((contribution) => {
      const trainings = this.#combinations.listTrainings(contribution.vector, target);
      if (trainings.length === 0) return [];
      const age = trainings.reduce((least, training) => Math.min(least, ageOf(training)), Infinity);
      return [{ ...contribution, trainings, age, isBehind: trainings.some((one) => listDistances(one).length > 0) }];
    });
  }

  #checkAges({ role, round }: JudgedSum, aged: readonly Aged[]): LawCheck[] {
    if (aged.length === 0) return [];
    const tellAge = ({ vector, age }: Aged): string =>
      `round ${round} counts ${this.#describe(vector, round)}, which was trained from a model that is ` +
      `${counted(age, 'round')} old`;
    const toCheck = (law: 'base' | 'staleness', stale: Aged | undefined): LawCheck =>
      checkLaw(law, role, stale && tellAge(stale), stale?.trainings.at(-1)!.observation);

    const { rounds = 0, discounted = false } = typeof this.#staleness === 'object' ? this.#staleness : {};
    const mislabelled = aged.find(
      ({ age, isBehind, trainings }) => age > 0 && isBehind && trainings.every((one) => one.round === round),
    );
    const tooOld = aged.find(({ age }) => age > rounds);
    const staleness = { ...toCheck('staleness', tooOld), supportsLaw: aged.every(({ age }) => age === 0) };
    const undiscounted = discounted && tooOld === undefined ? findUndiscounted(aged) : undefined;
    if (undiscounted === undefined) return [toCheck('base', mislabelled), staleness];
    return [checkLaw('staleness', role, `${tellAge(undiscounted)}, as much as a fresher one`)];
  }
}

/** A training of the newest round that two aggregates both have, as when a learner has answered two edges. */
function findSharedTraining(aged: readonly Aged[]): Training | undefined {
  const carriers = new Map<number, KnownVector>();
  for (const { vector, trainings } of aged) {
    if (vector.job === 'train' || vector.job === 'fit' || vector.value.terms === undefined) continue;
    const newest = findNewestRound(trainings);
    for (const training of trainings.filter(({ round }) => round === newest)) {
      if ((carriers.get(training.id) ?? vector) !== vector) return training;
      carriers.set(training.id, vector);
    }
  }
  return undefined;
}

/** A contribution that weighs no less than one of the freshest, neither as a whole nor for each of its rows. */
function findUndiscounted(aged: readonly Aged[]): Aged | undefined {
  const exact = aged.filter(({ factor }) => !Number.isNaN(factor));
  const leastAge = exact.reduce((least, { age }) => Math.min(least, age), Infinity);
  const weigh = ({ factor }: Aged): number => Math.abs(factor);
  const weighRow = (one: Aged): number => weigh(one) / one.trainings.reduce((sum, { rows }) => sum + rows, 0);
  const freshest = exact.filter(({ age }) => age === leastAge);
  const isNoLighter = (old: Aged, fresh: Aged): boolean =>
    [weigh, weighRow].every((measure) => measure(old) > measure(fresh) * (1 - tolerance));
  return exact.find((old) => old.age > leastAge && freshest.some((fresh) => isNoLighter(old, fresh)));
}
