/** The scores of workers' personal models on their own held-out rows, and their mean. */
import * as Schema from 'effect/Schema';
import { addUp } from './held-out-sums.ts';

/** The means over so many rows. For numbers to predict, `accuracy` is R². */
export const PersonalScore = Schema.Struct({
  samples: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)),
  loss: Schema.Finite,
  accuracy: Schema.Finite,
});
export type PersonalScore = typeof PersonalScore.Type;

/** The score over the rows of all; undefined if there is none. */
export function poolPersonalScores(given: readonly (PersonalScore | undefined)[]): PersonalScore | undefined {
  const scores = given.filter((score) => score !== undefined);
  if (scores.length === 0) return undefined;
  const samples = addUp(scores.map((score) => score.samples));
  const meanOf = (name: 'loss' | 'accuracy'): number => addUp(scores.map((one) => one[name] * one.samples)) / samples;
  const pooled = { samples, loss: meanOf('loss'), accuracy: meanOf('accuracy') };
  // A worker that lies can make a sum overflow.
  return Schema.is(PersonalScore)(pooled) ? pooled : undefined;
}

/** A score under the names of the measures. */
export const namePersonalScore = (score: PersonalScore | undefined): Readonly<Record<string, number>> =>
  score === undefined ? {} : { personalAccuracy: score.accuracy, personalLoss: score.loss };
