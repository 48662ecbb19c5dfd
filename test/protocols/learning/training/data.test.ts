import { expect, it } from 'vitest';
import type { PrepareInput } from '../../../../src/authoring/protocols/define.ts';
import { requireFittingWords, tableAdvice, type ReadingOptions } from '../../../../src/protocols/data-sets/words.ts';
import { dataFiles, prepareData } from '../../../../src/protocols/learning/training/data.ts';

it.each<[ReadingOptions, string[]]>([
  [
    { dataset: 'numpy:x.npy', label: 'y.npy', testData: 'u.npy', testLabel: 'v.npy' },
    ['x.npy', 'u.npy', 'y.npy', 'v.npy'],
  ],
  [{ dataset: 'csv:sites', partition: 'files', testData: 'test.csv' }, ['sites.orrery-csv', 'test.csv']],
  [{ dataset: 'images:pets/', imageSize: 28 }, ['pets.orrery-images-28x28']],
])('%j asks for the files under which runs store them', (words, files) => {
  expect(dataFiles({ ...words, model: 'mlp' })).toEqual(files);
});

it.each<[ReadingOptions, string]>([
  [{ dataset: 'digits', partition: 'files' }, 'needs data of your own'],
  [{ dataset: 'csv:a', partition: 'column' }, 'needs training.partitionBy'],
  [{ dataset: 'csv:a', label: ['a', 'b'] }, 'a sample has one class'],
  [{ dataset: 'csv:a', testData: 'numpy:b' }, 'the format of the training data'],
])('%j is refused', (words, message) => {
  expect(() => requireFittingWords(words)).toThrow(message);
});

it('words without effect are pointed out', () => {
  expect(tableAdvice({ dataset: 'csv:a', imageSize: 8 })).toEqual([
    expect.stringContaining('training.imageSize applies to images'),
  ]);
  expect(tableAdvice({ dataset: 'csv:a', partition: 'iid', partitionBy: 'site' })).toEqual([
    expect.stringContaining('does not divide'),
  ]);
  expect(tableAdvice({ dataset: 'csv:a', partition: 'column', partitionBy: 'site' })).toEqual([]);
});

it('a given partition is among all workers of the scenario', () => {
  const words = { dataset: 'csv:a', partition: 'files', model: 'bowl', alpha: 1, gamma: 1, seed: 1 } as const;
  expect(prepareData(words, {} as PrepareInput, 7).options.partition).toEqual({ name: 'given', workers: 7 });
});
