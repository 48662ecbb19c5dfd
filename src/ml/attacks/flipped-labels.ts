/**
 * Label flipping: the adversary trains correctly, but on wrong labels.
 *
 * y becomes classes − 1 − y, as in S. P. Karimireddy, L. He, M. Jaggi, "Byzantine-Robust Learning on
 * Heterogeneous Datasets via Bucketing", ICLR 2022. Flipping twice gives the original labels.
 */
import type { Dataset } from '../data/dataset.ts';
import { hasText, packTexts, predictsText, unpackTexts } from '../data/texts.ts';

/** The label of a word is the next word, so a text without other labels gets its words in reverse order. */
const reverseWords = (text: string): string => text.split(/(\s+)/u).toReversed().join('');

/** The dataset with its labels flipped, or the numbers to predict negated; samples and their order stay. */
export function flipLabels(dataset: Dataset): Dataset {
  if (hasText(dataset) && predictsText(dataset)) {
    return { ...dataset, ...packTexts(unpackTexts(dataset).map(reverseWords)) };
  }
  if (dataset.targets !== undefined) return { ...dataset, targets: dataset.targets.map((target) => -target) };
  return { ...dataset, labels: dataset.labels.map((label) => dataset.classes - 1 - label) };
}
