/** What the archive says of situations without looking them up agrees with what it holds. */
import { expect, test } from 'vitest';
import { Archive } from '../../../src/analysis/search/archive.ts';
import { families } from '../../../src/analysis/search/families.ts';
import { Random } from '../../../src/analysis/search/random.ts';

test('a situation counts as met only until it is evicted or its run ends', () => {
  const archive = new Archive(new Random(1), 1_000);
  archive.beginRun();
  const met = Array.from({ length: 25_000 }, (_, hash) => archive.meet(families.step, hash, 0));
  const listSurelyMet = () => met.filter((_, hash) => archive.isSurelyMet(families.step, hash));

  expect(met.some(({ isEvicted }) => isEvicted)).toBe(true);
  expect(met.every((one, hash) => one.isEvicted === (archive.find(families.step, hash) !== one))).toBe(true);
  expect(new Set(listSurelyMet().map(({ isEvicted }) => isEvicted))).toEqual(new Set([false]));

  archive.beginRun();
  expect(listSurelyMet()).toEqual([]);
});
