/** The words by which the name of a file or folder says that it is for training or for testing. */

/** The words for training data. */
export const trainWords = ['train', 'training', 'trainval', 'trn'];
/** The words for test data, the preferred ones first. */
export const testWords = [
  'test',
  'testing',
  'val',
  'valid',
  'validation',
  'tests',
  'tst',
  'validate',
  'eval',
  'evaluation',
  'evaluate',
  'dev',
  'holdout',
  'heldout',
];
/** The words for data without labels. */
export const unlabelledWords = ['pred', 'predict', 'prediction', 'predictions', 'inference', 'unlabeled', 'unlabelled'];
/** The words for any split. */
export const splitWords = [...trainWords, ...testWords, ...unlabelledWords];

/** The words of a name: `seg_train`, `segTrain2017` and `seg-trainset` all give seg and train. */
export function wordsOf(name: string): string[] {
  const spaced = name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/gu, ' ')
    .toLowerCase()
    .replace(/(?<=h[eo]ld)[ _-](?=out)/u, '');
  const words = spaced.split(/\P{L}+/u).map((word) => word.replace(/(?:dataset|set|data|images|imgs)$/u, ''));
  return words.filter((word) => word !== '');
}

/** Whether one of the words is a whole word of the name. */
export const hasWord = (name: string, words: readonly string[]): boolean =>
  wordsOf(name).some((word) => words.includes(word));

/** What is left of a name without the words for a split. */
export const stemOf = (name: string): string =>
  wordsOf(name)
    .filter((word) => !splitWords.includes(word))
    .join();
