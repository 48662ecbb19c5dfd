/**
 * Counts each learner's share of a model, in any topology.
 *
 * Every job observes the vectors that it makes as a sum of earlier vectors with factors. A model is therefore the first
 * weights plus each trained update with some factor, and one pass backwards from the model finds those factors.
 */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import type { Contributions } from '../training/contributions.ts';
import { shortNameOf, type JobDone, type MadeVector, type VectorTerm } from './observations.ts';

type Made = MadeVector & { readonly maker: NodeId; readonly round: number };

/** A smaller factor is what rounding leaves where two terms cancel. */
const factorMin = 1e-12;

/** A longer run states no shares, so that the memory of its judge stays bounded. */
const vectorsMax = 1_000_000;

/** The vectors of one run. */
export class VectorLineage {
  /** By name, and also by maker and name, because several nodes may make equal vectors. The first one stays. */
  readonly #vectors = new Map<string, Made>();
  #count = 0;

  /** `firstWeights` is their SHA-256. */
  constructor(firstWeights: string) {
    const name = shortNameOf(firstWeights);
    this.#vectors.set(name, { name, terms: [], isTrained: false, maker: '', round: 0 });
  }

  /** Notes the vectors that a job of `maker` has made. */
  add(maker: NodeId, { round, made }: JobDone): void {
    this.#count += made.length;
    if (this.#count > vectorsMax) return;
    for (const vector of made) {
      const noted = { ...vector, maker, round };
      for (const key of [vector.name, `${maker} ${vector.name}`]) {
        if (!this.#vectors.has(key)) this.#vectors.set(key, noted);
      }
    }
  }

  #find([name, , maker]: VectorTerm): Made | undefined {
    return this.#vectors.get(`${maker} ${name}`) ?? this.#vectors.get(name);
  }

  /** A vector and all that it is made of, each before its terms; undefined if a job has not made one of them. */
  #sortAncestors(model: Made): Made[] | undefined {
    const sorted: Made[] = [];
    const seen = new Set([model]);
    // The search keeps its own stack, because a chain of rounds can be deeper than the engine's.
    const stack = [{ vector: model, next: 0 }];
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      const term = top.vector.terms[top.next];
      top.next += 1;
      if (term === undefined) {
        sorted.push(top.vector);
        stack.pop();
        continue;
      }
      const part = this.#find(term);
      if (part === undefined) return undefined;
      if (!seen.has(part)) stack.push({ vector: part, next: 0 });
      seen.add(part);
    }
    return sorted.toReversed();
  }

  /**
   * For each learner, the rounds whose updates are in a model, and the sum of the sizes of their factors. Null if the
   * model descends from a vector that no job has made, such as the result of a user's own task.
   */
  count(sha256: string): Contributions | null {
    const model = this.#vectors.get(shortNameOf(sha256));
    const ancestors = model && this.#count <= vectorsMax ? this.#sortAncestors(model) : undefined;
    if (ancestors === undefined) return null;

    const factors = new Map([[model, 1]]);
    const learners = new Map<NodeId, { readonly rounds: Set<number>; weight: number }>();
    for (const vector of ancestors) {
      const factor = factors.get(vector) ?? 0;
      if (Math.abs(factor) < factorMin) continue;
      for (const term of vector.terms) {
        const part = this.#find(term);
        factors.set(part, (factors.get(part) ?? 0) + factor * term[1]);
      }
      if (!vector.isTrained) continue;
      const learner = learners.get(vector.maker) ?? { rounds: new Set(), weight: 0 };
      learner.rounds.add(vector.round);
      learner.weight += Math.abs(factor);
      learners.set(vector.maker, learner);
    }
    const counts = Array.from(learners, ([site, { rounds, weight }]) => ({ site, rounds: rounds.size, weight }));
    return counts.sort((a, b) => compareNodeIds(a.site, b.site));
  }
}
