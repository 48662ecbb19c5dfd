/** The figures of predicted probabilities, by their definitions and without any code of Orrery. */

/** A row's class, 0 or 1, and the predicted probability of class 1. */
export type Prediction = { readonly label: number; readonly probability: number };

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

export function compareAllPairs(rows: readonly Prediction[]): number {
  const negatives = rows.filter(({ label }) => label === 0);
  const positives = rows.filter(({ label }) => label === 1);
  const outcomes = positives.flatMap((positive) =>
    negatives.map((negative) => (1 + Math.sign(positive.probability - negative.probability)) / 2),
  );
  return mean(outcomes);
}

export const computeBrier = (rows: readonly Prediction[]): number =>
  mean(rows.map(({ label, probability }) => (label - probability) ** 2));

export function binPredictions(rows: readonly Prediction[]) {
  const tenths = Array.from({ length: 10 }, (_, bin) =>
    rows.filter(({ probability }) => (bin === 0 || probability > bin / 10) && probability <= (bin + 1) / 10),
  );
  return tenths
    .filter((members) => members.length > 0)
    .map((members) => ({
      predicted: mean(members.map(({ probability }) => probability)),
      observed: mean(members.map(({ label }) => label)),
      samples: members.length,
    }));
}

export const computeBinnedError = (rows: readonly Prediction[]): number =>
  binPredictions(rows).reduce((sum, bin) => sum + bin.samples * Math.abs(bin.predicted - bin.observed), 0) /
  rows.length;
