/** Two learners that tell two classes apart. Both weigh the classes equally, however many examples each has. */

/** Whole-numbered features, and the class. */
export interface Example {
  readonly features: readonly number[];
  readonly label: 0 | 1;
}

/** Learns from examples of both classes and returns its guess for unseen features. `random` gives numbers in [0, 1). */
export type Learner = (examples: readonly Example[], random: () => number) => (features: readonly number[]) => 0 | 1;

/** A leaf is the share of class 1 among its examples. */
type Tree =
  | number
  | { readonly feature: number; readonly threshold: number; readonly below: Tree; readonly above: Tree };

const trees = 100;

/** The threshold of one feature that leaves the least Gini impurity; infinite impurity if the feature is constant. */
function bestCut(examples: readonly Example[], feature: number, ones: number): { impurity: number; threshold: number } {
  const count = examples.length;
  // The label is the lowest bit of the key, so that one numeric sort orders both.
  const keys = new Float64Array(count);
  for (let index = 0; index < count; index++) {
    keys[index] = examples[index]!.features[feature]! * 2 + examples[index]!.label;
  }
  keys.sort();
  const best = { impurity: Infinity, threshold: 0 };
  let onesBelow = 0;
  for (let below = 1; below < count; below++) {
    const value = Math.floor(keys[below - 1]! / 2);
    const next = Math.floor(keys[below]! / 2);
    onesBelow += keys[below - 1]! - value * 2;
    if (value === next) continue;
    const onesAbove = ones - onesBelow;
    const impurity = onesBelow * (1 - onesBelow / below) + onesAbove * (1 - onesAbove / (count - below));
    if (impurity < best.impurity) [best.impurity, best.threshold] = [impurity, (value + next) / 2];
  }
  return best;
}

function grow(examples: readonly Example[], random: () => number): Tree {
  const ones = examples.reduce((count, { label }) => count + label, 0);
  if (ones === 0 || ones === examples.length) return ones / examples.length;
  const width = examples[0]!.features.length;
  let best = { impurity: Infinity, threshold: 0, feature: 0 };
  // Twice the usual √width: a session often differs in a single feature, which the usual number of tries seldom finds.
  for (let tried = 0; tried < 2 * Math.sqrt(width) && best.impurity > 0; tried++) {
    const feature = Math.floor(random() * width);
    const cut = bestCut(examples, feature, ones);
    if (cut.impurity < best.impurity) best = { ...cut, feature };
  }
  if (best.impurity === Infinity) return ones / examples.length;
  const { feature, threshold } = best;
  const below = grow(
    examples.filter(({ features }) => features[feature]! <= threshold),
    random,
  );
  return {
    feature,
    threshold,
    below,
    above: grow(
      examples.filter(({ features }) => features[feature]! > threshold),
      random,
    ),
  };
}

function leafOf(tree: Tree, features: readonly number[]): number {
  return typeof tree === 'number'
    ? tree
    : leafOf(features[tree.feature]! <= tree.threshold ? tree.below : tree.above, features);
}

/** Breiman: "Random Forests", Machine Learning 45, 2001. Each tree draws equally many examples of both classes. */
export const randomForest: Learner = (examples, random) => {
  const classes = [0, 1].map((wanted) => examples.filter(({ label }) => label === wanted));
  const count = Math.min(...classes.map(({ length }) => length));
  const drawn = (): Example[] =>
    classes.flatMap((all) => Array.from({ length: count }, () => all[Math.floor(random() * all.length)]!));
  const forest = Array.from({ length: trees }, () => grow(drawn(), random));
  return (features) => (forest.reduce<number>((votes, tree) => votes + leafOf(tree, features), 0) > trees / 2 ? 1 : 0);
};

const descent = { steps: 100, rate: 0.2, decay: 0.02 };

/** Logistic regression with weight decay on the standardised logarithms of the features, by gradient descent. */
export const logisticRegression: Learner = (examples) => {
  const logarithms = (features: readonly number[]): number[] =>
    features.map((value) => Math.sign(value) * Math.log1p(Math.abs(value)));
  const raw = examples.map(({ features }) => logarithms(features));
  const meanOf = (term: (row: number[]) => number): number =>
    raw.reduce((total, row) => total + term(row), 0) / raw.length;
  const means = raw[0]!.map((_, column) => meanOf((row) => row[column]!));
  const scales = means.map((mean, column) => Math.max(1e-6, Math.sqrt(meanOf((row) => (row[column]! - mean) ** 2))));
  const standard = (row: number[]): Float64Array =>
    new Float64Array([...row.map((value, at) => (value - means[at]!) / scales[at]!), 1]);
  const rows = raw.map(standard);
  const ones = examples.filter(({ label }) => label === 1).length;
  const shares = [0.5 / (examples.length - ones), 0.5 / ones];
  const weights = new Float64Array(means.length + 1);
  const score = (row: Float64Array): number => {
    let total = 0;
    for (let column = 0; column < row.length; column++) total += row[column]! * weights[column]!;
    return total;
  };
  for (let step = 0; step < descent.steps; step++) {
    const errors = examples.map(
      ({ label }, index) => shares[label]! * (1 / (1 + Math.exp(-score(rows[index]!))) - label),
    );
    for (let column = 0; column < weights.length; column++) weights[column]! *= 1 - descent.rate * descent.decay;
    rows.forEach((row, index) => {
      const change = descent.rate * errors[index]!;
      for (let column = 0; column < row.length; column++) weights[column]! -= change * row[column]!;
    });
  }
  return (features) => (score(standard(logarithms(features))) > 0 ? 1 : 0);
};
