/** Drawn rounds of aggregation under attack, for property tests of a rule. */
import type * as FastCheck from 'fast-check';
import type { AttackedRound } from '../authoring/actors/adversaries/attacked-round.ts';
import { fc } from './fast-check.ts';

/** The sizes of the rounds that `attackedRoundsOf` draws, and their attacks. */
export interface RoundChoice {
  /** n, attackers included; 15 by default, and at most 1,000. */
  readonly workers?: number;
  /** f; 3 by default. At least two workers stay honest. */
  readonly byzantine?: number;
  /** The length of an update; 8 by default, and at most 10,000. */
  readonly dimensions?: number;
  /** `builtInAttacks` of `orrery/ml`, another list such as `[ownAttack]`, or an arbitrary. */
  readonly attacks: readonly AttackedRound['attack'][] | FastCheck.Arbitrary<AttackedRound['attack']>;
}

function requireBetween(name: string, value: number, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  throw new RangeError(`attackedRoundsOf: ${name} is ${value}: expected a whole number from ${least} to ${most}`);
}

/** Updates around a common centre. The closer they lie together, the less error a robust rule may make. */
function honestUpdatesOf(count: number, dimensions: number): FastCheck.Arbitrary<number[][]> {
  const vector = fc.array(fc.integer({ min: -10, max: 10 }), { minLength: dimensions, maxLength: dimensions });
  const offsets = fc.array(vector, { minLength: count, maxLength: count });
  const closeness = fc.constantFrom(1, 10, 100, 1_000);
  return fc
    .tuple(vector, offsets, closeness)
    .map(([centre, rows, scale]) =>
      rows.map((row) => row.map((offset, at) => (centre[at]! * scale + offset) / (10 * scale))),
    );
}

/**
 * Rounds with drawn honest updates and a drawn attack, for `playRound` of `orrery/ml`.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { builtInAttacks, makeRule, playRound } from 'orrery/ml';
 * import { attackedRoundsOf } from 'orrery/testing';
 *
 * const median = makeRule({ aggregate: 'median' });
 * const rounds = attackedRoundsOf({ workers: 15, byzantine: 3, attacks: builtInAttacks });
 * await fc.assert(fc.property(rounds, (round) => playRound(median, round).kappa <= 10));
 * ```
 */
export function attackedRoundsOf(choice: RoundChoice): FastCheck.Arbitrary<AttackedRound> {
  const { workers = 15, byzantine = 3, dimensions = 8, attacks, ...others } = choice;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    throw new TypeError(
      `attackedRoundsOf has no option ${unknown}: expected workers, byzantine, dimensions or attacks`,
    );
  }
  if (attacks === undefined || ('length' in attacks && attacks.length === 0)) {
    throw new TypeError('attackedRoundsOf needs attacks: give builtInAttacks of orrery/ml, or a list of your own');
  }
  requireBetween('workers', workers, 3, 1_000);
  requireBetween('byzantine', byzantine, 1, workers - 2);
  requireBetween('dimensions', dimensions, 1, 10_000);

  const honest = workers - byzantine;
  return fc.record(
    {
      attack: 'length' in attacks ? fc.constantFrom(...attacks) : attacks,
      byzantine: fc.constant(byzantine),
      position: fc.oneof(fc.constantFrom(0, honest), fc.nat(honest)),
      seed: fc.nat(),
      honest: honestUpdatesOf(honest, dimensions),
    },
    { noNullPrototype: true },
  );
}
