/**
 * Knows each vector of a run as a linear combination of the first weights and of trainings.
 *
 * A vector is named by its bytes, so it stays known through messages, saves and restarts. A vector that no job of
 * Orrery's has made is unknown, and so is everything that is computed from it. Memory is bounded: a vector states only
 * the factors of the latest trainings, and the vectors that were unused for longest are forgotten.
 *
 * ../lineage.ts has the factors of all trainings, but only for one model, and only at the end of a run.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';

/** One update that a learner has trained. Trainings that give equal bytes count as one training. */
export interface Training {
  /** Trainings are numbered from 0, in the order in which they end. */
  readonly id: number;
  readonly learner: NodeId;
  readonly round: number;
  readonly rows: number;
  /** The name of the weights that the training began with. */
  readonly base: string;
  readonly observation: Observation;
}

/** What a vector consists of. */
export interface Combination {
  /** The factor of the first weights: 1 for a model, and 0 for a change of a model. */
  readonly start: number;
  /** `factors[0]` is the factor of the training with this id, and the factors of later trainings follow in order. */
  readonly firstId: number;
  readonly factors: Float64Array;
  /** False after a robust rule or a forgery. The factors then only say which trainings have had a part. */
  readonly isExact: boolean;
}

/** A vector whose combination is known. */
export interface KnownVector extends Combination {
  readonly name: string;
  /** The job, the round and the role that first made the vector. The role is empty for first weights. */
  readonly job: string;
  readonly round: number;
  readonly role: string;
  /** The nodes that have made these bytes, each with the incarnation in which it first made them. */
  readonly makers: Map<NodeId, number>;
  /** Each pair of node and round that has made these bytes. A repeated round adds no entry. */
  readonly origins: Set<string>;
  /** How many jobs have made the vector, repeats included. */
  timesMade: number;
  /** Whether an adversary has made the vector, even if only by copying an honest vector. */
  isForged: boolean;
  isDelivered: boolean;
  isTrainedFrom: boolean;
  /**
   * Whether the vector's maker has used a change or an older model that it had kept from another round, as with
   * momentum.
   */
  readonly usesState: boolean;
  /** The name of the model from which this model continues. Following these names gives the model's *history*. */
  readonly parent: string | undefined;
}

/** A vector with its factor in a sum. */
export type Term = readonly [vector: Combination, factor: number];

/** A vector states the factors of this many trainings. That is two rounds of 1,000 learners. */
export const trainingsMax = 2_048;
const vectorsMax = 50_000;
/** The factors of all vectors take at most 64 MiB. */
const factorsMax = 8 * 1_024 * 1_024;
/** A history is followed through at most this many vectors. */
const historyMax = 256;

/** A smaller factor is what rounding leaves where two terms cancel. */
const factorMin = 1e-11;
/** Two factors that differ by less than this count as equal. */
export const tolerance = 1e-6;

/** The combination of a vector of zeros. */
export const nothing: Combination = { start: 0, firstId: 0, factors: new Float64Array(), isExact: true };

/** The factor of the training `id` in a combination; 0 if the combination states no factor for it. */
export const factorOf = ({ firstId, factors }: Combination, id: number): number => factors[id - firstId] ?? 0;

/** Whether a training has a part in a vector. */
export const holds = (vector: Combination, id: number): boolean => Math.abs(factorOf(vector, id)) > factorMin;

/** Whether a vector is a model or a multiple of a model, and not a change. */
export const isModel = ({ start }: Pick<Combination, 'start'>): boolean => Math.abs(start) > tolerance;

/** The known vectors and the trainings of one run. */
export class Combinations {
  /** In the order of their last use. */
  readonly #vectors = new Map<string, KnownVector>();
  readonly #trainings = new Map<number, Training>();
  #trainingCount = 0;
  #factorCount = 0;

  /** The lowest id of a training that is remembered. */
  get horizon(): number {
    return Math.max(0, this.#trainingCount - trainingsMax);
  }

  /** Finds a vector for a job that uses it, and so keeps it from being forgotten. */
  use(name: string): KnownVector | undefined {
    const vector = this.#vectors.get(name);
    if (vector !== undefined && this.#vectors.delete(name)) this.#vectors.set(name, vector);
    return vector;
  }

  find(name: string | undefined): KnownVector | undefined {
    return name === undefined ? undefined : this.#vectors.get(name);
  }

  add(vector: KnownVector): void {
    this.#vectors.set(vector.name, vector);
    this.#factorCount += vector.factors.length;
    while (this.#vectors.size > vectorsMax || this.#factorCount > factorsMax) {
      const [oldest] = this.#vectors.values();
      this.#vectors.delete(oldest!.name);
      this.#factorCount -= oldest!.factors.length;
    }
  }

  /** Adds a training, and gives the combination of its update. */
  addTraining(training: Omit<Training, 'id'>): Combination {
    const id = this.#trainingCount;
    this.#trainingCount += 1;
    this.#trainings.set(id, { ...training, id });
    this.#trainings.delete(id - trainingsMax);
    return { start: 0, firstId: id, factors: Float64Array.of(1), isExact: true };
  }

  /** The sum of the terms. */
  combine(terms: readonly Term[]): Combination {
    let start = 0;
    let lowestId = Infinity;
    let endId = 0;
    for (const [vector, factor] of terms) {
      start += factor * vector.start;
      if (vector.factors.length === 0) continue;
      lowestId = Math.min(lowestId, vector.firstId);
      endId = Math.max(endId, vector.firstId + vector.factors.length);
    }

    const firstId = Math.min(endId, Math.max(lowestId, this.horizon));
    const factors = new Float64Array(endId - firstId);
    for (const [vector, factor] of terms) {
      const shift = vector.firstId - firstId;
      for (let place = Math.max(0, -shift); place < vector.factors.length; place += 1) {
        factors[place + shift]! += factor * vector.factors[place]!;
      }
    }
    return { start, firstId, factors, isExact: terms.every(([vector]) => vector.isExact) };
  }

  /** The remembered trainings that have a part in `vector` but not in `except`, the earliest first. */
  listTrainings(vector: Combination, except: Combination = nothing): Training[] {
    const trainings: Training[] = [];
    const endId = vector.firstId + vector.factors.length;
    for (let id = Math.max(vector.firstId, this.horizon); id < endId; id += 1) {
      if (holds(vector, id) && !holds(except, id)) trainings.push(this.#trainings.get(id)!);
    }
    return trainings;
  }

  /** A model and its ancestors, the latest first, up to the first vector for which `isLast` holds. */
  listHistory(model: KnownVector | undefined, isLast: (vector: KnownVector) => boolean = () => false): KnownVector[] {
    const history: KnownVector[] = [];
    for (let vector = model; vector !== undefined && history.length < historyMax; vector = this.find(vector.parent)) {
      history.push(vector);
      if (isLast(vector)) break;
    }
    return history;
  }

  /** The latest vector in the history of a model that meets a condition. */
  findInHistory(model: KnownVector | undefined, isWanted: (vector: KnownVector) => boolean): KnownVector | undefined {
    const last = this.listHistory(model, isWanted).at(-1);
    return last !== undefined && isWanted(last) ? last : undefined;
  }
}

/** `the update of device-03 for round 7` */
export const describeTraining = ({ learner, round }: Training): string => `the update of ${learner} for round ${round}`;
