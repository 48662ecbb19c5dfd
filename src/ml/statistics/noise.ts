/**
 * Sums with differential privacy: the Gaussian mechanism on whole numbers, with the whole noise added by each site.
 *
 * The rows of a person share one `personUnit`, so a person moves the sums no further than a single row could.
 */
import { countRowsByPerson } from '../data/sites/site-split.ts';
import { addDiscreteGaussian, type Entropy } from '../privacy/samplers.ts';
import { emptyTally, personUnit, type Tally } from './tallies.ts';

/** The part of its person's unit that each row has. */
export function sharesOf(persons: Uint32Array): Float64Array {
  const rowsOf = countRowsByPerson(persons);
  return Float64Array.from(persons, (person) => Math.floor(personUnit / rowsOf.get(person)!));
}

/** A tally before its noise. */
export type BoundedTally = {
  readonly count: number;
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
 * The tallies with noise, and its variance. It is at least `groupMin` persons on every count, so that a large ε does
 * not undo the site's policy.
 */
export function withNoise(
  tallies: readonly BoundedTally[],
  groupMin: number,
  { noiseMultiplier, entropy }: Noise,
): { tallies: Tally[]; variance: bigint } {
  const sensitivity = Math.sqrt(tallies.reduce((sum, { squaredNormMax }) => sum + squaredNormMax, 0));
  const inPersons = noiseMultiplier === 0 ? 0 : Math.max(groupMin, noiseMultiplier * sensitivity);
  const deviation = Math.ceil(inPersons * personUnit);

  const noised = tallies.map((tally): Tally => {
    const figures = Float64Array.from([tally.count, tally.gaps, tally.sum, tally.squares, ...tally.cells]);
    if (deviation > 0) addDiscreteGaussian(figures, deviation, entropy);
    const [count = 0n, gaps = 0n, sum = 0n, squares = 0n, ...cells] = Array.from(figures, BigInt);
    return { ...emptyTally, sites: 1n, count, gaps, sum, squares, cells };
  });
  return { tallies: noised, variance: BigInt(Math.round(inPersons * deviation)) };
}
