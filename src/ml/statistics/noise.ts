/**
 * Sums with differential privacy: the Gaussian mechanism on whole numbers, with the whole noise added by each site.
 *
 * The rows of a person share one `personUnit`, so a person moves the sums no further than a single row could.
 */
import { countRowsByPerson } from '../data/sites/site-split.ts';
import { addDiscreteGaussian, type Entropy } from '../privacy/samplers.ts';
import { emptyTally, personUnit, type Tally } from './tallies.ts';

/** The weight of each row: `personUnit` divided by the number of its person's rows, rounded down. */
export function sharesOf(persons: Uint32Array): Float64Array {
  const rowsOf = countRowsByPerson(persons);
  return Float64Array.from(persons, (person) => Math.floor(personUnit / rowsOf.get(person)!));
}

/** A tally before its noise. */
export type BoundedTally = {
  readonly count: number;
  /** The weight of the rows whose value is missing. */
  readonly gaps: number;
  readonly sum: number;
  readonly squares: number;
  readonly cells: readonly number[];
  /** No person moves these sums by a vector with a larger squared norm, in units of `personUnit`. */
  readonly squaredNormMax: number;
};

export interface Noise {
  /** 0 adds no noise. */
  readonly noiseMultiplier: number;
  /** Secret. */
  readonly entropy: Entropy;
}

/**
 * Adds noise to every sum of the tallies, unless `noiseMultiplier` is 0. The standard deviation of the noise is at
 * least `groupMin` persons, so that a large ε does not undo the site's policy.
 *
 * The returned `variance` is the square of that deviation in persons, times `personUnit`.
 */
export function withNoise(
  tallies: readonly BoundedTally[],
  groupMin: number,
  { noiseMultiplier, entropy }: Noise,
): { tallies: Tally[]; variance: bigint } {
  const sensitivity = Math.sqrt(tallies.reduce((sum, { squaredNormMax }) => sum + squaredNormMax, 0));
  const deviationInPersons = noiseMultiplier === 0 ? 0 : Math.max(groupMin, noiseMultiplier * sensitivity);
  const deviationInUnits = Math.ceil(deviationInPersons * personUnit);

  const noised = tallies.map((tally): Tally => {
    const figures = Float64Array.from([tally.count, tally.gaps, tally.sum, tally.squares, ...tally.cells]);
    if (deviationInUnits > 0) addDiscreteGaussian(figures, deviationInUnits, entropy);
    const [count = 0n, gaps = 0n, sum = 0n, squares = 0n, ...cells] = Array.from(figures, BigInt);
    return { ...emptyTally, sites: 1n, count, gaps, sum, squares, cells };
  });
  return { tallies: noised, variance: BigInt(Math.round(deviationInPersons * deviationInUnits)) };
}
