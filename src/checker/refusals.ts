/**
 * Combinations of options that would give wrong answers, each with its reason in words.
 *
 * A checker that says "holds" where it does not is worse than none, so these are refused before
 * anything is explored.
 */
import type { Model } from './model.ts';

export interface ExplorationWish {
  readonly order: 'bfs' | 'dfs';
  readonly symmetry: boolean;
  readonly reduction: boolean;
  /** Whether the depth is bounded. */
  readonly hasDepthMax: boolean;
}

/** Why this model cannot be explored in this way, one sentence per reason; none when it can. */
export function refusalsOf(model: Model<unknown, unknown>, wish: ExplorationWish): readonly string[] {
  const promises = model.properties.filter((property) => property.kind === 'eventually').map(({ name }) => `"${name}"`);
  const hasPromises = promises.length > 0;
  const reasons: readonly (readonly [boolean, string])[] = [
    [wish.symmetry && model.symmetry === undefined, `${model.name} declares no symmetry`],
    [wish.reduction && model.reduction === undefined, `${model.name} declares no reduction`],
    [
      wish.symmetry && hasPromises,
      `symmetry would merge paths that meet ${promises.join(', ')} with those that do not: leave out --symmetry`,
    ],
    [
      wish.reduction && hasPromises,
      `the reduction may leave out the cycle on which ${promises.join(', ')} is never met: leave out --reduction`,
    ],
    [
      wish.reduction && wish.hasDepthMax,
      'the reduction may take longer paths, so a bound on the depth would cut off states that are nearer: ' +
        'give --states instead of --depth, or leave out --reduction',
    ],
    [
      wish.reduction && model.within !== undefined,
      `${model.name} bounds its states by \`within\`, and a reordered path may leave the bounds: leave out --reduction`,
    ],
    [
      wish.order === 'dfs' && wish.hasDepthMax,
      'in a depth-first search, a state first reached at the depth bound hides its successors from shorter paths: ' +
        'use --order bfs, or --states instead of --depth',
    ],
  ];
  return reasons.flatMap(([applies, words]) => (applies ? [words] : []));
}
