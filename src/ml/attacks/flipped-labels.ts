/**
 * Label flipping: the adversary trains correctly, but on wrong labels.
 *
 * y becomes classes − 1 − y, as in S. P. Karimireddy, L. He, M. Jaggi, "Byzantine-Robust Learning on
 * Heterogeneous Datasets via Bucketing", ICLR 2022. Flipping twice gives the original labels.
 */
import type { Dataset } from '../data/dataset.ts';

/** The dataset with its labels flipped, or the numbers to predict negated; samples and their order stay. */
export function flipLabels(dataset: Dataset): Dataset {
  if (dataset.targets !== undefined) return { ...dataset, targets: dataset.targets.map((target) => -target) };
  return { ...dataset, labels: dataset.labels.map((label) => dataset.classes - 1 - label) };
}
