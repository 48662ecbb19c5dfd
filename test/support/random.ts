/**
 * Random values that follow from the seed of the tests, the running test's file and its title. A test therefore draws
 * the same values alone as among others. Draws outside a test belong to the file.
 */
import { relative } from 'node:path';
import { expect, TestRunner } from 'vitest';
import { seededRandom, type SeededRandom } from './seeded-random.ts';

const streams = new Map<string, SeededRandom>();

function currentStream(): SeededRandom {
  const file = relative(import.meta.dirname, expect.getState().testPath!);
  const label = `${file} ${TestRunner.getCurrentTest()?.fullTestName ?? ''}`;
  if (!streams.has(label)) streams.set(label, seededRandom(label));
  return streams.get(label)!;
}

export const randomBytes: SeededRandom['randomBytes'] = (length) => currentStream().randomBytes(length);
export const randomFraction: SeededRandom['randomFraction'] = () => currentStream().randomFraction();
export const randomInt: SeededRandom['randomInt'] = (bound, upperBound) => currentStream().randomInt(bound, upperBound);
