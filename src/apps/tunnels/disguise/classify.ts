/**
 * Measures how well sizes and times tell one set of sessions from another. The same sessions always give the same
 * result.
 */
import { assert } from '../../../kernel/assert.ts';
import { drawUniform, seedKey } from '../../../kernel/draws.ts';
import { featuresOf, type SeenSession } from './features.ts';
import { logisticRegression, randomForest, type Example, type Learner } from './learners.ts';

/** Traffic that is told apart with a higher balanced accuracy than this is recognisable. Guessing reaches 0.5. */
export const accuracyMax = 0.6;

/** Fewer sessions on either side leave too little to learn from. */
export const sessionsMin = 10;

const folds = 5;
const learners = { 'random forest': randomForest, 'logistic regression': logisticRegression };

export interface Recognition {
  /** The mean of the two classes' shares of sessions that were guessed right. */
  readonly balancedAccuracy: number;
  /** The ends of its 95 % confidence interval. */
  readonly low: number;
  readonly high: number;
  /** The learner that did better, to which the figures belong. */
  readonly learner: string;
}

/** Cross-validation: the number of sessions of each class that a model guessed right without having seen them. */
function guessedRight(classes: readonly (readonly Example[])[], learner: Learner): number[] {
  const key = seedKey(1, 0);
  let draws = 0;
  const right = [0, 0];
  for (let fold = 0; fold < folds; fold++) {
    const part = (isUnseen: boolean): Example[] =>
      classes.flatMap((all) => all.filter((_, at) => (at % folds === fold) === isUnseen));
    const guess = learner(part(false), () => drawUniform(key, 0, draws++));
    for (const { features, label } of part(true)) if (guess(features) === label) right[label]! += 1;
  }
  return right;
}

/** Trains both learners and reports the stronger. */
export function classify(ordinary: readonly SeenSession[], suspect: readonly SeenSession[]): Recognition {
  assert(Math.min(ordinary.length, suspect.length) >= sessionsMin, `each side needs ${sessionsMin} sessions`);
  const examples = (sessions: readonly SeenSession[], label: 0 | 1): Example[] =>
    sessions.map((session) => ({ features: featuresOf(session), label }));
  const classes = [examples(ordinary, 0), examples(suspect, 1)];
  const results = Object.entries(learners).map(([name, learner]): Recognition => {
    const right = guessedRight(classes, learner);
    const meanOver = (term: (hits: number, count: number) => number): number =>
      (term(right[0]!, ordinary.length) + term(right[1]!, suspect.length)) / 2;
    // Agresti and Caffo (The American Statistician 54, 2000): one more hit and one more miss in each class.
    const smoothedShare = (hits: number, count: number): number => (hits + 1) / (count + 2);
    const half =
      1.96 *
      Math.sqrt(
        meanOver((hits, count) => (smoothedShare(hits, count) * (1 - smoothedShare(hits, count))) / (count + 2)) / 2,
      );
    const balancedAccuracy = meanOver((hits, count) => hits / count);
    const centre = meanOver(smoothedShare);
    return { balancedAccuracy, low: Math.max(0, centre - half), high: Math.min(1, centre + half), learner: name };
  });
  return results.reduce((best, result) => (result.balancedAccuracy > best.balancedAccuracy ? result : best));
}

/** Such as `0.53 (0.48–0.58, random forest)`. */
export function describeRecognition({ balancedAccuracy, low, high, learner }: Recognition): string {
  return `${balancedAccuracy.toFixed(2)} (${low.toFixed(2)}–${high.toFixed(2)}, ${learner})`;
}

/** Traffic blends in only if the whole interval lies within the bound. `undecided` calls for more sessions. */
export function verdictOf({ balancedAccuracy, high }: Recognition): 'recognisable' | 'undecided' | 'blends' {
  if (balancedAccuracy > accuracyMax) return 'recognisable';
  return high > accuracyMax ? 'undecided' : 'blends';
}
