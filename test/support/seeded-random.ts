/** Random values that follow from the seed of the tests, for helpers and programs that also run without vitest. */
import { createCipheriv, createHash } from 'node:crypto';
import { testSeed } from './seed.ts';

export interface SeededRandom {
  readonly randomBytes: (length: number) => Buffer;
  /** At least 0, and below 1. */
  readonly randomFraction: () => number;
  /** As in node:crypto: below a single bound, or from the first to below the second. */
  readonly randomInt: (bound: number, upperBound?: number) => number;
}

/** The same label gives the same values, and different labels give independent ones. */
export function seededRandom(label: string): SeededRandom {
  const key = createHash('sha256').update(`${testSeed} ${label}`).digest();
  const cipher = createCipheriv('aes-256-ctr', key, new Uint8Array(16));
  const randomBytes = (length: number): Buffer => cipher.update(new Uint8Array(length));
  const randomFraction = (): number => randomBytes(6).readUIntBE(0, 6) / 2 ** 48;
  const randomInt = (bound: number, upperBound?: number): number => {
    const [from, below] = upperBound === undefined ? [0, bound] : [bound, upperBound];
    return from + Math.floor(randomFraction() * (below - from));
  };
  return { randomBytes, randomFraction, randomInt };
}
