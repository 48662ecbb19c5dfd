/** Enters the values that a job has made into the run's table of linear combinations (combinations.ts). */
import type { Job, JobValue, Term } from '../lineage.ts';
import { isModel, tolerance } from '../value-choice.ts';
import { nothing, type Combination, type Combinations, type KnownVector } from './combinations.ts';

type KnownTerm = readonly [vector: KnownVector, factor: number];

/** A combination, with where it comes from. */
export type Derivation = Combination & Partial<Pick<KnownVector, 'usesState' | 'parent'>>;

/** Enters a value, unless its derivation is unknown. */
export function recordVector(
  combinations: Combinations,
  value: JobValue,
  incarnation: number,
  derivation: Derivation | undefined,
): void {
  if (derivation === undefined) return;
  const { firstId, factors, isExact, hiddenRound, usesState = false, parent } = derivation;
  const { kind: job, round, role, node, isHonest } = value.job;
  combinations.add({
    value,
    id: value.id,
    // The lineage may settle this later.
    get start() {
      return value.start;
    },
    firstId,
    factors,
    isExact,
    hiddenRound,
    job,
    round,
    role,
    node,
    incarnation,
    isForged: !isHonest,
    isDelivered: false,
    isTrainedFrom: false,
    usesState,
    parent,
  });
}

/** Enters weights that hold no training. */
export function recordFirstWeights(combinations: Combinations, value: JobValue): void {
  if (combinations.use(value) === undefined) recordVector(combinations, value, 0, nothing);
}

/** Whether a node has used a vector as a model: it was delivered or trained from, or it is the first weights. */
export const isUsedAsModel = (vector: KnownVector): boolean =>
  isModel(vector) && (vector.isTrainedFrom || vector.isDelivered || vector.role === '');

/** The terms of a vector, with the factors of equal vectors added up. Undefined if one of them is unknown. */
function findTerms(combinations: Combinations, terms: readonly Term[]): KnownTerm[] | undefined {
  const factors = new Map<KnownVector, number>();
  for (const { value, factor } of terms) {
    const vector = combinations.use(value);
    if (vector === undefined) return undefined;
    factors.set(vector, (factors.get(vector) ?? 0) + factor);
  }
  return [...factors];
}

/** Whether a term is state that its node has kept: a change from another round, or the model before the last. */
function isKeptState([vector, factor]: KnownTerm, { node, round }: Job): boolean {
  const isOlderModel = factor < 0 && vector.round < round - 1;
  if (vector.role === '') return isOlderModel;
  if (vector.node !== node || vector.factors.length === 0) return false;
  if (vector.round !== round && (!isModel(vector) || isOlderModel)) return true;
  // A delivered model is no state of the optimiser, but a vector on the way to the next model may hold such state.
  return vector.usesState && !vector.isDelivered;
}

/**
 * The model from which a sum goes on. That is the node's own model if one is among the terms. A sum of other nodes'
 * models goes on from the model that the heaviest of them was trained from. `base` are the weights of a merge.
 */
function findParent(
  combinations: Combinations,
  terms: readonly KnownTerm[],
  { node }: Job,
  base?: KnownVector,
): number | undefined {
  const models = terms.filter(([vector, factor]) => isModel(vector) && factor > tolerance).sort((a, b) => b[1] - a[1]);
  const own = models.filter(([vector]) => vector.node === node);
  // Any result of an own job may be a model, so there the use tells the weights from the state of an optimiser.
  const isHidden = own.some(([vector]) => !vector.isExact || vector.value.isStartOpen);
  const used = isHidden ? (own.find(([one]) => one.isDelivered) ?? own.find(([one]) => isUsedAsModel(one))) : undefined;
  const [heaviest] = used ?? own[0] ?? models[0] ?? [];
  const isStart = (vector: KnownVector): boolean =>
    vector === base || vector.isDelivered || vector.node === node || vector.role === '';
  return (combinations.findInHistory(heaviest, isStart) ?? heaviest)?.id;
}

/** Undefined if a term is unknown. For the weights that a merge gives, `base` are the weights that it was given. */
export function deriveSum(
  combinations: Combinations,
  value: JobValue,
  summed: readonly Term[] | undefined = value.terms,
  base?: KnownVector,
): Derivation | undefined {
  const terms = summed && findTerms(combinations, summed);
  if (terms === undefined) return undefined;
  const sum = combinations.combine(terms);
  const isForged = terms.some(([vector]) => vector.isForged);
  return {
    ...sum,
    isExact: sum.isExact && !isForged,
    usesState: terms.some((term) => isKeptState(term, value.job)),
    parent: isModel(value) || value.isStartOpen ? findParent(combinations, terms, value.job, base) : undefined,
  };
}

/**
 * The inputs of a job; undefined if one of them is unknown. In a run that `hasForgotten` some values, such an input is
 * taken to be old state, whose trainings lie before all that are remembered.
 */
export function findInputs(combinations: Combinations, job: Job, hasForgotten: boolean): KnownVector[] | undefined {
  const inputs = job.reads.flatMap(({ value }) => combinations.use(value) ?? []);
  return hasForgotten || (!job.hasUnknownInput && inputs.length === job.reads.length) ? inputs : undefined;
}

/** A job whose arithmetic is unknown counts as a mix of its inputs. */
export function deriveMix(combinations: Combinations, job: Job, inputs: readonly KnownVector[]): Derivation {
  const newestFirst = inputs.toSorted((a, b) => b.round - a.round).map((input): KnownTerm => [input, 1]);
  return { ...combinations.mix(inputs), parent: findParent(combinations, newestFirst, job) };
}
