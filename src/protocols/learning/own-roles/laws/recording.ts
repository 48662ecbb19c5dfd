/** Enters the vectors that a job has made into the run's table of linear combinations (combinations.ts). */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { MadeVector } from '../observations.ts';
import { isModel, nothing, tolerance, type Combination, type Combinations, type KnownVector } from './combinations.ts';

/** The job that has made a vector. */
export interface Maker {
  readonly job: string;
  readonly round: number;
  readonly node: NodeId;
  readonly role: string;
  readonly incarnation: number;
  readonly isHonest: boolean;
}

type KnownTerm = readonly [vector: KnownVector, factor: number];
type Derivation = Pick<KnownVector, 'usesState' | 'parent'>;

/** The combination of the first weights, and of others that the job `draw` gives. */
const untrained: Combination = { ...nothing, start: 1 };

function makeVector(name: string, combination: Combination, maker: Maker, derivation?: Derivation): KnownVector {
  const { job, round, role } = maker;
  const flags = { isForged: false, isDelivered: false, isTrainedFrom: false, usesState: false, parent: undefined };
  const { start, firstId, factors, isExact } = combination;
  const history = { job, round, role, makers: new Map(), origins: new Set<string>(), timesMade: 0 };
  return { name, start, firstId, factors, isExact, ...history, ...flags, ...derivation };
}

/** Enters weights that hold no training. No node counts as their maker, since every node can have them. */
export function recordFirstWeights(combinations: Combinations, name: string): void {
  if (combinations.use(name) !== undefined) return;
  const nobody = { job: 'draw', round: 0, node: '', role: '', incarnation: 0, isHonest: true };
  combinations.add(makeVector(name, untrained, nobody));
}

/** Notes that a job has made a vector. If the bytes are known already, their first combination stays. */
export function recordVector(
  combinations: Combinations,
  { name, terms }: Pick<MadeVector, 'name' | 'terms'>,
  maker: Maker,
  derive: () => (Combination & Partial<Derivation>) | undefined,
): void {
  let vector = combinations.use(name);
  if (vector === undefined) {
    const derived = derive();
    if (derived === undefined) return;
    vector = makeVector(name, derived, maker, { usesState: derived.usesState ?? false, parent: derived.parent });
    combinations.add(vector);
  }
  // A job that gives the first weights back has not made them.
  if (vector.role === '') return;
  if (!vector.makers.has(maker.node)) vector.makers.set(maker.node, maker.incarnation);
  // An adversary that passes on an honest model, as an edge does, has not forged that model.
  vector.isForged ||= !maker.isHonest && !vector.isDelivered;
  // A merge of one update gives that update back, which is no further training.
  if (terms.some(([term]) => term === name)) return;
  if (vector.factors.length > 0) vector.origins.add(`${maker.node} ${maker.round}`);
  vector.timesMade += 1;
}

/** The terms of a vector, with the factors of equal vectors added up. Undefined if one of them is unknown. */
function findTerms(combinations: Combinations, { terms }: Pick<MadeVector, 'terms'>): KnownTerm[] | undefined {
  const factors = new Map<KnownVector, number>();
  for (const [name, factor] of terms) {
    const vector = combinations.use(name);
    if (vector === undefined) return undefined;
    factors.set(vector, (factors.get(vector) ?? 0) + factor);
  }
  return [...factors];
}

/**
 * Whether a sum with the first weights has given bytes that are known with another factor of the first weights. That
 * happens if they are all zeros: a model then has the same bytes as the change that leads to it.
 */
export function isAmbiguous(combinations: Combinations, { name, terms }: MadeVector): boolean {
  if (!terms.some(([term]) => combinations.find(term)?.role === '')) return false;
  const known = combinations.find(name);
  const start = terms.reduce((sum, [term, factor]) => sum + factor * (combinations.find(term)?.start ?? NaN), 0);
  return known !== undefined && !known.isForged && Math.abs(known.start - start) > tolerance;
}

/** Whether a term is state that its node has kept: a change from another round, or the model before the last. */
function isKeptState([vector, factor]: KnownTerm, { node, round }: Maker): boolean {
  const isOlderModel = factor < 0 && vector.round < round - 1;
  if (vector.role === '') return isOlderModel;
  if (!vector.makers.has(node) || vector.factors.length === 0) return false;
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
  { node }: Maker,
  base: KnownVector | undefined,
): string | undefined {
  const models = terms.filter(([vector, factor]) => isModel(vector) && factor > tolerance).sort((a, b) => b[1] - a[1]);
  const [heaviest] = models.find(([vector]) => vector.makers.has(node)) ?? models[0] ?? [];
  const isStart = (vector: KnownVector): boolean =>
    vector === base || vector.isDelivered || vector.makers.has(node) || vector.role === '';
  return (combinations.findInHistory(heaviest, isStart) ?? heaviest)?.name;
}

/**
 * The combination of a sum, with where it comes from. Undefined if a term is unknown. For the weights that a merge
 * gives, `base` are the weights that it was given.
 */
export function deriveSum(
  combinations: Combinations,
  made: Pick<MadeVector, 'terms'>,
  maker: Maker,
  base?: KnownVector,
): (Combination & Derivation) | undefined {
  const terms = findTerms(combinations, made);
  if (terms === undefined) return undefined;
  const sum = combinations.combine(terms);
  const isForged = terms.some(([vector]) => vector.isForged);
  return {
    ...sum,
    isExact: sum.isExact && !isForged,
    usesState: terms.some((term) => isKeptState(term, maker)),
    parent: isModel(sum) ? findParent(combinations, terms, maker, base) : undefined,
  };
}
