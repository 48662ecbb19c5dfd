/**
 * Counts each learner's share of a model, in any topology.
 *
 * A model is the first weights plus each trained update with some factor. One pass backwards through its lineage finds
 * those factors.
 */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import type { Contributions } from '../training/contributions.ts';
import { Lineage, type JobValue } from './lineage.ts';
import { shortNameOf, type JobDone } from './observations.ts';

/** A smaller factor is what rounding leaves where two terms cancel. */
const factorMin = 1e-12;

/** A run with more jobs, inputs and results states no shares, so that the memory of its judge stays bounded. */
const lineageSizeMax = 2_000_000;

/** A model and all that it is made of, each before its terms; undefined if the arithmetic of one is unknown. */
function listAncestors(model: JobValue): JobValue[] | undefined {
  const ancestors = new Set([model]);
  for (const { terms } of ancestors) {
    if (terms === undefined) return undefined;
    for (const { value } of terms) ancestors.add(value);
  }
  return [...ancestors].sort((a, b) => b.id - a.id);
}

/** Follows the jobs of one run. */
export class ModelShares {
  readonly #lineage = new Lineage(lineageSizeMax);

  /** `firstWeights` is their SHA-256. */
  constructor(firstWeights: string) {
    this.#lineage.addFirstWeights(shortNameOf(firstWeights));
  }

  add(observation: Observation, done: JobDone): void {
    if (done.made.length > 0) this.#lineage.add(observation, done);
  }

  /**
   * For each learner, the rounds whose updates are in a model, and the sum of the sizes of their factors. Null if the
   * model descends from the result of a user's own job or task.
   */
  count(sha256: string): Contributions | null {
    const [model] = this.#lineage.listValues(shortNameOf(sha256));
    const ancestors = model && listAncestors(model);
    if (ancestors === undefined) return null;

    const factors = new Map([[model, 1]]);
    const learners = new Map<NodeId, { readonly rounds: Set<number>; weight: number }>();
    for (const ancestor of ancestors) {
      const factor = factors.get(ancestor) ?? 0;
      if (Math.abs(factor) < factorMin) continue;
      for (const term of ancestor.terms!) {
        factors.set(term.value, (factors.get(term.value) ?? 0) + factor * term.factor);
      }
      if (!ancestor.isTrained) continue;
      const learner = learners.get(ancestor.job.node) ?? { rounds: new Set(), weight: 0 };
      learner.rounds.add(ancestor.job.round);
      learner.weight += Math.abs(factor);
      learners.set(ancestor.job.node, learner);
    }
    const counts = Array.from(learners, ([site, { rounds, weight }]) => ({ site, rounds: rounds.size, weight }));
    return counts.sort((a, b) => compareNodeIds(a.site, b.site));
  }
}
